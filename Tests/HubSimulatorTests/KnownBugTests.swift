// SPDX-License-Identifier: Apache-2.0

import Foundation
import Testing

@Suite("KnownBug")
struct KnownBugTests {
    @Test("the list of known bugs names every test and scenario that is expected to fail, and no other")
    func list() throws {
        let section = try SimulationFiles.text(of: "README.md").split(separator: "\n")
            .drop { $0 != "## Known bugs" }.dropFirst().prefix { !$0.hasPrefix("## ") }
        let listed = section.filter { $0.hasPrefix("|") }
            .flatMap { $0.matches(of: #/`([\w-]+\.(?:swift|txt))`/#).map { String($0.output.1) } }
        let scenarios = SimulationFiles.names(in: "KnownBugs")
        #expect(listed.sorted() == (scenarios + (try Self.testsThatMustFail())).sorted())
    }

    /// The name of a file for each of its known issues.
    private static func testsThatMustFail() throws -> [String] {
        let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .resolvingSymlinksInPath()
        let paths = try FileManager.default.subpathsOfDirectory(atPath: tests.path).filter { $0.hasSuffix(".swift") }
        return try paths.flatMap { path in
            let file = tests.appending(path: path)
            let parts = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "withKnown" + "Issue")
            return repeatElement(file.lastPathComponent, count: parts.count - 1)
        }
    }
}
