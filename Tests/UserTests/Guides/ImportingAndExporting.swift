// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// `BulkTests` runs these functions of the hub.
enum ImportingAndExportingGuide {
    distributed actor Ticket: Entity {
        struct State: Codable { var tenant = "", title = "" }
        static var fields: [Field<State>] { [Field("tenant", \.tenant)] }
        var state = State()
    }

    static func copy(through path: String, in hub: Hub) async throws {
        // Doc: ImportingAndExporting.md
        try await hub.query(Ticket.self).where(\.tenant == "acme").export(to: path)
        let done = try await hub.importEntities(Ticket.self, from: path)
        print("\(done.created) created, \(done.existing) already there")
        // Doc: end
    }
}
