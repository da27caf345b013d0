// SPDX-License-Identifier: Apache-2.0

import Foundation
import HTTPTypes
import Hummingbird
import ProcessHub
import ServiceLifecycle

/// Serves the bidders. The auctions are on other nodes.
struct Gateway: Sendable {
    let hub: Hub

    var router: Router<BasicRequestContext> {
        let router = Router()
        router.get("/") { _, _ in
            Response(
                status: .ok, headers: [.contentType: "text/html"], body: .init(byteBuffer: ByteBuffer(string: page)))
        }
        router.get("/auctions/:id") { request, context in standings(of: try auction(context), for: request) }
        router.post("/auctions/:id") { request, context in
            let query = request.uri.queryParameters
            let (price, bidder) = (try query.require("price", as: Int.self), try query.require("bidder"))
            // A client that repeats its request bids once.
            let key = HTTPField.Name("Idempotency-Key").flatMap { request.headers[$0] } ?? UUID().uuidString
            do {
                return try await json(withIdempotencyKey(key) { try await auction(context).bid(price, by: bidder) })
            } catch let error as Auction.Refused {
                throw HTTPError(.conflict, message: error.why)
            } catch let error as HubError where error.code == .keyReused || error.code == .invalidName {
                throw HTTPError(.badRequest, message: error.message)
            }
        }
        return router
    }

    private func auction(_ context: BasicRequestContext) throws -> Auction {
        let id = ChildID(try context.parameters.require("id"))
        return try hub.process(id, as: Auction.self, orStart: .seconds(10), idle: .seconds(2))
    }

    /// The standing and each later one, as server-sent events. After an error the browser connects again.
    private func standings(of auction: Auction, for request: Request) -> Response {
        let body = ResponseBody { writer in
            try await request.body.consumeWithCancellationOnInboundClose { _ in
                let (now, later) = try await auction.subscribe { try await $0.look() }
                try await writer.write(ByteBuffer(string: "data: \(try json(now))\n\n"))
                for try await event in later.cancelOnGracefulShutdown() {
                    try await writer.write(ByteBuffer(string: "data: \(try json(event.value))\n\n"))
                }
            }
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: [.contentType: "text/event-stream"], body: body)
    }

    private func json(_ standing: Standing) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return String(decoding: try encoder.encode(standing), as: UTF8.self)
    }
}
