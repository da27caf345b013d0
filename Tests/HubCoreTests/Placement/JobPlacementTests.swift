// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("JobPlacement")
struct JobPlacementTests {
    /// The members are a, b and c. The traits are those of the last.
    private func placement(_ jobs: [Set<String>], weight: Double = 1, service: Member.Service = .inService)
        -> JobPlacement
    {
        var members = zip(["a", "b", "c"] as [NodeName], jobs).map {
            (member: Member(name: $0, incarnation: Incarnation(rawValue: 1)), jobs: $1)
        }
        members[members.count - 1].member.traits.weight = weight
        members[members.count - 1].member.service = service
        return JobPlacement(of: "x", among: members)
    }

    @Test("a job is pinned only if it could reach a member that lacks it")
    func pins() {
        #expect(placement([["x"], [], ["x", "y"]]) == .anywhere)
        #expect(placement([["x"], ["y"]], weight: 0) == .anywhere)
        #expect(placement([["y"], ["x"], ["x"]]) == .pinned("b"))
    }

    @Test("a job is not pinned to a member that is self-fenced")
    func selfFenced() {
        let all = (["a", "b", "c"] as [NodeName]).map { Member(name: $0, incarnation: Incarnation(rawValue: 1)) }
        func placed(_ jobs: [Set<String>]) -> JobPlacement {
            let members = JobPlacement.members(all, leftOut: ["b"])
            return JobPlacement(of: "x", among: zip(members, jobs).map { (member: $0, jobs: $1) })
        }
        #expect(placed([["y"], ["x"], ["x"]]) == .pinned("c"))
        #expect(placed([["y"], ["x"], ["y"]]) == .waiting)
        #expect(placed([["x"], ["x"], ["x"]]) == .anywhere)
    }

    @Test("a job is removed only if no member may have it")
    func removal() {
        #expect(placement([["y"], []]) == .removed)
        #expect(placement([["y"], ["x"]], weight: 0) == .waiting)
        #expect(placement([["y"], ["x"]], service: .damped) == .waiting)
    }
}
