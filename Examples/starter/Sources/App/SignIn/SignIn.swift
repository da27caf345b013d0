// SPDX-License-Identifier: Apache-2.0

import Foundation
import Hummingbird
import ProcessHub

/// The routes that give a token for a name and a password.
struct SignIn: Sendable {
    struct Form: Codable { var name, password: String }
    struct Session: ResponseCodable { var user, token: String }

    let hub: Hub
    let tokens: Tokens

    func addRoutes(to router: Router<BasicRequestContext>) {
        router.post("sign-up") { try await answer($0, $1, by: signUp) }
        router.post("sign-in") { try await answer($0, $1, by: signIn) }
        router.post("sign-out") { request, _ in Response(status: .noContent, headers: cookie("", for: request)) }
    }

    /// Gives a page its token in a cookie, which no script can read. An empty token removes the cookie.
    private func cookie(_ token: String, for request: Request) -> HTTPFields {
        // A form on another site cannot send this type, so it cannot sign a visitor in or out.
        guard request.headers[.contentType] == "application/json" else { return [:] }
        let cookie = Cookie(
            name: Tokens.cookie, value: token, maxAge: token.isEmpty ? 0 : Tokens.seconds, path: "/",
            secure: request.headers[.origin]?.hasPrefix("https:") == true, httpOnly: true, sameSite: .strict)
        return [.setCookie: cookie.description]
    }

    private func answer(
        _ request: Request, _ context: BasicRequestContext, by identify: (Account, String) async throws -> User
    ) async throws -> EditedResponse<Session> {
        let form = try await request.decode(as: Form.self, context: context)
        guard form.password.utf8.count <= 256 else {
            throw HTTPError(.badRequest, message: "A password has at most 256 bytes.")
        }
        guard (1...30).contains(form.name.utf8.count),
            form.name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber) })
        else { throw HTTPError(.badRequest, message: "A name has 1 to 30 digits or letters from a to z.") }
        do {
            let user = try await identify(hub[Account.self, form.name.lowercased()], form.password)
            let token = try await tokens.issue(to: user)
            return EditedResponse(headers: cookie(token, for: request), response: Session(user: user.id, token: token))
        } catch is Account.TooManyAttempts {
            throw HTTPError(.tooManyRequests, message: "Too many attempts. Wait a minute.")
        } catch let error as HubError {
            context.logger.warning("an account did not answer", metadata: ["why": "\(error)"])
            throw HTTPError(.serviceUnavailable, message: "The server is busy. Try again.")
        }
    }

    private func signUp(to account: Account, password: String) async throws -> User {
        guard password.count >= 15 else {
            throw HTTPError(.badRequest, message: "A password has at least 15 characters.")
        }
        let taken = HTTPError(.conflict, message: "The name is taken. If it is yours, sign in.")
        // Hashing is slow, so the name comes first.
        guard try await account.isFree() else { throw taken }
        let owner = Account.Owner(id: UUID().uuidString, password: try await PasswordHash(of: password))
        guard try await account.claim(for: owner) else { throw taken }
        return User(id: owner.id)
    }

    private func signIn(to account: Account, password: String) async throws -> User {
        guard let owner = try await account.attempt(), try await owner.password.matches(password) else {
            throw HTTPError(.unauthorized, message: "The name or the password is wrong.")
        }
        try await account.forgiveAttempt()
        return User(id: owner.id)
    }
}
