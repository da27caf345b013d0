// SPDX-License-Identifier: Apache-2.0

#if Postgres
    internal import CPostgres
    internal import Foundation
    internal import HubCore

    /// A connection string that libpq accepts. Nothing that prints or reflects it shows the password.
    struct ConnectionString: Sendable, CustomStringConvertible, CustomReflectable {
        let text: String

        init(_ text: String) throws(HubError) {
            self.text = text
            guard let fault = Self.fault(in: text) else { return }
            throw HubError(.invalidConfiguration, "PostgreSQL's connection string \(fault)", outcome: .notExecuted)
        }

        var description: String { "a connection string" }
        var customMirror: Mirror { Mirror(self, children: []) }

        private static func fault(in text: String) -> String? {
            if text.allSatisfy(\.isWhitespace) { return "is empty" }
            if text.utf8.contains(0) { return "contains a zero byte" }
            if let scheme = ["postgresql://", "postgres://"].first(where: text.hasPrefix) {
                // libpq would take the rest of such a password for a host or a database, and name it in errors.
                let separators = text.utf8.dropFirst(scheme.count).filter { "@/".utf8.contains($0) }
                let isInQuery =
                    separators.contains(UInt8(ascii: "@")) && text.prefix { $0 != "@" }.contains("password=")
                if isInQuery || separators.dropFirst().contains(UInt8(ascii: "@")) {
                    return "has an @ after its host: within a password or a name, write @ as %40 and / as %2F"
                }
            }
            var message: UnsafeMutablePointer<CChar>?
            defer { PQfreemem(message) }
            if let options = PQconninfoParse(text, &message) {
                PQconninfoFree(options)
                return nil
            }
            // libpq goes on to quote the string.
            let reason = (message.map { String(cString: $0) } ?? "").replacing("\"=\" after", with: "equals sign")
                .prefix { $0.isLetter || " -%".contains($0) }.trimmingCharacters(in: .whitespaces)
            return "is neither like postgresql://user@host/database nor like host=… dbname=…: \(reason)"
        }
    }
#endif
