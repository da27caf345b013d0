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
        hubs.recorder?.look(at: hubs, world.now)
        if let finding = hubs.recorder.flatMap({ SupervisionModel($0.history).finding }) {
            fail(Violation.Rule(finding.rule), nil, finding.description, at: world.now)
        }
        for id in hubs.running where violation == nil {
            HubInspection(id, world, bounds).check()
            world.collectComplaints()
        }
    }
}

extension Violation.Rule {
    fileprivate init(_ rule: SupervisionModel.Finding.Rule) {
        self =
            switch rule {
            case .answer: .answer
            case .stop: .resurrection
            case .outcome: .wishes
            case .instance: .placement
            case .place: .orphan
            case .watch: .watch
            case .order: .trees
            }
    }
}
