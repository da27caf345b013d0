// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// Lets a client's ordered commands for one process run in the order of the calls. `client.js` has the same class.
///
/// Only the first command makes requests. If the gateway has announced that, they carry the waiting commands too. Each
/// of those finds its answer at its place, or makes its own requests once it is the first.
final class CommandOrder: @unchecked Sendable {  // The lock guards all variables, also those of the places.
    /// A command that waits for those ahead of it.
    struct Waiting {
        var call: Wire.Call
        let input: Data
        let deadline: ContinuousClock.Instant
        /// Gets `true` before a request carries the command, and `false` if none has run it.
        let attempted: @Sendable (_ mayRun: Bool) async -> Void
        /// Whether a request that carried it was lost.
        var isInDoubt = false
    }

    final class Place: @unchecked Sendable {  // See above.
        fileprivate let id: String
        /// The hash of the command's name.
        fileprivate let name: UInt32
        fileprivate var isFirst = false
        /// Finishes when no command is ahead.
        fileprivate let ahead = AsyncStream.makeStream(of: Never.self)
        fileprivate var command: Waiting?
        fileprivate var isWaiting = false
        /// Finishes with the request that carries the command now.
        fileprivate var request: (stream: AsyncStream<Never>, continuation: AsyncStream<Never>.Continuation)?
        fileprivate var answer: Reply?

        fileprivate init(id: String, name: UInt32) {
            self.id = id
            self.name = name
        }
    }

    /// A command that travels in the request of an earlier one, with its body as a JSON string.
    typealias Carried = (place: Place, command: Waiting, text: Data)

    private let lock = NSLock()  // iOS 17 has no `Mutex`.
    private var queues: [String: [Place]] = [:]
    /// By the hash of a command's name, a number for its kind of process.
    private var kinds: [UInt32: Int] = [:]
    private var sharedBytes = 0

    func learn(_ time: Wire.Time) {
        lock.withLock {
            kinds = [:]
            for (kind, names) in (time.kinds ?? []).enumerated() { for name in names { kinds[name] = kind } }
            sharedBytes = time.sharedBytes ?? 0
            for id in queues.keys { release(id) }
        }
    }

    /// Takes the last place for an id, unless its queue is full. The caller must leave it.
    func join(_ name: String, _ id: String) -> Place? {
        lock.withLock {
            guard queues[id]?.count ?? 0 < ClientLimits.queuedCommands else { return nil }
            let place = Place(id: id, name: Wire.hash(Array(name.utf8)))
            queues[id, default: []].append(place)
            release(id)
            return place
        }
    }

    /// Gives up a place. Only the first command may go, so one that gives up waiting lets none overtake.
    func leave(_ place: Place) {
        lock.withLock {
            queues[place.id]?.removeAll { $0 === place }
            if queues[place.id]?.isEmpty == true { queues[place.id] = nil }
            release(place.id)
        }
    }

    /// Waits for the commands ahead, and for a request that carries this one.
    ///
    /// - Returns: the command as those requests have left it, any answer, and whether it may make requests of its own.
    func wait(at place: Place, with command: Waiting) async -> (command: Waiting, answer: Reply?, mayGo: Bool) {
        let isFirst = lock.withLock {
            place.command = command
            place.isWaiting = !place.isFirst
            return place.isFirst
        }
        if isFirst { return (command, nil, true) }
        try? await withTimeLimit(command.deadline - .now) { for await _ in place.ahead.stream {} }
        let request = lock.withLock {
            place.isWaiting = false
            return place.request?.stream
        }
        if let request { for await _ in request {} }
        return lock.withLock {
            var command = place.command ?? command
            if place.request != nil { command.isInDoubt = true }
            return (command, place.answer, place.isFirst && command.deadline > .now && !Task.isCancelled)
        }
    }

    /// Chooses the commands that a request of the first one carries. The caller must pass them to `answer`.
    ///
    /// - Parameters:
    ///   - first: the place of the command that makes the request.
    ///   - body: the body of that command alone.
    ///   - now: the gateway's time. Without it, no command can leave for the first time.
    func carry(behind first: Place, _ body: Data, at now: Int64?) -> [Carried] {
        lock.withLock {
            guard let kind = kinds[first.name] else { return [] }
            var carried: [Carried] = []
            var bytes = body.count + #""next":[],"#.utf8.count
            let later = queues[first.id, default: []].drop { $0 !== first }.dropFirst()
            for place in later where kinds[place.name, default: kind] == kind {
                guard carried.count + 1 < ClientLimits.sharedCommands, kinds[place.name] == kind, place.isWaiting,
                    !place.isFirst, place.answer == nil, var command = place.command, command.deadline > .now,
                    let born = command.call.born ?? now
                else { break }
                command.call.born = born
                guard let json = try? command.call.body(input: command.input),
                    let text = try? Wire.encode(String(decoding: json, as: UTF8.self))
                else { break }
                bytes += text.count + 1
                guard bytes <= sharedBytes else { break }
                place.command = command
                place.request = AsyncStream.makeStream()
                carried.append((place, command, text))
            }
            return carried
        }
    }

    /// Gives the carried commands their answers, and returns that of the first command.
    ///
    /// - Parameter replies: at least one. The gateway has not run the commands beyond them.
    func answer(_ carried: [Carried], with replies: [Reply]) async -> Reply {
        let answers = replies.prefix { $0.fault != Reply.lost.fault }
        // Another gateway may take less than the one that we have asked.
        let isTooLarge = replies[0].fault == Wire.Fault("tooLarge")
        let unsent = lock.withLock {
            if isTooLarge { sharedBytes = 0 }
            for (index, (place, _, _)) in zip(1..., carried) {
                // Only a request of its own can get a command's token renewed.
                if index < answers.count, answers[index].fault?.code != "unauthorized" { place.answer = answers[index] }
                if index >= answers.count, answers.count < replies.count { place.command?.isInDoubt = true }
                place.request.take()?.continuation.finish()
            }
            return carried.filter { $0.place.answer == nil && $0.place.command?.isInDoubt == false }
        }
        for one in unsent { await one.command.attempted(false) }
        return isTooLarge ? .unsent : replies[0]
    }

    /// Lets each command go that has none of its kind ahead. A command of an unknown kind may be of any.
    private func release(_ id: String) {
        var ahead: Set<Int?> = []
        for place in queues[id] ?? [] {
            let kind = kinds[place.name]
            if ahead.isEmpty || (kind != nil && !ahead.contains(kind)) {
                place.isFirst = true
                place.ahead.continuation.finish()
            }
            guard kind != nil else { return }
            ahead.insert(kind)
        }
    }
}
