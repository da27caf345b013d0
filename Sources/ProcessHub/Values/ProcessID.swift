// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// The identity of a process: its hub, and its id among the hub's processes. This is what a reference carries when it
/// is sent to another node.
public struct ProcessID: Hashable, Codable, Sendable, CustomStringConvertible {
    /// The hub that supervises the process; empty for an actor that you initialized directly.
    public let hub: HubID
    /// The process's id, which is unique only within `hub`.
    public let child: ChildID

    /// Node-local data: either a `StartSpec`, or the info of one instance, which tells that instance apart from its
    /// successor in a late `deinit`. It is excluded from equality, hashing and coding.
    let note: (any AnyObject & Sendable)?

    package init(hub: HubID, child: ChildID) {
        self.hub = hub
        self.child = child
        note = nil
    }

    init(_ id: ProcessID, info: any AnyObject & Sendable) {
        hub = id.hub
        child = id.child
        note = info
    }

    init(_ id: ProcessID, spec: StartSpec) {
        hub = id.hub
        child = id.child
        note = spec
    }

    var spec: Child? { (note as? StartSpec)?.child }

    private enum CodingKeys: CodingKey {
        case hub, child
    }

    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            hub: try container.decode(HubID.self, forKey: .hub),
            child: try container.decode(ChildID.self, forKey: .child))
    }

    public static func == (left: Self, right: Self) -> Bool {
        left.child == right.child && left.hub == right.hub
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(child)  // Few hubs share a child id; equality tells them apart.
    }

    public var description: String { "\(hub.shown)/\(child)" }
}

extension HubID {
    /// The hub id under which the read table lists this node's replicas of the hub's processes. It ends with a control
    /// character, so it cannot collide with a real hub id.
    var ofCopies: HubID { HubID(rawValue: rawValue + "\u{1F}") }
    var isOfCopies: Bool { rawValue.utf8.last == 0x1F }
    /// Like `ofCopies`, for the replicas on another node.
    func copies(on node: NodeName) -> HubID { HubID(rawValue: "\(rawValue)\u{1F}\(node.rawValue)\u{1F}") }
    /// The real hub id, without the suffix for replicas.
    var shown: HubID { isOfCopies ? HubID(rawValue: String(rawValue.prefix { $0 != "\u{1F}" })) : self }
}

final class StartSpec: Sendable {
    let child: Child

    init(_ child: Child) { self.child = child }
}
