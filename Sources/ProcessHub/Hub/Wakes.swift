// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Runs a hub's ``WakeMachine``, whose effects the runtime performs. It decides nothing.
final class Wakes: Sendable {
    private struct State {
        var perform: (@Sendable (WakeEffect<HubError>) -> Void)?
        var spans: [ChildID: @Sendable (HubError?) -> Void] = [:]
        /// Which member owns which ids, by their hashes.
        var owners = HashRange.empty
        var waitersByTicket: [UInt64: Promise<HubError?>] = [:]
        var lastTicket: UInt64 = 0
    }

    private final class Shared: Sendable {
        let state = Mutex(State())
    }

    private let shared = Shared()
    let driver: Driver<WakeMachine<HubError>>

    init(of hub: HubID, _ calls: CallDriver) {
        let machine = WakeMachine<HubError> { [table = calls.table] in table[ProcessID(hub: hub, child: $0)] != nil }
        driver = Driver(machine) { [shared] effect in shared.state.withLock { $0.perform }?(effect) }
    }

    func start(perform: @escaping @Sendable (WakeEffect<HubError>) -> Void) {
        shared.state.withLock { $0.perform = perform }
        driver.start()
    }

    func redirected(_ child: ChildID, to route: Route) { driver.postSoon(.redirected(child, route)) }

    func see(_ members: [Member]) {
        let candidates = members.filter { $0.service == .inService }.map {
            PlacementView.Candidate(name: $0.name, weight: $0.traits.weight)
        }
        shared.state.withLock { $0.owners = HashRange(candidates) }
        driver.post(.membersChanged(members.incarnations))
    }

    /// Those of the children that a wake has found running on another node since this time.
    func located(among children: [ChildID], since: Instant) -> Set<ChildID> {
        driver.inspect { machine in Set(children.filter { machine.hasLocated($0, since: since) }) }
    }

    func likelyOwner(of child: ChildID) -> NodeName? {
        shared.state.withLock { $0.owners.owner(ofHash: SlotTable.hash(child.rawValue)) }
    }

    /// Wakes children that were already found in the store.
    ///
    /// - Returns: a promise for each sleeper, which is fulfilled when its wake ends: with the error, or `nil` on
    ///   success.
    func wake(_ sleepers: [SleepingChild], mayStayUnregistered: (Child) -> Bool) -> [Promise<HubError?>] {
        let ends = sleepers.map { _ in Promise<HubError?>() }
        let events = zip(sleepers, ends).map { sleeper, end -> WakeEvent<HubError> in
            let ticket = shared.state.withLock { state in
                state.lastTicket += 1
                state.waitersByTicket[state.lastTicket] = end
                return state.lastTicket
            }
            return .needed(
                sleeper.child, sleptUnder: sleeper.epoch, mayStayUnregistered: mayStayUnregistered(sleeper.child),
                ticket: ticket)
        }
        driver.post(contentsOf: events)
        return ends
    }

    func woken(_ ticket: UInt64, _ fault: HubError?) {
        shared.state.withLock { $0.waitersByTicket.removeValue(forKey: ticket) }?.fulfill(fault)
    }

    func beginSpan(of child: ChildID, _ spans: HubSpans) {
        shared.state.withLock { if $0.spans[child] == nil { $0.spans[child] = spans.beginWake(of: child) } }
    }

    func endSpan(of child: ChildID, _ fault: HubError?) {
        shared.state.withLock { $0.spans.removeValue(forKey: child) }?(fault)
    }
}
