// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// A certificate and its key, as the texts of PEM files.
struct Credentials: Hashable, Sendable {
    var certificate: String
    var key: String
}

extension Credentials {
    /// Creates a self-signed authority that is valid for ten years.
    static func ofAuthority() throws -> Credentials { try make("authority", for: "cluster", days: 3_650, by: nil) }

    /// Creates credentials for a node's name, valid for both server and client authentication.
    ///
    /// - Throws: ``AdminTarget/Fault`` if the authority is invalid.
    static func of(node: String, by authority: Credentials) throws -> Credentials {
        // Some clients reject certificates with a longer validity.
        try make("node", for: node, days: 825, by: authority)
    }

    private static func make(
        _ sort: String, for name: String, days: Double, by authority: Credentials?
    ) throws -> Credentials {
        let openSSL = try OpenSSL()
        defer { openSSL.remove() }
        try openSSL.write(configuration(for: name), to: "ca.conf")
        try openSSL.write("", to: "index")
        try openSSL.write("unique_subject = no\n", to: "index.attr")
        try openSSL.write(serial(), to: "serial")
        try openSSL.run("ecparam -name prime256v1 -genkey -noout -out own.key")
        try openSSL.run("req -new -config ca.conf -key own.key -subj /CN=ProcessHub-\(sort) -out request")
        var signer = "-selfsign -keyfile own.key"
        if let authority {
            try openSSL.write(authority.certificate, to: "ca.pem")
            try openSSL.write(authority.key, to: "ca.key")
            signer = "-cert ca.pem -keyfile ca.key"
        }
        // Only this command can set both dates. Clocks of other machines may be a little behind.
        let dates = "-startdate \(time(in: -300)) -enddate \(time(in: days * 86_400))"
        try openSSL.run(
            "ca -batch -notext -config ca.conf -extensions \(sort) \(signer) \(dates) -in request -out own.pem")
        return Credentials(certificate: try openSSL["own.pem"], key: try openSSL["own.key"])
    }

    private static func time(in seconds: Double) -> String {
        Date(timeIntervalSinceNow: seconds).formatted(.iso8601).filter(\.isNumber) + "Z"
    }

    private static func serial() -> String {
        (0..<16).map { _ in String(UInt8.random(in: 0x10...0x7F), radix: 16) }.joined() + "\n"
    }

    private static func configuration(for name: String) -> String {
        """
        [req]
        distinguished_name = any
        [ca]
        default_ca = here
        [here]
        database = index
        serial = serial
        new_certs_dir = .
        default_md = sha256
        policy = any
        [any]
        commonName = optional
        [authority]
        basicConstraints = critical,CA:TRUE
        keyUsage = critical,keyCertSign,cRLSign
        subjectKeyIdentifier = hash
        [node]
        basicConstraints = critical,CA:FALSE
        keyUsage = critical,digitalSignature
        extendedKeyUsage = serverAuth,clientAuth
        subjectAltName = DNS:\(name)

        """
    }
}
