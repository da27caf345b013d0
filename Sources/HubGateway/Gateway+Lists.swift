// SPDX-License-Identifier: Apache-2.0

internal import Foundation
public import HubClient
internal import NIOCore
public import ProcessHub
internal import Synchronization

extension Gateway {
    /// Lets clients follow a query. Clients with equal queries share its runs.
    ///
    /// - Parameters:
    ///   - list: the declaration that clients share.
    ///   - allow: whether a user may have the list with an input. It is asked again for each new stream.
    ///   - query: gets the input and the user.
    ///   - show: makes what the user may see of each result.
    /// - Throws: `HubError` if the name is invalid or already exposed.
    public func expose<Input, Found, Value>(
        _ list: LiveList<Input, Value>, allow: @escaping @Sendable (User, Input) async throws -> Bool,
        query: @escaping @Sendable (Input, User) async throws -> LiveQuery<Found>,
        show: @escaping @Sendable (Found, User) throws -> Value
    ) throws(HubError) {
        let hub = hub
        try add(
            list.name,
            .live { feed, caller in
                let live = try await self.reach(feed.id, for: caller, allow, query)
                let commands = feed.client.map { hub.listenToSignals(of: Self.channel(of: $0, caller)) }
                try await feed.relay(live.follow().get(), commands) {
                    try show($0, caller.user)
                } code: {
                    self.report(GatewayFault(calling: $0), of: list.name, to: caller.logger).wire.code
                }
            })
    }

    private func reach<Input: Decodable, Found>(
        _ json: String, for caller: Caller, _ allow: (User, Input) async throws -> Bool,
        _ query: (Input, User) async throws -> LiveQuery<Found>
    ) async throws(GatewayFault) -> LiveQuery<Found> {
        let body = Data("{\"input\":\(json)}".utf8)
        try check(body)
        do {
            let input = try Wire.input(Input.self, in: body)
            guard try await allow(caller.user, input) else { throw GatewayFault.forbidden }
            let live = try await query(input, caller.user)
            try quotas.withLock { try $0.admitID(live.identity, of: caller.account, at: .now) }
            return live
        } catch {
            throw GatewayFault(preparing: error)
        }
    }

    /// Tells the gateways that stream a client's lists that one of its commands has been answered.
    func showInLists(_ call: Wire.Call, of caller: Caller) {
        guard let client = call.lists, let key = call.key, key.isWord(atMost: GatewayLimits.keyBytes),
            var signal = try? RawSignal(checking: "done", 0)
        else { return }
        signal.client = key
        hub.passOn(signal, of: Self.channel(of: client, caller))
    }

    /// No process has this id.
    private static func channel(of client: String, _ caller: Caller) -> ChildID {
        ChildID("$hub.lists \(caller.account) \(XXHash64.hash(client))")
    }
}

extension FeedWriter {
    /// Writes each result that differs, and then which of the client's commands it has.
    fileprivate func relay<Found, Value: Encodable>(
        _ follower: ListFollower<Found>, _ commands: SignalListener?, show: (Found) throws -> Value,
        code: (HubError) -> String
    ) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            defer { group.cancelAll() }
            group.addTask {
                while let all = try? await commands?.news() {
                    for case .signal(let signal) in all { follower.expect(command: signal.client) }
                }
            }
            var last: ByteBuffer?
            while true {
                let (update, _, keys) = try await follower.next()
                var event: ByteBuffer?
                if let failure = update.failure {
                    if failure.code == .nodeStopped { throw failure }
                    event = try self.event("error", ["code": code(failure)])
                } else if let found = update.value {
                    event = try self.event("snapshot", ["cursor": "", "value": show(found)])
                }
                if let event, exchange(&last, with: event) != event { await stream.write(event) }
                if !keys.isEmpty { try await write("shown", ["keys": keys]) }
            }
        }
    }
}
