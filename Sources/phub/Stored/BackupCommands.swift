// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Writes a backup.
struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Writes every process of a running cluster, with its state, to a file.",
        discussion: """
            An existing file is replaced once the new one is complete. If some states cannot be read, the command \
            writes the others to <file>.incomplete and fails.
            """)

    @Argument(help: "The file, on this machine.") var file: String
    @Option(help: "Only this hub. Default: all that have a store.") var hub: String?
    @OptionGroup var admin: AdminOptions

    func run() async throws {
        let client = try admin.client()
        try await Interrupts.ending {
            let hubs =
                if let hub { [hub] } else { try await client.ask(StoresAnswer.self, .GET, ["v1", "backup"]).hubs }
            guard !hubs.isEmpty else { throw AdminTarget.Fault(description: "no hub of this node has a store") }
            let count = try await ProgressBar.showing("backing up") { progress in
                try await Backup.write(
                    hubs.map { HubID($0) }, to: file, from: RemoteHubs(client: client), progress: progress)
            }
            admin.tell(count, "written to \(file)")
            return true
        }
    }
}

/// Restores a backup.
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Adds the processes of a backup to a running cluster.",
        discussion: "Nothing is written if the file is damaged, or if one of its processes exists.")

    @Argument(help: "The file, on this machine.") var file: String
    @Option(help: "Only this process.") var id: String?
    @Option(help: "Only this hub. Default: all in the file.") var hub: String?
    @Flag(help: "Stops processes that exist, which discards their state, and restores them.") var overwrite = false
    @Flag(help: "Leaves processes that exist as they are. Use it to go on after an interruption.") var keepExisting =
        false
    @OptionGroup var admin: AdminOptions

    func validate() throws {
        if overwrite, keepExisting { throw ValidationError("--overwrite cannot be combined with --keep-existing") }
    }

    func run() async throws {
        let site = RemoteHubs(client: try admin.client())
        let options = RestoreOptions(
            existing: overwrite ? .overwrite : keepExisting ? .keep : .refuse, only: id.map { ChildID($0) })
        try await Interrupts.ending {
            do {
                let count = try await ProgressBar.showing("restoring") { progress in
                    try await Backup.restore(hub.map { HubID($0) }, from: file, into: site, options, progress: progress)
                }
                admin.tell(count, "restored")
                return true
            } catch let error as HubError where error.code == .alreadyStarted {
                let advice = "Nothing was written; pass --keep-existing or --overwrite"
                throw AdminTarget.Fault(description: "\(error.message.escaped). \(advice)")
            }
        }
    }
}

extension AdminOptions {
    fileprivate func tell(_ count: Int, _ done: String) {
        print(json ? #"{"processes":\#(count)}"# : "\(count) \(count == 1 ? "process" : "processes") \(done)".escaped)
    }
}

/// The hubs of a node, through its HTTP API.
private struct RemoteHubs: BackupSite {
    let client: AdminClient

    private func ask<Answer: Decodable>(_ step: String, of hub: HubID, _ body: [String: JSONValue]) async throws
        -> Answer
    {
        try await client.ask(
            Answer.self, .POST, ["v1", "backup", step], query: ["hub": hub.rawValue], body: .object(body),
            within: .seconds(180))
    }

    func page(of hub: HubID, after last: ChildID?) async throws -> BackupPage {
        let answer: BackupPageAnswer = try await ask(
            "page", of: hub, ["after": last.map { .string($0.rawValue) } ?? .null])
        return BackupPage(
            batches: answer.batches.map { Array($0) }, unreadable: answer.unreadable.map { ChildID($0) },
            next: answer.next.map { ChildID($0) })
    }

    func existing(among ids: [ChildID], in hub: HubID) async throws -> [ChildID] {
        let answer: ExistingAnswer = try await ask(
            "existing", of: hub, ["ids": .array(ids.map { .string($0.rawValue) })])
        return answer.ids.map { ChildID($0) }
    }

    func restore(_ step: RestoreStep, _ batch: [UInt8], into hub: HubID, _ existing: RestoreOptions.Existing)
        async throws -> Int
    {
        let body: [String: JSONValue] = [
            "step": .string(step.rawValue), "batch": .string(Data(batch).base64EncodedString()),
            "existing": .string(existing.rawValue),
        ]
        return (try await ask("restore", of: hub, body) as RestoreAnswer).processes
    }
}
