// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

/// The components of one node. Whoever comes later goes through what the others have been through.
final class NodeComponents: Sendable {
    private struct State {
        var components: [HubID: any NodeComponent] = [:]
        /// Of those that ended while the node runs.
        var clocks: [HubID: StampClock] = [:]
        var phase = Phase.ahead

        /// Sorted by their ids.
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

    /// Takes in a component, which begins if the node runs, and ends if it has left.
    ///
    /// - Parameter onBegin: called once it has begun on a node that runs.
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if one has its id, or there are as many as members
    ///   are told of.
    func admit(_ component: any NodeComponent, onBegin: @escaping @Sendable () -> Void = {}) throws(HubError) {
        let phase = try state.withLock { state throws(HubError) in
            guard state.components[component.id] == nil else {
                throw HubError(
                    .invalidConfiguration, "the node has a hub \(component.id) already", outcome: .notExecuted)
            }
            guard state.components.count < Limits.hubsPerNode else {
                let full = "the node has \(Limits.hubsPerNode) hubs, and may have no more"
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

    /// Another one may have its id from now on.
    func remove(_ component: any NodeComponent) {
        state.withLock { state in
            guard state.components[component.id] === component else { return }
            state.components[component.id] = nil
            state.clocks[component.id] = component.clock
        }
    }

    func clock(of id: HubID) -> StampClock? { state.withLock { $0.clocks[id] } }

    subscript(id: HubID) -> (any NodeComponent)? { state.withLock { $0.components[id] } }

    /// Sorted by their ids.
    var all: [any NodeComponent] { state.withLock { $0.all } }

    var mayJoin: Bool { all.allSatisfy(\.mayJoin) }

    /// Returns early if the task is cancelled.
    func prepareToJoin() async {
        await withDiscardingTaskGroup { group in
            for component in all { group.addTask { await component.prepareToJoin() } }
        }
    }

    /// - Parameter onBegin: called for each that begins later, because it is not prepared yet.
    /// - Returns: those that began at once.
    func begin(later onBegin: @escaping @Sendable (HubID) -> Void) -> [HubID] {
        enter(.running).compactMap { component in
            let isPrepared = component.isPrepared
            begin(component) { if !isPrepared { onBegin(component.id) } }
            return isPrepared ? component.id : nil
        }
    }

    private func begin(_ component: any NodeComponent, _ onBegin: @escaping @Sendable () -> Void) {
        if component.isPrepared {
            component.begin()
            return onBegin()
        }
        // It ends when the component knows what it kept, or with it.
        Task.detached {
            await component.prepare()
            guard self[component.id] === component else { return }
            component.begin()
            onBegin()
        }
    }

    func end() { for component in enter(.over) { component.end() } }
    func ended() async { for component in all { await component.ended() } }

    private func enter(_ phase: Phase) -> [any NodeComponent] {
        state.withLock { state in
            state.phase = phase
            return state.all
        }
    }

    /// Moves everything off, for all at the same time, and says what became of it.
    func empty(within time: Duration) async -> DrainReceipt {
        await withTaskGroup(of: DrainReceipt.self) { group in
            for component in all { group.addTask { await component.empty(within: time) } }
            var receipt = DrainReceipt()
            for await part in group {
                receipt.moved += part.moved
                receipt.failed += part.failed
            }
            return receipt
        }
    }

    func keep(by end: Instant) async {
        await withDiscardingTaskGroup { group in
            for component in all { group.addTask { await component.keep(by: end) } }
        }
    }

    /// Moves everything off, for all at the same time.
    func drain(within time: Duration) async {
        await withDiscardingTaskGroup { group in
            for component in all { group.addTask { await component.drain(within: time) } }
        }
    }
}
