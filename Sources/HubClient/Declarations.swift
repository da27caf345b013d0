// SPDX-License-Identifier: Apache-2.0

/// A call that changes a process, at most once however often it is sent.
///
/// Declare it in a module that the server and the app share. Use ``Nothing`` for no input or output, and `Never` for no
/// refusal.
public struct Command<Input: Codable & Sendable, Output: Codable & Sendable, Refusal: Error & Codable>: Sendable {
    /// Its name on the wire, which installed apps rely on.
    public let name: String

    /// Declares a command. A name has 1 to 64 printable ASCII characters, without spaces.
    public init(_ name: String) { self.name = name }
}

/// A call with an input that changes nothing, and so may run more than once.
public struct Lookup<Input: Codable & Sendable, Output: Codable & Sendable>: Sendable {
    /// Its name on the wire, which installed apps rely on.
    public let name: String

    /// Declares a read. A name has 1 to 64 printable ASCII characters, without spaces.
    public init(_ name: String) { self.name = name }
}

/// A ``Lookup`` without an input.
public typealias Read<Output: Codable & Sendable> = Lookup<Nothing, Output>

/// A value that begins as a snapshot of a process, and that the process's events keep current.
public struct Live<Value: Codable & Sendable, Event: Codable & Sendable>: Sendable {
    /// Its name on the wire, which installed apps rely on.
    public let name: String
    let apply: @Sendable (inout Value, Event) -> Void
    var listening = Listening<Value>()

    /// Declares a live value. The client calls `apply` once for each event, in order.
    public init(_ name: String, apply: @escaping @Sendable (inout Value, Event) -> Void) {
        self.name = name
        self.apply = apply
    }

    /// Declares a live value that each event replaces.
    public init(_ name: String) where Value == Event { self.init(name) { $0 = $1 } }
}

/// The result of a query, which the server sends again whenever it changes.
///
/// When a client's command returns, each of that client's lists shows it, or says that it is not live.
public struct LiveList<Input: Codable & Sendable, Value: Codable & Sendable>: Sendable {
    /// Its name on the wire, which installed apps rely on.
    public let name: String

    /// Declares a list. A name has 1 to 64 printable ASCII characters, without spaces.
    public init(_ name: String) { self.name = name }
}

/// A value for those who follow a process at this moment, such as a cursor. It is never saved, and may be dropped.
public struct Signal<Value: Codable & Sendable>: Sendable {
    /// Its name on the wire, which installed apps rely on.
    public let name: String

    /// Declares a signal. A name has 1 to 64 printable ASCII characters, without spaces.
    public init(_ name: String) { self.name = name }
}

/// The input or output of a call that has none. Any JSON decodes as this, so a later release may put a value there.
public struct Nothing: Codable, Hashable, Sendable {
    /// Creates the only value of this type.
    public init() {}

    public init(from decoder: any Decoder) {}
}

/// Why a call has no result. A `code` is one of the gateway's, or `unreachable` if no gateway answered.
public enum CallError<Refusal: Error>: Error {
    /// The process threw the command's declared error.
    case refused(Refusal)
    /// The call did not run, and never will.
    case notExecuted(code: String)
    /// The call may have run, or may still. Calling again makes a new command.
    case unknown(code: String)
    /// The call ran, but it threw an undeclared error, or its answer is gone or cannot be decoded.
    case answerLost(code: String)
}

extension CallError: Equatable where Refusal: Equatable {}
