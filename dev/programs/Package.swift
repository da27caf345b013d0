// swift-tools-version: 6.2
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

// The programs that only the scripts in dev/nodes and dev/long run. The tests' servers are linked in from Tests.

let settings: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
]

let common: [Target.Dependency] = [
    "TestPostgres", "TestTools",
    .product(name: "ProcessHub", package: "swift-process-hub"),
    .product(name: "HubPostgres", package: "swift-process-hub"),
    .product(name: "Logging", package: "swift-log"),
]

let package = Package(
    name: "programs",
    platforms: [.macOS(.v15)],
    traits: [.trait(name: "Postgres", description: "The runs on PostgreSQL. Needs libpq.")],
    dependencies: [
        .package(
            name: "swift-process-hub", path: "../..",
            traits: [.defaults, .trait(name: "Postgres", condition: .when(traits: ["Postgres"]))]),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1"),
        .package(url: "https://github.com/swhitty/FlyingFox", from: "0.27.1"),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.4.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2", traits: []),
        .package(url: "https://github.com/apple/swift-system", from: "1.5.0"),
    ],
    targets: [
        .target(
            name: "TestTools",
            dependencies: [
                .product(name: "Subprocess", package: "swift-subprocess"),
                .product(name: "SystemPackage", package: "swift-system", condition: .when(platforms: [.linux])),
            ],
            swiftSettings: settings),
        .target(name: "TestEtcd", dependencies: ["TestTools"], swiftSettings: settings),
        .target(name: "TestPostgres", dependencies: ["TestEtcd", "TestTools"], swiftSettings: settings),
        .executableTarget(
            name: "etcd-program",
            dependencies: common + ["TestEtcd", .product(name: "HubEtcd", package: "swift-process-hub")],
            swiftSettings: settings),
        .executableTarget(
            name: "fox-program",
            dependencies: ["ProcessHub", "HubClient", "HubCommand", "HubGateway"].map {
                .product(name: $0, package: "swift-process-hub")
            } + [
                .product(name: "FlyingFox", package: "FlyingFox"),
                .product(name: "FlyingSocks", package: "FlyingFox"),
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ]),
        .executableTarget(
            name: "gateway-program",
            dependencies: ["ProcessHub", "HubClient", "HubCommand", "HubGateway"].map {
                .product(name: $0, package: "swift-process-hub")
            } + [.product(name: "Hummingbird", package: "hummingbird")]),
        .executableTarget(
            name: "deploy-program",
            dependencies: ["ProcessHub", "HubPostgres"].map { .product(name: $0, package: "swift-process-hub") }
                + [.product(name: "Logging", package: "swift-log")]),
        .executableTarget(name: "shop-program", dependencies: common, swiftSettings: settings),
    ]
)
