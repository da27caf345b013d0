// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Simulates what callers learn of a process that has failed, and checks that one which has given up stays down.

extension HostedHub {
    func noteFailedHost(in row: ReadRow) {
        let before = exchange(&failedHosts[row.child], with: row.failedOn)
        // A restart on request begins without failures, so the row between the two would have none.
        if let before, let after = row.failedOn, before.node == name, after.node == name, before.stage == .gaveUp,
            after.stage != .gaveUp, after.stage != .stopping
        {
            complain(.contract, "\(row.child) has given up, and is tried again by itself")
        }
    }

    /// Whether a call would wait in vain for its process. The runtime asks the host, and this reads its machine.
    func isRefusedByDowntime(_ call: OngoingCall) -> Bool {
        guard let failed = failedHosts[call.child] else { return false }
        var downtime = failed.stage == .gaveUp ? Downtime.gaveUp : nil
        if failed.stage == .waiting, failed.node == name || resident.connection(to: failed.node) != nil,
            let host = world.hubs(of: id).first(where: { $0.name == failed.node }),
            case .until(let next)? = host.inspect({ $0.downtime(of: call.child) })
        {
            downtime = .until(now.advanced(by: host.now.duration(to: next)))
        }
        let isKept = call.purpose?.once(call.number)?.awaitsCommit == true
        return downtime?.refusal(ofCallUntil: call.deadline, isKept: isKept) != nil
    }
}
