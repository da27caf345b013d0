// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

/// Validates the values of a parsed connection string, and redacts them in error messages.
///
/// A typo can move the password into any value, such as the host. So no message of this type quotes a value, and
/// `redact` removes from libpq's errors the values that may hold a part of the password.
struct AddressOptions {
    private static let choices = [
        "sslmode": ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"],
        "gssencmode": ["disable", "prefer", "require"], "channel_binding": ["disable", "prefer", "require"],
        "sslcertmode": ["disable", "allow", "require"], "sslnegotiation": ["postgres", "direct"],
        "load_balance_hosts": ["disable", "random"],
        "target_session_attrs": ["any", "read-write", "read-only", "primary", "standby", "prefer-standby"],
    ]
    private static let numbers: Set = [
        "connect_timeout", "keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count",
        "tcp_user_timeout",
    ]
    /// Supabase and Prisma add these for their own clients. They do not change which data is reached, or how safely.
    private static let foreign: Set<Substring> = [
        "pgbouncer", "supa", "workaround", "connection_limit", "pool_timeout",
    ]

    /// Parameters of other clients, and of a newer libpq. They are no part of a password, so errors may name them.
    private static let familiar = [
        "schema", "currentSchema", "search_path", "ssl", "sslaccept", "statement_timeout", "require_auth", "timezone",
        "database", "username", "pool_max_conns",
    ]

    private let values: [String: String]

    init(_ values: [String: String]) { self.values = values }

    subscript(key: String) -> String? { values[key] }

    /// Whether every server is reached through a Unix socket or loopback. libpq dials `hostaddr` if there is one.
    var isOnThisMachine: Bool {
        let (hosts, addresses) = (values["host"] ?? "", values["hostaddr"] ?? "")
        let dialed = addresses.split(separator: ",", omittingEmptySubsequences: false)
        return (dialed + (dialed.contains("") ? hosts.split(separator: ",") : [])).allSatisfy {
            $0.isEmpty || $0.hasPrefix("/") || $0.hasPrefix("@")
                || PeerAddress(host: $0.lowercased(), port: 1).isLoopback
        }
    }

    static func withoutForeignParameters(_ url: String) -> String {
        // A password may have a question mark.
        let host = url.firstIndex(of: "@") ?? url.startIndex
        guard let mark = url[host...].firstIndex(of: "?") else { return url }
        let kept = url[mark...].dropFirst().split(separator: "&").filter { pair in
            !foreign.contains(pair.prefix { $0 != "=" }) || pair.lowercased().contains("password")
        }
        return url[..<mark] + (kept.isEmpty ? "" : "?") + kept.joined(separator: "&")
    }

    /// Why no attempt to connect can succeed. libpq would say so only at each attempt, and quote the value.
    var fault: String? {
        for (key, value) in values.sorted(by: { $0.key < $1.key }) where !key.hasSuffix("password") {
            if value.lowercased().contains(#/(password|pwd)\s*=/#) {
                return "has a password within its \(key): parameters follow a ? and are joined by &, or by spaces "
                    + "outside a URL"
            }
            if let advice = Self.advice(for: key, value) { return "has an invalid \(key): \(advice)" }
        }
        // Each port must be a number from 1 to 65535. Any other text counts as 0.
        guard list("port").allSatisfy({ Self.number($0).flatMap { UInt16(exactly: $0) } ?? 0 > 0 }) else {
            return "has a port that is no number from 1 to 65535: write postgresql://user:password@host:port/database, "
                + "with a plain @ before the host"
        }
        return nil
    }

    /// The message for an unknown parameter. Its name might be a part of the password, so only known names are quoted.
    static func fault(ofUnknown name: String) -> String {
        let own = numbers.union(choices.keys).union(["sslrootcert", "application_name", "password", "dbname"]).sorted()
        if (own + familiar + foreign.map(String.init)).contains(name) {
            return "has the parameter \(name), which this libpq does not know"
        }
        let near = own.first { $0.difference(from: name.lowercased()).count <= 2 }
        return "has a parameter that this libpq does not know\(near.map { ": did you mean \($0)?" } ?? "")"
    }

    /// What to write instead of an invalid value; `nil` if it is valid.
    static func advice(for key: String, _ value: String) -> String? {
        if numbers.contains(key), number(value) == nil { return "write a whole number" }
        guard let valid = choices[key], !valid.contains(value) else { return nil }
        if key == "sslmode", value == "no-verify" { return "libpq spells no-verify as sslmode=require" }
        return "write one of \(valid.joined(separator: ", "))"
    }

    /// Replaces what may be a password in the error of an attempt to connect.
    func redact(_ message: String) -> String {
        // Hide each host, unless it resolved or looks like a socket path or an IP address. If a name has resolved,
        // libpq writes its IP address in parentheses after it.
        var doubtful = (list("host") + list("hostaddr")).filter { host in
            !message.contains("\"\(host)\" (")
                && host.wholeMatch(of: #/\/(cloudsql|run|tmp|var)(\/.*)?|(\d{1,3}\.){3}\d{1,3}|[\da-f:]*::[\da-f:]*/#)
                    == nil
        }
        doubtful += [values["user"], values["dbname"]].compactMap { $0 }
        // Without its host, user:1234 reads as a host and a port.
        if values["user"] == nil { doubtful += list("port").filter { $0 != "5432" } }
        // The server cuts a name off after 63 bytes.
        doubtful += doubtful.map { String(decoding: $0.utf8.prefix(63), as: UTF8.self) }
        return doubtful.filter { !$0.isEmpty }.sorted { $0.utf8.count > $1.utf8.count }.reduce(message) { text, value in
            // The kind of quotes depends on the server's language, and a pooler uses none.
            let pattern = #"(["'«»„“]\s?|: |port |PGSQL\.)"# + NSRegularExpression.escapedPattern(for: value)
            return text.replacingOccurrences(of: pattern + #"(?![\w.-])"#, with: "$1…", options: .regularExpression)
        }
    }

    private func list(_ key: String) -> [String] { (values[key] ?? "").split(separator: ",").map(String.init) }

    private static func number(_ text: String) -> Int32? { Int32(text.trimmingCharacters(in: .whitespacesAndNewlines)) }
}
