// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

@Suite("KnownBug", .computing)
struct KnownBugTests {
    @Test("the list of known bugs names every test and scenario that is expected to fail, and no other")
    func list() throws {
        let section = try Repository.text(of: "PROMISES.md").split(separator: "\n")
            .drop { $0 != "## Known bugs" }.dropFirst().prefix { !$0.hasPrefix("## ") }
        let listed = section.filter { $0.hasPrefix("|") }
            .flatMap { $0.matches(of: #/`([\w-]+\.(?:swift|txt))`/#).map { String($0.output.1) } }
        let scenarios = Repository.files(in: "Simulation/KnownBugs", ending: ".txt")
        let tests = Repository.swiftFiles(in: ["Tests"]).filter { $0.text.contains("withKnown" + "Issue") }
        #expect(Set(listed) == Set(scenarios + tests.map { URL(filePath: $0.path).lastPathComponent }))
    }
}
