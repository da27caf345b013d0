// SPDX-License-Identifier: Apache-2.0

import Foundation
import Hummingbird
import JWTKit

struct User: Identifiable, Sendable { let id: String }

/// Issues and verifies JSON Web Tokens.
struct Tokens: Sendable {
    private struct Claims: JWTPayload {
        let sub: SubjectClaim
        let exp: ExpirationClaim

        func verify(using _: some JWTAlgorithm) throws { try exp.verifyNotExpired() }
    }

    static let cookie = "starter-token"
    static let seconds = 86_400

    private var keys: [JWTKeyCollection] = []

    /// The first secret signs. The others are former ones, whose tokens stay valid.
    init(secrets: [String]) async {
        for secret in secrets {
            keys.append(await JWTKeyCollection().add(hmac: HMACKey(from: secret), digestAlgorithm: .sha256))
        }
    }

    func issue(to user: User, until end: Date = .now + Double(Tokens.seconds)) async throws -> String {
        try await keys[0].sign(Claims(sub: SubjectClaim(value: user.id), exp: ExpirationClaim(value: end)))
    }

    /// Returns `nil` if the request's token is missing, invalid or expired. A page has it in a cookie, and an app in a
    /// header.
    func user(of request: Request) async -> User? {
        let header = request.headers[.authorization] ?? "Bearer \(request.cookies[Self.cookie]?.value ?? "")"
        let words = header.split(separator: " ")
        guard words.count == 2, words[0].lowercased() == "bearer" else { return nil }
        for key in keys {
            if let claims = try? await key.verify(String(words[1]), as: Claims.self) {
                return User(id: claims.sub.value)
            }
        }
        return nil
    }
}
