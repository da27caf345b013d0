// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import HubStores
internal import TestSupport
internal import Testing

@Suite("A store and its process", .live)
struct StoreProcessTests {
    private let folder = TestFolder()

    private func start(_ role: String) async throws -> RunningProgram {
        try await RunningProgram([BuiltProgram.url(of: "store-program").path, folder.path, role], printing: .apart)
    }

    @Test("every completed write survives when the process is killed")
    func killed() async throws {
        for run in 1...2 as ClosedRange<UInt8> {
            let process = try await start("\(run)")
            try await eventually { process.output.utf8.count > 1_000 * Int(run) || !process.isRunning }
            process.send(SIGKILL)
            try await process.end()
            try expect(process.output, in: run)
        }
    }

    /// The last line about each child is the least that the store has of it.
    private func expect(_ said: String, in run: UInt8) throws {
        var last: [StoredRecord.Key: UInt8] = [:]
        for line in said.split(separator: "\n") {
            let words = line.split(separator: " ")
            let number: UInt8 = try #require(UInt8(words[1]))
            last[.init(hub: "h", part: .state, child: ChildID(String(words[0])))] = number
        }
        let problems = ProblemList()
        let read = try RecordFiles(path: folder.path, problems: problems).read(Array(last.keys))
        #expect(read.count == last.count && last.count > 40)
        for record in read {
            #expect(record.version[0] == run && record.version[1] >= last[record.key] ?? 0)
            #expect(record.value == [UInt8](repeating: 7, count: 100))
        }
        #expect(problems.all.allSatisfy { $0.contains("is truncated") })
    }

    @Test("a second process is told which process has locked the directory")
    func inUse() async throws {
        let process = try await start("1")
        try await eventually { !process.output.isEmpty || !process.isRunning }
        let fault = #expect(throws: DirectoryStoreError.self) { try RecordFiles(path: folder.path) }
        #expect(fault?.description == "\(folder.path): is in use by process \(process.pid)")
        process.destroy()
    }

    @Test("a full disk is reported to each writer and loses nothing, and writes resume when there is room")
    func full() async throws {
        let process = try await start("fill")
        try await process.end()
        #expect(process.output == "20 80 true\n")
    }
}
