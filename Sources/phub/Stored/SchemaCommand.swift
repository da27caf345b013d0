// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import HubPostgres

/// Prints the SQL of the hub's tables in PostgreSQL.
struct SchemaCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schema", abstract: "Prints the SQL that creates or revises the hub's tables in PostgreSQL.",
        discussion: """
            Run it as the owner of the tables, with the search_path of the nodes: \
            phub schema | psql -v ON_ERROR_STOP=1 ADDRESS. It is one transaction, and safe to repeat.
            """)

    @Flag(help: "For a subscriber of logical replication: revises its tables, and writes no row.")
    var subscriber = false

    func run() { print(SchemaScript.text(isForSubscriber: subscriber)) }
}
