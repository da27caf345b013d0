// swift-tools-version: 6.2
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

/// Examples/new.sh sets this in a project's copy of the library. See the end of this file.
let isVendored = false

let settings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
]

/// For the targets in which the tests' searches spend their time. CI optimises them, and keeps their bounds checks.
let searched =
    settings + (Context.environment["PHUB_OPTIMISE"] == "1" ? [.unsafeFlags(["-O", "-assert-config", "Debug"])] : [])

// SwiftPM passes several traits to the compiler in a varying order, and then compiles the whole package again. So the
// larger traits do not enable Admin and Etcd. Each is accepted in their place, and most programs need a single one.
#if compiler(>=6.2.1)
    let larger: Set<String> = ["Standard", "Postgres", "SQLite"]
    let implied: Set<String> = []
#else
    // In Swift 6.2.0 a condition needs all of its traits, and not just one.
    let larger: Set<String> = []
    let implied: Set<String> = ["Admin", "Etcd"]
#endif
/// A package is fetched only if one of its uses is unconditional or has its trait.
let admin = TargetDependencyCondition.when(traits: larger.union(["Admin"]))
let etcd = TargetDependencyCondition.when(traits: larger.union(["Etcd"]))
/// Lets `#if` see a trait also when a larger one stands for it.
func define(_ trait: String) -> SwiftSetting { .define(trait, .when(traits: larger.union([trait]))) }

/// A project that has a copy of this package chooses Hummingbird's traits itself.
let serverTraits: Set<Package.Dependency.Trait> = isVendored ? [] : [.defaults]

let package = Package(
    name: "swift-process-hub",
    platforms: [.macOS(.v15), .iOS(.v17)],  // Only HubClient is written for iOS.
    products: [
        .library(name: "ProcessHub", targets: ["ProcessHub"]),
        .library(name: "Handoff", targets: ["Handoff"]),
        .library(name: "HubAdmin", targets: ["HubAdmin"]),
        .library(name: "HubClient", targets: ["HubClient"]),
        .library(name: "HubCommand", targets: ["HubCommand"]),
        .library(name: "HubEtcd", targets: ["HubEtcd"]),
        .library(name: "HubGateway", targets: ["HubGateway"]),
        .library(name: "HubMetrics", targets: ["HubMetrics"]),
        .library(name: "HubPostgres", targets: ["HubPostgres"]),
        .library(name: "HubSecret", targets: ["HubSecret"]),
        .library(name: "HubStores", targets: ["HubStores"]),
        .library(name: "HubTesting", targets: ["HubTesting"]),
        .library(name: "HubSQLite", targets: ["HubSQLite"]),
        .executable(name: "phub", targets: ["phub"]),
        .executable(name: "phub-demo", targets: ["phub-demo"]),
        .executable(name: "phub-sim", targets: ["phub-sim"]),
    ],
    traits: [
        .default(enabledTraits: ["Standard"]),
        .trait(name: "Admin", description: "HubAdmin, HubGateway, HubSecret, HubCommand and phub."),
        .trait(name: "Etcd", description: "HubEtcd, a store and an authority in etcd."),
        .trait(name: "Standard", description: "All of Admin and Etcd.", enabledTraits: implied),
        .trait(name: "SQLite", description: "Standard, and HubSQLite. Needs SQLite.", enabledTraits: implied),
        .trait(name: "Postgres", description: "Standard, and HubPostgres. Needs libpq.", enabledTraits: implied),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: serverTraits),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.4.0"),
        .package(url: "https://github.com/apple/swift-nio-extras", from: "1.35.0"),
        // Fetched with the trait SQLite alone.
        .package(url: "https://github.com/groue/GRDB.swift", from: "7.10.0"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0", traits: []),
        // For HubSecret, `phub certs` and the signatures of a gateway's cursors.
        .package(url: "https://github.com/apple/swift-certificates", from: "1.21.1"),
        .package(url: "https://github.com/apple/swift-asn1", from: "1.7.4"),
        .package(url: "https://github.com/apple/swift-crypto", "3.12.3"..<"5.0.0"),
        // For the tests.
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2", traits: []),
        .package(url: "https://github.com/apple/swift-system", from: "1.5.0"),
    ],
    targets: [
        .target(
            name: "HubCore",
            dependencies: [
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "HeapModule", package: "swift-collections"),
            ],
            swiftSettings: searched),
        .target(name: "HubWire", dependencies: ["CSwiftRuntime", "HubCore"], swiftSettings: searched),
        .target(
            name: "HubSimulator",
            dependencies: ["HubCore", "HubWire", .product(name: "HeapModule", package: "swift-collections")],
            swiftSettings: searched),
        .executableTarget(
            name: "phub-sim",
            dependencies: [
                "HubCore", "HubSimulator", .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            swiftSettings: settings),
        .target(
            name: "HubTransport",
            dependencies: [
                "HubCore", "HubWire",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOTLS", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
            ],
            swiftSettings: settings),
        .target(name: "CSwiftRuntime"),
        .target(name: "HubStores", dependencies: ["HubCore"], swiftSettings: settings),
        .target(
            name: "HubSQLite",
            dependencies: [
                "HubCore", "HubStores",
                .product(name: "GRDB", package: "GRDB.swift", condition: .when(traits: ["SQLite"])),
            ],
            swiftSettings: settings),
        // SwiftPM searches the folders of these formulae. It needs OpenSSL's too, which libpq's pkg-config file names.
        .systemLibrary(
            name: "CPostgres", pkgConfig: "libpq",
            providers: [.apt(["libpq-dev"]), .brew(["libpq", "openssl@4", "pkgconf"])]),
        .target(
            name: "HubPostgres",
            dependencies: ["HubCore", "HubStores", .target(name: "CPostgres", condition: .when(traits: ["Postgres"]))],
            swiftSettings: settings),
        .target(
            name: "ProcessHub",
            dependencies: [
                "CSwiftRuntime", "HubCore", "HubWire", "HubTransport", "HubStores",
                .product(name: "Instrumentation", package: "swift-distributed-tracing"),
                .product(name: "Tracing", package: "swift-distributed-tracing"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "CoreMetrics", package: "swift-metrics"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ],
            swiftSettings: settings),
        .target(
            name: "HubMetrics", dependencies: [.product(name: "CoreMetrics", package: "swift-metrics")],
            swiftSettings: settings),
        .target(
            name: "Handoff",
            dependencies: [
                "ProcessHub",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: settings),
        .target(
            name: "HubEtcd",
            dependencies: [
                "HubCore", "HubStores",
                .product(name: "AsyncHTTPClient", package: "async-http-client", condition: etcd),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOFoundationCompat", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
            ],
            swiftSettings: settings + [define("Etcd")]),
        .target(
            name: "HubTesting",
            dependencies: [
                "ProcessHub", "HubCore", "HubTransport", .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: settings),
        .target(name: "DemoProcesses", dependencies: ["ProcessHub"], swiftSettings: settings),
        .target(
            name: "phubSupport",
            dependencies: ["ProcessHub", .product(name: "ArgumentParser", package: "swift-argument-parser")],
            swiftSettings: settings),
        .target(
            name: "DemoCommands",
            dependencies: [
                "ProcessHub", "DemoProcesses", "phubSupport",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: settings),
        // The first thing that a newcomer builds: whatever it depends on adds to that wait.
        .executableTarget(
            name: "phub-demo",
            dependencies: [
                "HubCore", "DemoCommands", .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            swiftSettings: settings),
        // Apps compile this alone.
        .target(name: "HubClient", swiftSettings: settings),
        .target(
            name: "HubHTTP",
            dependencies: [
                "HubCore",
                .product(name: "HTTPTypes", package: "swift-http-types", condition: admin),
                .product(name: "HummingbirdCore", package: "hummingbird", condition: admin),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTPTypes", package: "swift-nio-extras", condition: admin),
            ],
            swiftSettings: settings + [define("Admin")]),
        .target(
            name: "HubGateway",
            dependencies: [
                "ProcessHub", "HubClient", "HubHTTP",
                .product(name: "Crypto", package: "swift-crypto", condition: admin),
                .product(name: "Hummingbird", package: "hummingbird", condition: admin),
                .product(name: "HTTPTypes", package: "swift-http-types", condition: admin),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            resources: [
                "client.js", "react.js", "TypeScript/client.d.ts", "TypeScript/react.d.ts", "TypeScript/values.d.ts",
            ].map { .embedInCode($0) },
            swiftSettings: settings),
        .target(
            name: "HubAdmin",
            dependencies: [
                "ProcessHub", "HubHTTP",
                .product(name: "Hummingbird", package: "hummingbird", condition: admin),
                .product(name: "HummingbirdCore", package: "hummingbird", condition: admin),
                .product(name: "HummingbirdTLS", package: "hummingbird", condition: admin),
                .product(name: "HTTPTypes", package: "swift-http-types", condition: admin),
                .product(name: "CoreMetrics", package: "swift-metrics"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOFoundationCompat", package: "swift-nio"),
                .product(name: "NIOHTTPTypes", package: "swift-nio-extras", condition: admin),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
            ],
            resources: [
                "index.html", "dashboard.css", "dashboard.js", "elements.js", "graphs.js", "aside.html", "aside.css",
                "aside.js", "entities.js", "editor.js", "caller.js", "timeline.js", "secrets.js",
            ].map { .embedInCode("Dashboard/\($0)") },
            swiftSettings: settings),
        .target(
            name: "HubSecret",
            dependencies: [
                "ProcessHub",
                .product(name: "Crypto", package: "swift-crypto", condition: admin),
                .product(name: "SwiftASN1", package: "swift-asn1", condition: admin),
                .product(name: "X509", package: "swift-certificates", condition: admin),
            ],
            swiftSettings: settings),
        .target(
            name: "HubCommand",
            dependencies: [
                "ProcessHub", "HubAdmin", "HubMetrics", "HubPostgres", "HubSecret",
                .product(name: "Configuration", package: "swift-configuration", condition: admin),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "CoreMetrics", package: "swift-metrics"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
            ],
            swiftSettings: settings),
        .executableTarget(
            name: "phub",
            dependencies: [
                "ProcessHub", "HubAdmin", "HubCommand", "HubPostgres", "HubSecret", "DemoProcesses", "DemoCommands",
                "phubSupport",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "AsyncHTTPClient", package: "async-http-client", condition: admin),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "SwiftASN1", package: "swift-asn1", condition: admin),
                .product(name: "X509", package: "swift-certificates", condition: admin),
            ],
            swiftSettings: settings),
        .plugin(name: "GenerateDocumentation", capability: .command(intent: .documentationGeneration())),
        .target(
            name: "TestTools",
            dependencies: [
                .product(name: "Subprocess", package: "swift-subprocess"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            path: "Tests/TestTools", swiftSettings: settings),
        .target(
            name: "TestSupport", dependencies: ["TestTools"], path: "Tests/TestSupport", swiftSettings: settings),
        .target(name: "TestEtcd", dependencies: ["TestTools"], path: "Tests/TestEtcd", swiftSettings: settings),
        .target(
            name: "TestPostgres", dependencies: ["TestEtcd", "TestTools"], path: "Tests/TestPostgres",
            swiftSettings: settings),
        // Programs that the tests run.
        .executableTarget(
            name: "body-program",
            dependencies: [
                "ProcessHub", "HubCommand", .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"), .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ], path: "Tests/Programs/Body",
            swiftSettings: settings),
        .executableTarget(
            name: "cluster-program",
            dependencies: [
                "ProcessHub", "HubCommand", "phubSupport",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
            ],
            path: "Tests/Programs/Cluster", swiftSettings: settings),
        .executableTarget(
            name: "handoff-program",
            dependencies: [
                "Handoff", "ProcessHub",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ],
            path: "Tests/Programs/Handoff",
            swiftSettings: settings),
        .executableTarget(
            name: "trap-program",
            dependencies: ["ProcessHub", .product(name: "Logging", package: "swift-log")], path: "Tests/Programs/Trap",
            swiftSettings: settings),
        .executableTarget(
            name: "store-program", dependencies: ["HubStores", "HubCore", "ProcessHub"], path: "Tests/Programs/Store",
            swiftSettings: settings),
        .testTarget(
            name: "HubPostgresTests",
            dependencies: [
                "HubPostgres", "HubCore", "HubEtcd", "HubStores", "HubTesting", "ProcessHub", "TestEtcd",
                "TestPostgres", "TestSupport",
            ],
            swiftSettings: settings),
        .testTarget(
            name: "HubEtcdTests", dependencies: ["HubEtcd", "HubCore", "HubStores", "TestEtcd", "TestSupport"],
            swiftSettings: settings),
        .testTarget(name: "HubCoreTests", dependencies: ["HubCore", "TestSupport"], swiftSettings: settings),
        .testTarget(
            name: "HubStoresTests", dependencies: ["store-program", "HubStores", "HubCore", "TestSupport"],
            exclude: ["Format1"], swiftSettings: settings),
        .testTarget(
            name: "HubSQLiteTests",
            dependencies: [
                "HubCore", "HubSQLite", "HubStores", "TestSupport",
                .product(name: "GRDB", package: "GRDB.swift", condition: .when(traits: ["SQLite"])),
            ],
            swiftSettings: settings),
        .testTarget(name: "HubWireTests", dependencies: ["HubWire", "TestSupport"], swiftSettings: settings),
        .testTarget(
            name: "HubSimulatorTests",
            dependencies: [
                "HubSimulator", "HubCore", "HubWire", "TestSupport",
                .product(name: "DequeModule", package: "swift-collections"),
            ],
            swiftSettings: settings),
        .testTarget(
            name: "HubTransportTests",
            dependencies: [
                "HubTransport", "TestSupport",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            resources: [.copy("Certificates")],
            swiftSettings: settings),
        .testTarget(
            name: "ProcessHubTests",
            dependencies: [
                "ProcessHub", "HubCore", "HubWire", "HubTransport", "HubStores", "HubEtcd", "HubTesting", "TestEtcd",
                "TestSupport",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: settings),
        .testTarget(
            name: "HubAdminTests", dependencies: ["HubAdmin", "HubHTTP", "ProcessHub"], swiftSettings: settings),
        .testTarget(
            name: "HubGatewayTests",
            dependencies: [
                "HubClient", "HubGateway", "HubTesting", "ProcessHub", "TestSupport",
                .product(name: "Hummingbird", package: "hummingbird", condition: admin),
                .product(name: "HTTPTypes", package: "swift-http-types", condition: admin),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            exclude: ["cases.json", "cases.mjs", "OutboxFormat1", "TypeScript/page.mts"], swiftSettings: settings),
        .testTarget(
            name: "HubMetricsTests",
            dependencies: [
                "HubMetrics", "ProcessHub", .product(name: "CoreMetrics", package: "swift-metrics"),
            ],
            swiftSettings: settings),
        .testTarget(
            name: "IntegrationTests",
            dependencies: [
                "phub", "body-program", "handoff-program", "Handoff", "ProcessHub", "HubAdmin", "HubCommand",
                "HubMetrics", "HubSecret", "HubTesting", "DemoProcesses", "phub-demo", "DemoCommands", "phubSupport",
                "trap-program", "cluster-program", "phub-sim", "HubClient", "HubGateway", "HubWire",
                "TestPostgres", "TestSupport",
                .product(name: "Hummingbird", package: "hummingbird", condition: admin),
                .product(name: "Instrumentation", package: "swift-distributed-tracing"),
                .product(name: "Tracing", package: "swift-distributed-tracing"),
                .product(name: "InMemoryTracing", package: "swift-distributed-tracing"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "CoreMetrics", package: "swift-metrics"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            swiftSettings: settings),
        // Programs as users write them: they see what is public, and the language as it is by default.
        .testTarget(
            name: "UserTests",
            dependencies: [
                "Handoff", "ProcessHub", "HubAdmin", "HubCommand", "HubEtcd", "HubMetrics", "HubPostgres", "HubTesting",
                "HubClient", "HubGateway", "HubSecret", "HubSQLite", "TestEtcd", "TestPostgres", "TestSupport",
                .product(name: "Hummingbird", package: "hummingbird", condition: admin),
                .product(name: "CoreMetrics", package: "swift-metrics"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            exclude: [
                "Formats/Format2", "Formats/Format3", "Formats/Format4", "Formats/Format5", "Formats/Format6",
                "Formats/Format7", "Formats/Format8", "Formats/Format9", "Formats/Format1", "SystemState/Format2",
            ],
            packageAccess: false),
    ]
)

// SwiftPM links all tests into one program. So dev/suite.sh names the test targets that it needs, and the others go.
if let wanted = Context.environment["PHUB_TEST_TARGETS"]?.split(separator: " ") {
    package.targets.removeAll { $0.isTest && !wanted.contains($0.name[...]) }
}

if isVendored {
    // The copy has only the libraries and phub.
    let absent = ["HubSimulator", "phub-sim", "phub-demo", "GenerateDocumentation"]
    package.products.removeAll { absent.contains($0.name) }
    package.targets.removeAll { absent.contains($0.name) || $0.isTest || $0.path?.hasPrefix("Tests/") == true }
}
