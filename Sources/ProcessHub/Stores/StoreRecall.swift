// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

/// Reads what is to run when a hub begins, again and again until the store answers.
///
/// Members that run the hub know what a shared store would say. With one of them the hub begins without the answer, and hears it later.
final class StoreRecall: Sendable {
    private struct State {
        var reading: Task<Void, Never>?
        /// What was read before the hub began.
        var early: HubEvent?
        var post: (@Sendable (HubEvent) -> Void)?
        var isOver = false
    }

    /// The hub may begin.
    let isPrepared = Latch()
    /// Its node may look for members.
    let mayJoin = Latch()
    private let storage: HubStorage
    private let deadlines: Deadlines
    private let logger: Logger
    private let state = Mutex(State())

    init(_ storage: HubStorage, _ deadlines: Deadlines, _ logger: Logger) {
        self.storage = storage
        self.deadlines = deadlines
        self.logger = logger
    }

    /// Begins to read, unless it has.
    func start() {
        state.withLock { state in
            guard state.reading == nil, !state.isOver else { return }
            // It ends when the store has answered, or with the hub.
            state.reading = Task.detached { await self.read() }
        }
    }

    /// Another member runs the hub.
    func sawMember() { if storage.isShared { isPrepared.open() } }

    /// - Parameter post: hears what is read from now on.
    /// - Returns: what was read until now.
    func hubBegins(post: @escaping @Sendable (HubEvent) -> Void) -> HubEvent? {
        start()
        return state.withLock { state in
            state.post = post
            return state.early.take()
        }
    }

    func end() {
        let reading = state.withLock { state in
            defer { state = State(isOver: true) }
            return state.reading
        }
        reading?.cancel()
        open()
    }

    private func open() {
        isPrepared.open()
        mayJoin.open()
    }

    private func read() async {
        if storage.isShared {
            let end = Clock.elapsed().advanced(by: Limits.storeBeforeJoining)
            _ = deadlines.add(.action { [mayJoin] in mayJoin.open() }, at: end)
        }
        var wait = Limits.storeRetry
        while !Task.isCancelled {
            do {
                let (records, members) = try await storage.recall()
                return deliver(.recalled(records, members: members))
            } catch {
                let effect = isPrepared.isOpen ? "the members say what runs" : "the hub waits"
                logger.error("the store cannot be read: \(effect)", metadata: ["why": "\(Escaped("\(error)"))"])
                try? await Task.sleep(for: wait)
                wait = min(wait * 2, Limits.storeRetry * 32)
            }
        }
    }

    private func deliver(_ event: HubEvent) {
        let post = state.withLock { state in
            if state.post == nil { state.early = event }
            return state.post
        }
        post?(event)
        open()
    }
}
