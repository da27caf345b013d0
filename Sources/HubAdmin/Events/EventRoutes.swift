// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import HubHTTP
internal import Hummingbird
internal import HummingbirdCore
internal import NIOCore
internal import ProcessHub
internal import Synchronization

/// Streams the events of the node's hubs as server-sent events.
final class EventRoutes: Sendable {
    private let hubs: KnownHubs
    /// The number of open streams.
    private let readers = Atomic(0)

    init(hubs: KnownHubs) { self.hubs = hubs }

    var all: [AdminRoute] { [.get("/v1/events", query: ["hub"]) { try self.events($0) }] }

    private func events(_ request: AdminRequest) throws -> Response {
        let hubs = try self.hubs.named(request.hub())
        guard readers.load(ordering: .relaxed) < AdminLimits.streams else {
            throw AdminFault(
                .serviceUnavailable, "overloaded", "too many event streams; the limit is \(AdminLimits.streams)")
        }
        let body = request.request.body
        let hidesErrors = ErrorText.isHidden
        let answer = ResponseBody { writer in
            self.readers.add(1, ordering: .relaxed)
            defer { self.readers.subtract(1, ordering: .relaxed) }
            // Runs until the connection closes or the node stops.
            try? await body.consumeWithCancellationOnInboundClose { _ in
                for await line in Self.lines(of: hubs, hidesErrors: hidesErrors) {
                    try await writer.write(ByteBuffer(string: line))
                }
            }
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: .eventStream, body: answer)
    }

    /// Event lines, interleaved with heartbeats.
    private static func lines(of hubs: [Hub], hidesErrors: Bool) -> AsyncStream<String> {
        let (lines, source) = AsyncStream.makeStream(
            of: String.self, bufferingPolicy: .bufferingNewest(AdminLimits.unreadEvents))
        // Subscribe now, so that no event is missed before the task below starts.
        let readers = hubs.map { ($0.id, $0.node.name, $0.events) }
        source.yield(": events of \(readers.count) hubs\n\n")
        let task = Task {
            await withTaskGroup(of: Void.self) { group in
                for (hub, node, events) in readers {
                    group.addTask {
                        for await event in events {
                            let fields = ErrorText.$isHidden.withValue(hidesErrors) {
                                ShownEvent(event, in: hub, on: node).fields
                            }
                            guard let json = try? JSONEncoder.admin.encode(fields) else { continue }
                            source.yield("data: \(String(decoding: json, as: UTF8.self))\n\n")
                        }
                    }
                }
                group.addTask {
                    while (try? await Task.sleep(for: AdminLimits.heartbeat)) != nil { source.yield(":\n\n") }
                }
            }
            source.finish()
        }
        source.onTermination = { _ in task.cancel() }
        return lines
    }
}
