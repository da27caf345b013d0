// SPDX-License-Identifier: Apache-2.0

/// Describes the release (the build of the application) that a member runs: its name, and the methods of each kind.
package struct ReleaseManifest: Equatable, Codable, Sendable {
    package struct Kind: Equatable, Codable, Sendable {
        let methods: Set<String>
        let isEntity: Bool
        /// Set in test clusters, where all releases are one build.
        let type: String?

        package init(methods: some Sequence<MethodName>, isEntity: Bool, type: String? = nil) {
            self.methods = Set(methods.map(\.rawValue))
            self.isEntity = isEntity
            self.type = type
        }
    }

    private let name: String?
    private let kinds: [String: Kind]
    /// `nil` in ProcessHub 1.5. That sends the same hello as 1.6, so only this keeps differences from it.
    fileprivate let readsDifferences: Bool?
    /// `nil` up to ProcessHub 1.6.
    fileprivate let compactsSleepers: Bool?

    package init(_ name: String?, kinds: [String: Kind], readsDifferences: Bool? = true) {
        self.readsDifferences = readsDifferences
        compactsSleepers = readsDifferences
        self.name = name
        self.kinds = kinds
    }

    /// Returns whether both have the same name and agree on the kinds that they share. The nodes of one release may run
    /// different kinds.
    fileprivate func isSameRelease(as other: ReleaseManifest) -> Bool {
        name == other.name && kinds.allSatisfy { other.kinds[$0] == nil || other.kinds[$0] == $1 }
    }

    fileprivate func has(_ kind: ProcessKind) -> Bool { kinds[kind.rawValue] != nil }

    fileprivate func has(_ method: MethodName, of kind: ProcessKind) -> Bool {
        kinds[kind.rawValue]?.methods.contains(method.rawValue) == true
    }

    fileprivate func methods(ofEntity kind: ProcessKind) -> Set<String>? {
        kinds[kind.rawValue].flatMap { $0.isEntity ? $0.methods : nil }
    }
}

/// Tracks which release each member runs, and decides where an entity moves if its host lacks a called method, as
/// during a rolling deploy.
package struct MemberReleases: Sendable {
    package enum Step: Equatable, Sendable {
        /// Call the entity where it is: its host has the method, or is no member any more.
        case call
        case move(to: NodeName)
        /// A member has yet to tell its release.
        case wait
        case fail
    }

    package let own: ReleaseManifest
    private let node: NodeName
    private var members: [Member] = []
    private var manifests: [Incarnation: ReleaseManifest] = [:]
    package private(set) var isFullyDeployed = false
    /// Whether all members can read a state that is saved as differences. A new member changes this only once it has
    /// answered, because most run the same version, and every run of differences would end in vain.
    package private(set) var allReadDifferences = false

    package init(_ own: ReleaseManifest, on node: NodeName) {
        self.own = own
        self.node = node
    }

    /// Whether a member has told its release, and that does not have the kind.
    package func lacks(_ node: NodeName, _ kind: ProcessKind) -> Bool {
        members.first { $0.name == node }.flatMap { manifests[$0.incarnation] }?.has(kind) == false
    }

    package var isComplete: Bool { manifests.count == members.count }

    /// Whether a member lets processes fall asleep with removed data in their stored states.
    package var leavesRemovedData: Bool { manifests.values.contains { $0.compactsSleepers == nil } }

    package func allLack(_ method: MethodName, of kind: ProcessKind) -> Bool {
        !members.isEmpty && isComplete && !manifests.values.contains { $0.has(method, of: kind) }
    }

    package func awaits(_ incarnation: Incarnation) -> Bool { manifests[incarnation] == nil && isMember(incarnation) }

    /// Updates the members.
    ///
    /// - Returns: the members to ask.
    package mutating func see(_ current: [Member]) -> [Member] {
        let before = Set(members.map(\.incarnation))
        let earlier = exchange(&manifests, with: [:])
        members = current
        for member in current {
            manifests[member.incarnation] = member.name == node ? own : earlier[member.incarnation]
        }
        update()
        return current.filter { $0.name != node && !before.contains($0.incarnation) }
    }

    package mutating func heard(_ manifest: ReleaseManifest, from incarnation: Incarnation) {
        guard isMember(incarnation) else { return }
        // Equal manifests share their memory.
        manifests[incarnation] = manifest == own ? own : manifest
        update()
    }

    /// Decides what a caller does when an entity's host lacks the method. An entity moves only to a member that has all
    /// the methods of its host, so no call can make it move back. Hashing chooses among those, so that all callers
    /// choose the same.
    package func step(toCall method: MethodName, of kind: ProcessKind, _ child: ChildID, on host: NodeName?) -> Step {
        func methods(_ member: Member) -> Set<String>? { manifests[member.incarnation]?.methods(ofEntity: kind) }
        let withMethod = members.filter { methods($0)?.contains(method.rawValue) == true }
        if withMethod.isEmpty { return isComplete ? .fail : .wait }
        guard let host = members.first(where: { $0.name == host }), !withMethod.contains(host) else { return .call }
        guard let hosted = methods(host) else { return awaits(host.incarnation) ? .wait : .fail }
        let targets = withMethod.filter { $0.service == .inService && methods($0)?.isSuperset(of: hosted) == true }
        let view = PlacementView(version: 0, node: node, members: targets.map(PlacementView.Candidate.init))
        guard let target = RendezvousTable(view).owner(ofHash: SlotTable.hash(child.rawValue)) else {
            return isComplete ? .fail : .wait
        }
        return .move(to: view.members[target].name)
    }

    private func isMember(_ incarnation: Incarnation) -> Bool { members.contains { $0.incarnation == incarnation } }

    private mutating func update() {
        isFullyDeployed = !members.isEmpty && isComplete && manifests.values.allSatisfy(own.isSameRelease)
        let allKnownRead = manifests.values.allSatisfy { $0.readsDifferences == true }
        allReadDifferences = allKnownRead && (allReadDifferences || (!members.isEmpty && isComplete))
    }
}

/// Decides whether to retry a call that failed because its host lacked the method.
package struct MethodRetries: Sendable {
    private var count = 0

    package init() {}

    /// Counts a failed call, and decides on its retry. One retry is enough, unless the members change meanwhile.
    ///
    /// - Returns: the pause before the entity is moved and called again; `nil` if the call fails.
    package mutating func pause(after error: any Error) -> Duration? {
        guard let error = error as? HubError, error.code == .unknownMethod, error.outcome == .notExecuted,
            count < Limits.methodRetries.count
        else { return nil }
        defer { count += 1 }
        return Limits.methodRetries.pause * count
    }
}
