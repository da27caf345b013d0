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
            writes the others to <file>.incomplete and fails. Calls go on during a backup, but sends wait for its end.
            """)

    @Argument(help: "The file, on this machine.") var file: String
    @Option(help: "Only this hub. Default: all that have a store.") var hub: String?
    @Flag(help: "Lets sends go on. A restore may then lose or repeat those that were under way.") var noHold = false
    @OptionGroup var admin: AdminOptions

    func run() async throws {
        let client = try admin.client()
        try await Interrupts.ending {
            let hubs = try await client.storedHubs(only: hub)
            guard !hubs.isEmpty else { throw AdminTarget.Fault(description: "no hub of this node has a store") }
            let count = try await ProgressBar.showing("backing up") { progress in
                try await Backup.write(
                    hubs, to: file, from: RemoteHubs(client: client), BackupOptions(holdsDeliveries: !noHold),
                    progress: progress)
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
        discussion: """
            Nothing is written if the file is damaged, or if one of its processes exists. Calls fail and sends wait \
            until the restore is done. After an interruption, that lasts until you repeat or cancel it.
            """)

    @Argument(help: "The file, on this machine.") var file: String?
    @Option(help: "Only this process; may be repeated.") var id: [String] = []
    @Option(help: "Only this hub. Default: all in the file.") var hub: String?
    @Flag(help: "Stops processes that exist, which discards their state, and restores them.") var overwrite = false
    @Flag(help: "Leaves processes that exist as they are. Use it to go on after an interruption.") var keepExisting =
        false
    @Flag(help: "With --overwrite: also stops the processes that the backup lacks.") var removeOthers = false
    @Flag(help: "Gives up an unfinished restore and lets callers in. Nothing is undone.") var cancel = false
    @OptionGroup var admin: AdminOptions

    func validate() throws {
        if overwrite, keepExisting { throw ValidationError("--overwrite cannot be combined with --keep-existing") }
        if removeOthers, !overwrite || !id.isEmpty {
            throw ValidationError("--remove-others needs --overwrite, and cannot be combined with --id")
        }
        if cancel, file != nil || !id.isEmpty || overwrite || keepExisting {
            throw ValidationError("--cancel takes no file, and no option of a restore but --hub")
        }
        if !cancel, file == nil { throw ValidationError("Missing expected argument '<file>'") }
    }

    private func cancelAll() async throws {
        let client = try admin.client()
        var count = 0
        for name in try await client.storedHubs(only: hub) {
            count += try await RemoteHubs(client: client).open(name, after: nil) ? 1 : 0
        }
        let text = count > 0 ? "the restore is cancelled; processes may be missing" : "no restore is unfinished"
        print(admin.json ? #"{"cancelled":\#(count > 0)}"# : text)
    }

    func run() async throws {
        guard let file else { return try await cancelAll() }
        let site = RemoteHubs(client: try admin.client())
        let existing: RestoreOptions.Existing = overwrite ? .overwrite : keepExisting ? .keep : .refuse
        let options =
            id.isEmpty
            ? RestoreOptions(existing: existing, removesOthers: removeOthers)
            : RestoreOptions(existing: existing, ids: Set(id.map { ChildID($0) }))
        defer { site.warnIfClosed() }
        try await Interrupts.ending {
            do {
                let end = try await ProgressBar.showing("restoring") { progress in
                    try await Backup.restore(hub.map { HubID($0) }, from: file, into: site, options, progress: progress)
                }
                if admin.json, end.givenUpSends > 0 {
                    print(#"{"givenUpSends":\#(end.givenUpSends),"processes":\#(end.processes)}"#)
                } else {
                    admin.tell(end.processes, "restored")
                    if let warning = end.warning { print(warning) }
                }
                return true
            } catch let error as HubError where error.code == .alreadyStarted {
                let advice = "Nothing was written; pass --keep-existing or --overwrite"
                throw AdminTarget.Fault(description: "\(error.message.escaped). \(advice)")
            }
        }
    }
}

extension AdminClient {
    fileprivate func storedHubs(only hub: String?) async throws -> [HubID] {
        if let hub { return [HubID(hub)] }
        return try await ask(StoresAnswer.self, .GET, ["v1", "backup"]).hubs.map { HubID($0) }
    }
}

extension AdminOptions {
    fileprivate func tell(_ count: Int, _ done: String) {
        print(json ? #"{"processes":\#(count)}"# : "\(count) \(count == 1 ? "process" : "processes") \(done)".escaped)
    }
}
