// SPDX-License-Identifier: Apache-2.0

/// Buffers appends to a file to reduce system calls.
struct FileAppender: Sendable {
    let file: StoreFile
    /// How many bytes have been written to the file. `waiting` has the buffered ones that follow.
    private var passedOn = 0
    private var waiting: [UInt8] = []

    private static let chunkBytes = 1 << 20

    init(_ file: StoreFile) { self.file = file }

    var end: Int { passedOn + waiting.count }

    mutating func append(_ bytes: [UInt8]) throws {
        if bytes.count >= Self.chunkBytes {
            try passOn()
            try file.write(bytes, at: passedOn)
            passedOn += bytes.count
        } else {
            waiting += bytes
            if waiting.count >= Self.chunkBytes { try passOn() }
        }
    }

    /// Appends a record, padded with zeros to a multiple of eight bytes.
    mutating func append(head: [UInt8], value: [UInt8]) throws {
        try append(head)
        try append(value)
        waiting += repeatElement(0, count: value.count.filledUp - value.count)
    }

    private mutating func passOn() throws {
        try file.write(waiting, at: passedOn)
        passedOn += waiting.count
        waiting.removeAll(keepingCapacity: waiting.count < 2 * Self.chunkBytes)
    }

    /// Returns once all appended bytes are on disk.
    mutating func flush() throws {
        try passOn()
        try file.flush()
    }
}

/// The append-only file to which a `DirectoryStore` writes new records, like a write-ahead log.
///
/// A busy journal is extended with zeros ahead of its records. A flush that does not change the file's size needs no
/// commit of the file system's own journal, and takes half as long.
struct Journal: Sendable {
    private var appender: FileAppender
    private(set) var flushed = 0
    private var flushes = 0
    private var zeroed = 0

    private static let busyFlushes = 100
    private static let zeros = [UInt8](repeating: 0, count: 256 << 10)

    var file: StoreFile { appender.file }

    var isBusy: Bool { flushes > Self.busyFlushes }

    init(_ file: StoreFile, isBusy: Bool) throws {
        appender = FileAppender(file)
        if isBusy { flushes = Self.busyFlushes }
        try appender.append(FileHeader.bytes)
    }

    /// Appends a record, and returns its location. It is durable only after `flush`.
    mutating func append(_ record: StoredRecord, key: RecordKey, seconds: UInt32, links: GroupLinks) throws
        -> RecordPlace
    {
        let head = RecordHead.bytes(for: record, key: key, seconds: seconds, flushed: flushed, links: links)
        let place = RecordPlace(
            file: file, offset: appender.end, headCount: head.count, valueCount: record.value.count)
        try appender.append(head: head, value: record.value)
        return place
    }

    mutating func flush() throws {
        flushes += 1
        // Preallocate if the journal is busy, has used up its zeros, and this flush is small.
        if isBusy, appender.end > zeroed, appender.end - flushed < Self.zeros.count / 8 {
            try? file.write(Self.zeros, at: appender.end)  // The records may still fit on a full disk.
            zeroed = appender.end + Self.zeros.count
        }
        try appender.flush()
        flushed = appender.end
    }

    /// Discards unflushed data. After an I/O error the file's tail is unknown, so it must not be appended to again.
    func giveUp() {
        if flushed == 0 { file.retire() } else { file.cut(to: flushed) }
    }
}
