// swift-tools-version: 6.2
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

let package = Package(
    name: "chat-rooms",
    platforms: [.macOS(.v15)],
    dependencies: [
        .package(name: "swift-process-hub", path: "../.."),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ],
    targets: [
        .executableTarget(
            name: "chat-rooms",
            dependencies: [
                .product(name: "ProcessHub", package: "swift-process-hub"),
                .product(name: "HubClient", package: "swift-process-hub"),
                .product(name: "HubGateway", package: "swift-process-hub"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ])
    ])
