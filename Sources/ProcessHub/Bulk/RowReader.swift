// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Splits a file of JSON objects or CSV (RFC 4180) into rows, a piece at a time.
///
/// The file is JSON if a line begins with a brace or a bracket before a header was found. The header of CSV is the first
/// line that names the key's column, and its first comma, semicolon or tab is the delimiter. If a space follows a
/// delimiter there, the file was typed that way, and spaces around all cells are skipped. So are rows without content.
package struct RowReader: Sendable {
    package struct Row: Codable, Equatable, Sendable {
        package var line: Int
        /// An object of JSON is one cell. Empty cells after the header's last name are left out.
        package var cells: [String]
        /// The indices of the cells that were in quotes.
        package var quoted: [Int]?
        /// Why the cells do not fit under the header. The rows after it can still be read.
        package var fault: String?
    }

    package struct Fault: Error, Codable, Equatable, Sendable {
        package var line: Int
        package var reason: String
    }

    private enum Place {
        /// At the start of a cell. → plain, quoted
        case start
        /// In a cell without quotes. → start
        case plain
        /// → afterQuote
        case quoted
        /// After a quote that either ends its cell or is doubled. → quoted, closed, start
        case afterQuote
        /// In the spaces after a cell's closing quote. → start
        case closed
    }

    /// Where a byte is within JSON.
    private struct Nesting {
        var depth = 0
        var isInString = false
        var isEscaped = false
        var isInArray = false
        /// Whether the row goes on to its closing brace. Otherwise a line that is cut off spoils no other.
        var spansLines = false
    }

    /// The most lines above a header, and the most columns, which is all that a spreadsheet has.
    private static let most = (titles: 20, columns: 16_384)
    private static let quote = UInt8(ascii: "\"")
    private static let space = UInt8(ascii: " ")

    private let longestRow: Int
    private let keyColumn: String
    /// The start of the file, until it is long enough for ``FileSignatures``.
    private var start: [UInt8]? = []
    private var decoder = TextDecoder()
    /// `nil` for JSON, and until it is found.
    package private(set) var header: Row?
    package private(set) var delimiter: UInt8?
    private var namedDelimiter: UInt8?
    /// The lines above the header, and how many cells of each have content; 0 for a comment.
    private var titles: [(line: Int, filled: Int)] = []
    private var isFenced = false
    /// `nil` unless the file is JSON.
    private var json: Nesting?
    private var skipsSpaces = false
    private var place = Place.start
    private var cell: [UInt8] = []
    private var row = Row(line: 1, cells: [])
    /// The cells of this row, the header and the first row, including those that were left out.
    private var widths = (row: 0, header: 0, first: Int?.none)
    private var rowBytes = 0
    private var isRowBlank = true
    private var line = 1
    private var followsReturn = false

    package init(longestRow: Int, keyColumn: String = "key") {
        self.longestRow = longestRow
        self.keyColumn = keyColumn
    }

    /// The letters and digits of a header in lower case, so that `Body (HTML)` names `bodyHTML`. A header that has
    /// none, such as `#`, is its own name.
    static func name(ofColumn header: String) -> String {
        let name = header.lowercased().filter { $0.isLetter || $0.isNumber }
        return name.isEmpty ? header.filter { !$0.isWhitespace } : name
    }

    /// The index of the column with this very name, or else of the first with a like one.
    static func index(of column: String, among names: [String]) -> Int? {
        let wanted = name(ofColumn: column)
        return wanted.isEmpty ? nil : names.firstIndex(of: column) ?? names.firstIndex { name(ofColumn: $0) == wanted }
    }

    /// Takes the next piece of the file, and adds the rows that it completes. An empty piece ends the file.
    package mutating func read(_ piece: [UInt8], into rows: inout [Row]) throws(Fault) {
        start? += piece
        guard start?.count ?? .max >= FileSignatures.longestBytes || piece.isEmpty else { return }
        if let advice = start.flatMap(FileSignatures.advice) { throw fault(advice) }
        try decode(start.take() ?? piece, into: &rows)
        guard piece.isEmpty else { return }
        guard decoder.text(of: [], isLast: true) != nil else {
            throw fault("the file ends within a character; is it cut off, or not saved as UTF-8?")
        }
        guard place != .quoted else { throw fault("a quote is not closed") }
        guard json?.isInArray != true else { throw fault("the array is not closed; is the file cut off?") }
        try endRow(into: &rows)
        if header == nil, json == nil, !titles.isEmpty { throw noHeader }
    }

    private mutating func decode(_ bytes: [UInt8], into rows: inout [Row]) throws(Fault) {
        if let text = decoder.text(of: bytes, isLast: false) {
            for byte in text.utf8 { try take(byte, into: &rows) }
            return
        }
        guard bytes.count > 1 else { throw fault("it is neither UTF-8 nor UTF-16; save the file as UTF-8") }
        // Read up to the bad byte, so that the error names its line.
        for byte in bytes { try decode([byte], into: &rows) }
    }

    private func fault(_ reason: String) -> Fault { Fault(line: row.line, reason: reason) }

    private var noHeader: Fault {
        let rule = "the first line must be a header with the column \"\(keyColumn.prefix(64))\", or JSON"
        let advice = "separate the names with commas, semicolons or tabs, and name the keys' column with --key"
        return Fault(line: titles.first?.line ?? row.line, reason: "\(rule); \(advice)")
    }

    private mutating func take(_ byte: UInt8, into rows: inout [Row]) throws(Fault) {
        let isBreak = byte == 0x0A || byte == 0x0D
        if byte == 0x0D || (byte == 0x0A && !followsReturn) { line += 1 }
        followsReturn = byte == 0x0D
        // An object whose first line ends with an opening brace is indented.
        if isBreak, json?.depth ?? 0 > 0, cell.last == UInt8(ascii: "{") { json?.spansLines = true }
        if isBreak, place != .quoted, json?.spansLines != true { return try endRow(into: &rows) }
        rowBytes += 1
        guard rowBytes <= longestRow else {
            throw fault("it is longer than \(longestRow) bytes" + (place == .quoted ? "; is a quote not closed?" : ""))
        }
        if isRowBlank, header == nil, json == nil, "{[".utf8.contains(byte) {
            if let title = titles.first(where: { $0.filled > 0 }) {
                throw Fault(line: title.line, reason: "it is no JSON object, and line \(line) is; remove or repair it")
            }
            json = Nesting()
            startRow()
        }
        isRowBlank = isRowBlank && (byte == Self.space || byte == 0x09)
        if json == nil { try takeCSV(byte) } else if takeJSON(byte) { try endRow(into: &rows) }
    }

    /// - Returns: whether the byte ends a row.
    private mutating func takeJSON(_ byte: UInt8) -> Bool {
        guard var at = json else { return false }
        defer { json = at }
        if cell.isEmpty {
            if byte == UInt8(ascii: at.isInArray ? "]" : "[") {
                at.isInArray.toggle()
                return false
            }
            if (at.isInArray ? " \t," : " \t").utf8.contains(byte) { return false }
            at.spansLines = at.isInArray && byte == UInt8(ascii: "{")
        }
        cell.append(byte)
        if at.isInString {
            at.isInString = at.isEscaped || byte != Self.quote
            at.isEscaped = !at.isEscaped && byte == UInt8(ascii: "\\")
            return false
        }
        at.isInString = byte == Self.quote
        at.depth += byte == UInt8(ascii: "{") ? 1 : byte == UInt8(ascii: "}") ? -1 : 0
        return at.spansLines && at.depth == 0
    }

    private mutating func takeCSV(_ byte: UInt8) throws(Fault) {
        if delimiter == nil, place != .quoted, ",;\t".utf8.contains(byte) { delimiter = byte }
        if place == .start, byte == Self.space, header == nil || skipsSpaces {
            skipsSpaces = skipsSpaces || widths.row > 0
            return
        }
        switch (place, byte == Self.quote) {
        case (.quoted, true): place = .afterQuote
        case (.quoted, false): cell.append(byte)
        case (.start, true): place = .quoted
        case (.afterQuote, true):
            cell.append(byte)
            place = .quoted
        case _ where byte == delimiter: endCell()
        case (.afterQuote, _) where byte == Self.space, (.closed, _) where byte == Self.space: place = .closed
        // A title is not written by the rules of CSV.
        case (.afterQuote, false) where header != nil, (.closed, _) where header != nil:
            throw fault("text follows a closing quote; write a quote inside a cell twice")
        default:
            cell.append(byte)
            place = .plain
        }
    }

    private mutating func endCell() {
        let isQuoted = place == .afterQuote || place == .closed
        let index = widths.row
        widths.row += 1
        place = .start
        defer { cell.removeAll(keepingCapacity: true) }
        guard index < header?.cells.count ?? Self.most.columns else {
            if row.fault == nil, cell.contains(where: { $0 != Self.space }) {
                row.fault = "cell \(index + 1) has no header; put text with a delimiter in quotes"
            }
            return
        }
        var text = String(decoding: cell, as: UTF8.self)
        // A cell that is filled up to the width of a padded name is aligned with it.
        if !isQuoted, text.last == " ", let name = header?.cells[index],
            skipsSpaces || (name.last == " " && name.count == text.count)
        {
            while text.last == " " { text.removeLast() }
        }
        row.cells.append(text)
        if isQuoted, row.quoted == nil { row.quoted = [] }
        if isQuoted { row.quoted?.append(index) }
    }

    private mutating func endRow(into rows: inout [Row]) throws(Fault) {
        endCell()
        defer { startRow() }
        let filled = row.cells.count { !$0.allSatisfy(\.isWhitespace) }
        if filled == 0 && row.fault == nil || isFenced && row.cells == ["```"] { return }
        if json == nil, header == nil { return try takeHeader(filled: filled) }
        if header != nil { checkWidth() }
        rows.append(row)
    }

    private mutating func startRow() {
        row = Row(line: line, cells: [])
        widths.row = 0
        rowBytes = 0
        isRowBlank = true
        json = json.map { Nesting(isInArray: $0.isInArray) }
        guard header == nil else { return }
        delimiter = namedDelimiter
        skipsSpaces = false
    }

    /// Takes the row as the header, or skips it as a title.
    private mutating func takeHeader(filled: Int) throws(Fault) {
        guard row.fault == nil else { throw fault("it has more than \(Self.most.columns) columns") }
        let first = row.cells[0]
        // Punctuation does not count in a name, so a comment such as `# key` would pass for the header.
        let isComment = ["sep=", "```", "# ", "//"].contains(where: first.hasPrefix)
        guard
            Self.index(of: keyColumn, among: Array(row.cells.dropFirst(isComment ? 1 : 0))) != nil || first == keyColumn
        else {
            guard titles.count < Self.most.titles else { throw noHeader }
            // Excel may name the delimiter, and a file that was pasted from Markdown has a fence.
            if first == "sep=" || (first.hasPrefix("sep=") && first.utf8.count == 5) {
                namedDelimiter = delimiter ?? first.utf8.last
            }
            isFenced = isFenced || first.hasPrefix("```")
            return titles.append((row.line, isComment ? 0 : filled))
        }
        // Sorting a file moves its header among the rows, and those above it must not be lost.
        if let wide = titles.first(where: { $0.filled >= filled || $0.filled > max(2, filled / 2) }) {
            let why = "it has too many cells for a title, but the header is in line \(row.line); move or remove it"
            throw Fault(line: wide.line, reason: why)
        }
        while row.cells.last?.allSatisfy(\.isWhitespace) == true { row.cells.removeLast() }
        header = row
        widths.header = widths.row
        delimiter = delimiter ?? UInt8(ascii: ",")
    }

    /// A delimiter in a text shifts the cells after it, and if the last one is empty, only their number shows that. So
    /// all rows must have the same number of extra cells, unless they have more than such a shift could explain.
    private mutating func checkWidth() {
        guard widths.row < 2 * widths.header + 1, row.fault == nil else { return }
        let width = max(widths.row, widths.header)
        let first = widths.first ?? width
        widths.first = first
        guard width != first else { return }
        row.fault = "it has \(widths.row) cells, and the first row \(first); put text with a delimiter in quotes"
    }
}
