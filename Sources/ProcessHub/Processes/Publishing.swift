// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import HubCore
internal import Logging
internal import Synchronization

/// A process that publishes events, which readers on any node follow without a gap through moves, sleep and failovers.
///
/// ```swift
/// distributed actor Room: Publishing {
///     typealias Event = String
///     private var count = 0
///     init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
///     distributed func post(_ text: String) { count += 1; publish(text) }
///
///     func prepareHandoverState() -> Int { count }
///     func alterHandoverState(_ received: Int) { count = received }
/// }
///
/// for try await event in room.events() { print(event.value) }
/// ```
///
/// Its last events are saved with its state. See <doc:Subscriptions>.
public protocol Publishing: Handover {
    /// What the process tells its readers.
    associatedtype Event: Codable & Sendable

    /// How many events the process keeps for readers that are behind.
    static var eventRetention: EventRetention { get }
}

extension Publishing {
    /// By default, the last 1,000 events, up to 1 MiB.
    public static var eventRetention: EventRetention { EventRetention() }

    /// Adds an event to the process's log. It never waits for readers.
    ///
    /// If the process saves synchronously, readers get the event once the store and the replicas have it, and otherwise
    /// at once. If an event cannot be encoded or exceeds 512 KiB, an entity's call fails and is undone. In any other
    /// process, the node logs an error, and readers get an error in the event's place.
    ///
    /// Events that a process publishes in `alterHandoverState` or `terminate` are dropped.
    public func publish(_ event: Event) {
        let calls = actorSystem.calls
        var bytes: [UInt8] = []
        do {
            let encoded = try calls.codec.encode(event)
            guard encoded.count <= Limits.eventBytes else {
                let why = "it has \(encoded.count) bytes, more than \(Limits.eventBytes)"
                throw HubError(.tooLarge, why, outcome: .notExecuted)
            }
            bytes = encoded
        } catch {
            let why =
                "\(id) cannot publish an event, so its call is undone: \((error as? HubError)?.message ?? "\(error)")"
            let failure = HubError((error as? HubError)?.code ?? .unsavableState, why, outcome: .notExecuted)
            if id.info?.inOpenCall({ $0.draft.failure = failure }) != nil { return }
            logUnpublished(error)
        }
        do {
            try changeScheduler(onlyAppends: true) { [bytes] scheduler throws(HubError) in scheduler.publish(bytes) }
            if let turn = CallFrame.current.turn, turn.process === id.info { turn.published.add(1, ordering: .relaxed) }
        } catch {
            logUnpublished(error)
        }
    }

    /// Deletes the events that the process has published so far, as when they hold data that must be erased.
    ///
    /// The next save contains neither these events nor the earlier changes of a ``Journaled`` process. Readers that
    /// have every event go on, and the others get ``HubError/Code/fellBehind``. So call it before the method publishes
    /// anything. A caller whose reply was lost just then gets ``HubError/Code/replyGone``.
    ///
    /// - Throws: ``HubError/Code/processStopped`` if the instance has ended.
    public func dropEvents() throws(HubError) {
        try changeScheduler(onlyAppends: true) { scheduler throws(HubError) in scheduler.dropEvents() }
        // The last replies are saved with the state, and may show the same data.
        if let instance = id.info?.instance { actorSystem.calls.server.memory.dropSavedReplies(of: instance) }
    }

    private func logUnpublished(_ error: any Error) {
        let calls = actorSystem.calls
        guard calls.server.overdueLog.admits(at: Clock.elapsed()) else { return }
        calls.logger.error(
            "an event could not be published",
            metadata: ["process": "\(Escaped("\(id)"))", "why": "\(Escaped("\(error)"))"])
    }
}
