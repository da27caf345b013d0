// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// The hubs of one node, as `NodeComponent`s, which it starts, drains and ends together. A component that is added late
/// is brought to the node's current phase.
final class NodeComponents: Sendable {
    private struct State {
        var components: [HubID: any NodeComponent] = [:]
        /// The logical clocks of components that ended while the node was running. A new hub with the same id continues
        /// from its predecessor's clock, so that its timestamps do not go back.
        var clocks: [HubID: StampClock] = [:]
        var phase = Phase.ahead

        var all: [any NodeComponent] { components.values.sorted { $0.id < $1.id } }
    }

    private enum Phase {
        /// The node is yet to run. → running, over
        case ahead
        /// → over
        case running
        case over
    }

    private let state = Mutex(State())

    /// Adds a component. Starts it if the node is running, or ends it if the node has left.
    ///
    /// - Parameter onBegin: called after the component has started on a running node.
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if the id is taken, or the node has as many
    ///   hubs as it can announce to other members.
    func admit(_ component: any NodeComponent, onBegin: @escaping @Sendable () -> Void = {}) throws(HubError) {
        let phase = try state.withLock { state throws(HubError) in
            guard state.components[component.id] == nil else {
                throw HubError(
                    .invalidConfiguration, "the node has a hub \(component.id) already", outcome: .notExecuted)
            }
            guard state.components.count < Limits.hubsPerNode else {
                let full = "the node has reached the limit of \(Limits.hubsPerNode) hubs"
                throw HubError(.invalidConfiguration, full, outcome: .notExecuted)
            }
            state.components[component.id] = component
            return state.phase
        }
        switch phase {
        case .ahead: break
        case .running: begin(component, onBegin)
        case .over: component.end()
        }
    }

    func remove(_ component: any NodeComponent) {
        state.withLock { state in
            guard state.components[component.id] === component else { return }
            state.components[component.id] = nil
            state.clocks[component.id] = component.clock
        }
    }

    func clock(of id: HubID) -> StampClock? { state.withLock { $0.clocks[id] } }

    subscript(id: HubID) -> (any NodeComponent)? { state.withLock { $0.components[id] } }

    var all: [any NodeComponent] { state.withLock { $0.all } }

    /// Whether the node may join its cluster: each component has loaded its store, or needs other members to do so.
    var mayJoin: Bool { all.allSatisfy(\.mayJoin) }

    /// Waits until `mayJoin` is true, or the task is cancelled.
    func prepareToJoin() async {
        _ = await all.concurrentMap { await $0.prepareToJoin() }
    }

    /// Starts all components.
    ///
    /// - Parameter onBegin: called for each component that starts later because it is not prepared yet.
    /// - Returns: the components that started immediately.
    func begin(later onBegin: @escaping @Sendable (HubID) -> Void) -> [HubID] {
        enter(.running).compactMap { component in
            let isPrepared = component.isPrepared
            begin(component) { if !isPrepared { onBegin(component.id) } }
            return isPrepared ? component.id : nil
        }
    }

    /// Starts a component once it is *prepared*, that is, has loaded its stored records or can get them from a member.
    private func begin(_ component: any NodeComponent, _ onBegin: @escaping @Sendable () -> Void) {
        if component.isPrepared {
            component.begin()
            return onBegin()
        }
        // The task ends when the component is prepared or has ended.
        Task.detached {
            await component.prepare()
            guard self[component.id] === component else { return }
            component.begin()
            onBegin()
        }
    }

    /// Ends all components, which fails their pending and future operations.
    func end() { for component in enter(.over) { component.end() } }
    /// Waits briefly until external services know that the components have ended.
    func ended() async { for component in all { await component.ended() } }

    private func enter(_ phase: Phase) -> [any NodeComponent] {
        state.withLock { state in
            state.phase = phase
            return state.all
        }
    }

    /// Moves the processes of all components off this node, which stays a member. Those that remain after `time` keep
    /// running.
    func empty(within time: Duration) async -> DrainReceipt {
        await all.concurrentMap { await $0.empty(within: time) }.reduce(into: DrainReceipt()) { receipt, part in
            receipt.moved += part.moved
            receipt.failed += part.failed
            receipt.overruled += part.overruled
        }
    }

    /// Waits until the records of the ended processes are stored, or `end` has passed.
    func keep(by end: Instant) async {
        _ = await all.concurrentMap { await $0.keep(by: end) }
    }

    /// Runs the shutdown hooks of all components, while their processes still run.
    func announceShutdown(within time: Duration) async {
        _ = await all.concurrentMap { await $0.announceShutdown(within: time) }
    }

    /// Moves or stops the processes of all components, because the node leaves.
    func drain(within time: Duration) async {
        _ = await all.concurrentMap { await $0.drain(within: time) }
    }
}
