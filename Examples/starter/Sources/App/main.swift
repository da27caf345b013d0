// SPDX-License-Identifier: Apache-2.0

import HubCommand
import ProcessHub

@Sendable func configure(_ configuration: inout HubConfiguration) {
    configuration.processes = [Account.self, Notebook.self]
}

await HubNodeCommand.main("starter", release: "1", directory: ".data", storeVariable: "DATABASE_URL", configure) {
    [try await makeServer(for: $0)]
}
