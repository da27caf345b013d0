// swift-tools-version: 6.2
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

// PostgreSQL needs its C library: libpq-dev and pkg-config on Debian, libpq and pkgconf in Homebrew.
// The Dockerfile always builds with it.
let hasLibpq = true
let usesPostgres = hasLibpq || Context.environment["WITH_POSTGRES"] == "1"

let package = Package(
    name: "starter",
    platforms: [.macOS(.v15)],
    products: [.executable(name: "starter", targets: ["App"])],
    dependencies: [
        .package(name: "swift-process-hub", path: "../..", traits: [usesPostgres ? "Postgres" : .defaults]),
        // SwiftPM passes several traits in a varying order, and then compiles the package again. So a project names one.
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: [.defaults]),
        .package(url: "https://github.com/vapor/jwt-kit", from: "5.7.1"),
        .package(url: "https://github.com/apple/swift-crypto", from: "4.1.0"),
    ],
    targets: [
        .executableTarget(
            name: "App",
            dependencies: [
                .product(name: "ProcessHub", package: "swift-process-hub"),
                .product(name: "HubClient", package: "swift-process-hub"),
                .product(name: "HubCommand", package: "swift-process-hub"),
                .product(name: "HubGateway", package: "swift-process-hub"),
                .product(name: "HubSecret", package: "swift-process-hub"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "JWTKit", package: "jwt-kit"),
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "CryptoExtras", package: "swift-crypto"),
            ]),
        .testTarget(
            name: "AppTests",
            dependencies: [
                "App",
                .product(name: "HubTesting", package: "swift-process-hub"),
                .product(name: "HummingbirdTesting", package: "hummingbird"),
            ]),
    ])
