// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// The host names that the API accepts.
///
/// Prevents DNS rebinding: a page can point its own name at this machine, but the browser sends that name as `Host`.
struct HostNames: Hashable, Sendable {
    private let known: Set<String>
    private let scheme: String

    init(_ names: [String], isSecure: Bool) {
        known = Set(names.map { $0.lowercased() }).union(["localhost"])
        scheme = isSecure ? "https" : "http"
    }

    /// Whether a request's `Host` is a known name or an IP address.
    func contains(_ authority: String?) -> Bool {
        guard let host = authority.flatMap(Self.host) else { return false }
        return known.contains(host.lowercased()) || Self.isAddress(host)
    }

    /// Whether an `Origin` is this server; only same-origin pages may call the API.
    func isOwn(_ origin: String, of authority: String?) -> Bool {
        guard let authority else { return false }
        return origin.lowercased() == "\(scheme)://\(authority)".lowercased()
    }

    private static func host(_ authority: String) -> String? {
        if authority.hasPrefix("[") {
            guard let end = authority.firstIndex(of: "]") else { return nil }
            return String(authority[authority.index(after: authority.startIndex)..<end])
        }
        return authority.split(separator: ":", omittingEmptySubsequences: false).first.map(String.init)
    }

    private static func isAddress(_ host: String) -> Bool {
        if host.contains(":") { return host.utf8.allSatisfy { $0 == UInt8(ascii: ":") || Self.isHexadecimal($0) } }
        let parts = host.split(separator: ".", omittingEmptySubsequences: false)
        return parts.count == 4 && parts.allSatisfy { UInt8($0) != nil }
    }

    private static func isHexadecimal(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: ".") || Character(UnicodeScalar(byte)).isHexDigit
    }
}
