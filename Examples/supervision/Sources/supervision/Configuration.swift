// SPDX-License-Identifier: Apache-2.0

import ProcessHub

/// A strategy of our own: only the children with the tag `vital` get a replica.
struct ReplicateVital: RedundancyStrategy {
    func copies(of child: Child, in view: PlacementView) -> Int { child.tags.contains("vital") ? 2 : 1 }
}

/// Sets up the hub of one node. A real program passes the same settings to `Hub("jobs", on: node) { … }`.
@Sendable func configure(_ hub: inout HubConfiguration, on node: NodeName) {
    hub.processes = [Worker.self, Ledger.self]

    // The five strategies. With these kinds, the first three are the defaults.
    hub.distribution = .consistentHashing
    hub.migration = .hotSwap()
    hub.synchronization = .pubSub()
    hub.redundancy = ReplicateVital()
    hub.partition = .majority

    // A hook gets the events of its own node.
    hub.hooks = [
        .on(.childrenMigrated, id: "log") { moved in
            print("  [hook on \(node)] \(moved.children.count) moved to node \(moved.to)")
        },
        .on(.partitionChanged, id: "log") { side in
            print("  [hook on \(node)] quorum \(side.isPartitioned ? "lost" : "regained")")
        },
    ]
}
