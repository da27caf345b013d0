// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// The node that a command acts on.
struct NodeTarget: ParsableArguments {
    @Argument(help: "The node; may be left out if --url names it.") var node: String?
    @OptionGroup var admin: AdminOptions

    func validate() throws {
        if node == nil, admin.via == nil, admin.url == nil {
            throw ValidationError("specify a node; `phub nodes` lists them")
        }
    }

    /// How to reach a node: through its own API, or through that of another member.
    struct Route {
        let client: AdminClient
        let name: String
        let path: [String]
    }

    func route() async throws -> Route {
        // Use the node's own API if it runs on this machine, unless `--url` or `--via` selects another to ask.
        if admin.url == nil, admin.via == nil || node == nil, let client = try? admin.client(for: node) {
            return Route(client: client, name: client.target.name, path: ["v1", "node"])
        }
        // With TLS the certificate proves the name, which is that of the node unless --via gives another.
        let client = try admin.client(for: admin.url != nil && admin.via == nil ? node : nil)
        let asked = try await client.ask(NodesAnswer.self, .GET, ["v1", "nodes"]).nodes.first(where: \.isSelf)?.name
        guard let name = node ?? admin.via, name != asked else {
            return Route(client: client, name: asked ?? client.target.name, path: ["v1", "node"])
        }
        return Route(client: client, name: name, path: ["v1", "nodes", name])
    }

    /// Posts the action `what` for the node, and prints the node's name followed by `done`.
    func change(_ what: String, done: String) async throws {
        let route = try await route()
        try admin.tell(try await route.client.ask(.POST, route.path + [what])) { (_: ChangeAnswer) in
            "\(route.name) \(done)"
        }
    }
}

struct DrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain", abstract: "Moves every process off a node, which takes none until `phub uncordon`.",
        discussion: "Waits for running activities too. Exits with 1 and lists what is left on the node, if anything.")

    @OptionGroup var target: NodeTarget
    @Option(help: "The timeout, in seconds.") var seconds = 25.0

    func validate() throws {
        guard seconds > 0, seconds <= 3_600 else {
            throw ValidationError("--seconds must be more than 0 and at most 3600")
        }
    }

    func run() async throws {
        let route = try await target.route()
        let data = try await route.client.ask(
            .POST, route.path + ["drain"], body: .object(["seconds": .number(seconds)]),
            within: .seconds(seconds + 10))
        let answer = try AdminClient.decode(DrainAnswer.self, from: data)
        if target.admin.json {
            Screen.print(data)
        } else {
            let overruled = answer.overruled.flatMap { $0 > 0 ? ", \($0) deferrals overruled" : nil } ?? ""
            print("\(route.name): \(answer.moved) moved, \(answer.left) left\(overruled)".escaped)
            for failure in answer.failed { print("  \(failure.id): \(failure.why)".escaped) }
        }
        if answer.left > 0 { throw ExitCode(1) }
    }
}

struct CordonCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cordon",
        abstract: "Stops placing new processes on a node until `phub uncordon`; running ones stay.")

    @OptionGroup var target: NodeTarget

    func run() async throws { try await target.change("cordon", done: "takes nothing new") }
}

struct UncordonCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "uncordon", abstract: "Lets a node take processes again, after `cordon` or `drain`.")

    @OptionGroup var target: NodeTarget

    func run() async throws { try await target.change("uncordon", done: "takes processes") }
}

struct DismissCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dismiss", abstract: "Takes a dead node that will not return off `phub top` and the dashboard.")

    @Argument(help: "The dead node.") var node: String
    @OptionGroup var admin: AdminOptions

    func validate() throws { if node.isEmpty { throw ValidationError("the name of the node is empty") } }

    func run() async throws {
        try admin.tell(try await admin.client().ask(.DELETE, ["v1", "nodes", node])) { (_: ChangeAnswer) in
            "\(node) is dismissed"
        }
    }
}

struct ResetSizeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reset-size",
        abstract: "Makes the members that a node sees the whole cluster, so that they have a quorum.",
        discussion: "Use it only if the missing nodes are gone for good. Otherwise two sides serve.")

    @OptionGroup var admin: AdminOptions
    @OptionGroup var confirmation: Confirmation

    func run() async throws {
        let client = try admin.client()
        let names = try await client.ask(NodesAnswer.self, .GET, ["v1", "nodes"]).nodes.map(\.name).joined(
            separator: ", ")
        if confirmation.asks {
            try confirmation.ask("Give up all nodes but \(names), and the states that only they have?")
        }
        try admin.tell(try await client.ask(.POST, ["v1", "cluster", "reset-size"])) { (_: ChangeAnswer) in
            "the cluster is now \(names)"
        }
    }
}
