// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("MemberReleases")
struct MemberReleasesTests {
    private var members = (1...3).map { Member(name: NodeName("n\($0)"), incarnation: Incarnation(rawValue: $0)) }

    private func manifest(_ methods: [MethodName], named name: String = "1") -> ReleaseManifest {
        ReleaseManifest(name, kinds: ["K": ReleaseManifest.Kind(methods: methods, isEntity: true)])
    }

    private func releases(_ manifests: [ReleaseManifest]) -> MemberReleases {
        var releases = MemberReleases(manifests[0], on: "n1")
        _ = releases.see(members)
        for (member, manifest) in zip(members, manifests) { releases.heard(manifest, from: member.incarnation) }
        return releases
    }

    private func step(_ methods: [[MethodName]]) -> MemberReleases.Step {
        releases(methods.map { manifest($0) }).step(toCall: "new", of: "K", "K:1", on: "n2")
    }

    @Test("an entity moves only to a member that has all its methods, and takes processes")
    mutating func steps() {
        #expect(step([["old", "new"], ["old"], ["old"]]) == .move(to: "n1"))
        #expect(step([["new"], ["old"], ["old"]]) == .fail)
        #expect(step([["old"], ["old"], ["old"]]) == .fail)
        #expect(step([["new"], ["new"]]) == .call)
        #expect(step([["new"]]) == .wait)
        #expect(
            releases([manifest(["new"]), ReleaseManifest("1", kinds: [:])]).step(
                toCall: "new", of: "K", "K:1", on: "n2") == .fail)
        members[0].traits.weight = 0
        #expect(step([["new"], [], ["new"]]) == .move(to: "n3"))
        members[2].service = .damped
        #expect(step([["new"], [], ["new"]]) == .fail)
    }

    @Test("a release is fully deployed once every member is known to run it")
    func deployed() {
        let own = manifest(["a"])
        #expect(releases([own, own, ReleaseManifest("1", kinds: [:])]).isFullyDeployed)
        #expect(!releases([own, own]).isFullyDeployed)
        for other in [manifest(["b"]), manifest(["a"], named: "2")] {
            var mixed = releases([own, own, other])
            #expect(!mixed.isFullyDeployed)
            #expect(mixed.see(members.dropLast()).isEmpty && mixed.isFullyDeployed)
            #expect(mixed.see(members) == [members[2]] && !mixed.isFullyDeployed)
        }
    }
}
