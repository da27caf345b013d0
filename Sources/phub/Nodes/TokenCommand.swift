// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser

/// Prints the API token for use by other clients.
struct TokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Prints the token of the HTTP API, for curl and other clients.",
        discussion: "Use --read-only for Prometheus and other monitoring clients.")

    @OptionGroup var options: AccessOptions

    func run() async throws { print(try options.admin.token(for: options.access)) }
}
