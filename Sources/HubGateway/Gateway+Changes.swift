// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import HubClient
internal import Hummingbird
internal import ProcessHub
internal import Synchronization

// The route `POST v1/change`, which adds feeds to an open stream and drops others. The rest go on, and cost nothing.
//
// A new feed must have the rights that its user has now, and not those from when the stream was opened. So it runs as
// the user of the change. If another node has the stream, the change goes there as a signal, which cannot carry a user.
// That node makes the change only if the program's `compareRights` says that the stream's user has the same rights.
//
// A client whose change is refused, or is not confirmed in time, opens a new stream instead.

private struct PassedChange: Codable {
    let change: Wire.StreamChange
    /// `nil` from a node of 1.6, which compares the `fingerprint`, and so refuses this one.
    let rights: Data?
    var fingerprint: UInt64 = 0
    let rounds: Bool
}

extension Gateway {
    /// Lets a client change what it follows through any node. Without this, a change that reaches another node than
    /// the stream's makes the client open a new stream.
    ///
    /// A new live value must have the rights that its user has now, and only you know what decides them.
    ///
    /// - Parameter rights: returns a text with everything in a user, apart from the id, that your `allow` closures and
    ///   lists depend on, such as the sorted roles. It must be alike on all nodes. `nil` means a new stream.
    public func compareRights(by rights: @escaping @Sendable (User) -> String?) {
        comparison.withLock { $0.text = rights }
    }

    func change(_ request: Request, from caller: Caller) async throws -> Response {
        let json = try await body(of: request)
        let change = try await caller.decode(json) {
            try GatewayFault.bad.unless { try Wire.decode(Wire.StreamChange.self, in: json) }
        }
        _ = try GatewayFault.word(change.handle, in: "handle")
        guard max(change.follow.count, change.drop.count) <= ClientLimits.feedsInStream else {
            throw GatewayFault.wrong("follow", needs: "at most \(ClientLimits.feedsInStream) entries, as does drop")
        }
        try check(change.user, is: caller)
        let streams = quotas.withLock { $0.streams(of: caller.account) }
        if let stream = streams.first(where: { $0.handle == change.handle }) {
            make(change, in: stream, as: caller)
        } else {
            try passOn(change, of: caller)
        }
        return Response(json: try JSONObject.answer(with: Nothing()))
    }

    /// Tells the client the stream's handle, and takes its changes from other nodes until the task is cancelled.
    func offerChanges(of stream: OpenStream, to caller: Caller) -> Task<Void, Never> {
        let listener = hub.listenToSignals(of: Self.channel(ofStream: stream.handle, caller))
        stream.announce()
        return Task {
            while let news = try? await listener.news() {
                for case .signal(let signal) in news {
                    guard let passed = try? Wire.decode(PassedChange.self, in: Data(signal.json)) else { continue }
                    var caller = caller
                    caller.rounds = passed.rounds
                    let isSame = passed.rights != nil && passed.rights == rights(of: caller.user)
                    make(passed.change, in: stream, as: isSame ? caller : nil)
                }
            }
        }
    }

    /// - Parameter caller: `nil` refuses the change.
    private func make(_ change: Wire.StreamChange, in stream: OpenStream, as caller: Caller?) {
        let added = caller.map { caller in
            change.follow.map { feed -> OpenStream.Serve in
                // The stream holds a change that waits.
                { [weak stream] index in
                    if let stream { await self.serve(FeedWriter(feed, at: index, of: stream), to: caller) }
                }
            }
        }
        stream.change(OpenStream.Change(number: change.number, dropped: change.drop, added: added))
    }

    private func passOn(_ change: Wire.StreamChange, of caller: Caller) throws(GatewayFault) {
        guard let rights = rights(of: caller.user),
            var signal = try? RawSignal(
                checking: "change", PassedChange(change: change, rights: rights, rounds: caller.rounds))
        else { throw GatewayFault(.conflict, "otherNode") }
        signal.number = UInt64(change.number)
        hub.passOn(signal, of: Self.channel(ofStream: change.handle, caller))
    }

    /// As bytes, because `==` on strings ignores the spelling.
    private func rights(of user: User) -> Data? { comparison.withLock { $0.text }?(user).map { Data($0.utf8) } }

    /// Holds the closure, because a bare one in a `Mutex` grows with each use until it overflows the stack.
    struct RightsComparison {
        var text: (@Sendable (User) -> String?)?
    }

    /// The pseudo process id under which a stream's changes are signalled. No real process has this id.
    private static func channel(ofStream handle: String, _ caller: Caller) -> ChildID {
        ChildID("$hub.stream \(caller.account) \(handle)")
    }
}
