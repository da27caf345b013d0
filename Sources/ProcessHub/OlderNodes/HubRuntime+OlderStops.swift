// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import Synchronization

extension HubRuntime {
    /// Tells the machine which release a peer runs.
    func noteRelease(of peer: NodeName, onlyIfOlder: Bool = false) {
        guard let features = calls.switchboard?.connection(to: peer)?.features else { return }
        let isOlder = !features.contains(.savedStops)
        if isOlder || !onlyIfOlder { driver.post(.releaseSeen(peer, isOlder: isOlder)) }
    }

    /// Answers a node of 1.1 that announces a stop. This node saves the stop when the request arrives. But an owner of
    /// 1.1 passes no request on, and so has to wait until the process has no sends, or has moved there.
    func answerAnnouncedStop(of children: [ChildID], _ request: UInt64, from peer: NodeName) {
        let records = handler.records
        let hosted = children.compactMap { child in
            records.instance(of: child).flatMap { $0.stateOnly == nil ? $0 : nil }
        }
        let owing = hosted.filter { $0.info.record?.state.withLock { $0.agenda.hasDebts } == true }.map(\.child)
        let waiting = driver.look { machine -> [ChildID] in
            if owing.isEmpty { return [] }
            var asked = copy machine
            return owing.filter { asked.isStoppedByOlderOwner($0) }
        }
        let absent = Set(children).subtracting(hosted.map(\.child)).sorted()
        // The peer asks again at once.
        LoopTimer.after(waiting.isEmpty ? .zero : Limits.copyRetry) {
            records.send(.owing(request: request, waiting, absent: absent), to: peer)
        }
    }
}

extension Records {
    /// The members whose releases lack a feature.
    func members(without feature: Features) -> [NodeName] {
        let switchboard = calls.switchboard
        return callbacks?.members().filter { switchboard?.connection(to: $0)?.features.contains(feature) == false }
            ?? []
    }
}
