// SPDX-License-Identifier: Apache-2.0

internal import Foundation
package import ProcessHub

/// Compares generated files with those in a folder, and writes them. It deletes nothing, and replaces a file only if
/// that begins with the same line as the new one. The generator makes that line a notice of its own.
package struct GeneratedFolder {
    private enum Condition { case missing, current, outdated, foreign }

    private let path: String
    private let files: [(name: String, bytes: [UInt8])]

    package init(_ path: String, files: [String: String]) {
        self.path = path
        self.files = files.sorted { $0.key < $1.key }.map { ($0.key, Self.normalized($0.value)) }
    }

    package func staleFiles() throws(SchemaFault) -> [String] {
        try conditions().filter { $0.condition != .current }.map(\.name)
    }

    /// Writes the stale files. If one of them is somebody else's, it writes none.
    package func write() throws(SchemaFault) {
        let conditions = try conditions()
        let foreign = conditions.filter { $0.condition == .foreign }.map(\.name).joined(separator: ", ")
        guard foreign.isEmpty else {
            let advice = "Move them, or name another folder"
            throw SchemaFault("\(path.escaped) has files that this command did not write: \(foreign). \(advice)")
        }
        do {
            try FileManager.default.createDirectory(at: URL(filePath: path), withIntermediateDirectories: true)
            for (file, found) in zip(files, conditions) where found.condition != .current {
                try Data(file.bytes).write(to: url(of: file.name), options: .atomic)
            }
        } catch {
            throw SchemaFault("the folder \(path.escaped) cannot be written: \(error.localizedDescription)")
        }
    }

    private func url(of name: String) -> URL { URL(filePath: "\(path)/\(name)") }

    private func conditions() throws(SchemaFault) -> [(name: String, condition: Condition)] {
        do { return try files.map { ($0.name, try condition(of: $0.name, wanted: $0.bytes)) } } catch {
            throw SchemaFault("a file in \(path.escaped) cannot be read: \(error.localizedDescription)")
        }
    }

    private func condition(of name: String, wanted: [UInt8]) throws -> Condition {
        // The attributes are those of a link itself, so a link counts as somebody else's.
        guard let attributes = try? FileManager.default.attributesOfItem(atPath: url(of: name).path) else {
            return .missing
        }
        guard attributes[.type] as? FileAttributeType == .typeRegular else { return .foreign }
        let found = Self.normalized(TextDecoder.text(of: try Data(contentsOf: url(of: name))) ?? "")
        if found == wanted { return .current }
        return found.starts(with: wanted.prefix { $0 != UInt8(ascii: "\n") }) ? .outdated : .foreign
    }

    /// Removes the carriage returns that an editor or git may have added.
    private static func normalized(_ text: String) -> [UInt8] { text.utf8.filter { $0 != UInt8(ascii: "\r") } }
}
