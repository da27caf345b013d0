// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import NIOHTTP1

extension ArraySlice {
    /// Does something with all, and with each half if that is too much for etcd: its limits are its operator's to set.
    func inParts<Result>(_ body: (Self) async throws -> [Result]) async throws -> [Result] {
        do {
            return try await body(self)
        } catch let fault as EtcdFault where fault.isOfLength && count > 1 {
            return try await prefix(count / 2).inParts(body) + dropFirst(count / 2).inParts(body)
        }
    }
}

/// What etcd refused a request with.
struct EtcdFault: Error, CustomStringConvertible {
    let message: String
    /// Another member may do it.
    private(set) var isOfMember = false
    /// It needs to know once more who asks.
    private(set) var isOfToken = false
    /// The request or its answer is more than is taken at a time: ask for less.
    private(set) var isOfLength = false
    /// A lease is not there any more.
    var isOfLease: Bool { message.contains("lease not found") }

    static var longAnswer: EtcdFault {
        var fault = EtcdFault(message: "the answer is too long")
        fault.isOfLength = true
        return fault
    }

    init(message: String) { self.message = message }

    init(_ status: HTTPResponseStatus, _ body: Data) {
        struct Text: Decodable {
            var error: String?
            var message: String?
        }
        let text = try? JSONDecoder().decode(Text.self, from: body)
        let plain = "status \(status.code): \(String(decoding: body.prefix(300), as: UTF8.self))"
        let message = text?.error ?? text?.message ?? plain
        self.message = message
        isOfLength =
            status == .payloadTooLarge
            || ["too many operations", "request is too large", "larger than max"].contains { message.contains($0) }
        isOfMember = !isOfLength && (status.code >= 500 || [408, 429].contains(status.code))
        isOfToken = status == .unauthorized || message.contains("auth")
    }

    var description: String { "etcd: \(Escaped(message))" }
}
