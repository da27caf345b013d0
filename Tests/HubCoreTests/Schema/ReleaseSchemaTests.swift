// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("ReleaseSchema")
struct ReleaseSchemaTests {
    /// Every later release must read this text.
    private static let first = """
        ProcessHub schema 1

        entity Cart
          state: Cart.State
          stateVersion = 2
          change: Step
          changeVersion = 1
          dropped lines.*.fax
          renamed name = title
          history = 60
          expiry = 3600
          event: Array<Size>
          error Full: Full
          method add(_:to:): "Page<Int>", Process<Cart> -> Optional<Int>
          method size() -> Level

        process Größe
          arguments: Money
          method generic(_:)

        activity Mail
          input: Full
          output: Void

        job "nightly report"
          times = "every 5 ns"

        command hub/cart.add
          input: Nothing
          output: Dictionary<String, Zone>
          refusal: Never

        growing Cart.State
          optional "a \\u{22}b\\u{22}\\u{a}": Date
          required lines: KeyValuePairs<UUID, Name>

        struct Full

        enum Level
          number "-1" = low

        unknown Money
          stored cents = Int

        alias Name
          value: String

        struct "Page<Int>"

        enum Size
          string l = large
          string small

        enum Step
          case none
          case some: Full

        standard Zone

        end

        """

    private func fault(_ bytes: [UInt8]) -> String {
        do { return "read \(try ReleaseSchema(file: bytes).declarations.count)" } catch { return "\(error)" }
    }

    @Test("the first version is read, and written as it was")
    func firstVersion() throws {
        let schema = try ReleaseSchema(file: Array(Self.first.utf8))
        #expect(schema.text == Self.first)
        #expect(schema.types["Cart.State"]?.entries.first?.name == "a \"b\"\n")
        #expect(schema.declarations.first?[.method]?.shapes == [.named("Page<Int>"), .process("Cart")])
    }

    @Test("the third version, of release 2.0, is read and written as it was")
    func thirdVersion() throws {
        let text = """
            ProcessHub schema 3

            settings hub
              setting partition = default

            entity Cart
              state: Cart.State
              stateVersion = 1
              initial lines = empty
              initial owner = nil

            struct Cart.State
              required lines: Array<Int>
              optional owner: String

            end

            """
        #expect(try ReleaseSchema(file: Array(text.utf8)).text == text)
    }

    @Test("encodings, line ends, empty lines and indentation make no difference")
    func forms() throws {
        let clean = try ReleaseSchema(file: Array(Self.first.utf8))
        let texts = [
            Self.first.replacing("\n", with: "\r\n"), Self.first.replacing("\n", with: "\r"),
            "\n \n" + Self.first.replacing("\n", with: " \n\n"), Self.first.replacing("  ", with: "\t"),
            String(Self.first.dropLast()),
        ]
        for text in texts + texts.map({ "\u{FEFF}" + $0 }) {
            let little = text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
            let big = text.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
            for bytes in [Array(text.utf8), little, big] { #expect(try ReleaseSchema(file: bytes) == clean) }
        }
    }

    @Test(
        "a damaged file is refused with the cause",
        arguments: [
            ("schema 1", "schema 4", "version 4"), ("schema 1", "schema 2", "do not fit"),
            ("ProcessHub", "Building", "does not begin with"),
            ("\nend\n", "", "cut off"), ("\nend\n", "\nend\nstruct X", "follows the line"),
            ("struct Full\n", "", "type Full, which is missing"),
            ("struct Full\n", "struct Full\nenum Full\n", "is there twice"),
            ("  case none\n", "  case none\n  case none\n", "has case none twice"),
            ("  state: Cart.State", "<<<<<<< HEAD", "line 4 is damaged: it marks a conflict"),
            ("  state: Cart.State", "  state", "line 4 is damaged: its type"),
            ("  state: Cart.State", "  required a: Int", "does not belong"),
            ("= 60", "= soon", "its value"), ("Array<Size>", "Array<Size, Int>", "wrong arguments"),
            ("Array<Size>", String(repeating: "Array<", count: 102), "too deeply"),
            ("report\"", "report", "not closed"), ("{22}b", "{d800}b", "escape"), ("Zone\n", "Zone ?\n", "end sooner"),
        ])
    func damage(part: String, replacement: String, cause: String) {
        let found = fault(Array(Self.first.replacing(part, with: replacement).utf8))
        #expect(found.contains(cause), "\(found)")
    }

    @Test("bytes that are no schema are refused")
    func foreign() {
        #expect(fault([]) == "it is empty")
        #expect(fault([0x50, 0xFF, 0xC0]).contains("not text"))
        #expect(fault([UInt8](repeating: 0x20, count: Limits.schemaFile.bytes + 1)).contains("more than"))
    }

    @Test("no cut reads as a whole file, and a changed byte is refused or compared")
    func mutations() throws {
        let bytes = Array(Self.first.utf8)
        let clean = try ReleaseSchema(file: bytes)
        var random = SeededGenerator(seed: 1)
        for place in 0..<bytes.count - 1 {
            #expect((try? ReleaseSchema(file: Array(bytes[..<place]))) == nil)
            var changed = bytes
            changed[place] = UInt8.random(in: 0...127, using: &random)
            guard let schema = try? ReleaseSchema(file: changed) else { continue }
            #expect(try ReleaseSchema(file: Array(schema.text.utf8)) == schema)
            #expect(SchemaComparison(from: schema, to: clean).verdict >= .unknown)
        }
    }
}
