// SPDX-License-Identifier: Apache-2.0

/// The unlisted children that have readers. A reader finds a host in the registry, so their owners list them.
struct Follows: Equatable, Sendable {
    /// The number of this node's feeds for each child.
    private var own: [ChildID: Int] = [:]
    private var untold: [ChildID] = []
    private var tellsAll = false
    /// What members have told in this period and in the two before.
    private var told: [Set<ChildID>] = [[], [], []]
    private var isScheduled = false

    var hasWork: Bool { tellsAll || !untold.isEmpty }

    func contains(_ child: @autoclosure () -> ChildID) -> Bool { told.contains { !$0.isEmpty && $0.contains(child()) } }

    mutating func set(_ child: ChildID, _ isFollowed: Bool) {
        let count = own[child, default: 0] + (isFollowed ? 1 : -1)
        own[child] = count == 0 ? nil : count
        if isFollowed { untold.append(child) }
    }

    /// Owners have changed, or a message may be lost.
    mutating func tellAll() { tellsAll = !own.isEmpty }

    /// Tells the owners of the next children.
    mutating func work(_ hub: inout HubContext) {
        if untold.isEmpty { (untold, tellsAll) = (own.keys.sorted(), false) }
        var messages: [NodeName: [ChildID]] = [:]
        let share = hub.share
        for _ in 0..<Limits.operationChunk {
            guard let child = untold.popLast() else { break }
            let hash = SlotTable.hash(child.rawValue)
            var owners = Set(hub.shares.holders(of: hash))
            if let owner = share.owner(ofHash: hash) { owners.insert(owner) }
            for owner in owners { messages[owner, default: []].append(child) }
            hub.budget -= 1
        }
        for (owner, children) in messages.sorted(by: { $0.key < $1.key }) {
            if owner == hub.node { heard(children, &hub) } else { hub.step.send(.follows(children), to: owner) }
        }
        schedule(&hub)
    }

    mutating func heard(_ children: [ChildID], _ hub: inout HubContext) {
        told[0].formUnion(children)
        for child in children { _ = hub.list(child) }
        schedule(&hub)
    }

    mutating func periodEnded(_ hub: inout HubContext) {
        (told, isScheduled) = ([[]] + told.dropLast(), false)
        tellAll()
        if told.contains(where: { !$0.isEmpty }) { schedule(&hub) }
    }

    private mutating func schedule(_ hub: inout HubContext) {
        if !exchange(&isScheduled, with: true) { hub.due.add(.follows, at: hub.now.advanced(by: Limits.followsRepeat)) }
    }
}
