// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import HubStores
internal import TestSupport
internal import Testing

@Suite("A store and its process", .live, .timeLimit(.minutes(15)))
struct StoreProcessTests {
    private let folder = TestFolder()
    /// What the process says goes to a file, so that no thread has to wait for it.
    private let output = TestFolder()

    private func start(_ role: String) throws -> Process {
        try output.hold(only: "said", [])
        let process = Process()
        process.executableURL = BuiltProgram.url(of: "store-program")
        process.arguments = [folder.path, role]
        process.standardOutput = try FileHandle(forWritingTo: URL(filePath: "\(output.path)/said"))
        try process.run()
        return process
    }

    private var said: String { get throws { String(decoding: try output.bytes(of: "said"), as: UTF8.self) } }

    private func wait(until isSo: () throws -> Bool) async throws {
        while try !isSo() { try await Task.sleep(for: .milliseconds(5)) }
    }

    private func end(_ process: Process) async throws {
        kill(process.processIdentifier, SIGKILL)
        try await wait { !process.isRunning }
    }

    @Test("every completed write survives when the process is killed")
    func killed() async throws {
        for run in 1...2 as ClosedRange<UInt8> {
            let process = try start("\(run)")
            try await wait { try output.bytes(of: "said").count > 1_000 * Int(run) || !process.isRunning }
            try await end(process)
            try expect(said, in: run)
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
        let process = try start("1")
        try await wait { try !said.isEmpty || !process.isRunning }
        let fault = #expect(throws: DirectoryStoreError.self) { try RecordFiles(path: folder.path) }
        #expect(fault?.description == "\(folder.path): is in use by process \(process.processIdentifier)")
        try await end(process)
    }

    @Test("a full disk is reported to each writer and loses nothing, and writes resume when there is room")
    func full() async throws {
        let process = try start("fill")
        try await wait { !process.isRunning }
        #expect(try said == "20 80 true\n")
    }
}
