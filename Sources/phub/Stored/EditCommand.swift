// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Edits the state of an entity. It first asks for a preview, and then sends the edit with the preview's *revision*, a
/// digest of the state, so that it overwrites no concurrent change.
struct EditCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "edit", abstract: "Changes the state of an entity, and sets the old state aside.",
        discussion: """
            Name the new values with --set. Or save the output of --print, change its "state", and pass it to --file. \
            Or go back in the entity's history with --as-of, which also brings a stopped entity back. A history has no \
            secrets, so give those of a stopped entity with --set.

            The command shows the difference and asks; a script must pass --yes. The edit is refused if the state has \
            changed since it was read. The entity keeps its timers, keys and sends.
            """)

    @OptionGroup var process: ProcessOptions
    @Option(name: .customLong("set"), help: "PATH=JSON, such as gold=100 or items.0.name=tea; may be repeated.")
    var values: [String] = []
    @Option(help: "With --set: the revision from which you have worked out the values.") var revision: String?
    @Flag(name: .customLong("print"), help: "Prints the state with its revision, for --file.") var prints = false
    @Option(help: "The changed output of --print; - for standard input.") var file: String?
    @Option(help: "A local time such as 14:05 or \"2030-01-31 14:05:30\", one in ISO 8601, or an entry of the history.")
    var asOf: String?
    @Flag(help: "With --as-of: brings the entity back although its secrets are lost.") var force = false
    @Flag(help: "Only shows the difference.") var dryRun = false
    @OptionGroup var confirmation: Confirmation

    func validate() throws {
        guard [!values.isEmpty || asOf != nil, prints, file != nil].count(where: \.self) == 1 else {
            throw ValidationError("pass one of --set, --print and --file, or --as-of")
        }
        if revision != nil, values.isEmpty { throw ValidationError("--revision needs --set") }
        if force, asOf == nil { throw ValidationError("--force needs --as-of") }
        _ = try assignments()
        _ = try asOf.map { try LocalTime.exact($0) }
    }

    func run() async throws {
        if prints { return Screen.print(try await process.ask(.GET, "edit", within: .seconds(60))) }
        var body = try file.map(read) ?? ["set": .object(assignments())]
        if let asOf { body["asOf"] = .string(try LocalTime.exact(asOf)) }
        if asOf != nil, values.isEmpty { body["set"] = nil }
        if let revision { body["revision"] = .string(revision) }
        let data = try await send(body, isPreview: true)
        let preview = try AdminClient.decode(EditAnswer.self, from: data)
        let isSame = preview.difference.count == 0
        // Show the difference. With `--json`, do so only if a person is about to confirm it.
        if !isSame, !process.admin.json || (confirmation.asks && !dryRun) {
            Screen.print(Data(preview.difference.lines.joined(separator: "\n").utf8))
        }
        if let lost = preview.lostSecrets?.joined(separator: ", ").escaped, !isSame {
            let why = "\(process.id.escaped) comes back without these secrets, which no history has: \(lost)"
            guard dryRun || force else {
                let advice = "give each with --set, or pass --force"
                throw AdminTarget.Fault(description: "nothing was changed: \(why); \(advice)", code: "declined")
            }
            StandardError.print(why)
            body["force"] = .literal("true")
        }
        if dryRun || isSame {
            return try process.admin.tell(data) { (_: EditAnswer) in
                isSame
                    ? "\(process.id) has this state already"
                    : "nothing was changed; the revision is \(preview.revision)"
            }
        }
        if confirmation.asks {
            try confirmation.ask("Edit \(process.id)?", isFinal: false)
        } else if !confirmation.yes {
            throw AdminTarget.Fault(description: "nothing was changed; pass --yes to make this edit", code: "declined")
        }
        body["revision"] = .string(preview.revision)
        try process.admin.tell(try await send(body, isPreview: false)) { (answer: EditAnswer) in
            "\(process.id) is edited"
                + (answer.setAside.map { "; `phub set-aside keep \($0)` puts the old state back" } ?? "")
        }
    }

    private func send(_ body: [String: StateJSON], isPreview: Bool) async throws -> Data {
        let place = process.place("edit")
        let path = AdminClient.path(place.path, place.query, [("preview", "\(isPreview)")])
        let request = AdminExchange.Request(method: .POST, path: path, body: Data(StateJSON.object(body).text.utf8))
        return try await process.admin.client().ask(request, within: .seconds(60))
    }

    private func assignments() throws -> [String: StateJSON] {
        var all: [String: StateJSON] = [:]
        for text in values {
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2 else { throw ValidationError("--set: \"\(text.escaped)\" is not PATH=JSON") }
            guard all[parts[0]] == nil else { throw ValidationError("--set: \(parts[0].escaped) is there twice") }
            all[parts[0]] = (try? StateJSON(parsing: parts[1].utf8)) ?? .string(parts[1])
        }
        return all
    }

    private func read(_ path: String) throws -> [String: StateJSON] {
        func fault(_ why: String) -> any Error { AdminTarget.Fault(description: "--file \(path): \(why)".escaped) }
        guard let handle = path == "-" ? .standardInput : FileHandle(forReadingAtPath: path),
            let data = try? handle.readToEnd()
        else { throw fault("it is missing, empty or unreadable") }
        guard let text = TextDecoder.text(of: data) else { throw fault("it is neither UTF-8 nor UTF-16") }
        let json: StateJSON
        do { json = try StateJSON(parsing: text.utf8) } catch { throw fault(error.message) }
        guard case .object(let fields) = json, fields["revision"] != nil else {
            throw fault("it needs \"revision\" and \"state\", as `phub edit \(process.id) --print` prints them")
        }
        return fields
    }
}

extension StateDifference {
    var lines: [String] {
        let shown = changes.map { change in
            "\(change.path.isEmpty ? "state" : change.path): \(change.old ?? "(none)") -> \(change.new ?? "(none)")"
                .escaped
        }
        return count > shown.count ? shown + ["and \(count - shown.count) more changes"] : shown
    }
}
