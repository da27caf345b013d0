// SPDX-License-Identifier: Apache-2.0

package import HubCore

// The wire format of ``TransactionStep``, the argument of the call that takes a transaction from one entity to the
// next. Its *parts* are the calls that the remaining entities must run. Its *rows* are the states that the earlier
// entities will have if the transaction commits.
//
// If the transaction has a lead, an empty list of parts comes before the real one. Releases before 1.5 refuse that,
// so they never run a lead's method as an ordinary part.
extension TransactionStep {
    package func encoded() throws(WireFault) -> [UInt8] {
        var writer = ByteWriter(capacity: rows.reduce(256) { $0 + $1.value.count + 128 })
        writer.varint(UInt64(clamping: time.wholeNanoseconds))
        writer.u8((isRepeat ? 1 : 0) | (isLed ? 2 : 0))
        if isLed { writer.u8(0) }
        writer.varint(UInt64(parts.count))
        for part in parts { try writer.fields { fields throws(WireFault) in try fields.part(part) } }
        writer.varint(UInt64(rows.count))
        for row in rows { try writer.fields { fields throws(WireFault) in try fields.row(row) } }
        if born != 0 || failures != 0 {
            writer.u64(UInt64(bitPattern: born))
            writer.u8(UInt8(clamping: failures))
        }
        return writer.bytes
    }

    package init(decoding bytes: [UInt8]) throws {
        self = try bytes.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            let time = Duration.nanoseconds(Int64(clamping: try reader.varint()))
            let flags = try reader.u8()
            let isLed = flags & 2 != 0
            if isLed { _ = try reader.u8() }
            var parts: [Part] = []
            for _ in 0..<(try reader.count(limit: Limits.transactionEntities)) { parts.append(try reader.part()) }
            var step = TransactionStep(parts)
            step.time = time
            step.isRepeat = flags & 1 != 0
            step.isLed = isLed
            for _ in 0..<(try reader.count(limit: Limits.transactionEntities)) { step.rows.append(try reader.row()) }
            if !reader.isAtEnd {
                step.born = WallTime(bitPattern: try reader.u64())
                step.failures = Int(try reader.u8())
            }
            let ids = step.rows.map(\.child) + parts.map(\.child)
            let sorted = ids.dropFirst(isLed ? 1 : 0)
            guard !parts.isEmpty, zip(sorted, sorted.dropFirst()).allSatisfy({ $0 < $1 }),
                !isLed || !sorted.contains(ids[0]), !step.isForLead || parts.count == 1
            else { throw reader.fault(.invalidField) }
            return step
        }
    }
}

extension ByteWriter {
    fileprivate mutating func part(_ part: TransactionStep.Part) throws(WireFault) {
        try name(part.child)
        try name(part.kind)
        varint(UInt64(part.calls.count))
        for call in part.calls {
            try name(call.method)
            prefixed(call.arguments)
        }
        u8(part.start == nil ? 0 : 1)
        if let start = part.start { try specification(start) }
    }

    fileprivate mutating func row(_ row: TransactionRow) throws(WireFault) {
        try name(row.child)
        prefixed(row.version)
        prefixed(row.value)
        u8(row.due == nil ? 0 : 1)
        if let due = row.due { varint(due) }
        u8(row.fields == nil ? 0 : 1)
        if let fields = row.fields { for bytes in [fields.layout, fields.entries, fields.json] { prefixed(bytes) } }
        let isPart = row.ownBytes > row.value.count
        if isPart || !row.history.isEmpty { historyRecords(row.history) }
        if isPart { varint(UInt64(row.ownBytes)) }
    }
}

extension ByteReader {
    fileprivate mutating func part() throws(WireFault) -> TransactionStep.Part {
        var fields = try fields()
        let child: ChildID = try fields.name()
        let kind: ProcessKind = try fields.name()
        var calls: [SavedCall] = []
        for _ in 0..<(try fields.count(limit: Limits.transactionCalls)) {
            calls.append(SavedCall(try fields.name(), Array(try fields.prefixed())))
        }
        let start = try fields.u8() == 0 ? nil : try fields.specification()
        return TransactionStep.Part(child, kind: kind, start: start, calls: calls)
    }

    fileprivate mutating func row() throws(WireFault) -> TransactionRow {
        var fields = try fields()
        var row = TransactionRow(
            try fields.name(), version: Array(try fields.prefixed(limit: 32)), value: Array(try fields.prefixed()))
        if try fields.u8() != 0 { row.due = try fields.varint() }
        if try fields.u8() != 0 {
            row.fields = FieldRow(
                layout: Array(try fields.prefixed()), entries: Array(try fields.prefixed()),
                json: Array(try fields.prefixed()))
        }
        if !fields.isAtEnd { row.history = try fields.historyRecords() }
        if !fields.isAtEnd { row.ownBytes = min(try fields.number(), Limits.stateBytes) }
        return row
    }
}

extension FramedStateWriter {
    /// The writer that makes a transaction's row: a copy of this one, as the running call would leave it.
    ///
    /// - Parameters:
    ///   - stops: whether the call has asked for the process's stop.
    ///   - key: the call's idempotency key.
    ///   - reply: what a repeat with that key gets.
    /// - Throws: ``HubError`` if the system state has no room for the draft.
    package func committing(_ draft: SchedulerDraft, stops: Bool, key: Once?, reply: StoredReply, at wall: WallTime)
        throws(HubError) -> FramedStateWriter
    {
        var writer = self
        var draft = draft
        try draft.apply(to: &writer.scheduler)
        if stops { writer.scheduler.saveStopRequest() }
        if let key { writer.scheduler.finish(key, keeping: reply, at: wall) }
        // Do not compact the journal, because the row would then have to carry all of it.
        writer.keptUntil = .distantFuture
        writer.makesRow = true
        return writer
    }
}
