// SPDX-License-Identifier: Apache-2.0

/// Reads the bytes as the file of an import. The rows must not depend on the size of the pieces.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzRows(_ start: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let bytes = Array(UnsafeBufferPointer(start: start, count: count))
    let whole = read(bytes, inPiecesOf: count + 1)
    for size in [1, 7] { precondition(read(bytes, inPiecesOf: size) == whole, "the pieces have changed the rows") }
    let lines = whole.rows.map(\.line)
    precondition(zip(lines, lines.dropFirst()).allSatisfy { $0 < $1 }, "the lines are out of order")
    return 0
}

private func read(_ bytes: [UInt8], inPiecesOf size: Int) -> (rows: [RowReader.Row], fault: RowReader.Fault?) {
    var reader = RowReader(longestRow: 256)
    var rows: [RowReader.Row] = []
    do {
        for start in stride(from: 0, to: bytes.count, by: size) {
            try reader.read(Array(bytes[start...].prefix(size)), into: &rows)
        }
        try reader.read([], into: &rows)
    } catch {
        return (rows, error)
    }
    return (rows, nil)
}
