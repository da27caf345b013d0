// SPDX-License-Identifier: Apache-2.0

package import HubCore

extension Node {
    /// The hubs of this node, sorted by their ids.
    package var hubs: [Hub] { components.all.compactMap { ($0 as? HubRuntime).map { Hub($0, on: self) } } }
}

extension Hub {
    /// Whether this node knows what the hub runs on all members.
    package var isInformed: Bool { runtime.isInformed }
}

/// Placement diagnostics.
extension Hub {
    /// The node that the hub's rules currently assign to a child; `nil` if the child stays where it is.
    package func home(of id: ChildID) -> NodeName? { runtime.home(of: id) }

    /// Whether children without an explicit node are placed by hashing.
    package var isHashed: Bool { runtime.isHashed }
}
