// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// The data behind an actor's ``ProcessContext``, and the actor's link to its ``Instance``. When a standby is promoted,
/// its actor keeps this object for the new instance.
final class InstanceInfo: Sendable {
    struct Facts: Equatable, Sendable {
        var activation = Activation.fresh
        var role = Role.active
        var formerNode: NodeName?
        var metadata: [String: MetadataValue] = [:]
        var tags: Set<String> = []
        /// The registry's metadata and tags, if hooks gave this instance different ones.
        var registered: RegistryValues?
    }

    struct RegistryValues: Equatable {
        var metadata: [String: MetadataValue]
        var tags: Set<String>
    }

    private enum Link {
        case none
        /// A retain cycle until the instance ends: a weak reference would make every retain take the slow path.
        case instance(Instance)
        indirect case ended(Epoch)
    }

    private struct State {
        var link = Link.none
        /// Holds `facts` as at most one element. It is empty for the default facts, which then cost one word.
        var unusual: [Facts] = []

        var facts: Facts {
            get { unusual.first ?? Facts() }
            set { unusual = newValue == Facts() ? [] : [newValue] }
        }
    }

    private let state = Mutex(State())
    /// `nil` if no hub made the actor.
    let environment: HubEnvironment?
    /// `nil` unless a hub has made the actor, and it is an entity.
    let entity: EntityCell?
    private let systemStateSlot = AtomicLazyReference<SystemStateCell>()
    /// A fast check that saves each turn the slot's `load`, which looks up generic metadata.
    private let hasSystemState = Atomic(false)

    init(_ environment: HubEnvironment? = nil, of kind: KindPlan? = nil) {
        self.environment = environment
        entity = kind.flatMap { $0.entity == nil ? nil : EntityCell($0) }
    }

    /// `nil` until the process needs one.
    var systemState: SystemStateCell? { hasSystemState.load(ordering: .acquiring) ? systemStateSlot.load() : nil }

    /// - Returns: the instance's system state: the argument, unless the instance already has one.
    func adopt(_ systemState: SystemStateCell) -> SystemStateCell {
        defer { hasSystemState.store(true, ordering: .releasing) }
        return systemStateSlot.storeIfNil(systemState)
    }

    var facts: Facts { state.withLock { $0.facts } }
    func update(_ change: (inout Facts) -> Void) { state.withLock { change(&$0.facts) } }

    /// Applies the registry's metadata and tags. Values altered by hooks are kept until the registry's values change.
    func applyRegistry(metadata: [String: MetadataValue], tags: Set<String>) {
        update { facts in
            if facts.registered == RegistryValues(metadata: metadata, tags: tags) { return }
            facts.metadata = metadata
            facts.tags = tags
            facts.registered = nil
        }
    }

    /// Links this info to a new instance, and sets its facts.
    ///
    /// - Parameter child: the child of the order, as hooks have altered it.
    func belong(to instance: Instance, _ order: StartOrder, as child: Child, _ activation: Activation) {
        var facts = Facts(activation: activation, role: order.role, metadata: child.metadata, tags: child.tags)
        facts.formerNode = order.formerNode
        if order.child.metadata != child.metadata || order.child.tags != child.tags {
            facts.registered = RegistryValues(metadata: order.child.metadata, tags: order.child.tags)
        }
        state.withLock {
            $0.link = .instance(instance); $0.facts = facts
        }
    }

    /// Breaks the link to an instance that has ended, and keeps its last epoch.
    func release(_ instance: Instance) {
        let last = epoch
        state.withLock { if case .instance(let own) = $0.link, own === instance { $0.link = .ended(last) } }
    }

    var instance: Instance? { state.withLock { if case .instance(let instance) = $0.link { instance } else { nil } } }

    var epoch: Epoch {
        switch state.withLock({ $0.link }) {
        case .none: .none
        case .instance(let instance): instance.read { $0.ownsEpoch ? $0.mailbox.epoch : .none }
        case .ended(let epoch): epoch
        }
    }

    var isStopAsked: Bool { instance?.read { $0.isStopAsked } ?? false }

    /// Requests that the child be stopped and that this instance end after its running turns.
    ///
    /// - Parameters:
    ///   - always: whether the request also holds if `run()` was cancelled for a move, suspension or end.
    ///   - isParent: whether the process has children, which end first.
    /// - Returns: `false` if the request was ignored.
    @discardableResult
    func requestStop(always: Bool, isParent: Bool = false) -> Bool {
        guard let instance, always || instance.read({ $0.heedsStopOfBody }) else { return false }
        if isParent { instance.post(.parentStops) }
        let isPostponed =
            instance.read({ $0.mayPostponeStop })
            ? systemState?.postponeStopIfNeeded(of: instance, isParent: isParent) == true : nil
        instance.post(.stopAsked(isPostponed: isPostponed))
        if isPostponed == true { systemState?.proceed() }
        return true
    }
}

extension ProcessID {
    /// The local instance's info. Set only in an instance's own id, never in a reference.
    var info: InstanceInfo? { note as? InstanceInfo }
}
