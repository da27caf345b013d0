// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import HubCore
internal import HubWire

/// A process that always exists, keeps its `state` safe, and runs each call completely or not at all.
///
/// ```swift
/// distributed actor Cart: Entity {
///     var state: [String] = []
///     distributed func add(_ item: String) -> Int { state.append(item); return state.count }
/// }
///
/// let count = try await hub[Cart.self, "ada"].add("tea")
/// ```
///
/// See <doc:Entities>.
///
/// `Hub.init` throws if an entity has concurrent turns, or if the hub's distribution is `.guided`.
///
/// If its host lacks a method that is called, an entity moves to a node that has it. That needs the default
/// distribution, and an entity that is not pinned. The target must have every method of the current host and a
/// placement weight above 0, and must not be cordoned.
public protocol Entity: Replicated where Arguments == NoArguments {
    /// The type of ``state``, which cannot be a class.
    associatedtype State

    /// All that the entity keeps. Any other stored `var` must be ``Transient``.
    ///
    /// A change by a `Task` between calls is saved after a second, or twice the time since the last call, and within 32
    /// seconds. A crash before that loses it, and a call that throws meanwhile undoes it. An entity with a journal or a
    /// ``HubProcess/run()`` undoes such a change, and its next call fails with the reason. Its `run()` cannot send.
    ///
    /// Objects, pointers and closures in it make calls slower, because the hub encodes it to find and undo their
    /// changes.
    ///
    /// Each struct and each collection counts as one of the 512 levels that it may have. If a timer or a send makes it
    /// impossible to save, that counts as if the method had thrown. The change of a cast is then lost.
    ///
    /// To encode only the new and changed elements of its arrays, an entity keeps the last encoding of a state of 1 kB
    /// or more. That takes up to twice its size in memory. A state is always encoded whole if it holds objects,
    /// hand-written coding or `CodingKeys`, or properties that only another release knows.
    var state: State { get set }

    /// How long it stays in memory without a call if the hub has a store; two minutes by default, and `nil` for ever.
    ///
    /// With a shared store, an idle entity also falls asleep when its node leaves or another joins, instead of moving.
    /// Its `terminate` may then run after it has woken elsewhere.
    static var idle: Duration? { get }

    /// How long it is kept without a call, awake or asleep: at least a second, and by default `nil` for ever. It is
    /// removed up to an eighth of this time late.
    ///
    /// If a release lengthens or removes it, that applies at once. A shorter time applies from an entity's next call,
    /// and a new one from its next wake.
    static var expiry: Duration? { get }

    /// How long each change is remembered, with its calls, their origins and the release: from a minute to 100 years.
    /// By default `nil`, for no history. See <doc:History>.
    ///
    /// While the members disagree on it, as with a canary, the longest time counts.
    static var history: Duration? { get }

    /// The paths of the properties whose values stay out of the ``history``, as in `login.token`; none by default.
    ///
    /// A path leads through structs, so name a whole collection or enum. An entry says only that such a property has
    /// changed, and its states have the value of a fresh entity there. Inside an optional struct, make it optional too,
    /// or those states cannot be decoded. Reverting to an earlier state leaves it alone, and the dashboard hides it
    /// until asked.
    ///
    /// This encrypts nothing. The stored state has the value, and so does an old state that a restore has set
    /// aside. Entries from before the declaration are shown without it, but keep it in the store until their
    /// time is over. A release that has the property without the declaration stores the value too, so declare a secret
    /// one release before you set it.
    ///
    /// ProcessHub 1.5 did not save which paths were secret. If `migrate` both renames and changes a secret of a state from
    /// that time, keep its old path here, and list it as dropped in ``formerProperties``.
    ///
    /// An erasure of a query's matches cannot search the histories of stopped entities by a secret. A field that is
    /// computed from the whole state counts as one.
    static var secretProperties: [String] { get }

    /// The properties that ``State`` had in earlier releases, and whether each was dropped or renamed. Keep an entry for
    /// as long as an entity may sleep with that property. See <doc:RenamingAndConverting>.
    ///
    /// The store records that a release has run without a property, so a later addition is not taken for a rename. A
    /// backup file lacks that record. After you have restored one into an empty store, declare the drop before you add
    /// a property.
    static var formerProperties: [FormerProperty] { get }

    /// Whether it serves a stored state with properties that ``State`` lacks, and saves them again; `true` by default.
    /// Otherwise such a state is refused. Turn it off if ignoring a later release's property could do harm.
    ///
    /// While a state has a nested one, each call that changes the state decodes it twice. That slows large states down, so
    /// list a property that is gone for good in ``formerProperties``.
    ///
    /// A copy of a value does not get its unknown properties. A call is undone, and fails with
    /// ``HubError/Code/unsavableState``, if a value has an unknown property and the call does one of these:
    ///
    /// - It changes or replaces an element, an optional, a payload or a dictionary's value that has no `id`. Removing
    ///   it works, and so does setting another in a later call.
    /// - It removes the value from a dictionary, and adds another entry. That might be the same value under a new key.
    /// - It seems to move the value elsewhere in the state, or to swap it with another.
    static var keepsUnknownProperties: Bool { get }

    /// The parts of the state that ``Hub/query(_:)`` can compare and sort by; none by default.
    static var fields: [Field<State>] { get }

    /// Indexes of several ``fields``, for queries that combine them; none by default.
    static var indexes: [FieldIndex] { get }

    /// Whether a method that returns after its task was cancelled has done all its work. By default such a call is
    /// undone, because cancellation ends a loop over a stream without an error.
    static var finishesWhenCancelled: Bool { get }

    /// Makes a fresh entity. Swift synthesizes it if all properties have initial values.
    init(actorSystem: HubActorSystem)
}

extension Entity {
    /// By default two minutes.
    public static var idle: Duration? { Limits.entityIdle }
    /// By default, an entity never expires.
    public static var expiry: Duration? { nil }
    /// By default, an entity keeps no history.
    public static var history: Duration? { nil }
    /// By default empty.
    public static var secretProperties: [String] { [] }
    /// By default empty.
    public static var formerProperties: [FormerProperty] { [] }
    /// By default `true`.
    public static var keepsUnknownProperties: Bool { true }
    /// By default empty.
    public static var fields: [Field<State>] { [] }
    /// By default empty.
    public static var indexes: [FieldIndex] { [] }
    /// By default `false`.
    public static var finishesWhenCancelled: Bool { false }
    /// By default, a call is answered when the store and the replicas have its changes.
    public static var replication: CopyPace { .synchronous }

    /// Makes a fresh entity.
    public init(_: NoArguments, actorSystem: HubActorSystem) { self.init(actorSystem: actorSystem) }

    /// Its name among the entities of its kind. Its child id is the kind, a colon and the key.
    public nonisolated var key: String {
        id.child.entityName.flatMap { $0.kind == Self.kind ? $0.key : nil } ?? id.child.rawValue
    }

    /// Returns ``state``.
    public func prepareHandoverState() -> State { state }
    /// Replaces ``state``.
    public func alterHandoverState(_ received: State) { assign(received) }

    /// By default, an earlier version is read by the rules for added and removed properties, and a later one refused.
    public static func migrate(_ old: EncodedState) throws -> State { throw NoMigration() }
}

extension Entity {
    /// Validates the type's declarations, and collects them for the runtime.
    ///
    /// - Throws: ``HubError`` that says why the kind cannot be an entity.
    static func entityPlan() throws(HubError) -> EntityPlan {
        func check(_ isValid: Bool, _ rule: String) throws(HubError) {
            if !isValid { throw HubError(.invalidConfiguration, "\(kind): \(rule)", outcome: .notExecuted) }
        }
        try check(turns == .one, "an entity cannot have concurrent turns: undoing one call would undo the others")
        try check(
            !(State.self is AnyClass), "the state of an entity cannot be a class: make it a struct")
        try check(ChildID(kind.rawValue).entityName == nil, "the kind of an entity cannot have a colon, which ends it")
        try check(idle.map { $0 > .zero } ?? true, "idle must be positive")
        try check(expiry.map { $0 >= Limits.shortestExpiry } ?? true, "expiry must be at least a second")
        try check(history.map(HistoryLimits.time.contains) ?? true, "history must be from a minute to 100 years")
        if let (name, fix) = unsavedProperty {
            try check(false, "`\(name)` would be lost at each restart, since only `state` is saved: \(fix)")
        }
        let properties = try PropertyPaths.read(State.self)
        for former in formerProperties {
            try check(
                properties?.contains(former.path) != true, "formerProperties lists \(former.path), which the state has")
            try check(
                former.newName.map { !$0.isEmpty && !$0.contains(".") } ?? true,
                "the new name of \(former.path) must be a name without a path: move a property with migrate(_:)")
        }
        for path in secretProperties {
            try check(
                properties?.contains(path) == true || formerProperties.contains(.dropped(path)) && !path.contains("*"),
                "secretProperties lists \(path), which is no property of the state outside its collections")
        }
        let changeVersion = (self as? any Journaled.Type)?.changeVersion ?? 1
        let table = try FieldTable(
            fields, indexes: indexes, of: kind, stateVersion: stateVersion, changeVersion: changeVersion)
        // The library adds methods to an entity for presence reports, edits, imports and steps of transactions.
        let presence = (self as? any PresenceTracking.Type).map {
            MethodPlan(
                kind: kind, name: MethodName(PresenceReport.name), identifier: "", isIdempotent: true,
                fallback: $0.presenceExecutor)
        }
        let (stateShape, schema) = ShapeReader.describe(State.self)
        let shape = StateShape(of: kind, properties: properties, inner: schema.innerPaths(of: stateShape))
        return EntityPlan(
            idle: idle, expiry: expiry, history: history,
            secrets: SecretProperties(secretProperties, former: formerProperties),
            hasObjects: TypeLayout(State.self).hasObjects,
            stateOffset: TypeLayout(self).offset(of: "state", as: State.self),
            reusesEncoding: !(self is any Journaled.Type) && TypeLayout(State.self).hasSynthesizedCoding,
            finishesWhenCancelled: finishesWhenCancelled, shape: shape,
            fields: fields.isEmpty ? nil : table.set, fieldTable: table, presence: presence,
            edits: [editPlan(StateEdit.previewMethod), editPlan(StateEdit.method), importPlan()],
            step: MethodPlan(kind: kind, name: TransactionStep.method, identifier: "", isIdempotent: false) {
                _, _, _, _ in
                throw HubError(.unknownMethod, "\(kind) has no such method", outcome: .notExecuted)
            },
            made: { await own($0).whenLocal { $0.noteFresh() } },
            noticeChange: { await own($0).whenLocal { $0.noticeChangeOutsideCalls() } },
            beginCall: { try await own($0).whenLocal { try $0.beginCall() } == true },
            concludeCall: { actor, hasFailed in
                try await own(actor).whenLocal { try await $0.concludeCall(hasFailed: hasFailed) }
            },
            previewCall: { actor, key, reply in
                try await own(actor).whenLocal { try await $0.previewCall(key: key, reply: reply) }
            })
    }

    /// A stored `var` that is neither `state` nor ``Transient``, and what to do about it. A computed `state` may be made
    /// of any properties, so such a kind has none.
    private static var unsavedProperty: (name: String, fix: String)? {
        // A property with a wrapper is stored under its name with a leading underscore.
        let (own, lazy) = (["state", "_state", "$__lazy_storage_$_state"], "$__lazy_storage_$_")
        let stored = TypeLayout(self).storage
        guard stored.contains(where: { own.contains($0.name) }),
            let other = stored.first(where: {
                $0.isVariable && !(own + ["id", "actorSystem", "$defaultActor"]).contains($0.name)
                    && !($0.type is any Unsaved.Type)
            })
        else { return nil }
        let name = String(other.name.trimmingPrefix(lazy).trimmingPrefix("_"))
        let place = other.name.hasPrefix(lazy) ? " in place of `lazy var`" : ""
        return (name, "move it into `state`, or write `@Transient var \(name)`\(place) if it may be lost")
    }

    /// Returns the typed field table from a plan, which must be the plan of this kind.
    static func fieldTable(in plan: EntityPlan) -> FieldTable<State> {
        unsafeDowncast(plan.fieldTable, to: FieldTable<State>.self)
    }

    /// Casts without a check, which would slow every call. That is safe because a plan is given only the actors of its
    /// own kind.
    private static func own(_ actor: any DistributedActor) -> Self { unsafeDowncast(actor as AnyObject, to: Self.self) }
}
