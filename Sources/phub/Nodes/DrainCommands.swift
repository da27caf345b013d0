// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub

/// The node that a command acts on, and to which the request must be sent.
struct NodeTarget: ParsableArguments {
    @Argument(help: "The node; may be left out if --url names it.") var node: String?
    @OptionGroup var admin: AdminOptions

    func validate() throws {
        if node == nil, admin.via == nil, admin.url == nil {
            throw ValidationError("specify a node; `phub nodes` lists them")
        }
    }

    func client() async throws -> AdminClient {
        let client = try admin.client(for: node)
        // With TLS the certificate proves the name.
        guard let name = node ?? admin.via, admin.url != nil, client.target.authority == nil else { return client }
        let asked = try await client.ask(NodesAnswer.self, .GET, ["v1", "nodes"]).nodes.first(where: \.isSelf)
        if let asked, asked.name != name {
            throw AdminTarget.Fault(description: "--url leads to \(asked.name): give the address of \(name)".escaped)
        }
        return client
    }

    func change(_ what: String, done: String) async throws {
        let client = try await client()
        try admin.tell(try await client.ask(.POST, ["v1", "node", what])) { (_: ChangeAnswer) in
            "\(client.target.name) \(done)"
        }
    }
}

/// Moves everything off a node.
struct DrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain", abstract: "Moves every process off a node, which takes none until `phub uncordon`.",
        discussion: "Exits with 1 and lists the processes that could not be moved, if any.")

    @OptionGroup var target: NodeTarget
    @Option(help: "The timeout, in seconds.") var seconds = 25.0

    func validate() throws {
        guard seconds > 0, seconds <= 3_600 else {
            throw ValidationError("--seconds must be more than 0 and at most 3600")
        }
    }

    func run() async throws {
        let client = try await target.client()
        let data = try await client.ask(
            .POST, ["v1", "node", "drain"], body: .object(["seconds": .number(seconds)]),
            within: .seconds(seconds + 10))
        let answer = try AdminClient.decode(DrainAnswer.self, from: data)
        if target.admin.json {
            Screen.print(data)
        } else {
            print("\(client.target.name): \(answer.moved) moved, \(answer.left) left".escaped)
            for failure in answer.failed { print("  \(failure.id): \(failure.why)".escaped) }
        }
        if answer.left > 0 { throw ExitCode(1) }
    }
}

/// Stops a node from taking new processes.
struct CordonCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cordon",
        abstract: "Stops placing new processes on a node until `phub uncordon`; running ones stay.")

    @OptionGroup var target: NodeTarget

    func run() async throws { try await target.change("cordon", done: "takes nothing new") }
}

/// Lets a node take processes again.
struct UncordonCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "uncordon", abstract: "Lets a node take processes again, after `cordon` or `drain`.")

    @OptionGroup var target: NodeTarget

    func run() async throws { try await target.change("uncordon", done: "takes processes") }
}
