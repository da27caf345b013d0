// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Lists the entities of a kind by their fields.
struct FindCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "find", abstract: "Finds the entities of a kind by their fields, and wakes none.",
        discussion: "For example: phub find Order user=ada 'total>=100' --sort total --descending")

    @Argument(help: "The kind of entity.") var kind: String
    @Argument(help: "Each a field, one of = != < <= > >= or ~ for contains, and a value.") var conditions: [String] = []
    @Option(help: "The field to sort by, instead of the key.") var sort: String?
    @Flag(help: "The largest value first.") var descending = false
    @Option(help: "Shows a page of this many, 1 to 1000. Default: all, or it fails.") var limit: Int?
    @Option(help: "Where to go on, as the previous page has said.") var after: String?
    @Flag(help: "Show their states too.") var states = false
    @Flag(help: "Only count them.") var count = false
    @Option(help: "Its hub, if several hubs run the kind.") var hub: String?
    @OptionGroup var admin: AdminOptions

    func run() async throws {
        let page = [
            "sort": sort, "order": descending ? "descending" : nil, "limit": limit?.description, "after": after,
            "states": states ? "true" : nil,
        ]
        let data = try await admin.client().ask(
            .GET, ["v1", "entities"] + (count ? ["count"] : []),
            query: ["kind": kind, "hub": hub].merging(count ? [:] : page) { own, _ in own },
            repeated: conditions.map { ("where", $0) })
        let rest = try AdminClient.decode(Rest.self, from: data)
        if admin.json {
            Screen.print(data)
        } else if count {
            print(try AdminClient.decode(CountAnswer.self, from: data).count)
        } else {
            show(try AdminClient.decode(EntitiesAnswer<JSONValue>.self, from: data))
        }
        if rest.unreadable > 0 { throw skipped("\(rest.unreadable) left out, because their states cannot be read") }
        if rest.next != nil, limit == nil, after == nil {
            throw skipped("this node runs an earlier release, and shows one page")
        }
    }

    /// What an answer lacks.
    private struct Rest: Decodable {
        let unreadable: Int
        let next: String?
    }

    private func show(_ answer: EntitiesAnswer<JSONValue>) {
        let names = answer.entities.contains { $0.fields != nil } ? answer.fields.map(\.name) : []
        let rows = answer.entities.map { entity -> [String] in
            let values = names.map { entity.fields?[$0]?.line ?? "" } + (states ? [entity.state?.line ?? ""] : [])
            return [entity.id, entity.node ?? "asleep"] + values
        }
        let header = ["id", "node"] + names + (states ? ["state"] : [])
        let lines = aligned(([header] + rows).map { $0.map(\.escaped) })
            .map { String($0.reversed().drop { $0 == " " }.reversed()) }
        print(rows.isEmpty ? "no matching entities" : lines.joined(separator: "\n"))
        if let next = answer.next { print("continue with --after \(next.escaped)") }
    }
}
