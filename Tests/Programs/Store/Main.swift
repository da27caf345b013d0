// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import HubStores

/// Writes to a store, for the tests that kill it in the middle, or let its disk fill up.
///
/// By hand, `store-program DIRECTORY load 1000000` tells how long so many states take to write and to read, and in how
/// much memory. `store-program DIRECTORY carts 1000000` tells the memory of a hub in which so many sleep.
@main
struct StoreProgram {
    static func main() async throws {
        let (path, role) = (CommandLine.arguments[1], CommandLine.arguments[2])
        // Merged often, so that this too is under way when the end comes.
        var limits = RecordFiles.Limits()
        limits.records = 30
        switch role {
        case "fill": try await fill(DirectoryStore(path, limits: limits))
        case "check": try await DirectoryStore(path).check()
        case "load": try await load(DirectoryStore(path), records: Int(CommandLine.arguments[3]) ?? 1_000_000)
        case "carts": try await Carts(store: .directory(path), count: Int(CommandLine.arguments[3]) ?? 1_000_000).run()
        default: try await writeForEver(to: DirectoryStore(path, limits: limits), run: UInt8(role) ?? 0)
        }
    }

    /// A line for each record that was written: its child, and the second byte of its version.
    private static func writeForEver(to store: DirectoryStore, run: UInt8) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for writer in 0..<4 {
                group.addTask {
                    for round in 1...UInt8.max {
                        for child in 0..<20 {
                            let name = "\(writer)-\(child)"
                            let refused = try await store.write([record(ChildID(name), [run, round], bytes: 100)])
                            if !refused.isEmpty { fatalError("\(name) was refused") }
                            say("\(name) \(round)")
                        }
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// Goes on writing while files may not grow, as on a full disk, and when they may again; then reads what was kept.
    private static func fill(_ store: DirectoryStore) async throws {
        signal(SIGXFSZ, SIG_IGN)
        var limit = rlimit()
        getrlimit(fileSizes, &limit)
        var (kept, faults): ([StoredRecord], Int) = ([], 0)
        for number in 0..<100 {
            limit.rlim_cur = (40..<60).contains(number) ? 0 : limit.rlim_max
            setrlimit(fileSizes, &limit)
            let record = record("\(number)", [1], bytes: 1_000)
            do {
                _ = try await store.write([record])
                kept.append(record)
            } catch let fault as DirectoryStoreError {
                guard fault.systemCode == EFBIG, fault.path.hasPrefix(CommandLine.arguments[1]) else { throw fault }
                faults += 1
            }
        }
        let read = try await store.read(kept.map(\.key))
        say("\(faults) \(kept.count) \(read == kept)")
    }

    /// States of 300 bytes: first written, a hundred at a time by eight tasks, then again one at a time, then read.
    private static func load(_ store: DirectoryStore, records count: Int) async throws {
        let clock = ContinuousClock()
        func measure(_ what: String, _ calls: Int, _ body: @escaping @Sendable (Int) async throws -> Void) async throws
        {
            let time = try await clock.measure {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for task in 0..<8 {
                        group.addTask { for call in stride(from: task, to: calls, by: 8) { try await body(call) } }
                    }
                    try await group.waitForAll()
                }
            }
            say("\(what): \(calls) calls in \(time), \(time / max(1, calls)) each, \(memory) KiB in memory")
        }
        try await measure("first read", 1) { _ in _ = try await store.read([record("0", [1], bytes: 1).key]) }
        if count == 0 { return }
        try await measure("written by hundreds", count / 100) { call in
            _ = try await store.write((0..<100).map { record("\(call * 100 + $0)", [1], bytes: 300) })
        }
        try await measure("written alone", 20_000) { call in
            _ = try await store.write([record("\(call * 7_919 % count)", [2], bytes: 300)])
        }
        try await measure("read", 20_000) { call in
            let found = try await store.read([record("\(call * 104_729 % count)", [], bytes: 0).key])
            if found.count != 1 { fatalError("\(call)") }
        }
    }

    /// In KiB, on Linux.
    static var memory: Int {
        #if os(Linux)
            let pages = (try? String(contentsOfFile: "/proc/self/statm", encoding: .utf8))?.split(separator: " ")[1]
            return (pages.flatMap { Int($0) } ?? 0) * 4
        #else
            return 0
        #endif
    }

    #if canImport(Glibc)
        private static let fileSizes = __rlimit_resource_t(RLIMIT_FSIZE.rawValue)
    #else
        private static let fileSizes = RLIMIT_FSIZE
    #endif

    private static func record(_ child: ChildID, _ version: [UInt8], bytes: Int) -> StoredRecord {
        StoredRecord(
            key: .init(hub: "h", part: .state, child: child), version: version,
            value: Array(repeating: 7, count: bytes))
    }

    /// In one piece, and at once: what was said before the end counts.
    static func say(_ line: String) {
        let bytes = Array("\(line)\n".utf8)
        _ = write(1, bytes, bytes.count)
    }
}
