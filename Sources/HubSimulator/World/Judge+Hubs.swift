// SPDX-License-Identifier: Apache-2.0

// Cluster-wide hub checks that run after a period without faults.

extension Judge {
    /// Checks the hubs if the last fault is long enough ago for them to have converged.
    func settleHubs(_ world: World) {
        guard calmSince <= world.now - bounds.hubs else { return }
        checkHubs(world)
    }

    func checkHubs(_ world: World) {
        guard let hubs = world.hubs, violation == nil else { return }
        hubs.now = world.now
        for id in hubs.running where violation == nil {
            HubInspection(id, world, bounds).check()
            world.collectComplaints()
        }
    }
}
