// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// How nodes authenticate each other with mutual TLS 1.3: by a secret (`TLS.secret` in `HubSecret`), or by files.
///
/// `phub certs certs a b` creates a certificate authority (CA) and certificates for the nodes `a` and `b`. You can also
/// use OpenSSL 3, shown here for a node named `a`:
///
/// ```sh
/// openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj "/CN=my cluster" \
///     -keyout ca.key -out ca.pem
/// openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj "/CN=a" \
///     -addext "subjectAltName=DNS:a" -addext "basicConstraints=critical,CA:FALSE" \
///     -CA ca.pem -CAkey ca.key -keyout a.key -out a.pem
/// ```
///
/// A certificate from another source must meet these requirements:
///
/// - The node's name is a DNS name among its subject alternative names (`subjectAltName`). The common name does not
///   count, nor does a wildcard.
/// - Its extended key usage (`extendedKeyUsage`) has `serverAuth` and `clientAuth`, or there is none: a node is the
///   server of some connections and the client of others.
/// - It chains to a CA in the authority file that all nodes share. Intermediate certificates follow it in its file.
/// - All files are PEM, and the key has no passphrase.
///
/// A node does not start if peers would reject its certificate: ``Node/run()`` throws ``HubError/Code/untrusted`` with
/// the file and the reason. Changed files are reloaded; if they are invalid, the old certificates stay in use.
///
/// Three rolling deploys change from files to a secret, and the reverse order leads back:
///
/// - First add `PHUB_SECRET`, or `alsoTrusting(secret:)` in code. The nodes show their files, and accept both.
/// - Then remove `PHUB_CERT` and `PHUB_KEY`. In code, use the secret and ``alsoTrusting(authority:)``. The nodes show
///   the secret's certificates, and accept both.
/// - Finally remove `PHUB_CA`.
public struct TLS: Hashable, Sendable {
    private enum Own: Hashable {
        case files(chain: String, key: String)
        case issued(CertificateIssuer)
    }

    private let own: Own
    /// The trusted certificate authorities. The first one signed this node's certificate.
    package var authorities: [PEMSource]

    /// Names the files, without reading them yet.
    ///
    /// - Parameters:
    ///   - certificateChain: path of the node's certificate in PEM form, intermediate ones after it. A DNS name among
    ///     its subject alternative names must be the node's name.
    ///   - privateKey: path of the certificate's key in PEM form.
    ///   - authority: path of the CA certificates in PEM form that every peer's certificate must chain to.
    public init(certificateChain: String, privateKey: String, authority: String) {
        own = .files(chain: certificateChain, key: privateKey)
        authorities = [.file(authority)]
    }

    package init(_ issuer: CertificateIssuer, authorities: [PEMSource]) {
        own = .issued(issuer)
        self.authorities = authorities
    }

    /// Also accepts the peers whose certificates chain to a CA in this PEM file.
    public func alsoTrusting(authority: String) -> TLS {
        var wider = self
        wider.authorities.append(.file(authority))
        return wider
    }

    /// The node's certificate and key. With a secret, each call makes new ones.
    ///
    /// - Parameter hosts: the other names and addresses that a new certificate is valid for.
    package func credentials(
        of node: NodeName, hosts: [String] = []
    ) throws(HubError) -> (chain: PEMSource, key: PEMSource) {
        switch own {
        case .files(let chain, let key): return (.file(chain), .file(key))
        case .issued(let issuer):
            guard let made = try? issuer.issue(node, hosts) else {
                throw HubError(
                    .invalidName, "a certificate needs a name in ASCII, not \(Escaped(node.rawValue))",
                    outcome: .notExecuted)
            }
            return (.made(made.chain), .made(made.key))
        }
    }
}

/// Makes a node's certificate and key in PEM form. Printing it shows no key.
package final class CertificateIssuer: Hashable, Sendable {
    package typealias Issue = @Sendable (NodeName, _ hosts: [String]) throws -> (chain: String, key: String)

    fileprivate let issue: Issue

    package init(_ issue: @escaping Issue) { self.issue = issue }

    package static func == (left: CertificateIssuer, right: CertificateIssuer) -> Bool { left === right }
    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
