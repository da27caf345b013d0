// SPDX-License-Identifier: Apache-2.0

// Supervision, the registry, hooks, the five strategies, parents and monitors, for those who know Elixir's ProcessHub.
//
// A test cluster runs real nodes inside this program, so that it can cut their network and crash them. It begins with
// the nodes a and b. Its `hub` belongs to one more member, which only makes calls.

import HubTesting

try await withTestCluster(nodes: 2, configure: configure) { cluster in
    let tour = Tour(cluster: cluster)
    try await tour.startChildren()
    try await tour.lookUpByTag()
    try await tour.failAWorker()
    try await tour.joinANode()
    try await tour.changeArguments()
    try await tour.loseTheQuorum()
    try await tour.crashANode()
}

// A hub with replicas refuses parents, so the tree gets a cluster with the default strategies.
try await withTestCluster(nodes: 2) {
    $0.processes = [Team.self, Worker.self]
} body: {
    try await Tour(cluster: $0).runATeam()
}
