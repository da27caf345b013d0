// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import Testing

@testable import HubTransport

@Suite("Trust files")
struct TrustFileTests {
    /// A folder with copies of a node's files, some of them changed.
    final class Folder {
        let url = FileManager.default.temporaryDirectory.appending(path: "trust-\(UUID().uuidString)")

        init(_ name: String = "b", authority: String = "ca") throws {
            try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true)
            for (file, source) in [
                ("node.pem", "\(name).pem"), ("node.key", "\(name).key"), ("ca.pem", "\(authority).pem"),
            ] { try write(try Data(contentsOf: URL(filePath: Certificates.path(source))), to: file) }
        }

        deinit { try? FileManager.default.removeItem(at: url) }

        func path(_ file: String) -> String { url.appending(path: file).path }
        func text(_ file: String) throws -> String { try String(contentsOfFile: path(file), encoding: .utf8) }
        func write(_ data: Data, to file: String) throws { try data.write(to: URL(filePath: path(file))) }

        var files: TLSFiles {
            TLSFiles(certificateChain: path("node.pem"), key: path("node.key"), authority: path("ca.pem"))
        }

        /// What the node that starts with the files says, without the name of the folder.
        func fault(of node: NodeName = "b") -> String? {
            do {
                _ = try TrustContexts(files: files, of: node)
                return nil
            } catch {
                #expect(error.code == .untrusted && error.outcome == .notExecuted)
                return error.message.replacingOccurrences(of: url.path + "/", with: "")
            }
        }
    }

    /// The DER bytes of the first block of a PEM text.
    private static func der(_ text: String) throws -> Data {
        let lines = text.split(separator: "\n").drop { !$0.hasPrefix("-----BEGIN") }.dropFirst()
        return try #require(Data(base64Encoded: lines.prefix { !$0.hasPrefix("-----") }.joined()))
    }

    @Test("good files are taken, whichever way an editor saved them")
    func saved() throws {
        #expect(try Folder().fault() == nil)
        #expect(try Folder("b-whole-chain").fault() == nil)
        let ways: [(String) throws -> Data] = [
            { Data($0.replacing("\n", with: "\r\n").utf8) }, { Data([0xEF, 0xBB, 0xBF]) + Data($0.utf8) },
            { Data([0xFF, 0xFE]) + (try #require($0.data(using: .utf16LittleEndian))) },
            { Data("Bag Attributes\n    friendlyName: caf".utf8) + Data([0xE9]) + Data("\n\($0)\n\n".utf8) },
            { Data($0.replacing("\n", with: "  \n  ").utf8) },
        ]
        for (number, way) in ways.enumerated() {
            let folder = try Folder()
            for file in ["node.pem", "node.key", "ca.pem"] { try folder.write(way(try folder.text(file)), to: file) }
            #expect(folder.fault() == nil, "way \(number)")
        }
    }

    @Test("one file may hold the certificate and its key")
    func together() throws {
        let folder = try Folder()
        let both = Data((try folder.text("node.key") + folder.text("node.pem")).utf8)
        for file in ["node.pem", "node.key"] { try folder.write(both, to: file) }
        #expect(folder.fault() == nil)
    }

    @Test(
        "a certificate that peers would refuse is named when the node starts, with its file and the reason",
        arguments: [
            ("b-expired", "node.pem: the certificate of CN=ProcessHub node expired on 2021-01-01"),
            ("b-not-yet-valid", "node.pem: the certificate of CN=ProcessHub node is not valid before 2110-01-01"),
            ("b-wrong-name", "node.pem: the certificate is for x, and the node is named b"),
            ("b-server-only", "node.pem: the certificate of CN=ProcessHub server is for servers only"),
            (
                "b-no-intermediate",
                "node.pem: the certificate of CN=ProcessHub node was signed by CN=ProcessHub intermediate, which is not in"
            ),
            (
                "b-wrong-authority",
                "node.pem: the certificate of CN=ProcessHub node was not signed by the CN=ProcessHub authority in ca.pem"
            ),
        ])
    func refused(name: String, words: String) throws {
        let folder = try Folder(name)
        let fault = folder.fault()
        #expect(fault?.hasPrefix(words) == true, "\(fault ?? "taken")")
        // Released nodes, and those of others, may still show such certificates: their peers go on judging for themselves.
        #expect(throws: Never.self) { _ = try TrustContexts(files: folder.files, of: nil) }
    }

    @Test("a file with the wrong contents is reported with what it contains")
    func contents() throws {
        let good = try Folder()
        let (certificate, key) = (try good.text("node.pem"), try good.text("node.key"))
        let store = Data([0x30, 0x82, 0x00, 0x05, 0x02, 0x01, 0x03, 0x30, 0x00])
        let encrypted = key.replacing("BEGIN EC PRIVATE KEY-----", with: "BEGIN ENCRYPTED PRIVATE KEY-----")
        let cases: [(file: String, content: Data?, words: String)] = [
            ("node.pem", nil, "node.pem: No such file or directory"), ("node.key", nil, "node.key: No such file"),
            ("ca.pem", nil, "ca.pem: No such file"), ("node.pem", Data(), "node.pem: is empty"),
            ("ca.pem", Data("\n \n".utf8), "ca.pem: is empty"),
            ("node.pem", Data(key.utf8), "node.pem: contains EC PRIVATE KEY, but no CERTIFICATE"),
            ("node.key", Data(certificate.utf8), "node.key: contains CERTIFICATE, but no PRIVATE KEY"),
            ("node.pem", try Self.der(certificate), "node.pem: is in DER form, and PEM is needed: openssl x509"),
            ("node.key", try Self.der(key), "node.key: is in DER form, and PEM is needed: openssl pkey"),
            ("node.pem", store, "node.pem: is a PKCS #12 store"),
            ("node.pem", Data("hello".utf8), "node.pem: is not a PEM file"),
            ("node.pem", Data(certificate.dropLast(60).utf8), "node.pem: the certificate is damaged"),
            (
                "node.pem", Data((certificate + certificate.dropLast(60)).utf8),
                "node.pem: one of the 2 certificates is damaged"
            ),
            ("node.key", Data(encrypted.utf8), "node.key: encrypted keys are not supported"),
            ("node.key", Data(key.dropLast(60).utf8), "node.key: the private key is damaged"),
            (
                "node.key", try Data(contentsOf: URL(filePath: Certificates.path("a.key"))),
                "node.key: does not match the certificate in node.pem"
            ),
        ]
        for (file, content, words) in cases {
            let folder = try Folder()
            try FileManager.default.removeItem(atPath: folder.path(file))
            if let content { try folder.write(content, to: file) }
            let fault = folder.fault()
            #expect(fault?.hasPrefix(words) == true, "\(fault ?? "taken")")
        }
        let folder = try Folder()
        try FileManager.default.removeItem(atPath: folder.path("ca.pem"))
        try FileManager.default.createDirectory(atPath: folder.path("ca.pem"), withIntermediateDirectories: false)
        #expect(folder.fault()?.hasPrefix("ca.pem: Is a directory") == true)
    }
}

@Suite("CertificateFault")
struct CertificateFaultTests {
    private func facts(
        _ subject: String, by issuer: String, from begin: Int64 = 0, to end: Int64 = 100,
        for purposes: Set<CertificateFacts.Purpose>? = nil
    ) -> CertificateFacts {
        CertificateFacts(subject: subject, issuer: issuer, begin: begin, end: end, purposes: purposes)
    }

    @Test("the first fault on the way up to the authority is named")
    func way() {
        let (root, old) = (facts("R", by: "R"), facts("R", by: "R", to: 10))
        let (between, late) = (facts("I", by: "R"), facts("I", by: "R", from: 60))
        let node = facts("n", by: "I")
        func fault(_ chain: [CertificateFacts], _ authorities: [CertificateFacts]) -> CertificateFault? {
            CertificateFault.first(in: chain, under: authorities, at: 50)
        }
        #expect(fault([node], [root]) == .unknownSigner(node))
        #expect(fault([node, between], []) == .unknownSigner(between))
        #expect(fault([node, late], [root]) == .notYetValid(late))
        #expect(fault([node, between], [old]) == .expired(old))
        // One that holds is enough, whichever others have its name.
        #expect(fault([node, late, between], [old, root]) == .wrongSignature(node))
        let server = facts("n", by: "R", for: [.servers])
        #expect(fault([server], [root]) == .oneSided(server))
        #expect(fault([], [root]) == nil)
        // Two that vouch for each other lead nowhere, and the search ends.
        #expect(fault([facts("a", by: "b"), facts("b", by: "a")], []) != nil)
    }

    @Test("a truncated or garbled certificate is refused without hanging")
    func damaged() throws {
        let text = try String(contentsOfFile: Certificates.path("b-server-only.pem"), encoding: .utf8)
        let lines = text.split(separator: "\n").dropFirst().dropLast()
        let bytes = [UInt8](try #require(Data(base64Encoded: lines.joined())))
        let whole = CertificateFacts(der: bytes, begin: 0, end: 1)
        #expect(whole?.purposes == [.servers] && whole?.issuer == "CN=ProcessHub authority")
        for count in 0..<bytes.count {
            #expect(CertificateFacts(der: Array(bytes.prefix(count)), begin: 0, end: 1) == nil)
        }
        for place in bytes.indices {
            for flip in [0xFF, 0x01, 0x80] as [UInt8] {
                var other = bytes
                other[place] ^= flip
                _ = CertificateFacts(der: other, begin: 0, end: 1)
            }
        }
    }
}
