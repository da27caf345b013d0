// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

/// Why peers will refuse a node's own certificate. It is worked out for the error message, after a trial handshake
/// (``TrustRehearsal``) has failed.
enum CertificateFault: Hashable {
    case expired(CertificateFacts)
    case notYetValid(CertificateFacts)
    /// The issuer's certificate is in neither file.
    case unknownSigner(CertificateFacts)
    /// The certificate is not valid for both servers and clients, and a node is both.
    case oneSided(CertificateFacts)
    /// An authority has the right name but a different key.
    case wrongSignature(CertificateFacts)

    /// Follows the chain upwards from the node's certificate.
    ///
    /// - Parameters:
    ///   - chain: the node's certificate and those that came with it.
    ///   - now: in seconds since 1970.
    static func first(
        in chain: [CertificateFacts], under authorities: [CertificateFacts], at now: Int64
    ) -> CertificateFault? {
        guard let own = chain.first else { return nil }
        var one = own
        // Bounded, in case the chain has a cycle.
        for _ in 0...(chain.count + authorities.count) {
            if one.end < now { return .expired(one) }
            if one.begin > now { return .notYetValid(one) }
            if authorities.contains(one) { break }
            let signers = (authorities + chain).filter { $0.subject == one.issuer }
            guard let signer = signers.first(where: { $0.begin <= now && now <= $0.end }) ?? signers.first else {
                return .unknownSigner(one)
            }
            one = signer
        }
        // The dates and issuers are in order, so either a key usage is missing or a signature must be wrong.
        return own.purposes.map { $0.count < 2 } == true ? .oneSided(own) : .wrongSignature(own)
    }

    var certificate: CertificateFacts {
        switch self {
        case .expired(let one), .notYetValid(let one), .unknownSigner(let one), .oneSided(let one),
            .wrongSignature(let one):
            one
        }
    }

    /// What is wrong, for a message that begins with the file of ``certificate``.
    ///
    /// - Parameter authority: the path of the file with the authorities.
    func words(authority: String) -> String {
        let subject = certificate.subject.isEmpty ? "" : " of \(certificate.subject.escaped)"
        let signer = certificate.issuer.escaped
        switch self {
        case .expired(let one):
            return "the certificate\(subject) expired on \(Self.day(one.end))"
        case .notYetValid(let one):
            return "the certificate\(subject) is not valid before \(Self.day(one.begin))"
        case .unknownSigner:
            return
                "the certificate\(subject) was signed by \(signer), which is not in \(authority.escaped); if that is an "
                + "intermediate authority, append its certificate to the node's certificate file"
        case .oneSided(let one):
            let users = one.purposes?.first.map { "\($0) only" } ?? "neither servers nor clients"
            return "the certificate\(subject) is for \(users); a node is both: extendedKeyUsage has to name serverAuth "
                + "and clientAuth, or nothing"
        case .wrongSignature:
            return "the certificate\(subject) was not signed by the \(signer) in \(authority.escaped), but by another "
                + "authority of that name"
        }
    }

    private static func day(_ seconds: Int64) -> String {
        Date(timeIntervalSince1970: Double(seconds)).formatted(Date.ISO8601FormatStyle().year().month().day())
    }
}
