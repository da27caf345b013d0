// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

// The loop of an import, for a hub and for `phub` alike. See `BulkSteps.swift`.
extension Bulk {
    /// Imports a file. A dry run goes on after a bad line, and any other stops there.
    ///
    /// - Parameter path: `nil` for standard input.
    package static func importFile(
        _ path: String?, _ options: ImportOptions, isDryRun: Bool, isolation: isolated (any Actor)? = #isolation,
        progress: (ImportProgress) -> Void, step: (ImportBatch) async throws -> ImportAnswer
    ) async throws -> ImportProgress {
        let source = try path.map(BulkFile.init(reading:)) ?? BulkFile(.standardInput, name: "standard input")
        var file = ImportFile(source, options)
        var done = ImportProgress()
        var faults: [RowReader.Fault] = []
        var faultCount = 0
        var result = BulkResult()
        while faults.isEmpty || isDryRun, var (batch, found) = try await file.nextBatch() {
            if !found.isEmpty, !isDryRun { batch.checkedRows = [] }
            let answer = try await step(batch)
            guard answer.isChecked == true else {
                let why =
                    "this node runs a ProcessHub before 2.0, whose import misreads some values; choose another with --via"
                throw HubError(.unknownMethod, why, outcome: done.created == 0 ? .notExecuted : .unknown)
            }
            found += answer.faults
            faultCount += found.count
            faults = Array((faults + found.sorted { $0.line < $1.line }).prefix(BulkLimits.namedFaults))
            if found.contains(where: { $0.line == batch.header?.line }) { break }
            guard found.isEmpty else { continue }
            done.checked += batch.rows.count
            done.created += answer.created
            var page = BulkPage(count: answer.created)
            page.failures = answer.failures
            result.add(page)
            if !isDryRun { done.existing = done.checked - done.created - result.failureCount }
            progress(done)
        }
        if faults.isEmpty {
            try result.check("created", outcome: .unknown)
            return done
        }
        var lines = faults.map { "\(file.name), line \($0.line): \($0.reason)".escaped }
        if faultCount > faults.count { lines.append("and \(faultCount - faults.count) more bad lines") }
        let outcome: Outcome = done.created == 0 ? .notExecuted : .unknown
        throw HubError(.undecodableArguments, lines.joined(separator: "\n"), outcome: outcome)
    }
}

private struct ImportFile {
    private let file: BulkFile
    private let options: ImportOptions
    private var reader: RowReader
    private var rows: [RowReader.Row] = []
    /// The fault that has ended the reading, until a batch has reported it.
    private var fault: RowReader.Fault?
    private var isRead = false
    private var isOver = false
    /// The hashes of all keys so far. Nothing else grows with the file.
    private var keys: Set<UInt64> = []
    private let seed = UInt64.random(in: 0 ... .max)

    init(_ file: BulkFile, _ options: ImportOptions) {
        self.file = file
        self.options = options
        reader = RowReader(longestRow: BulkLimits.lineBytes, keyColumn: options.keyHeader)
    }

    var name: String { file.name }

    /// The next rows, and the faults that show without the entity's type; `nil` after the last batch.
    mutating func nextBatch() async throws -> (ImportBatch, [RowReader.Fault])? {
        if isOver { return nil }
        var bytes = 0
        while !isRead, rows.count < BulkLimits.batch.lines, bytes < BulkLimits.batch.bytes || rows.isEmpty {
            let piece = try await file.read()
            bytes += piece.count
            do throws(RowReader.Fault) { try reader.read(piece, into: &rows) } catch { fault = error }
            isRead = piece.isEmpty || fault != nil
        }
        let taken = rows.prefix(BulkLimits.batch.lines)
        rows = Array(rows.dropFirst(taken.count))
        isOver = isRead && rows.isEmpty
        var faults = taken.compactMap { row in row.fault.map { RowReader.Fault(line: row.line, reason: $0) } }
        if isOver, let fault { faults.append(fault) }
        let batch = ImportBatch(
            header: reader.header, delimiter: reader.delimiter.map { String(Unicode.Scalar($0)) }, options: options,
            checkedRows: taken.filter { $0.fault == nil })
        return (batch, faults + repeatedKeys(in: batch))
    }

    /// Passes over a row without a key, which the node will report.
    private mutating func repeatedKeys(in batch: ImportBatch) -> [RowReader.Fault] {
        let column = batch.header.flatMap { RowReader.index(of: options.keyHeader, among: $0.cells) }
        return batch.rows.compactMap { row in
            var key = column.flatMap { row.cells.dropFirst($0).first }
            if column == nil, case .object(let parts)? = try? StateJSON(parsing: row.cells[0].utf8) {
                key = StateJSON.key(in: parts, column: options.keyHeader)
            }
            guard let key = key.map({ options.spelled(key: $0) }), !key.isEmpty,
                !keys.insert(XXHash64.hash(key, seed: seed)).inserted
            else { return nil }
            let why = "\(options.keyHeader): an earlier line has \"\(key.capped(bytes: 64))\" too"
            return RowReader.Fault(line: row.line, reason: why)
        }
    }
}
