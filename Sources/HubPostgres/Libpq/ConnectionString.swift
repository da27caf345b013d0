// SPDX-License-Identifier: Apache-2.0

#if Postgres
    internal import CPostgres
    internal import Foundation
    internal import HubCore

    /// A connection string that libpq accepts. Nothing that prints or reflects it shows the password.
    struct ConnectionString: Sendable, CustomStringConvertible, CustomReflectable {
        let text: String
        let options: AddressOptions

        init(_ given: String) throws(HubError) {
            if let fault = Self.fault(in: given) { throw Self.refusal(fault) }
            text =
                Self.schemes.contains(where: given.hasPrefix) ? AddressOptions.withoutForeignParameters(given) : given
            var message: UnsafeMutablePointer<CChar>?
            defer { PQfreemem(message) }
            guard let parsed = PQconninfoParse(text, &message) else {
                throw Self.refusal(Self.explain(message.map { String(cString: $0) } ?? ""))
            }
            options = AddressOptions(Self.consume(parsed))
            if let fault = options.fault { throw Self.refusal(fault) }
            let environment = ProcessInfo.processInfo.environment
            // libpq prefers a service file to PGSSLMODE.
            if options["sslmode"] ?? options["service"] ?? environment["PGSERVICE"] == nil,
                let advice = environment["PGSSLMODE"].flatMap({ AddressOptions.advice(for: "sslmode", $0) })
            {
                throw Self.refusal("gets an invalid sslmode from PGSSLMODE: \(advice)")
            }
        }

        static func consume(_ first: UnsafeMutablePointer<PQconninfoOption>) -> [String: String] {
            defer { PQconninfoFree(first) }
            var options: [String: String] = [:]
            var option = first
            while let key = option.pointee.keyword {
                options[String(cString: key)] = option.pointee.val.map { String(cString: $0) }
                option += 1
            }
            return options
        }

        var description: String { "a connection string" }
        var customMirror: Mirror { Mirror(self, children: []) }

        /// It is short, because a log cuts an error off.
        static let tlsAdvice = """
            off loopback, TLS is verified: name the authority with sslrootcert, or set sslmode or PGSSLMODE to require \
            (unverified) or disable
            """

        /// The settings of TLS that override the string's, and whether they are the default for a server off loopback.
        var tls: (settings: [(String, String)], isDefault: Bool) {
            let environment = ProcessInfo.processInfo.environment
            let all = completed
            var roots = all["sslrootcert"] ?? ""
            // libpq's default, `prefer`, verifies nothing, and goes on without TLS if the server says so.
            let isChosen =
                all["sslmode"] ?? "prefer" != "prefer" || options["sslmode"] ?? environment["PGSSLMODE"] == "prefer"
            let isDefault = !isChosen && !AddressOptions(all).isOnThisMachine
            let ownRoots = "\(environment["HOME"] ?? NSHomeDirectory())/.postgresql/root.crt"
            if isDefault, roots.isEmpty, !FileManager.default.fileExists(atPath: ownRoots) { roots = "system" }
            // Anybody can get a certificate from the system's authorities, so the name must be checked too.
            guard isDefault || (roots == "system" && PQlibVersion() < 160_000) else { return ([], false) }
            // Before version 16, libpq takes `system` for a file name.
            if roots == "system", PQlibVersion() < 160_000 {
                let usual = [
                    "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem",
                ]
                roots =
                    environment["SSL_CERT_FILE"] ?? usual.first { FileManager.default.fileExists(atPath: $0) }
                    ?? usual[0]
            }
            return ([("sslrootcert", roots), ("sslmode", "verify-full")], isDefault)
        }

        /// The options, with what libpq adds from its environment variables and its service file. Only a connection
        /// tells those, so this makes one that an invalid value ends before it dials.
        private var completed: [String: String] {
            let handle = Self.withArrays([("dbname", text), ("target_session_attrs", "none")]) {
                PQconnectStartParams($0, $1, 1)
            }
            defer { PQfinish(handle) }
            return PQconninfo(handle).map(Self.consume) ?? [:]
        }

        /// Passes settings to a function of libpq, as its arrays of keys and of values.
        static func withArrays<Result>(
            _ settings: [(String, String)], _ body: ([UnsafePointer<CChar>?], [UnsafePointer<CChar>?]) -> Result
        ) -> Result {
            let keys = settings.map { strdup($0.0) }
            let values = settings.map { strdup($0.1) }
            defer { for text in keys + values { free(text) } }
            return body(keys.map { UnsafePointer($0) } + [nil], values.map { UnsafePointer($0) } + [nil])
        }

        private static let schemes = ["postgresql://", "postgres://"]

        private static func refusal(_ fault: String) -> HubError {
            HubError(.invalidConfiguration, "PostgreSQL's connection string \(fault)", outcome: .notExecuted)
        }

        /// Describes a mistake that must be caught before libpq parses the string; `nil` if there is none.
        private static func fault(in text: String) -> String? {
            if text.allSatisfy(\.isWhitespace) { return "is empty" }
            if text.utf8.contains(0) { return "contains a zero byte" }
            if let scheme = schemes.first(where: text.hasPrefix) {
                // libpq would take the rest of such a password for a host or a database, and name it in errors.
                // Of the URL's `@` and `/` characters, only the first may be an `@`, and it must not follow
                // `password=`.
                let separators = text.utf8.dropFirst(scheme.count).filter { "@/".utf8.contains($0) }
                let isInQuery =
                    separators.contains(UInt8(ascii: "@")) && text.prefix { $0 != "@" }.contains("password=")
                if isInQuery || separators.dropFirst().contains(UInt8(ascii: "@")) {
                    return "has an @ after its host: within a password or a name, write @ as %40 and / as %2F"
                }
            }
            return nil
        }

        /// Rewords libpq's complaint about a string that it cannot parse.
        private static func explain(_ words: String) -> String {
            if let name = words.firstMatch(of: #/^invalid (?:URI query parameter:|connection option) "(\w{0,64})/#) {
                return AddressOptions.fault(ofUnknown: String(name.output.1))
            }
            // libpq goes on to quote the string.
            let reason = words.replacing("\"=\" after", with: "equals sign")
                .prefix { $0.isLetter || " -%".contains($0) }.trimmingCharacters(in: .whitespaces)
            return "is neither like postgresql://user@host/database nor like host=… dbname=…: \(reason)"
        }
    }
#endif
