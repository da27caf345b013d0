// SPDX-License-Identifier: Apache-2.0

public import Observation

/// A ``Live`` value that a view observes.
@MainActor @Observable
public final class Following<Value: Codable & Sendable> {
    /// The latest value, which stays while the client is offline; `nil` before the first snapshot.
    public private(set) var value: Value?
    /// Whether there is a value, and a gateway is passing on its events.
    public private(set) var isLive = false
    /// The code of what keeps events from arriving, such as `unreachable` or `forbidden`.
    public private(set) var failure: String?
    @ObservationIgnored private var subject: [String] = []
    @ObservationIgnored private var calls = 0

    /// Creates an object that follows nothing yet.
    public init() {}

    /// Keeps the value current until the task is cancelled, or a later call takes over.
    ///
    /// - Parameters:
    ///   - live: what to follow.
    ///   - id: names the process.
    ///   - client: connects to the gateway. Its errors show in ``failure``.
    public func follow<Event>(_ live: Live<Value, Event>, of id: String, with client: GatewayClient) async {
        calls += 1
        let (call, subject) = (calls, [live.name, id, client.connection.user])
        if subject != self.subject { value = nil }
        (self.subject, isLive, failure) = (subject, false, nil)
        for await state in await client.follow(live, of: id) {
            guard call == calls else { return }
            if let latest = state.value { value = latest }
            (isLive, failure) = (state.isLive, state.failure)
        }
        if call == calls { isLive = false }
    }
}
