// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

/// A process that keeps its state when it moves to another node: during a deploy, when nodes join or leave, or on
/// request.
///
/// ```swift
/// distributed actor Cart: Handover {
///     private var items: [String] = []
///     init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
///     distributed func add(_ item: String) { items.append(item) }
///
///     func prepareHandoverState() -> [String] { items }
///     func alterHandoverState(_ received: [String]) { items = received }
/// }
/// ```
///
/// No call is lost in a move: running calls finish first, and later calls wait and follow the process. The new instance
/// is created while the old one still serves calls, so do not acquire exclusive resources in
/// ``HubProcess/init(_:actorSystem:)``. Acquire them in ``HubProcess/run()``, which starts after the takeover.
public protocol Handover: HubProcess {
    /// The state passed from the old instance to the new one.
    associatedtype State: Codable & Sendable

    /// The version of ``State``, from 1, which is the default. Increase it when the format or its meaning changes.
    static var stateVersion: Int { get }
    /// How soon changes are saved to the ``HubConfiguration/store``, if there is one; before each answer by
    /// default. For a ``Replicated`` kind, the default is its `replication`.
    static var saving: CopyPace { get }
    /// The methods that change nothing, so that no state is taken after them. None by default.
    ///
    /// With `.synchronous` saving to a shared store, a replaced instance does not answer them.
    static var reads: Set<MethodName> { get }
    /// Whether the next instance goes on from the last state when ``HubProcess/run()`` throws; `true` by default.
    ///
    /// With `false`, it starts from the last saved state, or else from its arguments, as after a crash.
    static var keepsStateAfterFailure: Bool { get }

    /// Returns the state. In a move or a restart, it is called after the calls and ``HubProcess/run()`` have ended.
    ///
    /// If it throws, the process stays where it is, and the move may be retried. For a ``Replicated`` process or a hub
    /// with a store, it is also called between calls while `run()` is executing. If the process runs its calls
    /// concurrently, it is then called while calls are suspended.
    func prepareHandoverState() async throws -> State

    /// Applies a received state to the new instance, before its first call. A replica of a ``Replicated`` process
    /// receives states repeatedly, each replacing the previous one.
    ///
    /// If it throws, the new instance ends. In a move, the old one keeps running. In a restart, the next one starts
    /// from the last state that was saved before.
    func alterHandoverState(_ received: State) async throws

    /// Converts a state written with another ``stateVersion``. After a rollback, that may be a later one.
    ///
    /// The default implementation decodes an earlier version as the current ``State``, and throws for a later one.
    static func migrate(_ old: EncodedState) throws -> State

    /// Merges the states of two instances that ran on different sides of a network partition.
    ///
    /// The instance that ran more calls continues with the result, and the other ends. By default the survivor keeps
    /// its state. The other state is then kept for operators if the kind has replicas or a store, and lost otherwise.
    /// The function must be pure: the hub may call it speculatively.
    ///
    /// - Parameters:
    ///   - mine: the state of the surviving instance.
    ///   - theirs: the state of the instance that ended.
    static func resolveConflict(mine: Held<State>, theirs: Held<State>) -> State
}

extension Handover {
    /// By default 1.
    public static var stateVersion: Int { 1 }
    /// By default, a call is answered when the store has its changes.
    public static var saving: CopyPace { .unchosen }
    /// By default empty, so every method counts as changing the state.
    public static var reads: Set<MethodName> { [] }
    /// By default, a failure of `run()` loses nothing.
    public static var keepsStateAfterFailure: Bool { true }
    /// By default, it decodes an earlier version as the current `State`, and throws `HubError` for a later one.
    public static func migrate(_ old: EncodedState) throws -> State {
        guard old.version <= stateVersion else {
            throw HubError(
                .invalidConfiguration, "the state has version \(old.version), but \(kind) reads only \(stateVersion)",
                outcome: .notExecuted)
        }
        return try old.decode(State.self)
    }
    /// By default, it keeps `mine` and merges nothing.
    public static func resolveConflict(mine: Held<State>, theirs: Held<State>) -> State {
        ConflictTrial.current?.keepsMine = true
        return mine.state
    }
}

/// The state of one of two conflicting instances of a process.
public struct Held<State: Sendable>: Sendable {
    /// The state as `prepareHandoverState()` returned it, converted to the current version.
    public let state: State
    /// The number of finished calls in this state's history.
    public let turns: Int
    /// The instance's epoch. A later activation has a higher one.
    public let epoch: Epoch

    init(_ state: State, _ mailbox: MailboxCopy) {
        self.state = state
        turns = Int(clamping: mailbox.version)
        epoch = mailbox.epoch
    }
}

/// A process state, or a change of a journal, that was encoded with another version.
public struct EncodedState: Sendable {
    /// The ``Handover/stateVersion`` that the state was encoded with.
    public let version: Int
    /// The state, encoded as CBOR. It is empty in an import, whose JSON only ``decode(_:)`` can read.
    public let bytes: [UInt8]
    private let source: Source

    private enum Source {
        case stored(Codec)
        case exported(StateJSON, actorSystem: any Sendable)
    }

    init(version: Int, bytes: [UInt8], codec: Codec) {
        self.version = version
        self.bytes = bytes
        source = .stored(codec)
    }

    init(version: Int, exported json: StateJSON, in actorSystem: any Sendable) {
        self.version = version
        bytes = []
        source = .exported(json, actorSystem: actorSystem)
    }

    /// Decodes the state as the type that it had in that version.
    public func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        switch source {
        case .stored(let codec): try codec.decode(type, from: bytes)
        case .exported(let json, let system): try ImportDecoder(json: json, actorSystem: system).decode(type)
        }
    }
}

// MARK: - From and to an instance

extension Handover {
    static var handoverPlan: HandoverPlan {
        let entity = self as? any Entity.Type
        return HandoverPlan(
            version: stateVersion,
            saving: CopyPlan(saving, reads: reads), keepsStateAfterFailure: keepsStateAfterFailure,
            take: { process, codec in
                guard let entity else { return try await takeState(of: process, with: codec) }
                return try await entity.takeState(ofEntity: process, with: codec)
            }, give: { try await giveState($0, to: $1, with: $2) },
            comparable: { await comparableState(of: $0, with: $1) }, merges: { try merges($0, with: $1) },
            resolve: { try resolve($0, $1, after: $2, with: $3) })
    }

    private static func comparableState(of process: any DistributedActor, with codec: Codec) async -> [UInt8]? {
        guard let process = process as? Self,
            let state = try? await process.whenLocal({ try await $0.prepareHandoverState() })
        else { return nil }
        return codec.comparable(state)
    }

    private static func takeState(of process: any DistributedActor, with codec: Codec) async throws -> HandedState {
        guard let state = try await (process as? Self)?.whenLocal({ try await $0.snapshot(with: codec) }) else {
            throw HubError(.internalFault, "\(kind) has no instance", outcome: .notExecuted)
        }
        return state
    }

    /// Takes a consistent snapshot of the process's own state and its system state.
    func snapshot(with codec: Codec) async throws -> HandedState {
        let mailbox = MailboxCopy(epoch: .none, version: 0, since: .none)
        while true {
            // 1. Wait while an operation blocks snapshots. Then append to the last snapshot's journal, if possible.
            if let systemState = id.info?.systemState {
                let (isHeld, appended) = try takingSnapshot(from: systemState) { state, terms in
                    state.blocks > 0
                        ? (true, nil) : (false, try state.writer.snapshot(with: mailbox, at: Clock.elapsed(), terms))
                }
                if let appended { return appended }
                if isHeld {
                    await systemState.untilSnapshotsUnblocked()
                    try Task.checkCancellation()
                    continue
                }
            }
            do {
                // 2. Otherwise encode the whole state.
                if let state = try await wholeSnapshot(with: codec, mailbox) { return state }
            } catch let fault as SealFault {
                // 3. The state is too large or cannot be encoded. Let the journal grow instead, if there is one.
                guard let systemState = id.info?.systemState else { throw fault }
                let (isHeld, longer) = try systemState.state.withLock {
                    $0.blocks > 0 ? (true, nil) : (false, try $0.writer.snapshotWithoutState(with: mailbox))
                }
                if isHeld { continue }
                guard let longer else { throw fault }
                actorSystem.calls.logger.warning(
                    "a journal keeps growing, because its process's state cannot be saved whole",
                    metadata: ["process": "\(Escaped("\(id)"))", "why": "\(Escaped(fault.text))"])
                return longer
            }
        }
    }

    @inline(__always)
    func encodedState(with codec: Codec) async throws -> FramedStateContents.Encoded {
        let bytes = try encode(state: try await prepareHandoverState(), with: codec)
        return (version: UInt64(Self.stateVersion), bytes: bytes)
    }

    /// - Returns: `nil` if a timer or a send was added while the state was read, so that the caller must retry.
    private func wholeSnapshot(with codec: Codec, _ mailbox: MailboxCopy) async throws -> HandedState? {
        let kept = id.info?.systemState?.state.withLock { $0.keptCalls } ?? 0
        let own = try await encodedState(with: codec)
        // The writer of differences is a part of the system state, so an entity without one gets it now.
        let needsWriter =
            savesDifferences && runTerms?.allowDifferences(of: own.bytes) == true
            && id.info?.instance?.isHandingOver == false
        guard let systemState = needsWriter ? ownSystemState : id.info?.systemState else {
            return HandedState(bytes: own.bytes, stateVersion: own.version, mailbox: mailbox)
        }
        return try takingSnapshot(from: systemState) { state, terms in
            if state.blocks > 0 || state.keptCalls != kept { return nil }
            return try state.writer.snapshot(of: own, with: mailbox, at: Clock.elapsed(), terms)
        }
    }

    /// Runs `body` under the cell's lock, and sets the alarm of a run that it has begun.
    private func takingSnapshot<Value: Sendable>(
        from systemState: SystemStateCell,
        _ body: (inout SystemStateCell.State, FramedStateWriter.RunTerms?) throws -> Value
    ) throws -> Value {
        let (savedDifferences, terms) = (savesDifferences, runTerms)
        let (value, hasBegunRun) = try systemState.state.withLock { state in
            let due = state.scheduler.differences.due
            let value = try body(&state, terms)
            return (value, state.scheduler.differences.isOpen && state.scheduler.differences.due != due)
        }
        guard hasBegunRun else { return value }
        systemState.proceed()
        // An older member that has joined meanwhile has not found the run without its alarm.
        if savedDifferences, !savesDifferences { systemState.change { $0.scheduler.endDifferences() } }
        return value
    }

    private nonisolated var savesDifferences: Bool {
        id.info?.entity != nil && id.info?.environment?.savesDifferences.load(ordering: .relaxed) == true
    }

    /// `nil` for the library's own processes, whose states only pass on those of others.
    nonisolated var runTerms: FramedStateWriter.RunTerms? {
        if id.child.isSystem { return nil }
        return .init(
            secrets: id.info?.entity?.secrets.paths ?? [], savesDifferences: savesDifferences,
            at: actorSystem.calls.wall)
    }

    /// Decodes a state, and gives it to an actor. If the actor already has the beginning of the journal, only the rest
    /// is applied.
    private static func giveState(
        _ handed: HandedState, to process: any DistributedActor, with codec: Codec
    ) async throws {
        guard let process = process as? Self, let info = process.id.info else { return }
        let (contents, grown): (FramedStateContents, GrownValue<State>?)
        do {
            contents = try FramedStateContents(handed, after: info.systemState?.state.withLock { $0.writer.position })
            grown = try await process.read(contents.state, with: codec)
            if !contents.changes.isEmpty { _ = try journaled }
        } catch {
            throw UnreadableState(of: kind, error)
        }
        if let stored = contents.state, let grown { process.keepEncoding(stored, of: grown) }
        let state = grown?.value
        if state != nil || !contents.changes.isEmpty {
            let unchanged = contents.isUnchanged ? state.map { process.separate($0) as any Sendable } : nil
            info.entity?.state.withLock { $0.unchanged = unchanged }
        }
        info.systemState?.state.withLock { $0.writer.forgetJournal() }
        try await process.whenLocal { process in
            guard let state else { return }
            try await process.alterHandoverState(state)
            (process as? any Entity)?.settleOnActor()
        }
        if !contents.changes.isEmpty, let process = process as? any Journaled {
            try await process.replay(contents.changes, with: codec)
        }
        if info.entity?.history != nil { await (process as? any Entity)?.adoptHistory(handed.history, contents) }
        guard handed.isFramed || !handed.initialTimers.isEmpty || info.systemState != nil else { return }
        let system = process.actorSystem
        let systemState = system.calls.server.systemState(of: info, system.plan(of: Self.self))
        systemState.adopt(handed, contents, hasSecrets: info.entity?.secrets.paths.isEmpty == false)
        let changeVersion = (Self.self as? any Journaled.Type)?.changeVersion ?? 0
        // The stored form is outdated if the state or a change had another version, or properties were filled in.
        if contents.state.map({ $0.version != stateVersion }) == true || grown?.isFilled == true
            || contents.changes.contains(where: { $0.version != changeVersion })
        {
            systemState.state.withLock { $0.writer.isOutdated = true }
        }
    }

    private nonisolated func read(_ state: FramedStateContents.Encoded?, with codec: Codec) async throws -> GrownValue<
        State
    >? {
        guard let state else { return nil }
        if id.info?.entity != nil { return try await readAsEntity(state, with: codec) }
        return GrownValue(value: try Self.decode(state, isWhole: readsWhole, with: codec))
    }

    /// Whether a state or a change that would lose a property is refused. Without a store, that would lose all of it. The
    /// library's own processes must read what its later versions write.
    nonisolated var readsWhole: Bool { (id.info?.environment?.store ?? .absent) != .absent && !Self.kind.isSystem }

    /// This type as a `Journaled` one. Throws if it does not conform.
    static var journaled: any Journaled.Type {
        get throws(HubError) {
            if let kind = self as? any Journaled.Type { return kind }
            let why = "the state has a journal, but \(kind) is not Journaled"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
    }

    /// Returns whether the kind implements `resolveConflict`, by trying it on this state.
    private static func merges(_ handed: HandedState, with codec: Codec) throws -> Bool {
        let trial = ConflictTrial()
        let held = Held(try decode(handed, with: codec), handed.mailbox)
        _ = ConflictTrial.$current.withValue(trial) { resolveConflict(mine: held, theirs: held) }
        return !trial.keepsMine
    }

    /// Merges states that have diverged from `mine` into `mine`, without a running instance.
    ///
    /// - Returns: `nil` if the kind merges no states.
    private static func resolve(
        _ mine: HandedState, _ theirs: [HandedState], after fork: SystemState.Fork?, with codec: Codec
    ) throws -> HandedState? {
        let trial = ConflictTrial()
        var state = try decode(mine, with: codec)
        for other in theirs {
            let held = (Held(state, mine.mailbox), Held(try decode(other, with: codec), other.mailbox))
            state = ConflictTrial.$current.withValue(trial) { resolveConflict(mine: held.0, theirs: held.1) }
            if trial.keepsMine { return nil }
        }
        let merged = (UInt64(stateVersion), try codec.encode(state))
        return try FramedStateWriter.merge([mine] + theirs, as: merged, after: fork, with: mine.mailbox)
    }

    /// Decodes a snapshot without an instance. The snapshot must have no journal; see
    /// ``Instances/flattened(_:of:in:)``.
    static func decode(_ handed: HandedState, with codec: Codec) throws -> State {
        let contents = try FramedStateContents(handed)
        guard let state = contents.state, contents.changes.isEmpty else {
            throw HubError(.invalidConfiguration, "the state of \(kind) has a journal", outcome: .notExecuted)
        }
        guard self is any Entity.Type else { return try decode(state, with: codec) }
        let grown = try grow(state, to: nil, after: nil, with: codec)
        guard grown.unknown.isEmpty else {
            throw HubError(.invalidConfiguration, "the state has properties that \(kind) lacks", outcome: .notExecuted)
        }
        return grown.value
    }

    static func decode(_ state: FramedStateContents.Encoded, isWhole: Bool = false, with codec: Codec) throws -> State {
        let version = Int(clamping: state.version)
        return version == stateVersion
            ? try codec.decode(State.self, from: state.bytes, isWhole: isWhole, version: "stateVersion")
            : try migrate(EncodedState(version: version, bytes: state.bytes, codec: codec))
    }
}

/// Detects whether a kind implements ``Handover/resolveConflict(mine:theirs:)``: the default sets `keepsMine`.
final class ConflictTrial: Sendable {
    @TaskLocal static var current: ConflictTrial?
    private let answer = Atomic(false)

    var keepsMine: Bool {
        get { answer.load(ordering: .relaxed) }
        set { answer.store(newValue, ordering: .relaxed) }
    }
}
