// SPDX-License-Identifier: Apache-2.0

/// What a difference between two releases of an application means for a deploy. The cases go from the best to the
/// worst. This file gives each sort of difference its verdict, and the advice (`step`) for the developer.
package enum ReleaseVerdict: Comparable, Sendable, CustomStringConvertible {
    /// It survives a deploy, a canary and a rollback.
    case safe
    /// Calls can fail or erase values while both releases run, unless the release before has prepared for it.
    case needsTwoDeploys
    /// The old release refuses or loses something that the new one stores.
    case cannotBeRolledBack
    /// The schemas alone cannot tell.
    case unknown
    /// Stored values, callers or installed apps fail, however the release is deployed.
    case breaking

    package var description: String {
        switch self {
        case .safe: "safe"
        case .needsTwoDeploys: "needs two deploys"
        case .cannotBeRolledBack: "cannot be rolled back once written"
        case .unknown: "unknown"
        case .breaking: "breaking"
        }
    }
}

/// Who writes and reads a value.
enum ValueUse {
    case entityState
    /// The state of a process that is no entity, or a journal's change. A reader refuses it if it would lose a
    /// property.
    case state
    /// An event, an activity or the arguments of a process. They are stored, and no reader writes them again.
    case message
    /// An argument, a result or an error of a call.
    case call
    case fromApps
    case toApps
}

// MARK: - Types

extension TypeDifference {
    /// Judges the difference. `forward` says how the new release reads the old one's values, and `backward` the
    /// reverse.
    func verdict(in use: ValueUse) -> ReleaseVerdict {
        if forward == .unknown || backward == .unknown { return .unknown }
        let fails = (forward: forward == .fails, backward: backward == .fails)
        switch use {
        case .entityState, .state, .message:
            let losesValue = use != .message && (forward.losesValue || backward.losesValue)
            if fails.forward { return .breaking }
            if fails.backward || losesValue { return .cannotBeRolledBack }
            if forward == .keepsIfMatched || backward == .keepsIfMatched { return .unknown }
            return isPassed ? .needsTwoDeploys : .safe
        case .call:
            return fails.forward && fails.backward
                ? .breaking : fails.forward || fails.backward ? .needsTwoDeploys : .safe
        case .fromApps: return fails.forward ? .breaking : fails.backward ? .needsTwoDeploys : .safe
        case .toApps: return fails.backward ? .breaking : fails.forward ? .needsTwoDeploys : .safe
        }
    }

    /// What a safe difference still changes.
    func note(in use: ValueUse) -> String {
        if use == .entityState {
            guard forward == .keeps || backward == .keeps, position.path.count > 1 else { return "" }
            return "The release without it keeps its value at that place or id, even if it assigns a whole new struct."
        }
        guard forward == .drops || backward == .drops else { return "" }
        guard change == .addedProperty || change == .removedProperty else {
            return "One release reads less than the other has written."
        }
        return switch use {
        case .toApps: "Only nodes of the release that has it send it."
        case .fromApps: "The release without it drops it, and answers the request all the same."
        case .call:
            "The release without it drops it from calls, timers and sends, which run all the same. If a keyed call "
                + "passes it, a repeat through that release fails with keyReused, except in a gateway's command."
        default: "The release without it drops it, also from an event or an activity that is stored."
        }
    }

    /// What to do about a difference that is not safe.
    func step(in use: ValueUse) -> String {
        switch change {
        case .undescribed: return "Declare its shape with ShapeDeclaring, or let Swift synthesize its coding."
        case .replacedProperty:
            return
                "If that is a rename, keep the old key with CodingKeys. If not, make the two changes in two releases."
        case .changedRawValue: return "Give each case the raw value that it had."
        default: break
        }
        guard use == .fromApps || use == .toApps else { return stepBetweenNodes(in: use) }
        guard verdict(in: use) == .breaking else { return "Deploy this before any app or page relies on it." }
        return change == .addedProperty
            ? "Installed apps do not send it. Make it optional, or its type Growing."
            : "Installed apps would fail. Keep this call as it was, and expose the new form under another name."
    }

    /// The advice for a stored property that one release lacks, and cannot keep in all cases.
    private var stepToKeep: String {
        var sentences: [String] = []
        if isPassed {
            sentences.append("Its type is also passed in calls, so the release without it can erase stored values.")
        }
        if forward == .keepsIfMatched || backward == .keepsIfMatched {
            let deed =
                position.isReplaceable || position.ambiguity == .lacksID
                ? "changes or moves such a value, which has no id" : "seems to move, swap or rename such a value"
            sentences.append("The release without it fails a call that \(deed).")
        }
        let wait =
            change == .addedProperty
            ? "as an optional that stays nil, and set it in the next release"
            : "without using the property, and remove it in the next release"
        return (sentences + [isPassed ? "Deploy \(wait)." : "Accept this if no method does so. Or deploy \(wait)."])
            .joined(separator: " ")
    }

    /// Returns the advice for a value that only servers read and write.
    private func stepBetweenNodes(in use: ValueUse) -> String {
        let path = position.path.joined(separator: ".")
        if [.unknown, .needsTwoDeploys].contains(verdict(in: use)), use == .entityState { return stepToKeep }
        switch change {
        case .addedProperty where forward == .fails: return "Make it optional, or its type Growing."
        case .addedProperty where use == .entityState && backward == .fails && position.path.count == 1:
            return "The old release refuses a state that has it. First deploy it alone, as an optional that stays nil."
        case .addedProperty:
            let fate = backward == .fails ? "refuses a state that has it" : "loses its value"
            return "The old release \(fate). Deploy it as an optional that stays nil, and set it in the next release."
        case .removedProperty where use == .state: return "Stored values have it. Keep it, or raise the version."
        case .removedProperty where forward == .fails:
            return "Stored states have it. Keep it, or list \"\(path)\" in formerProperties."
        case .removedProperty where backward == .fails:
            return "The old release requires it. Make it optional first, and remove it in the next release."
        case .removedProperty: return "Its values will be lost. Stop using it first, and remove it in the next release."
        case .renamedProperty(let name):
            return "Keep the old key with CodingKeys. Or first deploy the old name with "
                + ".renamed(\"\(path)\", to: \"\(name)\"), and rename it in the next release."
        case .addedCase: return "Deploy the case without using it, and use it in the next release."
        case .removedCase: return "Keep the case until no node uses it, and nothing stored has it."
        case .madeOptional: return "Deploy this without using nil, and use nil in the next release."
        case .madeRequired: return "Keep it optional until no node uses nil, and nothing stored has it."
        default:
            if forward != .fails, !forward.losesValue {
                return "Use only values of the old type until the next release."
            }
            if use == .call { return "Add a method with the new type, and keep the old one." }
            return use == .message
                ? "Keep the old type, and add an optional property or a case for the new one."
                : "Keep the old type, or raise the version and convert the old values in migrate."
        }
    }
}

// MARK: - Declarations

/// A difference between two releases that is not inside a type.
package enum DeclarationChange: Hashable, Sendable {
    case added(SchemaDeclaration.Sort), removed(SchemaDeclaration.Sort)
    case addedEntry(SchemaEntry.Sort), removedEntry(SchemaEntry.Sort)
    /// An entity gains a method and loses none, so it can move to a node that has them all.
    case extendedEntity
    case raisedVersion, loweredVersion
    /// Values of the earlier version cannot be decoded as the new type.
    case reliesOnMigration
    case shortenedHistory, shortenedExpiry, lengthenedTime, changedTimes
    case changedParameterCount, undescribedMethod
    case changedTransactions, changedHubID, changedSetting
    /// One schema is from before settings were recorded.
    case unrecordedSettings
    case changedInitialValue
    /// One schema is from before initial values were recorded, or its initializer has failed.
    case unrecordedInitialState

    init(setting name: String) {
        self = ["allowsTransactions": .changedTransactions, "id": .changedHubID][name] ?? .changedSetting
    }

    /// What a safe change still does.
    var note: String {
        switch self {
        case .extendedEntity:
            "After a rollback, its timers fail until a release has it again. A send to it becomes a dead letter: "
                + "within a minute if other sends wait behind it, and otherwise after a day."
        case .added(.entity), .added(.process):
            "After a rollback, its timers and its own sends wait for a release that has it. Sends to it are given up."
        case .unrecordedSettings:
            "Compare allowsTransactions, authority, distribution, partition and store yourself, this one time."
        case .unrecordedInitialState: "Check yourself that its initial values are the same."
        default: ""
        }
    }

    var verdict: (verdict: ReleaseVerdict, step: String) {
        switch self {
        case .added(.entity), .added(.process), .added(.job), .removed(.job), .changedTimes, .lengthenedTime,
            .extendedEntity, .unrecordedSettings, .unrecordedInitialState, .removedEntry(.keepsUnknownProperties),
            .addedEntry(.error), .addedEntry(.dropped), .addedEntry(.renamed):
            (.safe, "")
        case .removed(.entity), .removed(.process):
            (.breaking, "If you have renamed its type, keep its kind. If you have retired it, list it in ignoredKinds.")
        case .added(.activity): (.needsTwoDeploys, "List it in this release, and perform it in the next.")
        case .removed(.activity): (.needsTwoDeploys, "Keep it until no node performs it, and none is pending.")
        case .added: (.needsTwoDeploys, "Deploy this before any app or page relies on it.")
        case .removed: (.breaking, "Installed apps would fail. Keep it for as long as any uses it.")
        case .addedEntry(.method): (.needsTwoDeploys, "Add it in this release, and begin to call it in the next.")
        case .removedEntry(.method): (.needsTwoDeploys, "Keep it until no node, timer or send calls it.")
        case .addedEntry(.secret):
            (
                .needsTwoDeploys,
                "The old release writes it to the history. Declare it now, and set it in the next release."
            )
        case .removedEntry(.secret):
            (.cannotBeRolledBack, "The history will have its values. Keep it, also for a property that is dropped.")
        case .addedEntry(.event): (.needsTwoDeploys, "Publish in this release, and begin to subscribe in the next.")
        case .removedEntry(.event): (.needsTwoDeploys, "Keep publishing until no node subscribes.")
        case .removedEntry(.error): (.needsTwoDeploys, "Keep it in errors until no node throws or catches it.")
        case .addedEntry(.state), .addedEntry(.change):
            (.cannotBeRolledBack, "The old release cannot read it. Run no canary, and make a backup first.")
        case .removedEntry(.state), .removedEntry(.change):
            (.breaking, "Stored processes have it. Keep the conformance.")
        case .removedEntry(.dropped), .removedEntry(.renamed), .addedEntry(.keepsUnknownProperties):
            (.unknown, "Run check-release on the store, which tells whether an entity still has such a property.")
        case .raisedVersion:
            (
                .cannotBeRolledBack,
                "First deploy a release whose migrate converts the new version back, and raise the version in the next."
            )
        case .loweredVersion, .reliesOnMigration:
            (.unknown, "Only migrate can read the stored values. Run check-release on the store to try it.")
        case .changedInitialValue:
            (
                .unknown,
                "Entities that have answered with the old value may never have been stored, and would get the new one. "
                    + "Keep the old value, and assign the new one in the method that sets an entity up."
            )
        case .shortenedHistory:
            (.cannotBeRolledBack, "Older entries are deleted once the last old node has left. Dump the database first.")
        case .shortenedExpiry:
            (
                .cannotBeRolledBack,
                "An entity that this release has called or woken may be deleted after the new time. Make a backup first."
            )
        case .changedTransactions:
            (
                .needsTwoDeploys,
                "Make no transaction in this release. All members need the setting for as long as any does."
            )
        case .changedHubID:
            (.breaking, "The releases would not meet, and every process would start empty. Keep the id.")
        case .changedSetting:
            (
                .unknown,
                "All members must agree on it, so run no canary. Unless the manual allows a rolling deploy for this "
                    + "change, stop all nodes first."
            )
        case .changedParameterCount: (.breaking, "Add a method with the new parameters, and keep the old one.")
        case .addedEntry, .removedEntry, .undescribedMethod: (.unknown, "Compare the two releases yourself.")
        }
    }
}
