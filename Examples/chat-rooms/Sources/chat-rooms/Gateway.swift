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
        router.get("/rooms/:room") { request, context in
            // A reconnecting browser sends the id of its last event.
            let last = HTTPField.Name("Last-Event-ID").flatMap { request.headers[$0] }.flatMap { Int($0) }
            return events(of: try await room(context), after: last ?? 0, for: request)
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

    /// The messages of a room as server-sent events, for as long as the client stays.
    private func events(of room: Room, after last: Int, for request: Request) -> Response {
        let body = ResponseBody { writer in
            try await request.body.consumeWithCancellationOnInboundClose { _ in
                var last = last
                while !Task.isShuttingDownGracefully {
                    for message in try await room.messages(after: last) {
                        let json = String(decoding: try JSONEncoder().encode(message), as: UTF8.self)
                        try await writer.write(ByteBuffer(string: "id: \(message.number)\ndata: \(json)\n\n"))
                        last = message.number
                    }
                }
            }
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: [.contentType: "text/event-stream"], body: body)
    }
}
