// SPDX-License-Identifier: Apache-2.0

internal import Crypto
internal import Foundation
public import ProcessHub

// Mutual TLS from a shared secret: every node derives the same certificate authority, so no files are needed.
extension TLS {
    /// Lets in all nodes that know a secret, without any files.
    ///
    /// Each node derives the same certificate authority from it, and makes a certificate for its own name in memory.
    /// That certificate never expires. Whoever knows the secret can join the cluster under any name.
    ///
    /// - Parameters:
    ///   - secret: at least 32 random characters, as from `openssl rand -hex 32`.
    ///   - former: the secret that this one replaces. The node and those that know only the former accept each other.
    /// - Throws: `HubError` with the code `invalidConfiguration` if a secret is short or obviously weak, or if
    ///   `secret` is a ``SecretReference``. The former one may be such a reference, so that a cluster can give it up.
    public static func secret(_ secret: String, former: String? = nil) throws(HubError) -> TLS {
        try SecretReference.refuse(secret, called: "the secret")
        let current = try SecretAuthority(secret, called: "the secret")
        var earlier: SecretAuthority?
        if let former { earlier = try SecretAuthority(former, called: "the former secret") }
        let issuer = CertificateIssuer { [earlier] node, hosts in
            let own = try Credentials.of(node: node.rawValue, hosts: hosts, by: current.credentials, days: nil).texts
            return (own.certificate + (try earlier?.vouch(for: current) ?? ""), own.key)
        }
        return TLS(issuer, authorities: [current, earlier].compactMap { $0?.certificate })
    }

    /// Also accepts the peers that use this secret.
    ///
    /// - Throws: as ``secret(_:former:)`` does.
    public func alsoTrusting(secret: String) throws(HubError) -> TLS {
        try SecretReference.refuse(secret, called: "the secret")
        return trusting(try SecretAuthority(secret, called: "the secret"))
    }

    /// Also accepts the peers that still use a secret which is being replaced. It may be a ``SecretReference``.
    ///
    /// - Throws: `HubError` with the code `invalidConfiguration` if the secret is short or obviously weak.
    public func alsoTrusting(formerSecret: String) throws(HubError) -> TLS {
        trusting(try SecretAuthority(formerSecret, called: "the former secret"))
    }

    private func trusting(_ authority: SecretAuthority) -> TLS {
        var wider = self
        wider.authorities.append(authority.certificate)
        return wider
    }
}

/// The certificate authority that is derived from a secret. Its key and its name must be the same in every release.
private struct SecretAuthority: Sendable {
    let credentials: Credentials
    let certificate: PEMSource
    private let key: P256.Signing.PrivateKey
    private let name: String

    init(_ text: String, called noun: String) throws(HubError) {
        let secret = text.trimmingCharacters(in: .whitespacesAndNewlines)
        func refusal(_ why: String) -> HubError {
            HubError(
                .invalidConfiguration, "\(noun) \(why): make one with openssl rand -hex 32", outcome: .notExecuted)
        }
        if let why = Self.weakness(of: secret) { throw refusal(why) }
        do {
            let derived = HKDF<SHA256>.deriveKey(
                inputKeyMaterial: SymmetricKey(data: Data(secret.utf8)), salt: Data("ProcessHub".utf8),
                info: Data("authority".utf8), outputByteCount: 32)
            key = try P256.Signing.PrivateKey(rawRepresentation: derived.withUnsafeBytes { Data($0) })
            name = key.publicKey.rawRepresentation.prefix(8).map { String(format: "%02x", $0) }.joined()
            credentials = try .ofAuthority(named: name, key, days: nil, by: nil)
            certificate = .made(try credentials.texts.certificate)
        } catch {
            // One derived key in four billion is outside the curve's range.
            throw refusal("gives no key")
        }
    }

    /// Signs another authority, so that nodes which trust only this one accept its certificates.
    func vouch(for other: SecretAuthority) throws -> String {
        try Credentials.ofAuthority(named: other.name, other.key, days: nil, by: credentials).texts.certificate
    }

    /// Why a secret is too weak, if it is. Anybody who reaches a node's port can test guesses offline against its
    /// certificate.
    private static func weakness(of secret: String) -> String? {
        let bytes = Array(secret.utf8)
        let lengths = Limits.secretLength
        guard lengths.contains(bytes.count) else {
            return "needs \(lengths.lowerBound) to \(lengths.upperBound) characters"
        }
        let groups = Set((0...bytes.count - 4).map { bytes[$0..<$0 + 4] })
        let steps = zip(bytes, bytes.dropFirst()).count { abs(Int($0) - Int($1)) <= 1 }
        let repeats: Bool = groups.count < bytes.count * 2 / 3
        let counts: Bool = steps > bytes.count * 3 / 4
        let isPattern = Set(bytes).count < 8 || repeats || counts
        let isSample = ["secret", "password", "change", "example", "openssl"].contains {
            secret.lowercased().contains($0)
        }
        return isPattern || isSample ? "is easy to guess" : nil
    }
}
