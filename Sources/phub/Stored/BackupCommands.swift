// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import HubCommand
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Writes a backup of a running cluster to a file, through a node's admin API.
struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Writes every process of a running cluster, with its state, to a file.",
        discussion: """
            An existing file is replaced once the new one is complete. If some states cannot be read, the command \
            writes the others to <file>.incomplete and fails. Calls go on during a backup, but sends wait for its end.
            """)

    @Argument(help: "The file, on this machine.") var file: String
    @Option(help: "Only this hub. Default: all that have a store.") var hub: String?
    @Flag(help: "Lets sends and transactions go on. A restore may lose or repeat sends, and have half a transaction.")
    var noHold = false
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

/// Restores a backup file, or a copy of the database, into a running cluster.
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Adds the processes of a backup or another database to a running cluster.",
        discussion: """
            Nothing is written if the file is damaged, or if one of its processes exists. Calls fail and sends wait \
            until the restore is done. After an interruption, that lasts until you repeat or cancel it.
            """)

    @Argument(help: "The file, on this machine, or the postgresql:// address of a copy of the database.") var file:
        String?
    @Option(help: "The cluster's name in that database. Default: that of the running cluster.") var fromCluster: String?
    @Flag(help: "Only shows what would change; with --json, as one line for each process.") var dryRun = false
    @Option(help: "Only this process; may be repeated.") var id: [String] = []
    @Option(help: "Only this hub. Default: all in the file.") var hub: String?
    @Flag(help: "Replaces processes that exist, and sets their states aside.") var overwrite = false
    @Flag(help: "Leaves processes that exist as they are. Use it to go on after an interruption.") var keepExisting =
        false
    @Flag(help: "With --overwrite: also stops the processes that the backup lacks.") var removeOthers = false
    @Flag(
        help: """
            Allows --id or --keep-existing in a hub with transactions, which can leave half of one. Lets --overwrite lose \
            the states that it has no room to set aside.
            """) var force =
        false
    @Flag(help: "Gives up an unfinished restore and lets callers in. Nothing is undone.") var cancel = false
    @OptionGroup var admin: AdminOptions

    func validate() throws {
        if overwrite, keepExisting { throw ValidationError("--overwrite cannot be combined with --keep-existing") }
        if removeOthers, !overwrite || !id.isEmpty {
            throw ValidationError("--remove-others needs --overwrite, and cannot be combined with --id")
        }
        if cancel, file != nil || !id.isEmpty || overwrite || keepExisting || dryRun || force {
            throw ValidationError("--cancel takes no file, and no option of a restore but --hub")
        }
        if !cancel, file == nil { throw ValidationError("Missing expected argument '<file>'") }
        if fromCluster != nil, !isDatabase { throw ValidationError("--from-cluster needs the address of a database") }
    }

    private var isDatabase: Bool {
        file.map { StoreSetting.isAddress($0) && !FileManager.default.fileExists(atPath: $0) } ?? false
    }

    /// Opens the backup file, or reads the processes from the database at that address.
    private func source(_ text: String, _ options: RestoreOptions) async throws -> RestoreSource {
        guard isDatabase else { return try RestoreSource(path: text) }
        // The copy may be a standby, which the driver would refuse by default.
        let anyServer = (text.contains("?") ? "&" : "?") + "target_session_attrs=any"
        let store = try StoreSetting(text.contains("target_session_attrs=") ? text : text + anyServer).makeStore()
        let known = try await admin.client().ask(StoresAnswer.self, .GET, ["v1", "backup"])
        let cluster = fromCluster ?? known.cluster
        let hubs = (hub.map { [$0] } ?? known.hubs).map { HubID($0) }
        guard !hubs.isEmpty else { throw AdminTarget.Fault(description: "no hub of this node has a store") }
        return try await RestoreSource(copying: hubs, of: ClusterName(cluster), in: store, options)
    }

    /// Prints what the restore would change, and writes nothing.
    ///
    /// - Returns: whether the restore would be accepted, and would set aside every state that it replaces.
    private func preview(_ source: RestoreSource, _ site: RemoteHubs, _ options: RestoreOptions) async throws -> Bool {
        struct Line: Encodable {
            let hub: String
            let process: RestoreChange
        }
        var counts: [RestoreChange.Action: Int] = [:]
        var (lacksRoom, losesStates) = (false, false)
        try await Backup.preview(hub.map { HubID($0) }, from: source, into: site, options) { hub, change in
            counts[change.action, default: 0] += 1
            if change.lacksRoom, !options.force { lacksRoom = true }
            if change.isLost, !change.isUnreadable, !options.force { losesStates = true }
            if admin.json {
                return Screen.print(try JSONLine.bytes(Line(hub: hub.rawValue, process: change)).dropLast())
            }
            for line in change.lines(in: hub) { print(line) }
        }
        if !admin.json {
            let sums = RestoreChange.Action.allCases.compactMap { action in counts[action].map { "\(action) \($0)" } }
            print("nothing was written; \(sums.isEmpty ? "there are no processes" : sums.joined(separator: ", "))")
            if counts[.refuse] != nil { print("the restore would fail: pass --keep-existing or --overwrite") }
            if lacksRoom { print("the restore would fail: make room, or pass --force to lose those states") }
        }
        return counts[.refuse] == nil && !lacksRoom && !losesStates
    }

    private func tell(_ end: BackupProgress) throws {
        if admin.json {
            var counts = [
                "givenUpSends": end.givenUpSends, "statesSetAside": end.statesSetAside, "statesLost": end.statesLost,
                "expired": end.expired,
            ]
            .filter { $0.value > 0 }
            counts["processes"] = end.processes
            return Screen.print(try JSONLine.bytes(counts).dropLast())
        }
        admin.tell(end.processes, "restored")
        if end.statesSetAside > 0 { print("replaced states set aside: \(end.statesSetAside); see `phub set-aside`") }
        for warning in end.warnings { print(warning) }
    }

    /// Gives up any unfinished restore, so that the hubs accept calls again.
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
        var chosen =
            id.isEmpty
            ? RestoreOptions(existing: existing, removesOthers: removeOthers)
            : RestoreOptions(existing: existing, ids: Set(id.map { ChildID($0) }))
        chosen.force = force
        defer { site.warnIfClosed() }
        try await Interrupts.ending { [options = chosen] in
            let source = try await source(file, options)
            if dryRun { return try await preview(source, site, options) }
            do {
                let end = try await ProgressBar.showing("restoring") { progress in
                    try await Backup.restore(
                        hub.map { HubID($0) }, from: source, into: site, options, progress: progress)
                }
                try tell(end)
                return end.readableStatesLost == 0 || options.force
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

extension RestoreChange {
    fileprivate func lines(in hub: HubID) -> [String] {
        if action == .same && hasExpired == nil || action == .keep { return [] }
        var details = difference?.lines ?? []
        if difference?.count == 0 { details.append("its state is the same, but its timers, keys or events may differ") }
        let lost = [
            ("timers", losses?.timers), ("sends and activities", losses?.sends), ("idempotency keys", losses?.keys),
        ]
        for case (let name, let count?) in lost where count > 0 { details.append("\(name) that it loses: \(count)") }
        if hasExpired == true { details.append("it has expired since the backup, and will be removed again") }
        if dropsLaterKeys == true { details.append("it has stopped since, and loses its later idempotency keys") }
        if isLost {
            details.append("its state cannot be set aside: \(isUnreadable ? "it is unreadable" : "there is no room")")
        }
        return ["\(action) \(id) in hub \(hub)".escaped] + details.map { "  \($0)" }
    }
}
