// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
public import HubClient
internal import HubHTTP
internal import Hummingbird
public import ProcessHub
internal import Synchronization

// Signals from clients: exposing them, and the route `POST v1/signal`, which passes a batch of them to the other
// followers of a process. A signal, such as a cursor's position, is not saved and may be dropped.

extension Gateway.Processes {
    /// Lets clients signal the other followers of a process. The process is neither called nor woken.
    ///
    /// - Parameters:
    ///   - signal: the declaration that clients share.
    ///   - allow: whether a user may signal at an id. It runs once for each batch, so many times a second.
    /// - Throws: `HubError` if the name is invalid or already exposed.
    public func expose<Value>(_ signal: Signal<Value>, allow: @escaping Rule) throws(HubError) where Kind: Publishing {
        let endpoint = Gateway.SignalEndpoint { decoder in
            // Decode and encode again, so that followers get only the properties of the declared type.
            let value = try GatewayFault(.badRequest, "undecodableArguments").unless {
                try decoder.container(keyedBy: Wire.Key.self)
                    .decode(Grown<Value>.self, forKey: Wire.Key(stringValue: "value")).value
            }
            return try RawSignal(checking: signal.name, value)
        } reach: { id, caller in
            let process = try await reach(id, for: caller, allow)
            guard try await isOfKind(process) else { throw GatewayFault(.notFound, "unknownProcess") }
            return process
        }
        try gateway.add(signal.name, .signal(endpoint))
        gateway.describe(.signal, signal.name, [.input: Value.self, .output: Value.self])
    }
}

extension Gateway {
    /// Declares a signal that only processes send, so that the release schema and a page's TypeScript have its type.
    ///
    /// A client that sends it gets the code `forbidden`. A signal that you expose is already declared.
    ///
    /// - Throws: `HubError` if the name is invalid or already exposed.
    public func declare<Value>(_ signal: Signal<Value>) throws(HubError) {
        let endpoint = SignalEndpoint(
            decode: { _ in throw GatewayFault.forbidden }, reach: { _, _ in throw GatewayFault.forbidden })
        try add(signal.name, .signal(endpoint))
        describe(.signal, signal.name, [.output: Value.self])
    }
}

extension ProcessContext {
    /// Sends a declared signal to those who follow the process now.
    ///
    /// - Throws: `HubError` if the name is invalid, or the value has no JSON form of at most 16 KiB.
    public func signal<Value>(_ signal: Signal<Value>, _ value: Value) throws(HubError) {
        try self.signal(signal.name, value)
    }
}

/// The body of `POST v1/signal`.
private struct SignalBatch: Decodable {
    struct Address: Decodable, Hashable {
        let name: String
        let id: String
    }

    struct Entry: Decodable {
        let address: Address
        let signal: Result<RawSignal, any Error>

        init(from decoder: any Decoder) throws {
            let address = try Address(from: decoder)
            self.address = address
            signal = Result { try SignalBatch.decoding.decode(address.name, decoder) }
        }
    }

    /// Decodes a value by its signal's name, which decides the type. This is a struct because a bare function in a
    /// task-local value crashes optimised builds.
    struct Decoding: Sendable {
        let decode: @Sendable (String, any Decoder) throws -> RawSignal
    }

    @TaskLocal static var decoding: Decoding = Decoding { _, _ in throw GatewayFault.bad }

    let signals: [Entry]
    let user: String?
    let client: String
    /// How many signals the client has sent before.
    let sent: UInt32
}

extension Gateway {
    struct SignalEndpoint: Sendable {
        let decode: @Sendable (any Decoder) throws -> RawSignal
        /// Authorizes the caller for a client's id, and returns that process.
        let reach: @Sendable (String, Caller) async throws -> any HubProcess
    }

    private func signalEndpoint(_ name: String) throws -> SignalEndpoint {
        guard case .signal(let endpoint) = endpoints.withLock({ $0[name] }) else { throw GatewayFault.unknownName }
        return endpoint
    }

    /// Handles `POST v1/signal`. Answers with an error code for each signal that is refused, and null for the others.
    func signal(_ request: Request, from caller: Caller) async throws -> Response {
        if hub.dropsSignals { throw GatewayFault.overloaded }
        let json = try await body(of: request)
        let decoding = SignalBatch.Decoding { try self.signalEndpoint($0).decode($1) }
        let batch = try await caller.decode(json) {
            try SignalBatch.$decoding.withValue(decoding) {
                try GatewayFault.bad.unless { try Wire.decode(SignalBatch.self, in: json) }
            }
        }
        guard (1...ClientLimits.signalsInBatch).contains(batch.signals.count) else {
            throw GatewayFault.wrong("signals", needs: "1 to \(ClientLimits.signalsInBatch) entries")
        }
        _ = try GatewayFault.word(batch.client, in: "client")
        try check(batch.user, is: caller)
        // Each address is authorized only once for the whole batch.
        var reached: [SignalBatch.Address: Result<any HubProcess, any Error>] = [:]
        var codes: [String?] = []
        for (index, entry) in batch.signals.enumerated() {
            let address = entry.address
            do {
                // The first signal was counted when the request was admitted.
                if index > 0 { try quotas.withLock { try $0.admitSignal(of: caller.account, at: .now) } }
                let endpoint = try signalEndpoint(address.name)
                if reached[address] == nil {
                    do { reached[address] = .success(try await endpoint.reach(address.id, caller)) } catch {
                        reached[address] = .failure(error)
                    }
                }
                let process = try reached[address]?.get()
                var signal = try entry.signal.get()
                signal.user = caller.user.id.description
                signal.client = batch.client
                signal.number = UInt64(batch.sent) + UInt64(index) + 1
                process?.passOn(signal)
                codes.append(nil)
            } catch {
                codes.append(report(GatewayFault(calling: error), of: address.name, to: caller.logger).wire.code)
            }
        }
        return Response(json: try JSONObject.answer(with: codes))
    }
}
