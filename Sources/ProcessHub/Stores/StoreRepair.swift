// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

/// Keeps each stored state on two nodes while members come and go, when each node has a store of its own.
///
/// A running child replicates its own state, but a sleeping one cannot. A repair pass reads the store page by page,
/// offers the versions to the members that should hold them, and sends the states that they lack.
final class StoreRepair: Sendable {
    /// Where and why a pass stopped.
    struct Unfinished: Error {
        let child: ChildID
        let why: String
    }

    private struct Request {
        let peer: NodeName
        let reply = Promise<[ChildID]?>()
    }

    private struct State {
        var members: [Member] = []
        /// When members disappeared without handing over their states.
        var lost: [NodeName: (at: Instant, hadOnlyCopies: Bool)] = [:]
        var requests: [UInt64: Request] = [:]
        /// Random, so that a reply to an earlier hub of this node matches nothing.
        var lastRequest = UInt64.random(in: 0..<(1 << 62))
        var background: Task<Void, Never>?
        var isSettled = false
        var evacuations = 0
        var isOver = false

        var staying: [Member] { members.filter { $0.service != .draining } }
    }

    private let storage: HubStorage
    private let node: NodeName
    private let delay: Duration
    private let deadlines: Deadlines
    private let logger: Logger
    private let send: @Sendable (StoreMessage, NodeName) -> Void
    private let state = Mutex(State())

    /// - Parameter delay: how long membership must be stable before a pass, so that a restarting node can return.
    init(
        _ storage: HubStorage, delay: Duration, _ calls: CallDriver, _ logger: Logger,
        send: @escaping @Sendable (StoreMessage, NodeName) -> Void
    ) {
        self.storage = storage
        self.delay = delay
        self.logger = logger
        self.send = send
        node = calls.name
        deadlines = calls.deadlines
    }

    /// Whether a pass has been completed since the members last changed.
    var isSettled: Bool { state.withLock { $0.isSettled } }

    /// How many members disappeared without draining and may still come back, and whether one of them may have been
    /// the only node with some states.
    var recentlyLost: (count: Int, hadOnlyCopies: Bool) {
        let now = Clock.elapsed()
        let lost = state.withLock { $0.lost.values.filter { $0.at.duration(to: now) < delay } }
        return (lost.count, lost.contains(where: \.hadOnlyCopies))
    }

    func see(_ view: MemberView) {
        let members = view.members
        let (now, present) = (Clock.elapsed(), Set(members.map(\.name)))
        let (outdated, lost) = state.withLock { state -> (Task<Void, Never>?, [Request]) in
            let before = state.staying.map(\.incarnation)
            let disks = state.staying.filter { $0.traits.weight > 0 }
            for member in disks where view.departure(of: member.name, member.incarnation) != .left {
                // One of two nodes was alone until the other joined.
                state.lost[member.name] = (now, disks.count <= 2 && !state.isSettled)
            }
            state.lost = state.lost.filter { !present.contains($0.key) && $0.value.at.duration(to: now) < delay }
            state.members = members
            guard state.staying.map(\.incarnation) != before, !state.isOver else { return (nil, []) }
            state.isSettled = false
            let (outdated, names) = (state.background, Set(state.staying.map(\.name)))
            // Cancelled by the next change, or when the hub ends.
            state.background = names.contains(node) ? Task.detached { await self.repair() } : nil
            return (outdated, state.requests.values.filter { !names.contains($0.peer) })
        }
        outdated?.cancel()
        for request in lost { request.reply.fulfill(nil) }
    }

    func end() {
        state.withLock { state in
            state.isOver = true
            return state.background.take()
        }?.cancel()
    }

    private func repair() async {
        var pause = delay
        // The runtime traps on the longest durations.
        while (try? await Task.sleep(for: min(pause, .seconds(3_600)))) != nil {
            do throws(Unfinished) {
                try await pass(copies: 2, without: [], by: .distantFuture)
                return state.withLock { if !Task.isCancelled { $0.isSettled = true } }
            } catch {
                if Task.isCancelled { return }
                logger.warning("stored states could not be copied, retrying", metadata: ["why": "\(error.why)"])
                pause = max(delay, Limits.repairRetry)
            }
        }
    }

    /// Copies each local state to `copies` other members, or to all if there are fewer.
    func evacuate(copies: Int, by end: Instant) async throws(Unfinished) {
        state.withLock { $0.evacuations += 1 }
        defer { state.withLock { $0.evacuations -= 1 } }
        try await pass(copies: copies, without: [node], by: end)
    }

    /// - Throws: if this node has states and no member can take them.
    func checkNotAlone(by end: Instant) async throws(Unfinished) {
        guard storage.hasSleepers, !homes(without: [node]).hasPeers else { return }
        if let first = try await page(after: nil, by: end).first {
            throw Unfinished(child: first.child, why: "no other member stores states")
        }
    }
}

// MARK: - Sending

extension StoreRepair {
    private func homes(without excluded: Set<NodeName>) -> StoreHomes {
        StoreHomes(state.withLock { $0.members }, on: node, without: excluded)
    }

    private func pass(copies: Int, without unfit: Set<NodeName>, by end: Instant) async throws(Unfinished) {
        guard storage.hasSleepers, homes(without: unfit).hasPeers else { return }
        var (excluded, sent) = (unfit, 0)
        var last: ChildID?
        while case let page = try await page(after: last, by: end), let first = page.first {
            let states = page.filter(isWorthCopying)
            // The share of a member that fails goes to the next one.
            while let failed = await spread(states, homes(without: excluded), copies, &sent, by: end) {
                if Task.isCancelled || Clock.elapsed() >= end {
                    throw Unfinished(child: first.child, why: "the deadline passed")
                }
                excluded.insert(failed)
            }
            guard homes(without: unfit).hasPeers else { return }
            guard homes(without: excluded).hasPeers else {
                throw Unfinished(child: first.child, why: "no member stored them")
            }
            last = page.last?.child
        }
        logger.info("stored states are replicated", metadata: ["copied": "\(sent)"])
    }

    private func page(after last: ChildID?, by end: Instant) async throws(Unfinished) -> [StoredState] {
        let time = Clock.elapsed().duration(to: min(end, Clock.elapsed().advanced(by: Limits.storeAnswer)))
        switch await deadlines.within(time, { [storage] in try await storage.states(after: last) }) {
        case .success(let page)?: return page
        case .failure(let error)?: throw Unfinished(child: last ?? "", why: "\(Escaped("\(error)"))")
        case nil: throw Unfinished(child: last ?? "", why: "the deadline passed")
        }
    }

    /// Skips old tombstones, which stores would otherwise exchange forever.
    private func isWorthCopying(_ state: StoredState) -> Bool {
        guard state.value.isEmpty, let stop = Epoch(bytes: state.version.prefix(16)) else { return true }
        let now = Clock.wallMilliseconds()
        return .milliseconds(now - min(now, stop.stamp.time >> 16)) < Limits.stopCopied
    }

    /// - Returns: the first member that did not store its share, if any.
    private func spread(
        _ states: [StoredState], _ homes: StoreHomes, _ copies: Int, _ sent: inout Int, by end: Instant
    ) async -> NodeName? {
        for (peer, indices) in homes.shares(of: states.map(\.child), copies: copies) {
            let share = indices.map { states[$0] }
            let offer = share.map { StoredState(child: $0.child, version: $0.version) }
            guard let missing = await ask(peer, by: end, { .offer(request: $0, offer) }).map(Set.init) else {
                return peer
            }
            let wanted = share.filter { missing.contains($0.child) }
            for batch in Self.batches(of: wanted) {
                var writer = ByteWriter()
                guard (try? writer.storedStates(batch)) != nil,
                    await ask(peer, bytes: writer.count, by: end, { .states(request: $0, writer.bytes) }) == []
                else { return peer }
                sent += batch.count
            }
        }
        return nil
    }

    private static func batches(of states: [StoredState]) -> [[StoredState]] {
        var (batches, bytes) = ([[StoredState]](), 0)
        for state in states {
            bytes += state.value.count
            if batches.isEmpty || bytes > Limits.storeBatchBytes {
                batches.append([])
                bytes = state.value.count
            }
            batches[batches.count - 1].append(state)
        }
        return batches
    }

    /// - Returns: `nil` if the member did not reply in time, or began to leave.
    private func ask(
        _ peer: NodeName, bytes: Int = 0, by end: Instant, _ message: (UInt64) -> StoreMessage
    ) async -> [ChildID]? {
        let request = Request(peer: peer)
        let number = state.withLock { state -> UInt64? in
            guard !Task.isCancelled, state.staying.contains(where: { $0.name == peer }) else { return nil }
            state.lastRequest += 1
            state.requests[state.lastRequest] = request
            return state.lastRequest
        }
        guard let number else { return nil }
        let due = Clock.elapsed().advanced(by: Limits.copyResend + .seconds(bytes / Limits.stateBytesPerSecond))
        let timer = deadlines.add(.action { request.reply.fulfill(nil) }, at: min(due, end))
        defer {
            deadlines.cancel(timer)
            state.withLock { $0.requests[number] = nil }
        }
        send(message(number), peer)
        return await withTaskCancellationHandler {
            await request.reply.value()
        } onCancel: {
            request.reply.fulfill(nil)
        }
    }
}

// MARK: - Receiving

extension StoreRepair {
    func received(_ message: StoreMessage, from peer: NodeName) {
        switch message {
        case .hasSleepers: break
        case .offer(let request, let states): reply(to: request, of: peer) { try await $0.missing(among: states) }
        case .states(let request, let bytes):
            reply(to: request, of: peer) { storage in
                let states = try bytes.withUnsafeBytes { memory in
                    var reader = ByteReader(memory)
                    return try reader.storedStates()
                }
                try await storage.adopt(states)
                return []
            }
        case .missing(let request, let children):
            guard let request = state.withLock({ $0.requests[request] }), request.peer == peer else { return }
            request.reply.fulfill(children)
        }
    }

    private func reply(
        to request: UInt64, of peer: NodeName, _ work: @escaping @Sendable (HubStorage) async throws -> [ChildID]
    ) {
        // The task ends when the store responds or times out.
        Task.detached { [self] in
            let result = await deadlines.within(Limits.storeAnswer) { [storage] in try await work(storage) }
            // A leaving node must not acknowledge: its final pass may already be past these states.
            let stays = state.withLock { $0.evacuations == 0 && $0.staying.contains { $0.name == node } }
            if stays, case .success(let missing)? = result { send(.missing(request: request, missing), peer) }
        }
    }
}
