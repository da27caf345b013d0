// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

/// `.ci/run` does not repeat some test targets while their inputs stay the same. So they must have no other inputs.
@Suite("Deterministic targets", .computing)
struct DeterministicTargetTests {
    private let files: [Repository.File]

    init() throws {
        let names = try #require(Repository.text(of: ".ci/run").firstMatch(of: #/\ndeterministic="([\w ]+)"/#))
        files = Repository.swiftFiles(in: names.output.1.split(separator: " ").map { "Tests/\($0)" })
        try #require(files.count > 100)
    }

    @Test("they start no thread, task or program, and read no clock")
    func noConcurrency() {
        let words = [
            "Thread {", "Thread(", "Thread.", "Task {", "Task(", "Task.detached", "Task.sleep", "TaskGroup",
            "async let ", "DispatchQueue", "ContinuousClock", "SuspendingClock", " Date()", "Date.now", "(.live",
            ", .live", "eventually(", "RunningProgram", "BuiltProgram", "socket(", "URLSession",
        ]
        for file in files {
            let used = words.filter(file.text.contains)
            #expect(used.isEmpty, "\(file.path): move this test to another target")
        }
    }

    @Test("they read only the folder Simulation and the promises")
    func noOtherFiles() {
        let words = ["#filePath", "FileManager", "FileHandle", "contentsOfFile", "URL(", "\"../"]
        for file in files where !file.path.hasSuffix("/SimulationFiles.swift") {
            let text = file.text.replacingOccurrences(of: "../PROMISES.md", with: "")
            let used = words.filter(text.contains)
            #expect(used.isEmpty, "\(file.path): move this test to another target")
        }
    }
}
