// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import Logging
internal import Synchronization

/// Loads the desired children when a hub starts. It retries until the store responds.
///
/// If the store is shared and another member runs the hub, that member has the same data. The hub then starts without
/// waiting, and receives the result later.
final class StoreRecall: Sendable {
    private struct State {
        var reading: Task<Void, Never>?
        /// The result, if it has arrived before the hub began.
        var early: HubEvent?
        var post: (@Sendable (HubEvent) -> Void)?
        var adopt: @Sendable (RestoreStatus) -> Void = { _ in }
        var fault: String?
        var isOver = false
    }

    /// Opens when the hub may start: the store has been read, or a member can supply what is in it.
    let isPrepared = Latch()
    /// Opens when the node may join the cluster. With a directory, that waits for the read, because no other node has
    /// its states. With a shared store, it also opens after a short time: only by joining can the node meet a member
    /// that supplies the data.
    let mayJoin = Latch()
    private let storage: HubStorage
    private let durability: Durability
    private let deadlines: Deadlines
    private let logger: Logger
    private let state = Mutex(State())

    init(_ storage: HubStorage, for durability: Durability, _ deadlines: Deadlines, _ logger: Logger) {
        self.durability = durability
        self.storage = storage
        self.deadlines = deadlines
        self.logger = logger
    }

    /// Why the last attempt has failed; `nil` once one has succeeded.
    var fault: String? { state.withLock { $0.fault } }

    /// Sets the callback for the stored status of a restore, which it gets before the hub starts anything.
    func bind(_ adopt: @escaping @Sendable (RestoreStatus) -> Void) { state.withLock { $0.adopt = adopt } }

    /// Starts loading. Idempotent.
    func start() {
        state.withLock { state in
            guard state.reading == nil, !state.isOver else { return }
            // The task ends when the store responds or the hub ends.
            state.reading = Task.detached { await self.read() }
        }
    }

    /// Notes that another member runs the hub. With a shared store, the hub may then start without waiting.
    func sawMember() { if storage.isShared { isPrepared.open() } }

    /// Call this when the hub starts.
    ///
    /// - Parameter post: receives the result if it arrives later.
    /// - Returns: the result if it has already arrived.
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
        reading?.cancelElsewhere()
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
                let adopt = state.withLock { $0.adopt }
                let (records, members) = try await storage.recall(adopt: adopt)
                let stored = try await storage.recallDurability()
                durability.post(.recalled(stored))
                return deliver(.recalled(records, members: members, hasStates: stored.hasStates))
            } catch let refusal as SetupRefusal {
                storage.calls.home?.leave(forSetupFault: refusal.description)
                return
            } catch {
                let fault = "\(error)".capped(bytes: Limits.shownBytes)
                state.withLock { $0.fault = fault }
                let effect = isPrepared.isOpen ? "using the other members' registry" : "the hub is waiting for it"
                logger.error("the store cannot be read: \(effect)", metadata: ["why": "\(Escaped("\(error)"))"])
                try? await Task.sleep(for: wait)
                wait = Backoff.pause(after: wait, in: Limits.storeRetry...Limits.storeRetry * 32)
            }
        }
    }

    private func deliver(_ event: HubEvent) {
        let post = state.withLock { state in
            state.fault = nil
            if state.post == nil { state.early = event }
            return state.post
        }
        post?(event)
        open()
    }
}
