// SPDX-License-Identifier: Apache-2.0

import Foundation
import HTTPTypes
import Hummingbird
import ProcessHub
import ServiceLifecycle

/// Serves the clients of the chat. It keeps their connections, and nothing else: the rooms are on other nodes.
struct Gateway: Sendable {
    let hub: Hub

    var router: Router<BasicRequestContext> {
        let router = Router()
        router.get("/") { _, _ in
            Response(
                status: .ok, headers: [.contentType: "text/html"], body: .init(byteBuffer: ByteBuffer(string: page)))
        }
        router.get("/rooms/:room") { request, context in
            let last = HTTPField.Name("Last-Event-ID").flatMap { request.headers[$0] }.flatMap { EventCursor($0) }
            return events(of: try await room(context), after: last, for: request)
        }
        router.post("/rooms/:room") { request, context in
            let text = String(buffer: try await request.body.collect(upTo: 4_096))
            let author = request.uri.queryParameters.get("author") ?? "somebody"
            return "\(try await room(context).post(text, by: author))\n"
        }
        return router
    }

    /// The first request for a room starts it.
    private func room(_ context: BasicRequestContext) async throws -> Room {
        let name = try context.parameters.require("room")
        return try await hub.start(Room.self, id: ChildID(name), options: .init(existing: .keep))
    }

    /// The messages of a room as server-sent events, until the client or this gateway leaves.
    private func events(of room: Room, after last: EventCursor?, for request: Request) -> Response {
        let body = ResponseBody { writer in
            try await request.body.consumeWithCancellationOnInboundClose { _ in
                var last = last
                while true {
                    do {
                        let messages: EventStream<Message>
                        if let last {
                            messages = room.events(after: last)
                        } else {
                            let (recent, later) = try await room.subscribe { try await $0.recent }
                            try await writer.write(line("recent", recent, id: later.start ?? .start))
                            messages = later
                        }
                        for try await event in messages.cancelOnGracefulShutdown() {
                            try await writer.write(line("message", event.value, id: event.cursor))
                        }
                        return
                    } catch let error as HubError where error.code == .fellBehind || error.code == .rewound {
                        last = nil
                    }
                }
            }
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: [.contentType: "text/event-stream"], body: body)
    }

    private func line(_ name: String, _ value: some Encodable, id: EventCursor) throws -> ByteBuffer {
        let json = String(decoding: try JSONEncoder().encode(value), as: UTF8.self)
        return ByteBuffer(string: "event: \(name)\nid: \(id)\ndata: \(json)\n\n")
    }
}
