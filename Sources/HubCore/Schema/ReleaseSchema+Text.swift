// SPDX-License-Identifier: Apache-2.0

// The text is a stored format, because users check it in. After its first line, it has these:
//
//     SORT NAME                                     a declaration
//       SORT [NAME] [= VALUE] [: SHAPES] [-> SHAPE] one of its entries
//     end                                           shows that the file is whole
//
// A new word needs a new version, and the reader must go on reading the earlier ones.
//
// This file writes and parses that text for a `ReleaseSchema`, the description of what one release of an application
// stores and sends. A *sort* is the keyword that begins a line, and a *shape* is how a type is encoded.

/// Why a schema cannot be read, written or accepted.
package struct SchemaFault: Error, Equatable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

extension ReleaseSchema {
    private static let title = "ProcessHub schema"
    /// Version 2 has added the hub's settings, and version 3 the initial values of entities.
    private static let versions = 1...3

    private var version: Int { settings == nil ? 1 : declarations.contains { $0[.initial] != nil } ? 3 : 2 }

    package var text: String {
        let blocks = (declarations + types.values.sorted { $0.key < $1.key }).map { declaration in
            let head = "\(declaration.sort.rawValue) \(SchemaLine.word(declaration.name))"
            return ([head] + declaration.entries.map { "  \($0.text)" }).joined(separator: "\n")
        }
        return (["\(Self.title) \(version)"] + blocks + ["end\n"]).joined(separator: "\n\n")
    }

    /// Reads a file in UTF-8 or UTF-16, with any line ends, empty lines and indentation.
    package init(file bytes: [UInt8]) throws(SchemaFault) {
        let lines = try Self.decode(bytes).split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            .enumerated().filter { !$0.element.allSatisfy(\.isWhitespace) }
        let named = try Self.version(in: lines.first?.element)
        var blocks: [(head: SchemaDeclaration, entries: [SchemaEntry])] = []
        var hasEnded = false
        for (index, text) in lines.dropFirst() {
            var line = SchemaLine(text, number: index + 1)
            let word = try line.word()
            guard !hasEnded else { throw line.fault("it follows the line \"end\"") }
            if word == "end" {
                hasEnded = true
            } else if let sort = SchemaDeclaration.Sort(rawValue: word) {
                blocks.append((SchemaDeclaration(sort, try line.word()), []))
            } else if let sort = SchemaEntry.Sort(rawValue: word), blocks.last?.head.sort.entries.contains(sort) == true
            {
                blocks[blocks.count - 1].entries.append(try line.entry(sort))
            } else {
                throw line.fault("\"\(Escaped(word))\" does not belong here")
            }
            guard line.isAtEnd else { throw line.fault("it should end sooner") }
        }
        guard hasEnded else { throw SchemaFault("it is cut off: the last line must be \"end\"") }
        let all = blocks.map { SchemaDeclaration($0.head.sort, $0.head.name, $0.entries) }
        self.init(all)
        try check(all)
        guard named == version else { throw SchemaFault("its contents do not fit its version \(named)") }
    }

    private static func decode(_ bytes: [UInt8]) throws(SchemaFault) -> String {
        guard bytes.count <= Limits.schemaFile.bytes else {
            throw SchemaFault("it has more than \(Limits.schemaFile.bytes) bytes")
        }
        guard let text = TextDecoder.text(of: bytes) else { throw SchemaFault("it is not text in UTF-8 or UTF-16") }
        return text
    }

    private static func version(in line: Substring?) throws(SchemaFault) -> Int {
        guard let words = line?.split(whereSeparator: \.isWhitespace) else {
            throw SchemaFault("it is empty")
        }
        guard words.dropLast().joined(separator: " ") == title, let found = words.last.flatMap({ Int($0) }) else {
            throw SchemaFault("it does not begin with \"\(title)\" and a version")
        }
        guard versions.contains(found) else {
            throw SchemaFault("it has version \(found), and this ProcessHub reads only up to \(versions.upperBound)")
        }
        return found
    }

    /// Throws if a declaration or an entry occurs twice, or a type is used and not declared.
    private func check(_ all: [SchemaDeclaration]) throws(SchemaFault) {
        var keys: Set<SchemaKey> = []
        for declaration in all {
            func fault(_ why: String) -> SchemaFault {
                SchemaFault("\(declaration.sort.rawValue) \(Escaped(declaration.name)) \(why)")
            }
            guard keys.insert(declaration.key).inserted else { throw fault("is there twice") }
            for (entry, next) in zip(declaration.entries, declaration.entries.dropFirst()) where entry.key == next.key {
                throw fault("has \(Escaped(entry.text)) twice")
            }
            var shapes = declaration.entries.flatMap(\.shapes) + declaration.entries.compactMap(\.result)
            while let shape = shapes.popLast() {
                if case .container(_, let arguments) = shape { shapes += arguments }
                if case .named(let name) = shape, types[name] == nil {
                    throw fault("uses the type \(Escaped(name)), which is missing")
                }
            }
        }
    }
}

extension SchemaDeclaration.Sort {
    fileprivate var entries: [SchemaEntry.Sort] {
        switch self {
        case .entity:
            Self.process.entries + [
                .initial, .dropped, .renamed, .secret, .history, .expiry, .keepsUnknownProperties, .movesForMethods,
            ]
        case .process: [.arguments, .state, .stateVersion, .change, .changeVersion, .event, .error, .method]
        case .activity: [.input, .output, .error]
        case .job: [.times]
        case .settings: [.setting]
        case .command, .lookup, .live, .list, .signal: [.input, .output, .event, .refusal]
        case .struct, .growing: [.required, .optional]
        case .enum: [.case, .string, .number]
        case .alias: [.value]
        case .standard: []
        case .unknown: [.stored]
        }
    }
}

extension SchemaEntry {
    var text: String {
        var text = sort.rawValue
        if !name.isEmpty { text += " \(SchemaLine.word(name))" }
        if let value { text += " = \(SchemaLine.word(value))" }
        if !shapes.isEmpty { text += ": \(shapes.map(\.text).joined(separator: ", "))" }
        if let result { text += " -> \(result.text)" }
        return text
    }

    fileprivate var isComplete: Bool {
        switch sort {
        case .method: result != nil || shapes.isEmpty
        case .case: shapes.count <= 1
        case .dropped, .secret, .string, .number: shapes.isEmpty
        case .keepsUnknownProperties, .movesForMethods: value == "false"
        case .initial, .renamed, .times, .stored, .setting: value != nil
        case .stateVersion, .changeVersion, .history, .expiry: value.flatMap { Int64($0) } != nil
        default: shapes.count == 1
        }
    }
}

extension TypeShape {
    package var text: String {
        switch self {
        case .scalar(let scalar): scalar.rawValue
        case .container(let sort, let arguments): "\(sort.rawValue)<\(arguments.map(\.text).joined(separator: ", "))>"
        case .process(let kind): "Process<\(SchemaLine.word(kind))>"
        case .named(let name): SchemaLine.word(name)
        }
    }
}

/// Reads one line from left to right.
private struct SchemaLine {
    private var rest: Substring.UnicodeScalarView
    private let number: Int

    init(_ text: Substring, number: Int) {
        rest = text.unicodeScalars
        self.number = number
    }

    var isAtEnd: Bool { rest.allSatisfy(\.properties.isWhitespace) }

    func fault(_ why: String) -> SchemaFault { SchemaFault("line \(number) is damaged: \(why)") }

    /// The text as it is if it reads as one word, and otherwise in quotes.
    static func word(_ text: String) -> String {
        var escaped = ""
        for scalar in text.unicodeScalars {
            let isPlain =
                (" "..."~").contains(scalar) ? scalar != "\"" && scalar != "\\" : scalar.properties.isAlphabetic
            escaped += isPlain ? String(scalar) : "\\u{\(String(scalar.value, radix: 16))}"
        }
        var line = SchemaLine(escaped[...], number: 0)
        return !text.isEmpty && line.bareWord() == text ? text : "\"\(escaped)\""
    }

    /// Skips white space, and then consumes `mark` if it comes next.
    private mutating func take(_ mark: String) -> Bool {
        rest = rest.drop(while: \.properties.isWhitespace)
        guard rest.starts(with: mark.unicodeScalars) else { return false }
        rest = rest.dropFirst(mark.unicodeScalars.count)
        return true
    }

    /// Reads a word without quotes. Colons belong to it only inside parentheses, as in the name of a method.
    private mutating func bareWord() -> String {
        var isInParentheses = false
        let word = rest.prefix { scalar in
            if scalar == "(" || scalar == ")" { isInParentheses = scalar == "(" }
            return scalar.properties.isAlphabetic || "0123456789_./*()".unicodeScalars.contains(scalar)
                || scalar == ":" && isInParentheses
        }
        rest = rest[word.endIndex...]
        return String(word)
    }

    private mutating func wordIfAny() throws(SchemaFault) -> String? {
        guard take("\"") else {
            let word = bareWord()
            return word.isEmpty ? nil : word
        }
        var word = ""
        while let scalar = rest.popFirst() {
            if scalar == "\"" { return word }
            word.unicodeScalars.append(scalar == "\\" ? try escapedScalar() : scalar)
        }
        throw fault("a quote is not closed")
    }

    private mutating func escapedScalar() throws(SchemaFault) -> Unicode.Scalar {
        guard take("u{"), let value = UInt32(bareWord(), radix: 16), let scalar = Unicode.Scalar(value), take("}")
        else { throw fault("an escape is invalid") }
        return scalar
    }

    mutating func word() throws(SchemaFault) -> String {
        if let word = try wordIfAny() { return word }
        throw fault(take("<<<<<<<") ? "it marks a conflict of a merge" : "a name is missing")
    }

    mutating func entry(_ sort: SchemaEntry.Sort) throws(SchemaFault) -> SchemaEntry {
        let name = try wordIfAny() ?? ""
        let value = take("=") ? try word() : nil
        let shapes = take(":") ? try shapes(depth: 0) : []
        let result = take("->") ? try shape(depth: 0) : nil
        let entry = SchemaEntry(sort, name, value: value, shapes: shapes, result: result)
        guard entry.isComplete else { throw fault("its type or its value is missing or wrong") }
        return entry
    }

    private mutating func shapes(depth: Int) throws(SchemaFault) -> [TypeShape] {
        var shapes = [try shape(depth: depth)]
        while take(",") { shapes.append(try shape(depth: depth)) }
        return shapes
    }

    private mutating func shape(depth: Int) throws(SchemaFault) -> TypeShape {
        guard depth <= Limits.schemaFile.depth else { throw fault("its types are nested too deeply") }
        let name = try word()
        guard take("<") else { return TypeShape.ScalarType(rawValue: name).map(TypeShape.scalar) ?? .named(name) }
        if let sort = TypeShape.Container(rawValue: name) {
            let arguments = try shapes(depth: depth + 1)
            if arguments.count == sort.argumentCount, take(">") { return .container(sort, arguments) }
        } else if name == "Process" {
            let kind = try word()
            if take(">") { return .process(kind) }
        }
        throw fault("the type \(Escaped(name)) has wrong arguments")
    }
}
