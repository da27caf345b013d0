// SPDX-License-Identifier: Apache-2.0

// Compares how one type is encoded in the schemas of two releases. For each difference, `SchemaReader` predicts whether
// each release can read the other's values.

package enum TypeChange: Hashable, Sendable {
    case addedProperty, removedProperty, madeOptional, madeRequired
    case renamedProperty(from: String)
    /// One property has gone and another has come, and nothing says whether they are the same.
    case replacedProperty(String, by: String)
    case addedCase(String), removedCase(String)
    case changedRawValue(of: String)
    case changedType(from: String, to: String)
    case undescribed(String)
}

struct TypeDifference {
    let change: TypeChange
    let position: SchemaReader.Position
    /// What the new release makes of the old one's values.
    var forward: SchemaReader.Reading
    /// What the old release makes of the new one's values.
    var backward: SchemaReader.Reading
    /// Whether the release that lacks this stored property also passes its type in calls, which do not keep it.
    var isPassed = false
}

/// Compares the encodings of a type in two releases. The names of types make no difference.
struct TypeComparison {
    private typealias Position = SchemaReader.Position

    /// Everything that the comparison of two types depends on. Each visit is made once, so recursive types terminate.
    private struct Visit: Hashable {
        let shapes: [TypeShape]
        /// `nil` unless this is the root, or a dropped or renamed property lies below this path.
        let path: [String]?
        let isInFreshState: Bool
        let isInCollection: Bool
        let ambiguity: SchemaReader.Ambiguity
        let isInElement: Bool
        let isReplaceable: Bool
    }

    private let old: SchemaReader
    private let new: SchemaReader
    private var pending: ArraySlice<(old: TypeShape, new: TypeShape, position: Position)> = []
    private var visits: Set<Visit> = []
    private var found: [TypeDifference] = []

    static func differences(from old: (TypeShape, SchemaReader), to new: (TypeShape, SchemaReader)) -> [TypeDifference]
    {
        var comparison = TypeComparison(old: old.1, new: new.1)
        comparison.pending.append((old.0, new.0, Position()))
        let repeated = (old: old.1.schema.types(in: [old.0]).repeated, new: new.1.schema.types(in: [new.0]).repeated)
        while var next = comparison.pending.popFirst() {
            // A nested value with another `id` inherits nothing.
            if !next.position.path.isEmpty, old.1.hasID(next.old), new.1.hasID(next.new) {
                next.position.isReplaceable = false
            }
            // Only entities keep unknown properties. A value whose type occurs in several places may move between them.
            if new.1.entity == nil {
                next.position.ambiguity = .none
                next.position.isInElement = false
                next.position.isReplaceable = false
            } else if !repeated.old.isDisjoint(with: [next.old, old.1.schema.resolved(next.old)])
                || !repeated.new.isDisjoint(with: [next.new, new.1.schema.resolved(next.new)])
            {
                next.position.ambiguity = max(next.position.ambiguity, .mayMove)
            }
            if comparison.isFirstVisit([next.old, next.new], at: next.position) {
                comparison.compare(old.1.schema.resolved(next.old), new.1.schema.resolved(next.new), at: next.position)
            }
        }
        var found = comparison.found
        let added = found.filter { $0.change == .addedProperty }.map(\.position)
        for (direction, reader, added) in [(\TypeDifference.forward, new.1, added), (\.backward, old.1, [])] {
            let settled = reader.settle(found.map { ($0[keyPath: direction], $0.position) }, added: added)
            for index in found.indices { found[index][keyPath: direction] = settled[index] }
        }
        return found
    }

    private init(old: SchemaReader, new: SchemaReader) {
        self.old = old
        self.new = new
    }

    private mutating func isFirstVisit(_ shapes: [TypeShape], at position: Position) -> Bool {
        guard old.schema.type(of: shapes[0]) != nil || new.schema.type(of: shapes[1]) != nil else { return true }
        let start = position.path.map { "\($0)." }.joined()
        let isNamed =
            start.isEmpty || (old.formerProperties + new.formerProperties).contains { $0.name.hasPrefix(start) }
        let visit = Visit(
            shapes: shapes, path: isNamed ? position.path : nil, isInFreshState: position.isInFreshState,
            isInCollection: position.isInCollection, ambiguity: position.ambiguity, isInElement: position.isInElement,
            isReplaceable: position.isReplaceable)
        return visits.insert(visit).inserted
    }

    private mutating func note(
        _ change: TypeChange, at position: Position, forward: SchemaReader.Reading = .reads,
        backward: SchemaReader.Reading = .reads, isPassed: Bool = false
    ) {
        found.append(
            TypeDifference(change: change, position: position, forward: forward, backward: backward, isPassed: isPassed)
        )
    }

    private mutating func compare(_ before: TypeShape, _ after: TypeShape, at position: Position) {
        let types = (old: old.schema.type(of: before), new: new.schema.type(of: after))
        if let type = [types.new, types.old].compactMap(\.self).first(where: { [.unknown, .alias].contains($0.sort) }) {
            return note(.undescribed(type.name), at: position, forward: .unknown, backward: .unknown)
        }
        switch (types.old?.sort, types.new?.sort, types.old, types.new) {
        case (.enum, .enum, let before?, let after?): return compareCases(before, after, at: position)
        case (.standard, .standard, _, _) where before == after: return
        case (_, _, let before?, let after?) where Set([before.sort, after.sort]).isSubset(of: [.struct, .growing]):
            return compareProperties(before, after, at: position)
        default: if compareContainers(before, after, at: position) { return }
        }
        guard before != after || types.old != nil else { return }
        note(
            .changedType(from: before.text, to: after.text), at: position,
            forward: new.reading(before, of: old.schema, as: after),
            backward: old.reading(after, of: new.schema, as: before))
    }

    /// Compares optionals and collections, and queues their elements.
    ///
    /// - Returns: `false` unless the shapes are containers that fit each other.
    private mutating func compareContainers(_ before: TypeShape, _ after: TypeShape, at position: Position) -> Bool {
        var inside = position
        inside.isInFreshState = false
        inside.isReplaceable = true
        switch (before, after) {
        case (.container(.optional, let olds), .container(.optional, let news)):
            pending += zip(olds, news).map { ($0, $1, inside) }
        case (.container(.optional, let olds), _):
            note(.madeRequired, at: position, forward: .fails)
            pending += olds.map { ($0, after, inside) }
        case (_, .container(.optional, let news)):
            note(.madeOptional, at: position, backward: .fails)
            pending += news.map { (before, $0, inside) }
        case (.container(let one, let olds), .container(let other, let news)):
            guard one == other || Set([one, other]) == [.array, .set] else { return false }
            if one != other {
                // A set forgets the order and the duplicates.
                note(
                    .changedType(from: before.text, to: after.text), at: position,
                    forward: other == .set ? .drops : .reads, backward: one == .set ? .drops : .reads)
            }
            for (index, shapes) in zip(olds, news).enumerated() {
                var element = position.appending("*")
                element.isInElement = true
                element.isReplaceable = index == 1
                // The second argument is the value of a dictionary, which has its key.
                if !old.hasID(shapes.0) || !new.hasID(shapes.1) {
                    element.ambiguity = max(element.ambiguity, index == 0 ? .lacksID : .mayMove)
                }
                pending.append((shapes.0, shapes.1, element))
            }
        default: return false
        }
        return true
    }

    // MARK: Enums

    private mutating func compareCases(_ before: SchemaDeclaration, _ after: SchemaDeclaration, at position: Position) {
        for pair in SchemaKey.pairs(before.entries, after.entries, by: \.key) {
            switch pair {
            case (let removed?, nil): note(.removedCase(removed.caseName), at: position, forward: .fails)
            case (nil, let added?): note(.addedCase(added.caseName), at: position, backward: .fails)
            case (let one?, let other?) where one.sort == .case:
                // A case without associated values is encoded like an empty struct.
                var inside = position.appending("*", shown: one.name)
                inside.isReplaceable = true
                if let before = one.shapes.first, let after = other.shapes.first {
                    pending.append((before, after, inside))
                } else {
                    compareProperties(
                        one.shapes.first.flatMap(old.schema.type) ?? SchemaDeclaration(.struct, before.name),
                        other.shapes.first.flatMap(new.schema.type) ?? SchemaDeclaration(.struct, after.name),
                        at: inside)
                }
            default: break
            }
            // The case has another raw value now, as when a case is inserted into an enum of integers, so values are
            // misread.
            if let one = pair.old, after.entries.contains(where: { $0.caseName == one.caseName && $0.key != one.key }) {
                note(.changedRawValue(of: one.caseName), at: position, forward: .fails, backward: .fails)
            }
        }
    }

    // MARK: Structs

    private mutating func compareProperties(
        _ before: SchemaDeclaration, _ after: SchemaDeclaration, at position: Position
    ) {
        let pairs = SchemaKey.pairs(before.entries, after.entries, by: \.key)
        var removed = pairs.filter { $0.new == nil }.compactMap(\.old)
        var added = pairs.filter { $0.old == nil }.compactMap(\.new)
        // What each release makes of a value that lacks a required property.
        let missing = (
            forward: new.readingMissing(in: after, at: position, besideUnknown: !removed.isEmpty),
            backward: old.readingMissing(in: before, at: position, besideUnknown: !added.isEmpty)
        )
        for case (let one?, let other?) in pairs { compare(one, other, at: position, missing: missing) }
        for one in removed {
            let name = new.former(one.name, at: position)?.value
            guard let index = added.firstIndex(where: { $0.name == name }) else { continue }
            let other = added.remove(at: index)
            removed.removeAll { $0 == one }
            let isKnown = old.former(other.name, at: position)?.value == one.name
            note(
                .renamedProperty(from: one.name), at: position.appending(other.name),
                backward: isKnown ? .reads : .fails)
            compare(one, other, at: position, missing: missing)
        }
        for one in removed {
            note(
                .removedProperty, at: position.appending(one.name), forward: new.readingUnknown(one.name, at: position),
                backward: one.sort == .optional ? .reads : missing.backward,
                isPassed: new.passedTypes.contains(.named(after.name)))
        }
        for other in added {
            note(
                .addedProperty, at: position.appending(other.name),
                forward: other.sort == .optional ? .reads : missing.forward,
                backward: old.readingUnknown(other.name, at: position),
                isPassed: old.passedTypes.contains(.named(before.name)))
        }
        // An undeclared removal beside an addition may be a rename.
        if let other = added.first, let one = removed.first(where: { new.former($0.name, at: position) == nil }) {
            note(.replacedProperty(one.name, by: other.name), at: position, forward: .unknown, backward: .unknown)
        }
    }

    /// Compares a property that both releases have: notes a change of optionality, and queues its types.
    private mutating func compare(
        _ one: SchemaEntry, _ other: SchemaEntry, at position: Position,
        missing: (forward: SchemaReader.Reading, backward: SchemaReader.Reading)
    ) {
        let isRequired = one.sort == .required && other.sort == .required
        var inside = position.appending(other.name, isCertain: isRequired)
        if !isRequired { inside.isReplaceable = true }
        if one.sort == .optional, other.sort == .required {
            note(.madeRequired, at: inside, forward: missing.forward == .fills ? .replacesNil : .fails)
        } else if one.sort == .required, other.sort == .optional {
            note(.madeOptional, at: inside, backward: missing.backward == .fills ? .replacesNil : .fails)
        }
        pending += zip(one.shapes, other.shapes).map { ($0, $1, inside) }
    }
}

extension SchemaEntry {
    fileprivate var caseName: String { value ?? name }
}
