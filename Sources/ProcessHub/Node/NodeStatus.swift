// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// The contents of a node's status file, for `phub nodes` and other tools.
///
/// The file is JSON. Fields may be added, but existing fields keep their meaning.
package struct NodeStatus: Codable, Hashable, Sendable {
    package var cluster: String
    package var node: String
    /// The random number that identifies this life of the node, in hexadecimal.
    package var incarnation: String
    /// The OS process id.
    package var process: Int32
    /// Where other nodes reach it, if it listens.
    package var address: String?
    /// The node's own membership status: one of `joining`, `serving`, `unsure`, `leaving`, `left`.
    package var standing: String
    /// The members on which the node bases its decisions. A change appears here only once it has been stable for a
    /// moment. `nil` until the node has such a list.
    package var view: View?
    /// All nodes that the node knows, including suspected and departed ones, and changes that are not yet in `view`.
    package var roster: [Entry]
    /// When the file was written, in milliseconds since 1970. A running node rewrites it every second or two.
    package var written: UInt64

    package struct View: Codable, Hashable, Sendable {
        package var version: UInt64
        package var members: [Person]
    }

    package struct Entry: Codable, Hashable, Sendable {
        package var member: Person
        /// One of `alive`, `suspected`, `dead`, `left`.
        package var state: String
    }

    /// One node of the cluster, as the node that writes the file knows it.
    package struct Person: Codable, Hashable, Sendable {
        package var name: String
        package var incarnation: String
        package var address: String?
        /// One of `inService`, `draining`, `damped`. A damped node keeps its processes, but gets no new ones.
        package var service: String
        /// Set if the node is `damped` because it was cordoned, and not because it keeps dropping out of the cluster.
        package var isCordoned: Bool?
        package var hubs: [String]
        package var weight: Double
        package var zone: String?
        package var labels: [String: String]
    }
}

extension Member {
    /// Whether the node is cordoned: it keeps its processes but gets no new ones.
    var isCordoned: Bool { service == .damped && isClosed }

    /// The service state for display, which distinguishes cordoned from damped nodes.
    package var serviceWord: String { isCordoned ? "cordoned" : "\(service)" }
}

extension NodeStatus.Person {
    init(_ member: Member) {
        name = member.name.rawValue
        incarnation = "\(member.incarnation)"
        address = member.address?.description
        service = "\(member.service)"
        isCordoned = member.isCordoned ? true : nil
        hubs = member.hubs.map(\.rawValue)
        weight = member.traits.weight.isFinite ? member.traits.weight : 0
        zone = member.traits.zone
        labels = member.traits.labels
    }
}

extension NodeStatus.View {
    init(_ view: MemberView) {
        version = view.version
        members = view.members.map(NodeStatus.Person.init)
    }
}

extension NodeStatus.Entry {
    init(_ entry: Roster.Entry) {
        member = NodeStatus.Person(entry.member)
        state = "\(entry.state)"
    }
}
