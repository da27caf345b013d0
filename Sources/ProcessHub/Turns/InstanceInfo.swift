// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// The per-instance data behind ``ProcessContext``.
final class InstanceInfo: Sendable {
    struct Facts: Sendable {
        var epoch: Epoch
        var activation: Activation
        var role: Role
        var metadata: [String: MetadataValue]
        var tags: Set<String>
        /// The registry's metadata and tags, if hooks gave this instance different ones.
        var listed: Listed?
    }

    struct Listed: Equatable {
        var metadata: [String: MetadataValue]
        var tags: Set<String>
    }

    /// Facts that few instances have.
    private struct More {
        var activation = Activation.fresh
        var role = Role.active
        var metadata: [String: MetadataValue] = [:]
        var tags: Set<String> = []
        var listed: Listed?
    }

    private struct State {
        /// Zero or one element, so an instance without these facts pays only one word.
        var more: [More] = []
        var stage: Stage

        /// Fits in one word, because every instance has one.
        enum Stage {
            /// → running, asked, over
            indirect case made(Epoch)
            /// The gate holds the epoch. This is a retain cycle until the instance ends: a weak reference would make
            /// every retain of the instance take the slow path. → asked, over
            case running(Instance)
            /// It asked to be stopped.
            indirect case asked(Epoch)
            /// It ends for another reason. → asked
            indirect case over(Epoch)
        }

        init(_ facts: Facts) {
            stage = .made(facts.epoch)
            self.facts = facts
        }

        var epoch: Epoch {
            switch stage {
            case .made(let epoch), .asked(let epoch), .over(let epoch): epoch
            case .running(let instance): instance.epoch
            }
        }

        var isStopAsked: Bool { if case .asked = stage { true } else { false } }

        var facts: Facts {
            get {
                let more = more.first ?? More()
                return Facts(
                    epoch: epoch, activation: more.activation, role: more.role, metadata: more.metadata,
                    tags: more.tags, listed: more.listed)
            }
            set {
                switch stage {
                case .made(let epoch) where epoch != newValue.epoch: stage = .made(newValue.epoch)
                case .asked(let epoch) where epoch != newValue.epoch: stage = .asked(newValue.epoch)
                case .over(let epoch) where epoch != newValue.epoch: stage = .over(newValue.epoch)
                case .made, .running, .asked, .over: break
                }
                let isUsual =
                    newValue.activation == .fresh && newValue.role == .active && newValue.metadata.isEmpty
                    && newValue.tags.isEmpty && newValue.listed == nil
                more =
                    isUsual
                    ? []
                    : [
                        More(
                            activation: newValue.activation, role: newValue.role, metadata: newValue.metadata,
                            tags: newValue.tags, listed: newValue.listed)
                    ]
            }
        }
    }

    private let state: Mutex<State>
    /// `nil` if no hub made the actor.
    let environment: HubEnvironment?
    private let recordSlot = AtomicLazyReference<ProcessRecord>()
    /// Spares each turn the slot's `load`, which looks up generic metadata.
    private let hasRecord = Atomic(false)

    /// `nil` until the process needs one.
    var record: ProcessRecord? { hasRecord.load(ordering: .acquiring) ? recordSlot.load() : nil }

    /// - Returns: the instance's record, which is another if it has one already.
    func adopt(_ record: ProcessRecord) -> ProcessRecord {
        defer { hasRecord.store(true, ordering: .releasing) }
        return recordSlot.storeIfNil(record)
    }

    init(_ facts: Facts, _ environment: HubEnvironment? = nil) {
        state = Mutex(State(facts))
        self.environment = environment
    }

    /// The info for an actor that was initialized directly instead of by a hub.
    static func unplaced() -> InstanceInfo {
        InstanceInfo(Facts(epoch: .none, activation: .fresh, role: .active, metadata: [:], tags: []))
    }

    var facts: Facts { state.withLock { $0.facts } }

    func update(_ change: (inout Facts) -> Void) {
        state.withLock { change(&$0.facts) }
    }

    /// Resets the info when a new instance reuses the actor.
    func become(_ facts: Facts) {
        state.withLock { state in
            state.stage = .made(facts.epoch)
            state.facts = facts
        }
    }

    /// Applies the registry's metadata and tags. Values altered by hooks are kept until the registry's values change.
    func list(metadata: [String: MetadataValue], tags: Set<String>) {
        update { facts in
            if facts.listed == Listed(metadata: metadata, tags: tags) { return }
            (facts.metadata, facts.tags, facts.listed) = (metadata, tags, nil)
        }
    }

    /// Marks the instance as running, so that a stop request ends it.
    ///
    /// - Returns: whether the initializer has requested a stop, and no send postpones it.
    func begin(_ instance: Instance) -> Bool {
        let isPostponed = isStopAsked && record?.postponesFirstStop(of: instance) == true
        return state.withLock { state in
            if isPostponed { state.stage = .running(instance) }
            if case .made = state.stage { state.stage = .running(instance) }
            if case .asked = state.stage { return true }
            return false
        }
    }

    /// Marks the instance as ending, which breaks the retain cycle.
    func end() {
        state.withLock { state in
            if !state.isStopAsked { state.stage = .over(state.epoch) }
        }
    }

    /// The instance, until it begins to end.
    var instance: Instance? { state.withLock { if case .running(let instance) = $0.stage { instance } else { nil } } }

    /// Whether the instance asked for its child to be stopped.
    var isStopAsked: Bool { state.withLock { $0.isStopAsked } }

    /// Requests that the child be stopped and that this instance end after its running turns. Only the first request
    /// has an effect.
    ///
    /// - Parameter always: whether the request also holds if the body was cancelled for a move, suspension or end.
    /// - Returns: `false` if the request was ignored.
    @discardableResult
    func requestStop(always: Bool) -> Bool {
        if !always, case .running(let instance) = state.withLock({ $0.stage }), instance.isBodyInterrupted {
            return false
        }
        if let record, let instance, record.postponesStop(of: instance) { return true }
        let (instance, holds) = state.withLock { state -> (Instance?, Bool) in
            if case .over = state.stage, !always { return (nil, false) }
            defer { state.stage = .asked(state.epoch) }
            if case .running(let instance) = state.stage { return (instance, true) }
            return (nil, true)
        }
        instance?.requestStop()
        return holds
    }
}
