// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import Handoff
import HubCore
import ProcessHub
import TestSupport
import Testing

/// The Swift code of the documentation comments, by file; the marked lines are compared with it, but for spaces.
enum Documented {
    // Doc: HubProcess.swift
    distributed actor Counter: HubProcess {
        struct Arguments: Codable, Sendable { var start = 0 }
        private var count: Int

        init(_ arguments: Arguments, actorSystem: HubActorSystem) {
            self.actorSystem = actorSystem
            count = arguments.start
        }

        distributed func increment(by n: Int) -> Int { count += n; return count }
    }
    // Doc: end

    distributed actor Cart: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed var total: Int { 0 }
        distributed func add(_ item: String) {}
    }

    enum Moving {
        // Doc: Handover.swift
        distributed actor Cart: Handover {
            private var items: [String] = []
            init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
            distributed func add(_ item: String) { items.append(item) }

            func prepareHandoverState() -> [String] { items }
            func alterHandoverState(_ received: [String]) { items = received }
        }
        // Doc: end
    }

    distributed actor Room: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        // Doc: ProcessContext+Hub.swift
        distributed func open(_ room: ChildID) async throws {
            _ = try await context.hub.start(Room.self, id: room)
        }
        // Doc: end
    }

    // Doc: DistributionStrategy.swift
    struct ByName: DistributionStrategy {
        func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
            let names = view.members.map(\.name).sorted()
            return children.map { _ in Array(names.prefix(copies)) }
        }
    }
    // Doc: end

    // Doc: PartitionStrategy.swift
    struct BesideDatabase: PartitionStrategy {
        func hasQuorum(in view: ClusterView) -> Bool { view.members.contains { $0.name == "db-1" } }
    }
    // Doc: end

    // Doc: SynchronizationStrategy.swift
    struct ByZone: SynchronizationStrategy {
        func recipients(of node: Member, among members: [Member]) -> [NodeName] {
            let near = members.filter { $0.traits.zone == node.traits.zone }
            guard node.name == near.first?.name else { return near.map(\.name) }
            var zones: Set<String?> = []
            let first = members.filter { zones.insert($0.traits.zone).inserted }
            return (near + first).map(\.name)
        }
    }
    // Doc: end

    static func node() async throws {
        // Doc: Node.swift
        let node = Node(name: "a", listen: .loopback(7946), discovery: .seeds(["127.0.0.1:7947"]))
        let hub = try Hub("carts", on: node) { $0.processes = [Cart.self] }
        try await node.run {
            let cart = try hub.process("cart-17", as: Cart.self)
            print(try await cart.total)
        }
        // Doc: end
    }

    struct Rooms: Codable {
        mutating func merge(_ others: Rooms) {}
    }

    static func handOff(_ rooms: inout Rooms, on node: Node) async throws {
        // Doc: StateHandoff.swift
        let handoff = StateHandoff<Rooms>(on: node)

        for await item in handoff.available {  // ends when this service shuts down
            rooms.merge(item.data)
            try await item.complete()
        }
        try await handoff.leave(rooms)
        // Doc: end
    }

    static func hooks(of hub: Hub) async {
        // Doc: Hub+Hooks.swift
        for await event in hub.events {
            if event.missed > 0 { print("missed \(event.missed) events") }
            if let member = event[.preClusterJoin] { print("\(member.name) joins") }
        }
        // Doc: end
    }

    static func bonus(on node: Node) throws {
        _ = try Hub("counters", on: node) {
            // Doc: Child+Arguments.swift
            $0.hooks = [
                .alter(id: "bonus") { child, cause in
                    try child.changeArguments(of: Counter.self) { $0.start += 100 }
                }
            ]
            // Doc: end
        }
    }

    static func hub(on node: Node) throws -> Hub {
        // Doc: Hub.swift
        let hub = try Hub("carts", on: node) { $0.processes = [Cart.self] }
        // Doc: end
        return hub
    }

    static func add(to hub: Hub) async throws {
        // Doc: Hub.swift
        let cart = try hub.process("cart-17", as: Cart.self, orStart: .init(), idle: .seconds(600))
        try await cart.add("book")
        // Doc: end
    }

    static func start(in hub: Hub) async throws -> Counter {
        // Doc: Hub+Operations.swift
        let counter = try await hub.start(Counter.self, id: "c-1", .init(start: 5), tags: ["billing"])
        // Doc: end
        return counter
    }

    static func service(_ node: Node, _ hub: Hub) async throws {
        // Doc: NodeService.swift
        try await node.run {
            try await hub.start(Counter.self, id: "c-1", .init(start: 5))
            try await Task.sleep(for: .seconds(3600))
        }
        // Doc: end
    }

    static func many(_ children: [Child], in hub: Hub) async throws -> [ChildID] {
        // Doc: Operation.swift
        let many = hub.start(children)
        let ids = try await many.result.ids
        // Doc: end
        return ids
    }

    static func cast(to counter: Counter) async throws {
        // Doc: Calling.swift
        try await counter.cast { try await $0.increment(by: 1) }
        // Doc: end
    }
}

extension Documented {
    enum Publishers {
        // Doc: Publishing.swift
        distributed actor Room: Publishing {
            typealias Event = String
            private var count = 0
            init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
            distributed func post(_ text: String) { count += 1; publish(text) }

            func prepareHandoverState() -> Int { count }
            func alterHandoverState(_ received: Int) { count = received }
        }
        // Doc: end

        static func read(_ room: Room) async throws {
            // Doc: Publishing.swift
            for try await event in room.events() { print(event.value) }
            // Doc: end
        }
    }

    // Doc: Journaled.swift
    distributed actor Ledger: Journaled {
        enum Change: Codable, Sendable { case booked(Int) }
        private var entries: [Int] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func book(_ amount: Int) throws { try record(.booked(amount)) }
        func apply(_ change: Change) { if case .booked(let amount) = change { entries.append(amount) } }

        func prepareHandoverState() -> [Int] { entries }
        func alterHandoverState(_ received: [Int]) { entries = received }
    }
    // Doc: end

    distributed actor Auction: Publishing {
        typealias Event = Int
        private var balance = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed var members: [String] { [] }
        distributed func close() {}
        distributed func bid(_ amount: Int) {}
        distributed func credit(_ amount: Int) {}
        func prepareHandoverState() -> NoArguments { NoArguments() }
        func alterHandoverState(_ received: NoArguments) {}

        func open(_ terms: (opens: HubClock.Instant, closes: HubClock.Instant)) async throws {
            // Doc: Timers.swift
            try await schedule("close", at: terms.closes) { try await $0.close() }
            // Doc: end
        }

        distributed func charge(_ cents: Int) {}
        distributed func charged(_ answer: SendAnswer<Void>) {}

        // swift-format-ignore
        func order(for cents: Int, at bank: Auction) async throws {
            // Doc: SendAnswer.swift
            try await send(to: bank) { try await $0.charge(cents) } then: { try await $0.charged($1) }
            // Doc: end
        }

        func pay(_ amount: Int, to other: Auction) async throws {
            // Doc: Sends.swift
            try await send(to: other) { try await $0.credit(amount) }
            balance -= amount
            // Doc: end
        }
    }

    static func bid(at auction: Auction, for request: (id: String, path: String)) async throws {
        // Doc: IdempotencyKeys.swift
        try await withIdempotencyKey(request.id) { try await auction.bid(100) }
        // Doc: end
    }

    static func enter(_ room: Auction) async throws -> ([String], EventStream<Int>) {
        // Doc: EventStream.swift
        let (members, changes) = try await room.subscribe { try await $0.members }
        // Doc: end
        return (members, changes)
    }
}

enum DocumentedEntity {
    // Doc: Entity.swift
    distributed actor Cart: Entity {
        var state: [String] = []
        distributed func add(_ item: String) -> Int { state.append(item); return state.count }
    }
    // Doc: end

    static func add(in hub: Hub) async throws -> Int {
        // Doc: Entity.swift
        let count = try await hub[Cart.self, "ada"].add("tea")
        // Doc: end
        return count
    }
}

extension DocumentedEntity {
    distributed actor Purse: Entity {
        var state = 0
        distributed func withdraw(_ cents: Int) { state -= cents }
        distributed func deposit(_ cents: Int) { state += cents }
    }

    static func pay(from ada: Purse, to bob: Purse, in hub: Hub) async throws {
        // Doc: Hub+Transactions.swift
        try await hub.transaction {
            try await ada.withdraw(5)
            try await bob.deposit(5)
        }
        // Doc: end
    }

    static func open(_ draft: String, at tenant: Tenant, in hub: Hub) async throws -> Int {
        // Doc: Hub+Transactions.swift
        let number = try await hub.transaction(from: tenant) { try await $0.open(draft) }
        // Doc: end
        return number
    }

    distributed actor Ticket: Entity {
        var state = ""
        distributed func open(_ draft: String) { state = draft }
    }

    distributed actor Tenant: Entity {
        struct State: Codable { var last = 0 }
        var state = State()

        distributed func open(_ draft: String) async throws -> Int {
            // Doc: Hub+Transactions.swift
            state.last += 1
            try await include(context.hub[Ticket.self, "\(key).\(state.last)"]) { try await $0.open(draft) }
            // Doc: end
            return state.last
        }
    }

    // Doc: Growing.swift
    struct Reminder: Growing {
        var text = ""
        var isUrgent = false  // Added later. Earlier reminders are not urgent.
    }
    // Doc: end

    static func check() async throws {
        // Doc: Hub+Releases.swift
        try await Hub.checkRelease("shop") {
            $0.processes = [Cart.self]
            $0.store = .directory("/var/lib/shop")
        }
        // Doc: end
    }
}

struct Invoice: Sendable {}

// Doc: Hub+Hooks.swift
extension HookKey where Payload == Invoice {
    static var invoicePaid: Self { Self("invoicePaid") }
}
// Doc: end

extension Documented {
    static func pay(_ invoice: Invoice, in hub: Hub) {
        // Doc: Hub+Hooks.swift
        hub.tell(.invoicePaid, invoice)
        // Doc: end
    }
}

private let catalog = "Sources/ProcessHub/ProcessHub.docc"
private let articles = Repository.files(in: catalog, ending: ".md").map { String($0.dropLast(3)) }

@Suite("Documentation")
struct DocumentationTests {
    @Test("the Swift code of the documentation comments is code that the tests compile")
    func comments() throws {
        let source = try String(contentsOfFile: #filePath, encoding: .utf8)
        var count = 0
        for file in Repository.swiftFiles(in: ["Sources/ProcessHub", "Sources/HubCore", "Sources/Handoff"]) {
            let code = Self.blocks(of: file.lines)
            guard !code.isEmpty else { continue }
            count += 1
            let name = file.path.split(separator: "/").last ?? ""
            let compiled = Self.marked(String(name), in: source).joined()
            #expect(Self.difference(between: code, and: compiled) == nil, "\(file.path)")
        }
        #expect(count >= 10)
    }

    @Test("the Swift code of an article is code that the tests compile", arguments: articles)
    func article(_ name: String) throws {
        guard name == "BuildingAnAgent" else { return try checkCode(of: name, in: catalog) }
        try checkQuotes("swift", of: name, from: Repository.swiftFiles(in: ["Examples/agent/Sources"]).map(\.text))
    }

    @Test("the starter's guide for coding assistants has at most 800 words, and the tests compile its code")
    func agents() throws {
        try checkCode(of: "AGENTS", in: "Examples/starter")
        #expect(try Self.words(in: "Examples/starter/AGENTS.md") <= 800)
    }

    private func checkCode(of name: String, in folder: String) throws {
        let text = try Repository.text(of: "\(folder)/\(name).md").replacing(Self.manifest, with: "")
        let lines = text.components(separatedBy: "\n").filter { !$0.hasPrefix("@testable import ") }
        let code = Self.blocks(of: lines.map { "/// \($0)" }).components(separatedBy: "\n")
        let imports = code.filter { $0.hasPrefix(" import ") }
        let files = Repository.swiftFiles(in: ["Tests/UserTests/Guides"]).map(\.text)
        let source = files.filter { $0.contains("// Doc: \(name).md\n") }.joined()
        for line in imports { #expect(source.contains("\n\(line.dropFirst())\n"), "\(line)") }
        // The pieces come from several files, so they may be in any order. One may be the beginning of another.
        var pieces: [String] = Self.marked("\(name).md", in: source).map { $0.filter { !$0.isWhitespace } }
        pieces.sort { $0.count > $1.count }
        var rest: String = code.filter { !$0.hasPrefix(" import ") }.joined()
        rest.removeAll(where: \.isWhitespace)
        while let next = pieces.firstIndex(where: { rest.hasPrefix($0) }) {
            rest.removeFirst(pieces.remove(at: next).count)
        }
        #expect(rest.isEmpty, "no test has the code that begins with \(rest.prefix(60))")
        #expect(pieces.isEmpty, "the article lacks code that is marked for it")
    }

    @Test("the TypeScript of an article is code of an example in React", arguments: articles)
    func typeScript(_ name: String) throws {
        let pages = ["Examples/react-page/src/main.tsx", "Examples/agent/web/main.tsx"]
        try checkQuotes("tsx", of: name, from: pages.map(Repository.text))
    }

    private func checkQuotes(_ language: String, of name: String, from sources: [String]) throws {
        let example = sources.joined().filter { !$0.isWhitespace }
        let text = try Repository.text(of: "\(catalog)/\(name).md")
        for block in text.components(separatedBy: "```\(language)\n").dropFirst() {
            for piece in block.components(separatedBy: "```")[0].components(separatedBy: "\n\n") {
                #expect(example.contains(piece.filter { !$0.isWhitespace }), "\(piece)")
            }
        }
    }

    @Test("the manual has at most 60 000 words, and no page but a reference has more than 1 800")
    func length() throws {
        var total = 0
        for name in articles {
            let words = try Self.words(in: "\(catalog)/\(name).md")
            #expect(words <= 1_800 || name.hasSuffix("Reference"), "\(name) has \(words) words")
            total += words
        }
        #expect(total <= 60_000)
    }

    @Test("each link from one article to another names a page and a heading that exist", arguments: articles)
    func links(_ name: String) throws {
        for link in try Repository.text(of: "\(catalog)/\(name).md").matches(of: #/<doc:(\w+)(?:#([^>]+))?>/#) {
            let page = try Repository.text(of: "\(catalog)/\(link.output.1).md")
            guard let anchor = link.output.2 else { continue }
            let headings = page.split(separator: "\n").filter { $0.hasPrefix("#") }
            let exists = headings.contains { $0.filter(\.isLetter) == anchor.filter(\.isLetter) }
            #expect(exists, "\(link.output.0)")
        }
    }

    @Test("the manual's table of errors has each code once, and no other")
    func errorCodes() throws {
        let page = try Repository.text(of: "\(catalog)/ErrorReference.md")
        let table = try #require(page.components(separatedBy: "\n## ").first { $0.hasPrefix("Codes\n") })
        let firstCells = table.matches(of: #/\n\| (`[^|]+)\|/#).map(\.output.1).joined()
        let named = firstCells.matches(of: #/`(\w+)`/#).map { String($0.output.1) }
        #expect(named.sorted() == HubError.Code.all.map(\.description).sorted())
    }

    private static func words(in path: String) throws -> Int {
        try Repository.text(of: path).split(whereSeparator: \.isWhitespace).count
    }

    /// The manifest of a package, or an addition to it.
    private static var manifest: Regex<Substring> { #/```swift\n(?:// swift-tools-version|package\.)(?:.|\n)*?```/# }

    @Test("the manual's manifest matches an example's, except for names, paths and traits")
    func firstManifest() throws {
        let guide = try Repository.text(of: "\(catalog)/WithoutTheStarter.md")
        let found = try #require(guide.firstMatch(of: Self.manifest)).output.split(separator: "\n")
        let example = try Repository.text(of: "Examples/hello-hub/Package.swift")
            .replacing("// SPDX-License-Identifier: Apache-2.0\n", with: "")
            .replacing(#"path: "../..""#, with: #"path: "../swift-process-hub", traits: []"#)
            .replacing("hello-hub", with: "shop")
        #expect(found.dropFirst().dropLast() == example.split(separator: "\n")[...])
    }

    @Test(
        "the commands in the documentation of TLS make certificates with which a node starts",
        .needs(.openSSL))
    func certificates() async throws {
        let lines = try Repository.text(of: "Sources/ProcessHub/Node/TLS.swift").components(separatedBy: "\n")
        let commands = lines.drop { $0 != "/// ```sh" }.dropFirst().prefix { $0 != "/// ```" }.map { $0.dropFirst(4) }
        #expect(commands.count > 3)
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let script = (["cd \(folder.path)"] + commands).joined(separator: "\n")
        let made = try await Program.run(["-ec", script], of: URL(filePath: "/bin/sh"))
        #expect(made.status == 0, "\(made.output)")
        func path(_ name: String) -> String { folder.appending(path: name).path }
        let tls = TLS(certificateChain: path("a.pem"), privateKey: path("a.key"), authority: path("ca.pem"))
        try await Node(name: "a", tls: tls).run {}
    }

    /// The lines between `// Doc: NAME` and `// Doc: end`, wherever they stand in a file.
    private static func marked(_ name: String, in source: String) -> [String] {
        source.components(separatedBy: "// Doc: \(name)\n").dropFirst()
            .compactMap { $0.components(separatedBy: "// Doc: end").first }
    }

    /// Where two pieces of code begin to differ, but for spaces.
    private static func difference(between documented: String, and compiled: String) -> String? {
        let (one, other) = (documented.filter { !$0.isWhitespace }, compiled.filter { !$0.isWhitespace })
        let same = zip(one, other).prefix { $0 == $1 }.count
        guard one != other else { return nil }
        return "documented: \(one.dropFirst(same).prefix(60)) - compiled: \(other.dropFirst(same).prefix(60))"
    }

    /// What stands between the fences of its documentation comments.
    private static func blocks(of lines: [String]) -> String {
        var isInside = false
        var code = ""
        for line in lines.map({ $0.trimmingCharacters(in: .whitespaces) }) where line.hasPrefix("///") {
            if line.hasPrefix("/// ```") {
                isInside = line == "/// ```swift"
            } else if isInside {
                code += line.dropFirst(3) + "\n"
            }
        }
        return code
    }
}
