// SPDX-License-Identifier: Apache-2.0

/// Compares the schemas of two releases of an application, and gives each difference a ``ReleaseVerdict``. Both
/// directions count: in a rolling deploy or a rollback, the old release also reads what the new one has written.
package struct SchemaComparison: Sendable, CustomStringConvertible {
    package struct Difference: Equatable, Sendable {
        package let verdict: ReleaseVerdict
        /// As in `entity Ticket, state`.
        package let subject: String
        package let change: String
        /// What the developer should do; empty if the difference is safe.
        package let step: String
        /// What a safe difference still changes; often empty.
        package let note: String
        package let cause: Cause
    }

    package enum Cause: Hashable, Sendable {
        case declaration(DeclarationChange)
        case type(TypeChange)
    }

    private let old: ReleaseSchema
    private let new: ReleaseSchema
    /// The types that were reported as impossible to describe, so that each is reported once.
    private var undescribed: Set<String> = []
    package private(set) var differences: [Difference] = []
    private let passedTypes: (old: Set<TypeShape>, new: Set<TypeShape>)

    package init(from old: ReleaseSchema, to new: ReleaseSchema) {
        self.old = old
        self.new = new
        passedTypes = (old.passedTypes, new.passedTypes)
        for pair in SchemaKey.pairs(old.declarations, new.declarations, by: \.key) {
            switch pair {
            case (let before?, let after?): compare(before, after)
            case _ where (pair.old ?? pair.new)?.sort == .settings:
                note(.unrecordedSettings, of: "settings", "only one schema has them")
            case (let before?, nil): note(.removed(before.sort), of: before.title, "is removed")
            case (nil, let after?): note(.added(after.sort), of: after.title, "is added")
            case (nil, nil): break
            }
        }
    }

    package var verdict: ReleaseVerdict { differences.map(\.verdict).max() ?? .safe }

    package var description: String {
        var lines: [String] = []
        for verdict in Set(differences.map(\.verdict)).sorted(by: >) {
            lines.append("\(verdict):")
            for difference in differences where difference.verdict == verdict {
                lines.append("  \(difference.subject): \(difference.change)")
                if !difference.step.isEmpty { lines.append("    \(difference.step)") }
                if !difference.note.isEmpty { lines.append("    Note: \(difference.note)") }
            }
        }
        let unsafeCount = differences.count { $0.verdict != .safe }
        lines.append(
            unsafeCount == 0
                ? "The schemas allow a deploy, a canary and a rollback."
                : "Not safe: \(unsafeCount) of \(differences.count) difference\(differences.count == 1 ? "" : "s").")
        return lines.map(\.escaped).joined(separator: "\n")
    }

    private mutating func note(_ change: DeclarationChange, of subject: String, _ text: String) {
        let (verdict, step) = change.verdict
        differences.append(
            Difference(
                verdict: verdict, subject: subject, change: text, step: step, note: change.note,
                cause: .declaration(change)))
    }

    /// Compares the entries of a declaration, such as an entity or an activity, that both releases have.
    private mutating func compare(_ before: SchemaDeclaration, _ after: SchemaDeclaration) {
        let pairs = SchemaKey.pairs(before.entries, after.entries, by: \.key)
        if (before[.initial] == nil) != (after[.initial] == nil) {
            note(.unrecordedInitialState, of: "\(after.title), initial state", "only one schema has it")
        }
        let keepsMethods = !pairs.contains { $0.old?.sort == .method && $0.new == nil }
        for pair in pairs {
            guard let entry = pair.new ?? pair.old else { continue }
            let subject = "\(after.title), \(entry.sort.rawValue)\(entry.name.isEmpty ? "" : " \(entry.name)")"
            switch (entry.sort, pair.old, pair.new) {
            case (.stateVersion, _, _), (.changeVersion, _, _), (.history, _, _), (.expiry, _, _), (.times, _, _):
                compareSettings(entry.sort, pair.old?.value, pair.new?.value, of: subject)
            case (.movesForMethods, _, _), (.initial, _, _): break
            case (.setting, let one, let other):
                // Only `id` is ever missing: a test does not know it.
                guard let old = one?.value, let new = other?.value, old != new else { break }
                // With directories, the default is a majority. It was `.divergence` in 1.6, and the two can be mixed.
                let hasDirectories = after.entries.contains { $0.name == "store" && $0.value == "local" }
                let namesDefault = [["default", "MajorityQuorum"], ["default", "Divergence"]].contains(Set([old, new]))
                if hasDirectories, namesDefault { break }
                note(
                    DeclarationChange(setting: entry.name), of: "setting \(entry.name)", "changes from \(old) to \(new)"
                )
            case (.secret, _, _) where before[.history] == nil && after[.history] == nil: break
            case (.method, let one?, let other?): compareMethods(one, other, of: subject)
            case (.renamed, let one?, let other?) where one != other:
                note(.removedEntry(.renamed), of: subject, "has another new name")
            case (_, let one?, let other?): compareValues((one, before), (other, after), of: subject)
            case (.renamed, let one?, nil) where isReversed(one, in: after): break
            case (_, _, nil): note(.removedEntry(entry.sort), of: subject, "is removed")
            case (.method, nil, _) where after.sort == .entity && keepsMethods && after[.movesForMethods] == nil:
                note(.extendedEntity, of: subject, "is added")
            case (_, nil, _): note(.addedEntry(entry.sort), of: subject, "is added")
            }
        }
    }

    /// Returns whether the new release declares the opposite rename. The old release's rename then only prepared for a
    /// rollback, and may be removed.
    private func isReversed(_ rename: SchemaEntry, in entity: SchemaDeclaration) -> Bool {
        let path = rename.name.split(separator: ".").map(String.init)
        let opposite = (path.dropLast() + [rename.value ?? ""]).joined(separator: ".")
        return entity.entries.contains(SchemaEntry(.renamed, opposite, value: path.last))
    }

    private mutating func compareSettings(
        _ sort: SchemaEntry.Sort, _ one: String?, _ other: String?, of subject: String
    ) {
        guard one != other else { return }
        let text = "changes from \(one ?? "none") to \(other ?? "none")"
        let numbers = (old: one.flatMap { Int64($0) }, new: other.flatMap { Int64($0) })
        switch sort {
        case .times: note(.changedTimes, of: subject, text)
        case .history, .expiry:
            let unset: Int64 = sort == .history ? 0 : .max
            let shortened: DeclarationChange = sort == .history ? .shortenedHistory : .shortenedExpiry
            note(numbers.new ?? unset < numbers.old ?? unset ? shortened : .lengthenedTime, of: subject, text)
        default:
            // A version that only one release has is reported with the state or journal that it belongs to.
            guard let before = numbers.old, let after = numbers.new else { return }
            note(after > before ? .raisedVersion : .loweredVersion, of: subject, text)
        }
    }

    private mutating func compareMethods(_ one: SchemaEntry, _ other: SchemaEntry, of subject: String) {
        guard let before = one.result, let after = other.result else {
            return note(.undescribedMethod, of: subject, "its types cannot be read")
        }
        guard one.shapes.count == other.shapes.count else {
            return note(.changedParameterCount, of: subject, "has another number of parameters")
        }
        let parameters = zip(one.shapes, other.shapes).enumerated().map { ("parameter \($0 + 1)", $1.0, $1.1) }
        for (name, before, after) in parameters + [("result", before, after)] {
            let found = TypeComparison.differences(
                from: (before, SchemaReader(schema: old)), to: (after, SchemaReader(schema: new)))
            note(found, in: .call, of: "\(subject), \(name)")
        }
    }

    /// Compares the types of an entry that both releases have, such as a state or an event.
    private mutating func compareValues(
        _ before: (entry: SchemaEntry, owner: SchemaDeclaration),
        _ after: (entry: SchemaEntry, owner: SchemaDeclaration),
        of subject: String
    ) {
        guard let one = before.entry.shapes.first, let other = after.entry.shapes.first else { return }
        let use = after.owner.use(of: after.entry.sort)
        func reader(_ schema: ReleaseSchema, _ owner: SchemaDeclaration, _ passed: Set<TypeShape>) -> SchemaReader {
            use == .entityState
                ? SchemaReader(schema: schema, entity: owner, passedTypes: passed)
                : SchemaReader(schema: schema, appliesDefaults: use != .toApps, readsWhole: use == .state)
        }
        let found = TypeComparison.differences(
            from: (one, reader(old, before.owner, passedTypes.old)),
            to: (other, reader(new, after.owner, passedTypes.new)))
        if use == .entityState { compareInitialValues(before.owner, after.owner, besides: found) }
        let version: SchemaEntry.Sort? = [.state: .stateVersion, .change: .changeVersion][after.entry.sort]
        guard let version, before.owner[version] != after.owner[version] else {
            return note(found, in: use, of: subject)
        }
        // The version has changed, so the application's `migrate` converts the values, and only it can tell if that
        // works.
        if found.contains(where: { $0.verdict(in: use) >= .unknown }) {
            note(.reliesOnMigration, of: subject, "has another type")
        }
    }

    /// Compares the constant initial values of the properties that both releases have, unless `found` already has an
    /// unsafe change of their type.
    private mutating func compareInitialValues(
        _ before: SchemaDeclaration, _ after: SchemaDeclaration, besides found: [TypeDifference]
    ) {
        let retyped = found.filter {
            guard case .changedType = $0.change else { return [.madeOptional, .madeRequired].contains($0.change) }
            return $0.verdict(in: .entityState) != .safe
        }
        for old in before.entries where old.sort == .initial && old.value != SchemaEntry.varying {
            var path: [String] = []
            for step in old.name.split(separator: ".").map(String.init) {
                let name = (path + [step]).joined(separator: ".")
                path.append(after.entries.first { $0.sort == .renamed && $0.name == name }?.value ?? step)
            }
            let name = path.joined(separator: ".")
            guard let new = after.entries.first(where: { $0.sort == .initial && $0.name == name }),
                new.value != old.value, !retyped.contains(where: { path.starts(with: $0.position.path) })
            else { continue }
            note(
                .changedInitialValue, of: "\(after.title), initial \(name.isEmpty ? "state" : "value of \(name)")",
                "changes from \(old.value ?? "") to \(new.value ?? "")")
        }
    }

    private mutating func note(_ found: [TypeDifference], in use: ValueUse, of subject: String) {
        for difference in found {
            if case .undescribed(let name) = difference.change, !undescribed.insert(name).inserted { continue }
            let verdict = difference.verdict(in: use)
            let step = verdict == .safe ? "" : difference.step(in: use)
            differences.append(
                Difference(
                    verdict: verdict, subject: subject, change: difference.text, step: step,
                    note: verdict == .safe ? difference.note(in: use) : "", cause: .type(difference.change)))
        }
    }
}

extension SchemaDeclaration {
    fileprivate var title: String { "\(sort.rawValue) \(name)" }

    fileprivate func use(of entry: SchemaEntry.Sort) -> ValueUse {
        switch (sort, entry) {
        case (.entity, .state): .entityState
        case (_, .state), (_, .change): .state
        case (_, .error), (.activity, .output): .call
        case (.entity, _), (.process, _), (.activity, _): .message
        case (_, .input): .fromApps
        default: .toApps
        }
    }
}

extension TypeDifference {
    fileprivate var text: String {
        let path = position.shown.isEmpty ? "it" : position.shown.joined(separator: ".")
        return switch change {
        case .addedProperty: "\(path) is added"
        case .removedProperty: "\(path) is removed"
        case .madeOptional: "\(path) becomes optional"
        case .madeRequired: "\(path) is no longer optional"
        case .renamedProperty(let name): "\(path) was called \(name)"
        case .replacedProperty(let one, let other): "\(path) loses \(one) and gains \(other)"
        case .addedCase(let name): "\(path) gains the case \(name)"
        case .removedCase(let name): "\(path) loses the case \(name)"
        case .changedRawValue(let name): "\(path) encodes the case \(name) differently"
        case .changedType(let one, let other): "\(path) changes from \(one) to \(other)"
        case .undescribed(let name): "\(path) has the type \(name), which cannot be described"
        }
    }
}
