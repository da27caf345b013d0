// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import HubStores

/// The first byte selects a journal or a table; the rest is the file's content after its header.
///
/// Checksums are corrected so that the parser is reached. The first byte also selects whether that includes a table's
/// index. For any input the store must open and list children in order. A rewrite must keep the same children, unless a
/// forged index hid some.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzStores(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let input = [UInt8](UnsafeRawBufferPointer(start: start, count: count))
    guard let first = input.first else { return 0 }
    let isTable = first & 1 == 1
    let forgesIndex = first & 3 == 3
    let folder = StoreFolderOfOne(isTable ? "0000000001-0000000002.table" : "0000000001.journal")
    folder.write(Summed(Array(input.dropFirst()), forgesIndex: forgesIndex).bytes)
    do {
        let before = try folder.children(merging: true)
        let after = try folder.children(merging: false)
        precondition(forgesIndex || before == after, "\(before.count) children, then \(after.count)")
    } catch {
        fatalError("\(error)")
    }
    return 0
}

/// A directory with one file, on a RAM disk if available.
struct StoreFolderOfOne {
    private static let path = {
        #if os(Linux)
            let folder = FileManager.default.fileExists(atPath: "/dev/shm") ? "/dev/shm" : NSTemporaryDirectory()
        #else
            let folder = NSTemporaryDirectory()
        #endif
        return "\(folder)/store-fuzz-\(getpid())"
    }()
    private let name: String

    init(_ name: String) { self.name = name }

    func write(_ bytes: [UInt8]) {
        try? FileManager.default.removeItem(atPath: Self.path)
        try? FileManager.default.createDirectory(atPath: Self.path, withIntermediateDirectories: true)
        FileManager.default.createFile(atPath: "\(Self.path)/\(name)", contents: Data(bytes))
    }

    func children(merging: Bool) throws -> [StoredRecord] {
        // With this clock no tombstone is old enough for a merge to drop it.
        let files = try RecordFiles(path: Self.path, seconds: { 0 })
        var all: [StoredRecord] = []
        while true {
            let page = try files.list(.child, of: "shop", after: all.last?.key.child, limit: 7)
            if page.isEmpty { break }
            for record in page {
                precondition(all.last.map { $0.key.child < record.key.child } ?? true)
                all.append(record)
            }
        }
        _ = try files.read(all.map(\.key))
        if merging { try files.merge() }
        return all
    }
}

/// File content with a header and valid checksums.
struct Summed {
    private(set) var bytes: [UInt8]

    init(_ input: [UInt8], forgesIndex: Bool) {
        bytes = Array("hubstore".utf8) + [1, 0, 0, 0, 0, 0, 0, 0]
        bytes += [UInt8](repeating: 0, count: 8)
        sum(0..<16, at: 16)
        bytes += input
        for place in stride(from: 24, to: bytes.count - 40, by: 8) where number(at: place + 8, bytes: 4) == 0x4443_5248
        {
            let names = number(at: place + 12, bytes: 2) + number(at: place + 14, bytes: 1)
            let value = place + 40 + (names + 7) / 8 * 8
            let end = value + number(at: place + 16, bytes: 4)
            guard end <= bytes.count else { continue }
            sum(value..<end, at: place + 32)
            sum((place + 8)..<value, at: place)
        }
        guard forgesIndex, bytes.count >= 56 else { return }
        let footer = bytes.count - 32
        let index = number(at: footer + 8, bytes: 4)
        if index <= footer { sum(index..<footer, at: footer + 24) }
        sum((footer + 8)..<bytes.count, at: footer)
    }

    private func number(at place: Int, bytes count: Int) -> Int {
        (0..<count).reduce(0) { $0 | Int(bytes[place + $1]) << (8 * $1) }
    }

    private mutating func sum(_ range: Range<Int>, at place: Int) {
        let sum = XXHash64.hash(Array(bytes[range]))
        for byte in 0..<8 { bytes[place + byte] = UInt8(truncatingIfNeeded: sum >> (8 * UInt64(byte))) }
    }
}
