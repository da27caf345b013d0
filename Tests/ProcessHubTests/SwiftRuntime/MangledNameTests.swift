// SPDX-License-Identifier: Apache-2.0

import Distributed
import TestSupport
import Testing

@testable import ProcessHub

struct Signature: Codable, Sendable {
    struct Line: Codable, Hashable, Sendable {}
}

struct Wrapping<Value: Codable & Sendable>: Codable, Sendable { var value: Value? }

/// Methods of every form that a distributed one can have.
distributed actor Signatures: HubProcess {
    struct Bad: Error, Codable {}

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func none() {}
    distributed func one(_ n: Int) {}
    distributed func labelled(by n: Int) -> Int { n }
    distributed func mixed(by n: Int, _ m: String, for line: Signature) -> Signature { line }
    distributed func unlabelled(_ n: Int, _ m: String) {}
    distributed func signature(signature: Signature, signature2: Signature) {}
    distributed func made() -> Signature { Signature() }
    distributed func keywords(in place: Int, default: Int = 3) {}
    distributed func `func`(class: Int) {}
    distributed func größe(für ü: Int) -> [Signature] { [] }
    distributed func 名前(_ 名: String, と: String?) {}
    distributed func 🙂(🙃: Int) {}
    distributed var reading: Int { 1 }
    distributed var größter: Signature? { nil }
    distributed func `hello world`(`to you`: Int) {}
    distributed func `1.5 times`(_ n: Int) {}
    distributed func `a.b(c:)`(_ n: Int) {}
    distributed var `some value`: Int { 1 }
    private distributed func secret(a: Int, _ b: Int) {}
    fileprivate distributed var hidden: Int { 1 }
    distributed func generic<T: Codable & Sendable>(a value: T, _ n: Int) -> T { value }
    distributed func collections(_ a: [Int], d: [String: [Signature]], o: Int??, s: Set<Signature.Line>) {}
    distributed func wrapped(_ a: Wrapping<Int>, c: Wrapping<Wrapping<Signature>>) -> Wrapping<Signature.Line> {
        .init()
    }
    distributed func actors(_ other: Signatures, bench: Bench) -> Signatures { other }
    distributed func signaturesLineOfSignatures(signaturesLine: Signature.Line, line: Int, ofLine: Int) {}
    distributed func throwing(_ n: Int) throws(Bad) {}
    distributed func waiting(_ n: Int) async throws -> String { "" }
    // swift-format-ignore: AlwaysUseLowerCamelCase
    distributed func under_scores(_: Int, _c: Int, __: Int) {}
    distributed func `init`(x: Int) {}
    distributed func same(same: Int) {}
    distributed func twice(same: Int, twice: Int, n: Int) {}
    distributed func twelve(
        a: Int, b: Int, c: Int, d: Int, e: Int, f: Int, g: Int, h: Int, i: Int, j: Int, k: Int, l: Signature.Line
    ) {}
}

extension Signatures {
    distributed func extended(_ x: Int, y: Signature) {}
    private distributed func extendedInSecret(z: Int) {}
}

/// A type of another module, extended here.
extension ProcessContext {
    distributed actor Inside: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func place(of process: Int) {}
    }
}

@Suite("Names of methods on the wire")
struct MangledNameTests {
    @Test("names match those that running nodes use, for any method signature")
    func names() throws {
        let names = try MethodNames(of: Signatures.self).functions.map(\.name.rawValue)
        let expected = [
            "none()", "one(_:)", "labelled(by:)", "mixed(by:_:for:)", "unlabelled(_:_:)",
            "signature(signature:signature2:)", "made()", "keywords(in:default:)", "func(class:)", "größe(für:)",
            "名前(_:と:)", "🙂(🙃:)", "reading()", "größter()", "`hello\u{A0}world`(`to\u{A0}you`:)", "5\u{A0}times`(_:)",
            "b(c:)`(_:)", "`some\u{A0}value`()", "secret(a:_:)", "hidden()", "generic(a:_:)", "collections(_:d:o:s:)",
            "wrapped(_:c:)", "actors(_:bench:)", "signaturesLineOfSignatures(signaturesLine:line:ofLine:)",
            "throwing(_:)", "waiting(_:)", "under_scores(_:_c:__:)", "init(x:)", "same(same:)",
            "twice(same:twice:n:)", "twelve(a:b:c:d:e:f:g:h:i:j:k:l:)", "extended(_:y:)", "extendedInSecret(z:)",
        ]
        #expect(Set(names) == Set(expected))
        #expect(names.count == expected.count)
    }

    @Test("the runtime's own description of each method of this program ends in the same name")
    func descriptions() throws {
        let kinds: [any HubProcess.Type] = [
            Signatures.self, Bench.self, Other.self, Crowd.self, Subject.self, Outer.self, Outer.Inner.self, Broad.self,
            Elsewhere.Outer.self, Shapes.self, ProcessContext.Inside.self,
        ]
        for kind in kinds {
            for (name, function) in try MethodNames(of: kind).functions {
                let text = RemoteCallTarget(function.identifier).description
                #expect(text == name.rawValue || text.hasSuffix(".\(name)") || text.hasSuffix(".\(name.rawValue)"))
            }
        }
    }

    @Test("a kind inside a type of another module has its methods")
    func extensions() throws {
        #expect(try MethodNames(of: ProcessContext.Inside.self).functions.map(\.name) == ["place(of:)"])
    }

    @Test(
        "identifiers with substitutions are decoded",
        arguments: [
            ("4Test3FooC", ["Test", "Foo"]), ("9AbcDefGHI02Myac1_B0", ["AbcDefGHI", "MyAbcGHI_Def"]),
            ("0012vergenza_JFa", ["vergüenza"]), ("1a1bAaB", ["a", "b", "a", "b"]), ("1aA3A", ["a", "a", "a", "a"]),
            ("03abcA", []), ("9abc", []), ("0", []), ("00", []), ("A", []), ("AB", []), ("1aA9999999A", ["a"]),
            ("S", []),
            ("99999999999999999999a", []), ("005a_ZZZ", []), ("L", []), ("$s", []), ("", []),
        ])
    func identifiers(mangled: String, names: [String]) {
        let found = MangledName(mangled).parts.compactMap { if case .name(let name) = $0 { name } else { nil } }
        #expect(found == names)
    }

    @Test("a cut or altered name is read as far as it goes and never traps", .needs(.fullRun))
    func altered() {
        for function in DistributedFunction.all ?? [] {
            let bytes = Array(function.identifier.utf8)
            for length in 0..<bytes.count {
                _ = MangledName(String(decoding: bytes[..<length], as: UTF8.self))
                var other = bytes
                other[length] = UInt8(truncatingIfNeeded: length &* 37) & 0x7F
                _ = MangledName(String(decoding: other, as: UTF8.self))
            }
        }
    }
}
