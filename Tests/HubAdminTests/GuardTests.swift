// SPDX-License-Identifier: Apache-2.0

import HubHTTP
import Foundation
import ProcessHub
import Testing

@testable import HubAdmin

@Suite("Guards")
struct GuardTests {
    @Test(
        "a request for an unknown host name is refused",
        arguments: [
            ("127.0.0.1:80", true), ("localhost", true), ("LOCALHOST:9", true), ("[::1]:80", true), ("10.1.2.3", true),
            ("a:80", true), ("hub.example", true), ("evil.example:80", false), ("127.0.0.1.evil.example", false),
            ("", false), ("[::1", false), ("999.1.1.1", false),
        ])
    func host(authority: String, isKnown: Bool) {
        #expect(HostNames(["a", "hub.example"], isSecure: false).contains(authority) == isKnown)
        #expect(!HostNames([], isSecure: false).contains(nil))
    }

    @Test("only pages from the server's own origin may send requests")
    func origin() {
        let names = HostNames([], isSecure: false)
        #expect(names.isOwn("http://127.0.0.1:80", of: "127.0.0.1:80"))
        for foreign in ["http://127.0.0.1:81", "https://127.0.0.1:80", "null", "", "http://evil.example"] {
            #expect(!names.isOwn(foreign, of: "127.0.0.1:80"))
        }
    }

    @Test("the rate limiter allows a burst, then a fixed number of requests a second")
    func bucket() {
        var bucket = TokenBucket(rate: 2, burst: 3)
        let start = ContinuousClock.now
        let times = [0, 0, 0, 0, 500, 600, 99_000, 99_000, 99_000, 99_000].map { start + .milliseconds($0) }
        let answers = times.map { bucket.admits(at: $0) }
        #expect(answers == [true, true, true, false, true, false, true, true, true, false])
    }

    @Test("the token is created once with owner-only permissions, and is refused if others can read it")
    func token() throws {
        let directory = StatusDirectory(FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path)
        defer { try? FileManager.default.removeItem(atPath: directory.path) }
        let token = try AdminToken.made(in: directory)
        #expect(try AdminToken.made(in: directory).text == token.text && token.text.count == 64)
        #expect(token.matches(token.text) && !token.matches("") && !token.matches(token.text.dropLast()))
        #expect(!token.matches(token.text + "0"))
        let path = AdminToken.path(in: directory)
        var status = stat()
        let code = stat(path, &status)
        #expect(code == 0 && status.st_mode & 0o777 == 0o600)
        try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: path)
        #expect(throws: HubError.self) { try AdminToken(file: path) }
        #expect(try FileManager.default.contentsOfDirectory(atPath: directory.path) == ["token"])
    }

    @Test("a token grants only its own access level, and a read-only token that others can read is refused")
    func access() throws {
        let directory = StatusDirectory(FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path)
        defer { try? FileManager.default.removeItem(atPath: directory.path) }
        let log = Node(name: "a").log
        let tokens = try AdminTokens.made(in: directory, log: log)
        let texts = try AdminAccess.allCases.map { try AdminToken(file: AdminToken.path(in: directory, for: $0)).text }
        #expect(texts.map { tokens.access(by: $0) } == [.read, .all] && tokens.access(by: "") == nil)
        let reading = AdminToken.path(in: directory, for: .read)
        try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: reading)
        let refusal = #expect(throws: HubError.self) { try AdminTokens.made(in: directory, log: log) }
        #expect(refusal?.message.contains("chmod 600") == true)
    }

    @Test("the API requires TLS on addresses other than loopback")
    func loopback() throws {
        let node = Node(name: "a")
        for host in ["0.0.0.0", "10.0.0.1", "::"] {
            #expect(throws: HubError.self) {
                try AdminServer(AdminConfiguration(listen: .address(host, 0)), of: node)
            }
        }
        _ = try AdminServer(AdminConfiguration(listen: .address("::1", 0)), of: node)
    }
}
