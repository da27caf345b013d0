// swift-tools-version: 6.2
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

// PostgreSQL needs its C library: libpq-dev and pkg-config on Debian, libpq and pkgconf in Homebrew.
let usesPostgres = Context.environment["WITH_POSTGRES"] == "1"

let package = Package(
    name: "agent",
    platforms: [.macOS(.v15)],
    products: [.executable(name: "agent", targets: ["Agent"])],
    dependencies: [
        .package(name: "swift-process-hub", path: "../..", traits: [usesPostgres ? "Postgres" : .defaults]),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: [.defaults]),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        .package(url: "https://github.com/apple/swift-crypto", from: "4.1.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
    ],
    targets: [
        .executableTarget(
            name: "Agent",
            dependencies: [
                .product(name: "ProcessHub", package: "swift-process-hub"),
                .product(name: "HubClient", package: "swift-process-hub"),
                .product(name: "HubCommand", package: "swift-process-hub"),
                .product(name: "HubGateway", package: "swift-process-hub"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "AsyncHTTPClient", package: "async-http-client"),
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(
            name: "AgentTests", dependencies: ["Agent", .product(name: "HubTesting", package: "swift-process-hub")]),
    ])
