// SPDX-License-Identifier: Apache-2.0

/// Splits a file of JSON lines or CSV (RFC 4180) into rows, a piece at a time.
///
/// The file may be UTF-8 or UTF-16, with or without a byte-order mark, and with any line endings. It is JSON if it begins
/// with a brace. Otherwise its first comma, semicolon or tab is the delimiter. Rows without content are skipped. If a
/// space follows a delimiter in the header, the file was typed that way, and spaces before all cells are skipped too.
package struct RowReader: Sendable {
    package struct Row: Codable, Equatable, Sendable {
        /// The line of the file on which the row begins.
        package var line: Int
        /// A line of JSON is one cell.
        package var cells: [String]
    }

    package struct Fault: Error, Codable, Equatable, Sendable {
        package var line: Int
        package var reason: String
    }

    private enum Encoding { case utf8, littleEndian, bigEndian }

    private enum Place {
        /// At the start of a cell. → plain, quoted
        case start
        /// In a cell without quotes, or in a line of JSON. → start
        case plain
        /// → afterQuote
        case quoted
        /// After a quote that either ends its cell or is doubled. → quoted, start
        case afterQuote
    }

    private static let quote = UInt8(ascii: "\"")

    private let longestRow: Int
    private var encoding: Encoding?
    /// The start of a byte-order mark, or of a character in UTF-16.
    private var undecoded: [UInt8] = []
    /// `nil` until the first character that is no white space.
    package private(set) var isJSON: Bool?
    private var delimiter: UInt8?
    private var isInHeader = true
    private var skipsSpaces = false
    private var place = Place.start
    private var cell: [UInt8] = []
    private var row = Row(line: 1, cells: [])
    private var rowBytes = 0
    private var line = 1
    private var followsReturn = false

    package init(longestRow: Int) { self.longestRow = longestRow }

    /// Takes the next piece of the file, and adds the rows that it completes. An empty piece ends the file.
    package mutating func read(_ piece: [UInt8], into rows: inout [Row]) throws(Fault) {
        for byte in utf8(of: piece) { try take(byte, into: &rows) }
        guard piece.isEmpty else { return }
        guard undecoded.isEmpty else { throw fault("the file ends within a character") }
        guard place != .quoted else { throw fault("a quote is not closed") }
        try endRow(into: &rows)
    }

    private func fault(_ reason: String) -> Fault { Fault(line: row.line, reason: reason) }

    // MARK: Encodings

    private mutating func utf8(of piece: [UInt8]) -> [UInt8] {
        undecoded += piece
        if encoding == nil {
            guard undecoded.count >= 3 || piece.isEmpty else { return [] }
            let (found, markBytes) = Self.encoding(of: undecoded)
            encoding = found
            undecoded.removeFirst(markBytes)
        }
        if encoding == .utf8 { return exchange(&undecoded, with: []) }
        let high = encoding == .bigEndian ? 0 : 1
        var units = stride(from: 0, to: undecoded.count - 1, by: 2).map { start in
            UInt16(undecoded[start + high]) << 8 | UInt16(undecoded[start + 1 - high])
        }
        if let last = units.last, UTF16.isLeadSurrogate(last) { units.removeLast() }
        undecoded.removeFirst(2 * units.count)
        var bytes: [UInt8] = []
        var iterator = units.makeIterator()
        var decoder = UTF16()
        while true {
            switch decoder.decode(&iterator) {
            case .scalarValue(let scalar): UTF8.encode(scalar) { bytes.append($0) }
            // UTF-8 never has this byte, so the error will name the line.
            case .error: bytes.append(0xFF)
            case .emptyInput: return bytes
            }
        }
    }

    private static func encoding(of start: [UInt8]) -> (Encoding, markBytes: Int) {
        switch (start.first, start.dropFirst().first) {
        case (0xFF, 0xFE): (.littleEndian, 2)
        case (0xFE, 0xFF): (.bigEndian, 2)
        // Without a mark, the zero byte of the first character gives the byte order.
        case (0, .some(1...)): (.bigEndian, 0)
        case (.some(1...), 0): (.littleEndian, 0)
        default: (.utf8, start.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        }
    }

    // MARK: Rows

    private mutating func take(_ byte: UInt8, into rows: inout [Row]) throws(Fault) {
        let isBreak = byte == 0x0A || byte == 0x0D
        if byte == 0x0D || (byte == 0x0A && !followsReturn) { line += 1 }
        followsReturn = byte == 0x0D
        if isBreak, place != .quoted { return try endRow(into: &rows) }
        rowBytes += 1
        guard rowBytes <= longestRow else {
            throw fault("it is longer than \(longestRow) bytes" + (place == .quoted ? "; is a quote not closed?" : ""))
        }
        if isJSON == nil, byte != 0x20, byte != 0x09 {
            guard byte != UInt8(ascii: "[") else { throw fault("this is a JSON array: put each entity on a line") }
            isJSON = byte == UInt8(ascii: "{")
        }
        if isJSON == false { try takeCSV(byte) } else if isJSON == true { cell.append(byte) }
    }

    private mutating func takeCSV(_ byte: UInt8) throws(Fault) {
        if delimiter == nil, place != .quoted, ",;\t".utf8.contains(byte) { delimiter = byte }
        if place == .start, byte == 0x20, isInHeader || skipsSpaces {
            skipsSpaces = true
            return
        }
        switch (place, byte == Self.quote) {
        case (.quoted, true): place = .afterQuote
        case (.quoted, false): cell.append(byte)
        case (.start, true): place = .quoted
        case (.afterQuote, true):
            cell.append(byte)
            place = .quoted
        case _ where byte == delimiter: try endCell()
        case (.afterQuote, false): throw fault("text follows a closing quote; write a quote inside a cell twice")
        case (.start, false), (.plain, _):
            cell.append(byte)
            place = .plain
        }
    }

    private mutating func endCell() throws(Fault) {
        guard let text = String(validating: cell, as: UTF8.self) else {
            throw fault("it is neither UTF-8 nor UTF-16; save the file as UTF-8")
        }
        row.cells.append(text)
        cell.removeAll(keepingCapacity: true)
        place = .start
    }

    private mutating func endRow(into rows: inout [Row]) throws(Fault) {
        try endCell()
        // Excel may name the delimiter in a line before the header.
        let namesDelimiter = row.line == 1 && row.cells == ["sep=", ""]
        if !namesDelimiter, row.cells.contains(where: { !$0.allSatisfy(\.isWhitespace) }) {
            rows.append(row)
            isInHeader = false
            if delimiter == nil { delimiter = UInt8(ascii: ",") }
        }
        row = Row(line: line, cells: [])
        rowBytes = 0
    }
}
