// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// The name of a Swift type in TypeScript, and the quoting of all other names.
///
/// A nested type keeps its dots, as in `Cart.Item`. Generic arguments are joined to the name, as in `Page_Note`. A
/// reserved word gets an underscore.
struct TypeScriptName: Hashable {
    private static let reserved = Set(
        """
        abstract any arguments as asserts await bigint boolean break case catch class const continue debugger declare \
        default delete do else enum eval export extends false finally for function global globalThis if implements \
        import in infer instanceof interface intrinsic is keyof let module namespace never new null number object \
        package private protected public readonly return static string super switch symbol this throw true try type \
        typeof undefined unique unknown var void while with yield HubAPI Swift
        """.split(separator: " ").map(String.init) + TypeScriptClient.exports)

    /// The outer types, and then the type itself.
    private var parts: [String]

    init(_ swiftName: String) {
        var depth = 0
        let parts = swiftName.unicodeScalars.split(omittingEmptySubsequences: false) { scalar in
            depth += scalar == "<" ? 1 : scalar == ">" ? -1 : 0
            return scalar == "." && depth == 0
        }
        self.parts = parts.map(Self.identifier)
    }

    var text: String { parts.joined(separator: ".") }

    func appending(_ suffix: String) -> Self {
        var name = self
        name.parts[parts.count - 1] += suffix
        return name
    }

    /// A nested type is declared outside its namespace, because the names in there would hide those of other types.
    func declaration(as body: String) -> String {
        let flat = parts.joined(separator: "$")
        let declaration = "export type \(flat) = \(body);"
        guard parts.count > 1, let last = parts.last else { return declaration }
        let namespace = parts.dropLast().joined(separator: ".")
        return "\(declaration)\nexport namespace \(namespace) { export type \(last) = \(flat); }"
    }

    /// A property's name, in quotes if it needs them.
    static func key(_ name: String) -> String {
        name.unicodeScalars.allSatisfy(isPlain) && name.first?.isNumber == false ? name : literal(name)
    }

    static func literal(_ text: String) -> String {
        let escaped = text.utf16.map { unit in
            if let scalar = Unicode.Scalar(unit), scalar != "\"", scalar != "\\",
                (" "..."~").contains(scalar) || isPlain(scalar)
            {
                return String(scalar)
            }
            return "\\u" + String(unit, radix: 16, digits: 4)
        }
        return "\"\(escaped.joined())\""
    }

    private static func identifier(_ text: Substring.UnicodeScalarView) -> String {
        let words = text.split { $0.isASCII && !isPlain($0) }.map { word in
            word.map { isPlain($0) ? String($0) : "u" + String($0.value, radix: 16) }.joined()
        }
        let name = words.joined(separator: "_")
        return name.first?.isNumber != false ? "_\(name)" : reserved.contains(name) ? "\(name)_" : name
    }

    /// Whether an identifier may have it under any `target` of tsc. The oldest knows the letters of Unicode 2.
    private static func isPlain(_ scalar: Unicode.Scalar) -> Bool {
        let isLetter = [.lowercaseLetter, .uppercaseLetter, .otherLetter].contains(scalar.properties.generalCategory)
        return isLetter && scalar.properties.age?.major ?? .max <= 2 || scalar == "_" || ("0"..."9").contains(scalar)
    }
}
