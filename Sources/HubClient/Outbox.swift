// SPDX-License-Identifier: Apache-2.0

public import Foundation

/// An offline queue of commands, which wait on disk until they are answered, and take effect at most once across
/// restarts of the app.
///
/// Commands for one id leave in order, one at a time. Open one outbox for a user, and keep ``run()`` going.
///
/// It sends to 16 ids at a time. If the token is rejected, the commands wait until the same user has a valid one. Its
/// files are not encrypted.
public actor Outbox {
    /// Thrown when 1,000 commands are already waiting in the outbox.
    public struct Full: Error {}

    /// The result of a queued command.
    public struct Finished<Input: Sendable, Output: Sendable, Refusal: Error>: Sendable {
        /// What `enqueue` returned.
        public let ticket: UUID
        /// Names the process.
        public let id: String
        /// The command's input; `nil` if an earlier version of the app queued one that no longer decodes.
        public let input: Input?
        /// What a direct call would have returned or thrown.
        public let result: Result<Output, CallError<Refusal>>
    }

    private let connection: Connection
    private let streams: Streams
    private let folder: OutboxFolder
    private var entries: [OutboxEntry]
    /// The ids to which a command is on its way.
    private var busy: Set<String> = []
    private let changes = Waiters()

    /// Opens the outbox of the client's user. Each user has a subfolder of `folder`.
    ///
    /// - Throws: if the folder cannot be made or read.
    public init(_ client: GatewayClient, in folder: URL) throws {
        connection = client.connection
        streams = client.streams
        self.folder = OutboxFolder(of: client.connection.user, in: folder)
        entries = try self.folder.load()
    }

    /// How many commands have not ended.
    public var count: Int { entries.count { $0.verdict == nil } }

    /// Saves a command, and returns its ticket without waiting for the network.
    ///
    /// - Parameters:
    ///   - command: what to run.
    ///   - id: names the process.
    ///   - input: the command's input.
    ///   - time: no attempt begins after this, by the device's clock.
    /// - Throws: ``Full``, or the error of encoding or saving. Nothing is queued then.
    @discardableResult
    public func enqueue<Input, Output, Refusal>(
        _ command: Command<Input, Output, Refusal>, _ id: String, _ input: Input, within time: Duration
    ) throws -> UUID {
        guard count < ClientLimits.queuedCommands else { throw Full() }
        let entry = OutboxEntry(
            ticket: UUID(), number: (entries.last?.number ?? 0) &+ 1, name: command.name, id: id,
            input: try Wire.encode(input), deadline: Date(timeIntervalSinceNow: time / .seconds(1)))
        try folder.save(entry)
        entries.append(entry)
        changes.wake()
        return entry.ticket
    }

    /// Sends commands until the task is cancelled. Those that have not ended then stay queued.
    public func run() async {
        await withDiscardingTaskGroup { group in
            while !Task.isCancelled {
                // Start the oldest waiting command of each id, for a limited number of ids at once.
                for entry in entries where entry.verdict == nil && busy.count < ClientLimits.lanes {
                    if busy.insert(entry.id).inserted { group.addTask { await self.send(entry) } }
                }
                await changes.wait()
            }
        }
    }

    /// The results of one declared command, including those from before a restart, for one reader at a time.
    ///
    /// A result is forgotten when you ask for the next, so one that you were handling during a crash comes again. The
    /// outbox keeps 1,000 unread results.
    public nonisolated func results<Input, Output, Refusal>(
        of command: Command<Input, Output, Refusal>
    ) -> AsyncStream<Finished<Input, Output, Refusal>> {
        let reader = UUID()
        return AsyncStream {
            guard let entry = await self.next(command.name, for: reader), let verdict = entry.verdict else {
                return nil
            }
            let input = try? Wire.decode(Input.self, in: entry.input)
            return Finished(ticket: entry.ticket, id: entry.id, input: input, result: verdict.result(or: Refusal.self))
        }
    }

    /// Forgets the result that `reader` got last, and waits for the next result of the command.
    private func next(_ name: String, for reader: UUID) async -> OutboxEntry? {
        forgetFirst { $0.reader == reader }
        while !Task.isCancelled {
            if let index = entries.firstIndex(where: { $0.name == name && $0.verdict != nil }) {
                entries[index].reader = reader
                return entries[index]
            }
            await changes.wait()
        }
        return nil
    }

    /// Sends a command until it has a final result (its *verdict*), and saves that result.
    private func send(_ entry: OutboxEntry) async {
        defer {
            busy.remove(entry.id)
            changes.wake()
        }
        let attempts = Attempts(isQueued: true, isInDoubt: entry.born != nil)
        let seconds = min(entry.deadline, .distantFuture).timeIntervalSinceNow
        var verdict = attempts.verdict
        if seconds > 0 {
            let call = Wire.Call(name: entry.name, id: entry.id, key: entry.ticket.uuidString, born: entry.born)
            verdict = await streams.showing(call) { [connection] call in
                await connection.perform(call, input: entry.input, attempts, within: .seconds(seconds)) { born in
                    try await self.change(entry.ticket) { $0.born = born }
                }
            }
        }
        // If `run()` was cancelled before the command was known to have run, the command stays queued.
        if Task.isCancelled, let fault = verdict.fault, fault.outcome != .executed { return }
        do {
            try change(entry.ticket) { [verdict] in $0.verdict = verdict }
        } catch {
            // The disk is full. Delete the file, so that a command reported as not executed is not sent after a
            // restart.
            folder.remove(entry)
            if let index = entries.firstIndex(where: { $0.ticket == entry.ticket }) { entries[index].verdict = verdict }
        }
        // Drop the oldest unread result if there are too many.
        if entries.count - count > ClientLimits.unreadResults { forgetFirst { $0.verdict != nil } }
    }

    private func change(_ ticket: UUID, _ change: @Sendable (inout OutboxEntry) -> Void) throws {
        guard let index = entries.firstIndex(where: { $0.ticket == ticket }) else { return }
        var entry = entries[index]
        change(&entry)
        try folder.save(entry)
        entries[index] = entry
    }

    private func forgetFirst(where matches: (OutboxEntry) -> Bool) {
        if let index = entries.firstIndex(where: matches) { folder.remove(entries.remove(at: index)) }
    }
}
