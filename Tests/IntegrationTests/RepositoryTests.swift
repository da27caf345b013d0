// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

@Suite("Repository", .computing)
struct RepositoryTests {
    @Test("each Swift file begins with the licence line")
    func licence() throws {
        for file in Repository.swiftFiles(in: Repository.folders) {
            let isManifest = file.text.hasPrefix("// swift-tools-version")
            let line = file.lines.dropFirst(isManifest ? 1 : 0).first
            #expect(line == "// SPDX-License-Identifier: Apache-2.0", "\(file.path)")
        }
    }

    @Test("no file has more than 800 lines")
    func sizes() throws {
        for file in Repository.swiftFiles(in: Repository.folders) {
            #expect(file.lines.count <= 800, "\(file.path) has \(file.lines.count) lines")
        }
    }

    @Test("no mutex holds a bare closure, which would grow with each use until it overflows the stack")
    func bareClosures() throws {
        for file in Repository.swiftFiles(in: ["Sources"]) {
            #expect(!file.text.contains("Mutex<(@") && !file.text.contains("Mutex<@"), "\(file.path)")
        }
    }

    @Test("the sources contain no to-do markers")
    func noLeftovers() throws {
        let words = ["TO" + "DO", "FIX" + "ME", "XX" + "X:"]
        for file in Repository.swiftFiles(in: Repository.folders) {
            let left = words.filter(file.text.contains)
            #expect(left.isEmpty, "\(file.path)")
        }
    }

    @Test("each unchecked construct has a comment that says why it is safe")
    func unchecked() throws {
        let words = ["@unchecked Sendable", "nonisolated(unsafe)", "try" + "! "]
        for file in Repository.swiftFiles(in: ["Sources"]) {
            for (line, before) in zip(file.lines, [""] + file.lines) where words.contains(where: line.contains) {
                let isComment = line.trimmingCharacters(in: .whitespaces).hasPrefix("//")
                let explained = line.contains(" // ") || before.contains("//")
                #expect(isComment || explained, "\(file.path): \(line)")
            }
        }
    }

    @Test("each public declaration has a doc comment, unless it inherits one from a standard protocol")
    func docComments() {
        for file in Repository.swiftFiles(in: ["Sources"]) {
            let missing = CommentRule.undocumented(in: file.lines)
            #expect(missing.isEmpty, "\(file.path)")
        }
    }

    @Test("a missing doc comment is noticed on a declaration, a case and a requirement")
    func missingDocComments() {
        let lines: [String] = [
            "/// Text.", "public enum A {", "    case a", "    public var description: String { b }", "}",
            "public protocol B {", "    func b()", "}",
            "enum C {", "    case c", "}",
            "/// Text.", "@inlinable", "public func d() {}",
        ]
        let expected: [String] = ["case a", "public protocol B {", "func b()"]
        #expect(CommentRule.undocumented(in: lines) == expected)
    }

    @Test(
        "a target imports only what its layer may import",
        arguments: [
            ("HubCore", ["DequeModule", "HeapModule", "Synchronization"]),
            ("HubWire", ["CSwiftRuntime", "HubCore", "Synchronization"]),
            ("HubSimulator", ["HeapModule", "HubCore", "HubWire"]),
            (
                "HubStores",
                ["HubCore", "Dispatch", "Foundation", "Synchronization", "Glibc", "Musl", "Darwin"]
            ),
            ("HubSQLite", ["HubCore", "HubStores", "Foundation", "GRDB"]),
            ("HubPostgres", ["HubCore", "HubStores", "CPostgres", "Foundation", "Synchronization"]),
            ("phub-sim", ["HubCore", "HubSimulator", "ArgumentParser", "Synchronization", "Glibc", "Musl", "Darwin"]),
            (
                "HubTransport",
                [
                    "HubWire", "HubCore", "NIOCore", "NIOEmbedded", "NIOPosix", "NIOSSL", "NIOTLS", "Synchronization",
                    "Foundation",
                ]
            ),
            (
                "HubAdmin",
                [
                    "ProcessHub", "CoreMetrics", "Distributed", "Foundation", "HTTPTypes", "Hummingbird",
                    "HummingbirdCore", "HummingbirdTLS", "Logging", "NIOCore", "NIOFoundationCompat", "NIOHTTPTypes",
                    "HubHTTP", "NIOPosix", "NIOSSL", "Synchronization",
                ]
            ),
            (
                "HubCommand",
                [
                    "HubAdmin", "HubMetrics", "ProcessHub", "ArgumentParser", "Configuration", "CoreMetrics",
                    "Foundation", "HubPostgres", "HubSecret", "Logging", "NIOCore", "ServiceLifecycle",
                ]
            ),
            ("HubClient", ["Foundation", "Observation"]),
            (
                "HubHTTP",
                [
                    "HubCore", "Foundation", "HTTPTypes", "HummingbirdCore", "Logging", "NIOCore", "NIOHTTPTypes",
                    "Synchronization",
                ]
            ),
            ("HubSecret", ["ProcessHub", "Crypto", "Foundation", "SwiftASN1", "X509"]),
            (
                "HubGateway",
                [
                    "ProcessHub", "HubClient", "HubHTTP", "Distributed", "Foundation", "HTTPTypes", "Hummingbird",
                    "HummingbirdCore", "Logging", "NIOCore", "ServiceLifecycle", "Synchronization", "Crypto",
                ]
            ),
            ("DemoProcesses", ["ProcessHub", "Distributed", "Foundation"]),
            ("phubSupport", ["ProcessHub", "ArgumentParser", "Foundation", "Synchronization"]),
            (
                "DemoCommands",
                [
                    "ProcessHub", "DemoProcesses", "phubSupport", "ArgumentParser", "Distributed", "Foundation",
                    "Logging", "Synchronization",
                ]
            ),
            ("phub-demo", ["HubCore", "DemoCommands", "ArgumentParser"]),
            (
                "Handoff",
                ["ProcessHub", "Distributed", "Foundation", "Logging", "ServiceLifecycle", "Synchronization"]
            ),
            (
                "HubEtcd",
                [
                    "HubCore", "HubStores", "AsyncHTTPClient", "Foundation", "NIOCore", "NIOFoundationCompat",
                    "NIOHTTP1", "NIOPosix", "NIOSSL", "Synchronization",
                ]
            ),
            ("HubTesting", ["ProcessHub", "HubCore", "HubTransport", "Logging", "Synchronization"]),
            ("HubMetrics", ["CoreMetrics", "Synchronization"]),
        ])
    func layers(target: String, allowed: [String]) throws {
        let files = Repository.swiftFiles(in: ["Sources/\(target)"])
        #expect(!files.isEmpty)
        for file in files {
            for line in file.lines {
                guard let module = Repository.importedModule(line) else { continue }
                #expect(allowed.contains(module), "\(file.path) imports \(module)")
            }
        }
    }

    @Test("what only some platforms have is used only under a condition that names them")
    func platforms() {
        for file in Repository.swiftFiles(in: Repository.folders)
        where !file.path.hasSuffix("/PlatformRule.swift") {
            #expect(PlatformRule.unguarded(in: file.lines).isEmpty, "\(file.path)")
        }
    }

    @Test("no two files differ only in case, which macOS does not tell apart")
    func fileNames() {
        let paths = Repository.swiftFiles(in: Repository.folders).map { $0.path.lowercased() }
        #expect(Set(paths).count == paths.count)
    }

    @Test("only HubSecret and phub depend on the packages that make certificates")
    func certificatePackages() throws {
        let targets = try Repository.text(of: "Package.swift").split(separator: #/\.\w*[tT]arget\(/#).dropFirst()
        let users = targets.filter { $0.contains(#/package: "swift-(certificates|asn1)"/#) }
        #expect(users.map { $0.split(separator: "\"")[1] } == ["HubSecret", "phub"])
    }

    @Test("the client for apps depends on no target and no package")
    func clientAlone() throws {
        #expect(try Repository.text(of: "Package.swift").contains(#".target(name: "HubClient", swiftSettings:"#))
    }

    @Test("each limit is used")
    func limits() throws {
        let sources = Repository.swiftFiles(in: ["Sources"])
        let limits = try #require(sources.first { $0.path.hasSuffix("Vocabulary/Limits.swift") })
        let names = limits.lines.compactMap { line in
            line.firstMatch(of: #/static let (\w+)/#).map { String($0.output.1) }
        }
        #expect(names.count > 20)
        let others = sources.filter { $0.path != limits.path }.map(\.text).joined()
        let used = others.components(separatedBy: "Limits.").dropFirst()
            .map { String($0.prefix { $0.isLetter || $0.isNumber }) }
        let idle = Set(names).subtracting(used)
        #expect(idle.isEmpty, "these limits bound nothing")
    }

    @Test(
        "sibling packages use symbolic links to the sources, not copies",
        arguments: [
            "Benchmarks/Sources/CSwiftRuntime", "Benchmarks/Sources/HubCore", "Benchmarks/Sources/HubTransport",
            "Benchmarks/Sources/HubStores", "Benchmarks/Sources/CPostgres", "Benchmarks/Sources/HubPostgres",
            "Benchmarks/Sources/HubClient", "Benchmarks/Sources/HubHTTP", "Benchmarks/Sources/HubGateway",
            "Benchmarks/Sources/HubWire", "Benchmarks/Sources/ProcessHub", "Fuzz/Sources/HubCore",
            "Fuzz/Sources/HubStores", "Fuzz/Sources/HubWire", "Fuzz/Sources/ValueFuzz/Shapes.swift",
        ])
    func sharedSources(path: String) throws {
        #expect(Repository.isLink(path) && Repository.exists(path), "\(path)")
    }

    @Test("each file that the architecture names exists")
    func architecture() throws {
        let names = try Repository.text(of: "ARCHITECTURE.md").matches(of: #/`([^` ]+\.swift)`/#).map(\.output.1)
        #expect(names.count >= 20)
        let paths = Repository.swiftFiles(in: ["Sources"]).map(\.path)
        let missing = names.filter { name in !paths.contains { $0.hasSuffix("/\(name)") } }
        #expect(missing.isEmpty)
    }

    @Test("each promise names its suites, and they exist")
    func promises() throws {
        let promises = try Repository.text(of: "PROMISES.md").components(separatedBy: "\n### ").dropFirst()
        #expect(promises.count >= 10)
        let declared = Set(
            Repository.swiftFiles(in: ["Tests"]).flatMap(\.lines).filter { $0.last == "{" }
                .flatMap { $0.split { $0 == " " || $0 == ":" } })
        for promise in promises {
            let suites = Set(promise.matches(of: #/`(\w+Tests)`/#).map(\.output.1))
            let missing = suites.subtracting(declared)
            #expect(!suites.isEmpty && missing.isEmpty, "\(promise.prefix { $0 != "\n" }): \(missing)")
        }
    }

    @Test("the Swift code of the README is that of its example, and the tests compile it")
    func readmeCode() throws {
        let blocks = try Repository.text(of: "README.md").components(separatedBy: "```swift\n").dropFirst()
            .compactMap { $0.components(separatedBy: "```").first }
        #expect(blocks.count == 1)
        let code = blocks.joined().filter { !$0.isWhitespace }
        let example = try Repository.text(of: "Examples/hello-hub/Sources/hello-hub/main.swift").split(separator: "\n")
        #expect(example.dropFirst().joined().filter { !$0.isWhitespace } == code)
        let compiled = try Repository.text(of: "Tests/IntegrationTests/ReadmeTests.swift")
            .components(separatedBy: "// README\n").dropFirst()
            .compactMap { $0.components(separatedBy: "// README: end").first }
        #expect("importDistributedimportProcessHub\(compiled.joined().filter { !$0.isWhitespace })" == code)
    }

    @Test("the demo's targets depend on no package for HTTP or certificates")
    func demoPackages() throws {
        let targets = try Repository.text(of: "Package.swift").split(separator: #/\.\w*[tT]arget\(/#).dropFirst()
            .map { $0.matches(of: #/"([^"]+)"/#).map { String($0.output.1) } }
        var (reached, next) = (Set<String>(), ["phub-demo"])
        while let name = next.popLast() {
            if reached.insert(name).inserted { next += targets.first { $0.first == name } ?? [] }
        }
        #expect(reached.contains("swift-nio"))
        #expect(reached.isDisjoint(with: ["hummingbird", "async-http-client", "swift-crypto", "swift-nio-extras"]))
    }

    @Test(
        "each file that a document links to exists",
        arguments: [
            "README.md", "ARCHITECTURE.md", "PROMISES.md", "SECURITY.md", "CONTRIBUTING.md", "CHANGELOG.md",
            "UPGRADING.md", "dev/README.md", "Examples/README.md",
        ])
    func links(document: String) throws {
        let folder = document.split(separator: "/").dropLast().map { "\($0)/" }.joined()
        for link in try Repository.text(of: document).matches(of: #/\]\(([^)#]+)[^)]*\)/#) {
            let target = String(link.output.1)
            let exists = target.hasPrefix("https://") || Repository.exists(folder + target)
            #expect(exists, "\(document) links to \(target)")
        }
    }
}

/// The files of the working copy that this test was compiled from.
enum Repository {
    struct File {
        let path: String
        let text: String
        let lines: [String]
    }

    static let folders = ["Sources", "Tests", "Benchmarks", "Fuzz", "Examples", "Plugins", "dev/programs"]

    private static let root = URL(filePath: #filePath)
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    static func exists(_ path: String) -> Bool {
        FileManager.default.fileExists(atPath: root.appending(path: path).path)
    }

    static func isLink(_ path: String) -> Bool {
        (try? FileManager.default.destinationOfSymbolicLink(atPath: root.appending(path: path).path)) != nil
    }

    static func text(of path: String) throws -> String {
        try String(contentsOf: root.appending(path: path), encoding: .utf8)
    }

    private static let all = folders.flatMap { folder in
        files(in: folder, ending: ".swift").compactMap { name in
            (try? text(of: "\(folder)/\(name)")).map { text in
                File(path: "\(folder)/\(name)", text: text, lines: text.components(separatedBy: "\n"))
            }
        }
    }

    static func swiftFiles(in folders: [String]) -> [File] {
        all.filter { file in folders.contains { file.path.hasPrefix("\($0)/") } }
    }

    /// Without what is built; links, by which other packages see our sources, are not followed.
    static func files(in folder: String, ending: String) -> [String] {
        guard let walk = FileManager.default.enumerator(atPath: root.appending(path: folder).path) else { return [] }
        var names: [String] = []
        while let name = walk.nextObject() as? String {
            if name.split(separator: "/").last?.hasPrefix(".build") == true { walk.skipDescendants() }
            if name.hasSuffix(ending) { names.append(name) }
        }
        return names.sorted()
    }

    static func importedModule(_ line: String) -> String? {
        guard let first = line.utf8.first, "@fip".utf8.contains(first) else { return nil }  // the expression is slow
        return line.firstMatch(of: #/^(?:@\w+ )?(?:(?:public|package|internal|private|fileprivate) )?import (\w+)/#)
            .map { String($0.output.1) }
    }
}
