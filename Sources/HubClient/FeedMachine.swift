// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// What a client knows of a ``Live`` value.
public struct LiveState<Value: Sendable>: Sendable {
    /// The latest value, which stays while the client is offline; `nil` before the first snapshot.
    public internal(set) var value: Value?
    /// The error code that says why events do not arrive, such as `unreachable` or `forbidden`. The client keeps
    /// trying.
    ///
    /// A list that is `incomplete` is kept current, but lacks entities which the server cannot read. A list or a
    /// value that is `behind` goes on, but late.
    public internal(set) var failure: String?

    /// Whether there is a value, and a gateway is passing on its events.
    public var isLive: Bool { value != nil && failure == nil }
    /// Grows with each state of one feed.
    var number = 0
}

/// The client's state machine for one feed. It applies the snapshot and events to the value, and tracks the cursor from
/// which a new stream can resume.
package struct FeedMachine<Value: Codable & Sendable, Event: Codable & Sendable>: Sendable {
    private var live: Live<Value, Event>
    /// What to request when the stream is opened. Without a cursor, the gateway must send a snapshot.
    private(set) var request: Wire.Feed
    var state = LiveState<Value>()
    /// The last snapshot, if no event has followed it. A process without events repeats it on each new stream, and
    /// applying it again would undo what signals have changed.
    private var snapshot: Data?

    package init(_ live: Live<Value, Event>, of id: String, for client: String? = nil) {
        self.live = live
        request = Wire.Feed(name: live.name, id: id, signals: live.listening.isEmpty ? nil : client)
    }

    package init(_ list: LiveList<some Any, Value>, input: String, for client: String) where Event == Value {
        live = Live(list.name)
        request = Wire.Feed(name: list.name, id: input, signals: client)
    }

    /// Applies one server-sent event to the feed's state.
    ///
    /// - Returns: `false` if the stream must be reopened for a snapshot.
    package mutating func take(_ message: EventParser.Message) -> Bool {
        do {
            try apply(message.name, message.data)
            if !live.listening.isEmpty, var value = state.value.take() {
                try? live.listening.take(message.name, message.data, into: &value)
                state.value = value
            }
            return true
        } catch {
            request.after = nil
            state.failure = "undecodableResult"
            // Another snapshot would be no better, and asking for it interrupts the other feeds.
            return message.name == "snapshot"
        }
    }

    private mutating func apply(_ name: String, _ json: Data) throws {
        switch name {
        case "snapshot" where json == snapshot && request.after != nil: state.failure = nil
        case "snapshot":
            self.snapshot = live.listening.isEmpty ? nil : json
            let snapshot = try Wire.decode(Placed<Value>.self, inAnswer: json)
            request.after = snapshot.cursor
            state = LiveState(value: snapshot.value, failure: snapshot.code)
        case "event" where request.after != nil:
            snapshot = nil
            let event = try Wire.decode(Placed<Event>.self, inAnswer: json)
            guard var value = state.value.take() else { return }
            live.apply(&value, event.value)
            request.after = event.cursor
            state = LiveState(value: value)
        case "resumed" where request.after != nil:
            // The same place, signed anew. A gateway before 2.0 sends none.
            request.after = (try? Wire.decode(String.self, at: "cursor", in: json)) ?? request.after
            state.failure = nil
        case "end": request.after = nil; state.failure = "processStopped"
        case "error": state.failure = try Wire.decode(String.self, at: "code", in: json)
        default: break
        }
    }

    /// A snapshot or an event, with its position among the process's events.
    private struct Placed<Content: Decodable>: Decodable {
        let cursor: String
        let value: Content
        /// Why the value is not live.
        let code: String?
    }
}
