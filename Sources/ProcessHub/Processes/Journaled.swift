// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import HubCore
internal import HubWire
internal import Synchronization

/// A process whose replicas and store get its changes, instead of its whole state after each call.
///
/// ```swift
/// distributed actor Ledger: Journaled {
///     enum Change: Codable, Sendable { case booked(Int) }
///     private var entries: [Int] = []
///     init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
///
///     distributed func book(_ amount: Int) throws { try record(.booked(amount)) }
///     func apply(_ change: Change) { if case .booked(let amount) = change { entries.append(amount) } }
///
///     func prepareHandoverState() -> [Int] { entries }
///     func alterHandoverState(_ received: [Int]) { entries = received }
/// }
/// ```
///
/// Change the state only in ``apply(_:)``. See <doc:LargeState>.
public protocol Journaled: Handover {
    /// One step from a state to the next.
    associatedtype Change: Codable & Sendable

    /// The version of ``Change``, from 1, which is the default. Increase it when the format or its meaning changes.
    static var changeVersion: Int { get }

    /// Changes the state. It is called for each recorded change, and again wherever the journal is read: on replicas,
    /// after a move, and in recovery. It must depend only on the state and the change. Its only other effect may be to
    /// publish events, which are skipped when the change is replayed.
    func apply(_ change: Change)

    /// Returns the state for a snapshot. It cannot be `async`: a change that was recorded meanwhile would be lost.
    func prepareHandoverState() throws -> State

    /// Converts a change written with another ``changeVersion``.
    ///
    /// The default implementation decodes an earlier version as the current ``Change``, and throws for a later one.
    static func migrate(change old: EncodedState) throws -> Change
}

extension Journaled {
    /// By default 1.
    public static var changeVersion: Int { 1 }

    /// By default, it decodes an earlier version as the current `Change`, and throws `HubError` for a later one.
    public static func migrate(change old: EncodedState) throws -> Change {
        guard old.version <= changeVersion else {
            let why = "a change has version \(old.version), but \(kind) reads only \(changeVersion)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        return try old.decode(Change.self)
    }

    /// Applies a change and adds it to the journal.
    ///
    /// - Throws: ``HubError`` if the change cannot be encoded, is recorded in `terminate`, or follows a direct change of an
    ///   entity's `state`. It was not applied then.
    public func record(_ change: Change) throws(HubError) {
        let bytes: [UInt8]
        do {
            bytes = try actorSystem.calls.stateCodec.encode(change)
        } catch {
            throw HubError(.unencodableArguments, "\(id): a change: \(error)", outcome: .notExecuted, cause: error)
        }
        // An entity may record only in a call, which is then marked as having recorded, or in its initializer.
        if let call = id.info?.inOpenCall(\.self) {
            if let error = (self as? any Entity)?.unrecordedChangeOnActor(by: call) { throw error }
            id.info?.inOpenCall { $0.hasRecorded = true }
        } else if let info = id.info, info.entity != nil, Placement.current?.initializing !== info {
            throw HubError(.invalidConfiguration, "\(id): an entity changes only in its calls", outcome: .notExecuted)
        }
        let recorded = SystemStateChange.change(version: UInt64(Self.changeVersion), bytes)
        try changeScheduler(onlyAppends: true) { scheduler throws(HubError) in scheduler.record(recorded) }
        // A snapshot is taken on the actor, and so cannot come between recording the change and applying it.
        apply(all: CollectionOfOne(change))
    }

    /// Applies changes. An entity gives up its settled state meanwhile, which would make `apply` copy each collection.
    private func apply(all changes: some Sequence<Change>) {
        let wasSettled = id.info?.entity?.state.withLock { $0.settled.take() != nil } == true
        for change in changes { apply(change) }
        if wasSettled { (self as? any Entity)?.settleOnActor() }
    }

    static func decode(changes: [FramedStateContents.Encoded], isWhole: Bool, with codec: Codec) throws -> [Change] {
        do {
            return try changes.map { version, bytes in
                version == changeVersion
                    ? try codec.decode(Change.self, from: bytes, isWhole: isWhole, version: "changeVersion")
                    : try migrate(change: EncodedState(version: Int(clamping: version), bytes: bytes, codec: codec))
            }
        } catch {
            let why = "a change in its journal: \(UnreadableState.reason(error))"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted, cause: error)
        }
    }

    nonisolated func replay(_ changes: [FramedStateContents.Encoded], with codec: Codec) async throws {
        try await whenLocal { try $0.replayOnActor(changes, isWhole: readsWhole, with: codec) }
    }

    /// Decodes and applies a journal's changes. The caller must already run on the actor.
    nonisolated func replayOnActor(_ changes: [FramedStateContents.Encoded], isWhole: Bool = false, with codec: Codec)
        throws
    {
        let decoded: [Change]
        do { decoded = try Self.decode(changes: changes, isWhole: isWhole, with: codec) } catch {
            throw UnreadableState(of: Self.kind, error)
        }
        assumeIsolated { process in
            Replay.$isUnderWay.withValue(true) { process.apply(all: decoded) }
        }
    }
}

/// Set while a journal is replayed. Changes to timers, the outbox and events are skipped then, because the journal
/// already has them.
enum Replay {
    @TaskLocal static var isUnderWay = false
}
