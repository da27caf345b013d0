// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Evaluates a scenario's expectations about processes, such as `expect x runs on b`, against the first hub.
///
/// A hub's `open` has the instances that take calls there, and its `rows` are what lookups (*readers*) see.
struct HubExpectation {
    private let hubs: [HostedHub]

    init(_ world: World) {
        hubs = world.hubs?.hubs(of: HubWorld.name(0)).filter { !world.nodes[$0.seat].isPaused(at: world.now) } ?? []
    }

    /// Why the condition fails, or `nil` if it holds.
    func fault(in condition: Expectation.Condition) -> String? {
        switch condition {
        case .runs(let children, let seat):
            for child in children {
                if let fault = fault(of: ChildID(child), on: seat) { return fault }
            }
            return nil
        case .updated(let children, let value):
            let arguments = SimulatedInstance.arguments(ofUpdate: value)
            return children.lazy.compactMap { fault(of: ChildID($0), on: nil) ?? fault(of: ChildID($0), arguments) }
                .first
        case .waits(let children): return children.lazy.compactMap { faultOfWaiting(ChildID($0)) }.first
        case .gone(let children):
            for child in children {
                if let fault = faultOfGone(ChildID(child)) { return fault }
            }
            return nil
        case .hostsExactly(let seat, let expected):
            let count = hubs.first { $0.seat == seat }?.open.count ?? 0
            return count == expected ? nil : "it hosts \(count)"
        case .hosts(let seat, let isExpected):
            guard let hub = hubs.first(where: { $0.seat == seat }) else { return isExpected ? "it runs no hub" : nil }
            return hub.open.isEmpty == isExpected ? "it hosts \(hub.open.count)" : nil
        case .agreed, .view, .sees, .stands, .exited, .nobodyDied: return nil
        }
    }

    private func fault(of child: ChildID, on seat: Int?) -> String? {
        let hosts = hubs.filter { $0.open[child] != nil }
        guard let host = hosts.first, hosts.count == 1 else {
            return "\(child) runs \(hosts.count) times: \(hosts.map(\.name.rawValue).joined(separator: ","))"
        }
        if let seat, host.seat != seat { return "\(child) runs on \(host.name)" }
        guard let number = host.open[child], let epoch = host.instances[number]?.id.epoch else { return nil }
        for hub in hubs where hub.view?.status == .serving {
            guard case .desired(_, _, _, let seen) = hub.rows[child], seen == [Route(node: host.name, epoch: epoch)]
            else { return "readers of \(hub.name) do not find \(child) on \(host.name)" }
        }
        return nil
    }

    private func fault(of child: ChildID, _ arguments: [UInt8]) -> String? {
        for hub in hubs {
            let running = hub.open[child].flatMap { hub.instances[$0] }?.order.child.arguments ?? arguments
            if running != arguments { return "\(child) runs with \(running)" }
            let desired = hub.inspect { machine in machine.registry.peek(child).flatMap(machine.registry.child(of:)) }
            if desired?.arguments != arguments { return "\(hub.name) desires \(child) with other arguments" }
        }
        return nil
    }

    private func faultOfWaiting(_ child: ChildID) -> String? {
        for hub in hubs {
            if hub.open[child] != nil { return "\(child) runs on \(hub.name)" }
            if hub.rows[child] == nil { return "readers of \(hub.name) do not know \(child)" }
        }
        return nil
    }

    private func faultOfGone(_ child: ChildID) -> String? {
        for hub in hubs {
            if hub.open[child] != nil { return "\(child) runs on \(hub.name)" }
            if hub.rows[child] != nil { return "readers of \(hub.name) find \(child)" }
        }
        return nil
    }
}
