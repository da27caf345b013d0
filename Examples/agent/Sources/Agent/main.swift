// SPDX-License-Identifier: Apache-2.0

import HubCommand
import HubGateway
import Hummingbird

await HubNodeCommand.main("agent", directory: ".data", storeVariable: "DATABASE_URL") {
    configure(&$0, model: Settings.model)
} services: { hub in
    let router = try makeRouter(for: hub)
    if Settings.url == nil { router.post("stand-in/chat/completions", use: StandIn().respond) }
    let address = BindAddress.hostname(Settings.text("HTTP_HOST") ?? "127.0.0.1", port: Settings.port)
    return [Application(router: router, server: .http1WithSafeShutdown(), configuration: .init(address: address))]
}
