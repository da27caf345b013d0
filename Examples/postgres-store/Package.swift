// swift-tools-version: 6.2
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

let package = Package(
    name: "postgres-store",
    platforms: [.macOS(.v15)],
    dependencies: [.package(name: "swift-process-hub", path: "../..", traits: ["Postgres"])],
    targets: [
        .executableTarget(
            name: "postgres-store",
            dependencies: [
                .product(name: "ProcessHub", package: "swift-process-hub"),
                .product(name: "HubPostgres", package: "swift-process-hub"),
            ])
    ])
