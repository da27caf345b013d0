// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import ProcessHub

/// The subcommand `schema` of a user's node program. It prints the types that this release stores, sends and exposes,
/// so that `check-release --against` can compare a later release with them.
struct PrintSchemaCommand: ParsableCommand {
    static let name = "schema"
    static let configuration = CommandConfiguration(
        commandName: name, abstract: "Prints what this release stores, sends and exposes, with the types.",
        discussion: """
            It joins no cluster and opens no store. Check the text in, and compare a later release with it by \
            check-release --against FILE.

            Exit codes: 0 it is printed; 64 the configuration is wrong; 70 the services cannot be made; 74 the \
            output cannot be written.
            """)

    /// - Throws: the exit code, after printing the reason.
    static func schema(
        of hub: HubID, _ configure: (inout HubConfiguration) throws -> Void, services: (Hub) async throws -> Void
    ) async throws -> ReleaseSchema {
        do {
            return try await Hub.schema(hub, configure, services: services)
        } catch {
            complain((error as? HubError)?.message ?? "\(error)")
            throw (error as? HubError).map(NodeExit.code(of:)) ?? ExitCode(70)
        }
    }

    func print(_ describe: () async throws -> ReleaseSchema) async throws {
        // Whatever the program's own code prints goes to standard error, so that it cannot damage the file.
        let output = FileHandle(fileDescriptor: dup(STDOUT_FILENO))
        dup2(STDERR_FILENO, STDOUT_FILENO)
        let schema = try await describe()
        for type in schema.types.values.filter({ $0.sort == .unknown }).map(\.name).sorted() {
            Self.complain("\(type.escaped) cannot be described: declare its shape with ShapeDeclaring")
        }
        do { try output.write(contentsOf: Data(schema.text.utf8)) } catch {
            Self.complain("the schema cannot be written: \(error.localizedDescription)")
            throw ExitCode(74)
        }
    }

    static func complain(_ text: String) {
        try? FileHandle.standardError.write(contentsOf: Data("phub: \(text)\n".utf8))
    }
}
