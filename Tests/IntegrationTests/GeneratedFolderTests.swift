// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCommand
import ProcessHub
import Testing

@Suite("A generated folder")
final class GeneratedFolderTests {
    private let root = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
    private var path: String { "\(root)/web/hub" }
    private var folder: GeneratedFolder {
        GeneratedFolder(path, files: ["a.js": "// ours\na\n", "b.js": "// ours\nb\n"])
    }

    deinit { try? FileManager.default.removeItem(atPath: root) }

    private func put(_ text: String, into name: String) throws {
        try Data(text.utf8).write(to: URL(filePath: "\(path)/\(name)"))
    }

    private func text(of name: String) throws -> String {
        try String(contentsOfFile: "\(path)/\(name)", encoding: .utf8)
    }

    @Test("missing and changed files are stale until they are written, and other files stay")
    func renews() throws {
        #expect(try folder.staleFiles() == ["a.js", "b.js"])
        #expect(!FileManager.default.fileExists(atPath: root))
        try folder.write()
        try put("// ours\nold\n", into: "b.js")
        try put("mine", into: "c.js")
        #expect(try folder.staleFiles() == ["b.js"])
        try folder.write()
        #expect(try [text(of: "b.js"), text(of: "c.js")] == ["// ours\nb\n", "mine"])
    }

    @Test("a byte order mark and carriage returns make no file stale")
    func lineEnds() throws {
        try folder.write()
        try put("\u{FEFF}// ours\r\na\r\n", into: "a.js")
        #expect(try folder.staleFiles().isEmpty)
    }

    @Test("nothing is written if a file or a link is somebody else's", arguments: [false, true])
    func foreign(isLink: Bool) throws {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        let mine = isLink ? "// ours\nmine\n" : "mine"
        try put(mine, into: isLink ? "c.js" : "b.js")
        if isLink { try FileManager.default.createSymbolicLink(atPath: "\(path)/b.js", withDestinationPath: "c.js") }
        let fault = #expect(throws: SchemaFault.self) { try self.folder.write() }
        #expect(fault?.description.contains("did not write: b.js.") == true)
        #expect(try text(of: "b.js") == mine)
        #expect(try folder.staleFiles() == ["a.js", "b.js"])
    }
}
