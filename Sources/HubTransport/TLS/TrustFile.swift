// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import NIOSSL

/// A PEM certificate or key file, in any common text encoding.
struct TrustFile {
    let path: String
    private let bytes: [UInt8]
    /// With the line ends and the encoding that the parser expects.
    private let text: String
    /// The labels of the PEM blocks, such as `CERTIFICATE` or `EC PRIVATE KEY`.
    private let labels: [String]

    /// - Throws: ``HubError`` with ``HubError/Code/untrusted``, which names the file and why it cannot be read.
    init(_ source: PEMSource) throws(HubError) {
        path = source.name
        let file: SavedFile
        do {
            switch source {
            case .file(let path): file = try SavedFile(path: path)
            case .made(let text): file = SavedFile(bytes: text.utf8)
            }
        } catch {
            throw .unusable(source.name, "\(error)", cause: error)
        }
        bytes = file.bytes
        // Text outside the PEM blocks may be in any encoding.
        let lines = (TextDecoder.text(of: bytes) ?? String(decoding: bytes, as: UTF8.self)).split(
            whereSeparator: \.isNewline
        )
        .map { $0.trimmingCharacters(in: .whitespaces) }
        text = lines.joined(separator: "\n") + "\n"
        labels = lines.compactMap { line in
            guard line.hasPrefix("-----BEGIN "), line.hasSuffix("-----") else { return nil }
            return String(line.dropFirst(11).dropLast(5))
        }
    }

    /// The certificates, in their order; at least one.
    func certificates() throws(HubError) -> [NIOSSLCertificate] {
        let count = labels.count { $0.hasSuffix("CERTIFICATE") }
        guard count > 0 else { throw .unusable(path, mismatch(for: "CERTIFICATE")) }
        let certificates = (try? NIOSSLCertificate.fromPEMBytes(Array(text.utf8))) ?? []
        guard certificates.count == count else {
            throw .unusable(
                path, count == 1 ? "the certificate is damaged" : "one of the \(count) certificates is damaged")
        }
        return certificates
    }

    func privateKey() throws(HubError) -> NIOSSLPrivateKey {
        guard labels.contains(where: { $0.hasSuffix("PRIVATE KEY") }) else {
            throw .unusable(path, mismatch(for: "PRIVATE KEY"))
        }
        guard !text.contains("ENCRYPTED") else {
            throw .unusable(
                path, "encrypted keys are not supported; decrypt it: openssl pkey -in FILE -out NEW"
            )
        }
        do {
            return try NIOSSLPrivateKey(bytes: Array(text.utf8), format: .pem)
        } catch {
            throw .unusable(path, "the private key is damaged or of an unsupported type", cause: error)
        }
    }

    /// Describes what the file contains instead of `label`, and how to convert it to PEM.
    private func mismatch(for label: String) -> String {
        guard labels.isEmpty else { return "contains \(labels.joined(separator: ", ").escaped), but no \(label)" }
        guard bytes.contains(where: { !Character(UnicodeScalar($0)).isWhitespace }) else { return "is empty" }
        var file = DERReader(bytes[...])
        guard var value = file.next(DERReader.Tag.sequence).map(DERReader.init) else {
            return "is not a PEM file: no line begins with -----BEGIN"
        }
        if value.next(DERReader.Tag.integer).map(Array.init) == [3] {
            return "is a PKCS #12 store, and PEM is needed: openssl pkcs12 -nodes -in FILE -out NEW"
        }
        let command = (try? NIOSSLCertificate(bytes: bytes, format: .der)) != nil ? "x509" : "pkey"
        return "is in DER form, and PEM is needed: openssl \(command) -inform der -in FILE -out NEW"
    }
}

extension HubError {
    /// A node's file is not usable; nothing was done.
    static func unusable(_ path: String, _ reason: String, cause: (any Error)? = nil) -> HubError {
        HubError(.untrusted, "\(path.escaped): \(reason)", outcome: .notExecuted, cause: cause)
    }
}
