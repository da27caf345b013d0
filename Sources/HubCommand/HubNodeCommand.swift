// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
public import ProcessHub
public import ServiceLifecycle

/// The command line of `phub node`, for a program that defines its own kinds of processes.
///
/// ```swift
/// await HubNodeCommand.main("visits") { $0.processes = [Counter.self] }
/// ```
///
/// The program has the same flags, variables, configuration file and exit codes as `phub node`, and works with every
/// `phub` command; `--help` lists the flags. With `check-release` as its first argument, it runs no node, and exits
/// after `Hub.checkRelease`. With `schema`, it prints what the release stores, sends and exposes. With
/// `typescript`, it writes the client for pages, with the types of its gateway.
public enum HubNodeCommand {
    /// Runs a node with one hub, configured from the command line, until a signal asks it to leave. Exits the program
    /// if the arguments are invalid or the node fails.
    ///
    /// - Parameters:
    ///   - hub: the hub's id, the same on all nodes.
    ///   - configure: configures the hub; it must at least register the kinds. A store, ownership, replicas or a
    ///     partition strategy from the command line replace those that it sets.
    public static func main(
        _ hub: HubID, _ configure: @escaping @Sendable (inout HubConfiguration) throws -> Void
    ) async {
        await main(hub, configure, while: NodeProgram.forever)
    }

    /// Runs a node with one hub, calls `body` when the node is ready, and leaves when `body` returns.
    ///
    /// A signal cancels `body`. To let a server finish its requests, use
    /// ``main(_:release:directory:storeVariable:_:services:)``.
    public static func main(
        _ hub: HubID, _ configure: @escaping @Sendable (inout HubConfiguration) throws -> Void,
        while body: @escaping @Sendable (Hub) async throws -> Void
    ) async {
        await dispatch(hub, configure) { try await $0.run(body) }
    }

    /// Runs a node with one hub, and your services beside it, such as a web server.
    ///
    /// The services start when the node is ready. When it is asked to leave, they shut down gracefully, the last one
    /// first, while the hub still answers. Those that have not ended after 5 seconds, or a sixth of a shorter
    /// shutdown time, are cancelled. If a service returns or throws, the others shut down in the same way, and the node leaves.
    ///
    /// - Parameters:
    ///   - hub: the hub's id, the same on all nodes.
    ///   - release: the node's label `version`, which `phub nodes` shows; the id of the build by default. A label from
    ///     the command line replaces it.
    ///   - directory: lets the program run without settings. A node that has no other store keeps its processes in a
    ///     folder of its name in this directory. Without a name, seeds and DNS names, it is called `local`.
    ///   - storeVariable: the variable in which the platform names its database, such as `DATABASE_URL`. `PHUB_STORE`
    ///     replaces its value.
    ///   - configure: configures the hub, as for ``main(_:_:)``.
    ///   - services: makes the services. It runs before the node does, so it must not call a process. For a schema or
    ///     TypeScript, it runs with a hub that never starts, and the services are not run.
    public static func main(
        _ hub: HubID, release: String? = nil, directory: String? = nil, storeVariable: String? = nil,
        _ configure: @escaping @Sendable (inout HubConfiguration) throws -> Void,
        services: @Sendable (Hub) async throws -> [any Service]
    ) async {
        let defaults = ProgramDefaults(release: release, directory: directory, storeVariable: storeVariable)
        await ProgramDefaults.$current.withValue(defaults) {
            await dispatch(hub, configure, services: services) { try await $0.serve(services) }
        }
    }

    private static func dispatch(
        _ hub: HubID, _ configure: @escaping @Sendable (inout HubConfiguration) throws -> Void,
        services: @Sendable (Hub) async throws -> [any Service] = { _ in [] }, run: (NodeProgram) async throws -> Void
    ) async {
        func schema() async throws -> ReleaseSchema {
            try await PrintSchemaCommand.schema(of: hub, configure) { _ = try await services($0) }
        }
        switch CommandLine.arguments.dropFirst().first {
        case CheckReleaseCommand.name:
            await CheckReleaseCommand.runAndExit { command in
                guard let path = command.against else { return try await command.check(hub, configure) }
                try await command.compare(path, with: schema)
            }
        case PrintSchemaCommand.name: await PrintSchemaCommand.runAndExit { try await $0.print(schema) }
        case TypeScriptCommand.name:
            await TypeScriptCommand.runAndExit { try await $0.write(hub, configure) { _ = try await services($0) } }
        default: break
        }
        do {
            let words = Array(CommandLine.arguments.dropFirst())
            try NodeOptions.refuseRepeats(in: words)
            // Without any argument, the parser would bury a mistake in the environment variables under its whole help.
            let command = try ProgramCommand.parse(words.isEmpty ? ["--"] : words)
            try await run(NodeProgram(command.options, hub: hub, configure))
        } catch {
            ProgramCommand.exit(withError: error)
        }
    }
}

private struct ProgramCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: CommandLine.arguments.first?.split(separator: "/").last.map(String.init),
        abstract: "Runs a node that joins a cluster.",
        discussion: NodeOptions.discussion
            + "\n\nTo check this release before a deploy, see check-release --help and schema --help. "
            + "For the types of a page, see typescript --help.",
        version: ThisProgram.version)

    @OptionGroup var options: NodeOptions
}

extension ParsableCommand {
    /// Runs the subcommand that the first argument names, and exits: the code after `main` expects a node to have run.
    fileprivate static func runAndExit(_ run: (Self) async throws -> Void) async {
        do {
            let words = Array(CommandLine.arguments.dropFirst(2))
            try refuseRepeatedOptions(in: words)
            try await run(parse(words))
            exit()
        } catch {
            exit(withError: error)
        }
    }

    package static func refuseRepeatedOptions(in words: [String]) throws {
        if let why = RepeatedOptions.complaints(about: words, parse: parseAsRoot).first { throw ValidationError(why) }
    }
}

extension NodeOptions {
    /// Throws if a flag, or a label, is given different values, of which only the last would count.
    package static func refuseRepeats(in words: [String]) throws {
        if let why = RepeatedOptions.complaints(about: words, parse: parse).first { throw ValidationError(why) }
        guard words.count(where: { $0.hasPrefix("--label") }) > 1, let labels = try? parse(words).labels else { return }
        let repeated = Dictionary(grouping: Set(labels)) { $0.prefix { $0 != "=" } }.filter { $1.count > 1 }
        if let key = repeated.keys.min() { throw ValidationError("--label \(key) is given several values") }
    }
}
