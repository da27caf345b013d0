// SPDX-License-Identifier: Apache-2.0

internal import Foundation
package import HubCore
internal import HubWire

/// A process's state as a JSON tree, which operators read and edit. Numbers stay text, so that no digit is lost on the
/// way.
package enum StateJSON: Hashable, Sendable {
    /// A number, `true`, `false` or `null`.
    case literal(String)
    case string(String)
    case array([StateJSON])
    case object([String: StateJSON])

    static let null = literal("null")

    /// - Throws: ``HubError`` with the line of the mistake.
    package init(parsing bytes: some Sequence<UInt8>) throws(HubError) {
        var parser = Parser(bytes: Array(bytes))
        self = try parser.value(depth: 0)
        guard parser.peek() == nil else { throw parser.fault("text follows the value") }
    }

    /// The offset of the first byte that is not valid JSON, or `bytes.count` if the text ends too early; `nil` for
    /// valid JSON. Foundation reports the offset only in its error messages, which differ between platforms.
    package static func offsetOfMistake(in bytes: [UInt8]) -> Int? {
        var parser = Parser(bytes: bytes)
        let isValid = (try? parser.value(depth: 0)) != nil && parser.peek() == nil
        return isValid ? nil : parser.place
    }

    /// On one line, with sorted keys.
    package var text: String { String(decoding: bytes(indent: nil), as: UTF8.self) }
    package var indentedText: String { String(decoding: bytes(indent: 0), as: UTF8.self) }

    /// - Parameter indent: the spaces before the value's last line; `nil` to write one line.
    func bytes(indent: Int?) -> [UInt8] {
        var bytes: [UInt8] = []
        write(to: &bytes, indent: indent)
        return bytes
    }

    private func write(to bytes: inout [UInt8], indent: Int?) {
        let inner = indent.map { $0 + 2 }
        func breakLine(_ indent: Int?) {
            guard let indent else { return }
            bytes.append(UInt8(ascii: "\n"))
            bytes += repeatElement(UInt8(ascii: " "), count: indent)
        }
        func write<Part>(_ parts: [Part], in brackets: (Unicode.Scalar, Unicode.Scalar), _ writePart: (Part) -> Void) {
            bytes.append(UInt8(ascii: brackets.0))
            for (index, part) in parts.enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                breakLine(inner)
                writePart(part)
            }
            if !parts.isEmpty { breakLine(indent) }
            bytes.append(UInt8(ascii: brackets.1))
        }
        switch self {
        case .literal(let text): bytes += text.utf8
        case .string(let text): Self.write(quoted: text, to: &bytes)
        case .array(let values): write(values, in: ("[", "]")) { $0.write(to: &bytes, indent: inner) }
        case .object(let values):
            write(values.sorted { $0.key < $1.key }, in: ("{", "}")) { key, value in
                Self.write(quoted: key, to: &bytes)
                bytes += (indent == nil ? ":" : ": ").utf8
                value.write(to: &bytes, indent: inner)
            }
        }
    }

    private static func write(quoted text: String, to bytes: inout [UInt8]) {
        bytes.append(UInt8(ascii: "\""))
        defer { bytes.append(UInt8(ascii: "\"")) }
        if text.utf8.allSatisfy(isPlain) { return bytes += text.utf8 }
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"", "\\": bytes += "\\\(scalar)".utf8
            case "\n": bytes += "\\n".utf8
            case "\0"..<" ", "\u{7F}"..."\u{9F}":
                bytes += "\\u\(String(0x10000 + scalar.value, radix: 16).dropFirst())".utf8
            default: bytes += scalar.utf8
            }
        }
    }

    /// Whether a byte is ASCII, and stands for itself in a string.
    fileprivate static func isPlain(_ byte: UInt8) -> Bool {
        (0x20..<0x7F).contains(byte) && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
    }

    /// Whether this thread can convert a value of that depth.
    static func allows(depth: Int) -> Bool { depth <= Limits.jsonDepth.least || depth <= StackFloor.jsonDepth }

    static func fault(_ why: String) -> HubError { HubError(.undecodableArguments, why, outcome: .notExecuted) }

    /// The value at a path such as `items.0.count`.
    subscript(path: String) -> StateJSON? {
        (path.isEmpty ? [] : path.components(separatedBy: ".")).reduce(self) { (value: StateJSON?, step) in
            switch value {
            case .object(let values): values[step]
            case .array(let values): Int(step).flatMap { values.indices.contains($0) ? values[$0] : nil }
            default: nil
            }
        }
    }

    /// Replaces the value at a path. The last step may add a key, or remove one.
    mutating func set(_ path: String, to value: StateJSON?) throws(HubError) {
        let steps = path.isEmpty ? [] : path.components(separatedBy: ".")
        guard StateJSON.allows(depth: steps.count) else { throw Self.fault("a path has too many steps") }
        guard let changed = setting(steps[...], to: value) else { throw Self.fault("the state has no \(path)") }
        self = changed
    }

    private func setting(_ path: ArraySlice<String>, to value: StateJSON?) -> StateJSON? {
        guard let step = path.first else { return value }
        switch self {
        case .object(var values):
            let inner = (values[step] ?? .null).setting(path.dropFirst(), to: value)
            guard inner != nil || path.count == 1 else { return nil }
            values[step] = inner
            return .object(values)
        case .array(var values):
            guard let place = Int(step), values.indices.contains(place),
                let inner = values[place].setting(path.dropFirst(), to: value)
            else { return nil }
            values[place] = inner
            return .array(values)
        case .literal, .string: return nil
        }
    }

    /// The paths of all keys that have a value. Each element of a list is `*`.
    func keyPaths(after start: String = "") -> Set<String> {
        var paths: Set<String> = []
        switch self {
        case .object(let values):
            for (key, value) in values where value != .null {
                paths.insert(start + key)
                paths.formUnion(value.keyPaths(after: "\(start)\(key)."))
            }
        case .array(let values): for value in values { paths.formUnion(value.keyPaths(after: "\(start)*.")) }
        case .literal, .string: break
        }
        return paths
    }
}

/// A recursive-descent JSON parser that keeps numbers as text.
private struct Parser {
    let bytes: [UInt8]
    var place = 0
    let decoder = JSONDecoder()

    func fault(_ why: String) -> HubError {
        StateJSON.fault("invalid JSON in line \(bytes.prefix(place).count { $0 == 0x0A } + 1): \(why)")
    }

    mutating func peek() -> Unicode.Scalar? {
        while place < bytes.count, " \t\r\n".utf8.contains(bytes[place]) { place += 1 }
        return place < bytes.count ? Unicode.Scalar(bytes[place]) : nil
    }

    /// Consumes the next character after any white space if it is `sign`, and returns whether it was.
    private mutating func take(_ sign: Unicode.Scalar) -> Bool {
        guard peek() == sign else { return false }
        place += 1
        return true
    }

    mutating func value(depth: Int) throws(HubError) -> StateJSON {
        // Allow two more levels, because an HTTP request wraps the state in two objects.
        guard StateJSON.allows(depth: depth - 2) else {
            throw fault("it is nested deeper than \(StackFloor.jsonDepth)")
        }
        if take("[") {
            var values: [StateJSON] = []
            while !take("]") {
                guard values.isEmpty || take(",") else { throw fault("expected , or ]") }
                values.append(try value(depth: depth + 1))
            }
            return .array(values)
        }
        guard take("{") else { return peek() == "\"" ? .string(try string()) : try literal() }
        var values: [String: StateJSON] = [:]
        while !take("}") {
            guard values.isEmpty || take(",") else { throw fault("expected , or }") }
            let key = try string()
            guard values[key] == nil else { throw fault("the key \"\(key.prefix(64))\" is there twice") }
            guard take(":") else { throw fault("expected a colon") }
            values[key] = try value(depth: depth + 1)
        }
        return .object(values)
    }

    private mutating func string() throws(HubError) -> String {
        guard peek() == "\"" else { throw fault("expected a key in quotes") }
        var end = place + 1
        while end < bytes.count, bytes[end] != UInt8(ascii: "\"") { end += bytes[end] == UInt8(ascii: "\\") ? 2 : 1 }
        guard end < bytes.count, let text = text(inQuotes: bytes[place...end]) else {
            throw fault("a string is not closed, or has an invalid character")
        }
        place = end + 1
        return text
    }

    private func text(inQuotes quoted: ArraySlice<UInt8>) -> String? {
        let content = quoted.dropFirst().dropLast()
        if content.allSatisfy(StateJSON.isPlain) { return String(decoding: content, as: UTF8.self) }
        return try? decoder.decode(String.self, from: Data(quoted))
    }

    private mutating func literal() throws(HubError) -> StateJSON {
        let word = bytes[place...].prefix { !" \t\r\n,]}".utf8.contains($0) }
        let text = String(decoding: word, as: UTF8.self)
        guard
            Int(text)?.description == text || ["true", "false", "null"].contains(text)
                || (try? decoder.decode(Double.self, from: Data(word))) != nil
        else { throw fault("expected a value") }
        place += word.count
        return .literal(text)
    }
}

extension StateJSON {
    var strings: [String] {
        switch self {
        case .literal: []
        case .string(let text): [text]
        case .array(let values): values.flatMap(\.strings)
        case .object(let values): values.values.flatMap(\.strings)
        }
    }

    /// Shows the numbers that are dates as text. A date is stored as a plain number, so it is recognized by its value
    /// among `texts`, which still works after a rename or a migration.
    ///
    /// - Parameter texts: the ``strings`` of the state, as encoded through its own type.
    func showingDates(among texts: Set<String>) -> StateJSON {
        switch self {
        case .literal(let number):
            guard let seconds = Double(number), seconds != 0,
                case .string(let text)? = try? StateJSON(encoding: Date(timeIntervalSinceReferenceDate: seconds)),
                texts.contains(text)
            else { return self }
            return .string(text)
        case .string: return self
        case .array(let values): return .array(values.map { $0.showingDates(among: texts) })
        case .object(let values): return .object(values.mapValues { $0.showingDates(among: texts) })
        }
    }
}
