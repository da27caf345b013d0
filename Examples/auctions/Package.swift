// swift-tools-version: 6.2
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

let package = Package(
    name: "auctions",
    platforms: [.macOS(.v15)],
    dependencies: [
        .package(name: "swift-process-hub", path: "../.."),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1"),
    ],
    targets: [
        .target(name: "AuctionAPI", dependencies: [.product(name: "HubClient", package: "swift-process-hub")]),
        .executableTarget(name: "bidder", dependencies: ["AuctionAPI"]),
        .executableTarget(
            name: "auctions",
            dependencies: [
                "AuctionAPI",
                .product(name: "ProcessHub", package: "swift-process-hub"),
                .product(name: "HubGateway", package: "swift-process-hub"),
                .product(name: "Hummingbird", package: "hummingbird"),
            ]),
    ])
