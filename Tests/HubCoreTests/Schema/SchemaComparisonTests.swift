// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("SchemaComparison")
struct SchemaComparisonTests {
    /// Lines are separated by semicolons. `|` separates the old and the new form of what stands in braces.
    private func compare(_ text: String) throws -> SchemaComparison {
        func schema(_ side: Int) throws -> ReleaseSchema {
            let parts = text.split(omittingEmptySubsequences: false) { $0 == "{" || $0 == "}" }.enumerated()
                .map { $0 % 2 == 0 ? $1 : $1.split(separator: "|", omittingEmptySubsequences: false)[side] }
            let version = !parts.joined().contains("settings hub") ? 1 : parts.joined().contains("initial") ? 3 : 2
            let lines = "ProcessHub schema \(version);\(parts.joined());end".replacing(";", with: "\n")
            return try ReleaseSchema(file: Array(lines.utf8))
        }
        return SchemaComparison(from: try schema(0), to: try schema(1))
    }

    private func expect(_ text: String, _ verdict: ReleaseVerdict) throws {
        let comparison = try compare(text)
        #expect(comparison.verdict == verdict, "\(text)\n\(comparison)")
        #expect(!comparison.differences.isEmpty)
        #expect(comparison.differences.allSatisfy { $0.step.isEmpty == ($0.verdict == .safe) })
    }

    @Test(
        "a change of an entity's state",
        arguments: [
            ("struct S;{|required a: Int}", .safe), ("struct S;{required a: Int|}", .safe),
            ("struct S;{required a: Int|required b: Int}", .breaking),
            ("change: Int;struct S;{|required a: Int}", .cannotBeRolledBack),
            ("struct S;{optional a: Int|optional b: Int}", .breaking),
            ("struct S;{optional a: Int|};required n: N;struct N;{|optional b: Int}", .breaking),
            ("initial a = {1|2};struct S;required a: {Int|Int64};settings hub", .unknown),
            ("initial a = {1|varies};struct S;required a: Int;settings hub", .unknown),
            ("initial a = {varies|1};struct S;required a: Int;{|optional b: Int};settings hub", .safe),
            ("initial a = {1|2};struct S;required a: {Int|Double};settings hub", .cannotBeRolledBack),
            ("{renamed b = a|renamed a = b};initial {a = 1|b = 2};struct S;required {a|b}: Int;settings hub", .unknown),
            ("{|initial a = 1};struct S;required a: Int;settings hub", .safe),
            ("struct S;{required a: Int|};required n: N;struct N;{|required b: Int}", .breaking),
            ("struct S;required n: N;struct N;{|optional b: Int}", .safe),
            ("change: Int;struct S;required n: N;struct N;{|optional b: Int}", .cannotBeRolledBack),
            ("keepsUnknownProperties = false;struct S;{|optional b: Int}", .cannotBeRolledBack),
            ("{|keepsUnknownProperties = false};struct S", .unknown),
            ("struct S;required n: Array<N>;growing N;{|required b: Int}", .unknown),
            ("struct S;required n: Array<N>;growing N;required id: Int;{|required b: Int}", .safe),
            ("struct S;required n: Dictionary<String, N>;struct N;{|optional b: Int}", .unknown),
            ("struct S;required n: Dictionary<String, N>;struct N;required id: Int;{|optional b: Int}", .safe),
            ("struct S;required m: N;required n: N;struct N;{|optional b: Int}", .unknown),
            (
                "struct S;required n: Array<N>;struct N;required id: Int;optional p: P;struct P;{|optional b: Int}",
                .unknown
            ),
            ("struct S;required n: Array<N>;optional m: N;struct N;required id: Int;{|optional b: Int}", .unknown),
            ("struct S;required n: Dictionary<Int, Array<N>>;struct N;required id: Int;{|optional b: Int}", .unknown),
            ("struct S;required n: Array<N>;struct N;{|required b: Int}", .breaking),
            ("struct S;optional n: N;struct N;{|required b: Int}", .breaking),
            ("struct S;required n: N;struct N;{optional b: Int|}", .safe),
            ("{|dropped n.*.b};struct S;required n: Set<N>;struct N;{optional b: Int|}", .cannotBeRolledBack),
            ("struct S;required children: Array<S>;{|optional a: Int}", .unknown),
            ("{|renamed a = b};struct S;required {a|b}: Int", .cannotBeRolledBack),
            ("{|renamed b = a};struct S;required a: Int", .safe),
            ("{renamed b = a|renamed a = b};struct S;required {a|b}: Int", .safe),
            ("{renamed b = a|renamed a = b};struct S;required {a: Int|b: Bool}", .breaking),
            ("{dropped a|};struct S", .unknown),
            ("struct S;{required|optional} a: Int", .cannotBeRolledBack),
            ("struct S;required a: {Int32|Int}", .cannotBeRolledBack), ("struct S;required a: {Int|Int64}", .safe),
            ("struct S;required a: {Int|UInt}", .breaking), ("struct S;required a: {Int|String}", .breaking),
            ("struct S;required a: {Array|Set}<Int>", .cannotBeRolledBack),
            ("struct S;required a: Process<{A|B}>", .breaking),
            ("enum S;string a;{|string b}", .cannotBeRolledBack), ("enum S;string a;{string b|}", .breaking),
            ("enum S;number 0 = a;{number 1 = c|number 1 = b;number 2 = c}", .breaking),
            ("enum S;case a{|: P};struct P;optional x: Int", .unknown),
            ("enum S;case a: P;struct P;required _0: N;struct N;required id: Int;{|optional b: Int}", .safe),
            ("struct S;optional n: N;struct N;{|optional b: Int}", .unknown),
            ("struct S;optional n: N;struct N;{optional b: Int|}", .unknown),
            ("struct S;optional n: N;struct N;required id: Int;{|optional b: Int}", .safe),
            ("struct S;optional n: N;struct N;required m: M;struct M;{|optional b: Int}", .unknown),
            ("alias S;value: Optional<N>;struct N;required id: Int;{|optional b: Int}", .unknown),
            ("method m(_:): N -> Void;struct S;required n: N;struct N;{|optional b: Int}", .needsTwoDeploys),
            ("method m() -> Array<S>;struct S;{optional b: Int|}", .needsTwoDeploys),
            ("struct S;{|optional b: Int};activity A;input: S", .needsTwoDeploys),
            ("struct S;{|optional b: Int};command c;input: S", .needsTwoDeploys),
            ("struct S;{|optional b: Int};list l;output: S", .safe),
            ("{|method m() -> S};struct S;{|optional b: Int}", .safe),
            ("struct S;required a: {Int|Double}", .cannotBeRolledBack),
            ("struct S;required a: {Double|Int}", .breaking),
            ("struct S;required a: U;unknown U", .unknown), ("alias S;value: S", .unknown),
            ("stateVersion = {1|2};struct S", .cannotBeRolledBack), ("stateVersion = {2|1};struct S", .unknown),
            ("stateVersion = {1|2};struct S;required a: {Int|Bool}", .unknown),
            ("history = {120|60};struct S", .cannotBeRolledBack), ("{|history = 60};struct S", .safe),
            ("{|expiry = 60};struct S", .cannotBeRolledBack), ("{expiry = 60|};struct S", .safe),
        ] as [(String, ReleaseVerdict)])
    func entity(change: String, verdict: ReleaseVerdict) throws { try expect("entity E;state: S;\(change)", verdict) }

    @Test(
        "one change of a type has a verdict for each use",
        arguments: [
            ("struct T;{|optional a: Int}", [.cannotBeRolledBack, .safe, .safe, .safe, .safe]),
            ("growing T;{|required a: Int}", [.cannotBeRolledBack, .safe, .safe, .safe, .needsTwoDeploys]),
            ("struct T;{|required a: Int}", [.breaking, .breaking, .needsTwoDeploys, .breaking, .needsTwoDeploys]),
            (
                "struct T;{required a: Int|}",
                [.breaking, .cannotBeRolledBack, .needsTwoDeploys, .needsTwoDeploys, .breaking]
            ),
            (
                "enum T;case a;{|case b}",
                [.cannotBeRolledBack, .cannotBeRolledBack, .needsTwoDeploys, .needsTwoDeploys, .breaking]
            ),
            ("alias T;value: {Int|Date}", [.breaking, .breaking, .breaking, .breaking, .breaking]),
        ] as [(String, [ReleaseVerdict])])
    func uses(change: String, verdicts: [ReleaseVerdict]) throws {
        let uses = [
            "entity E;change: T", "entity E;event: T", "entity E;method m(_:): T -> Void", "command c;input: T",
            "list l;output: T",
        ]
        for (use, verdict) in zip(uses, verdicts) { try expect("\(use);\(change)", verdict) }
    }

    @Test(
        "a change of what a release declares",
        arguments: [
            ("{|entity E}", .safe), ("{entity E|}", .breaking), ("{process|entity} E", .breaking),
            ("entity E;{|method m() -> Void}", .safe), ("entity E;method {m|n}() -> Void", .needsTwoDeploys),
            ("entity E;movesForMethods = false;{|method m() -> Void}", .needsTwoDeploys),
            ("entity E;history = 60;{|secret a}", .needsTwoDeploys),
            ("entity E;history = 60;{secret a|}", .cannotBeRolledBack),
            ("process P;{|method m() -> Void}", .needsTwoDeploys), ("entity E;{method m() -> Void|}", .needsTwoDeploys),
            ("entity E;method m(_:)", .unknown), ("entity E;{|error F: Int}", .safe),
            ("process P;{|state: Int;stateVersion = 1}", .cannotBeRolledBack), ("process P;{state: Int|}", .breaking),
            ("{|activity A}", .needsTwoDeploys), ("{activity A|}", .needsTwoDeploys),
            ("settings hub;setting allowsTransactions = {false|true}", .needsTwoDeploys),
            ("settings hub;setting authority = {none|Etcd}", .unknown), ("settings hub;setting id = {a|b}", .breaking),
            ("{|settings hub;setting allowsTransactions = true}", .safe),
            ("settings hub;setting partition = {default|MajorityQuorum};setting store = local;{|entity A}", .safe),
            ("settings hub;setting partition = {default|MajorityQuorum};setting store = shared", .unknown),
            ("{|job j}", .safe), ("{job j|}", .safe), ("job j;times = {a|b}", .safe),
            ("{|lookup hub/a}", .needsTwoDeploys), ("{live hub/a|}", .breaking), ("signal {hub|api}/a", .breaking),
            ("command c;output: {Nothing|Int}", .needsTwoDeploys), ("command c;input: {Nothing|Int}", .breaking),
        ] as [(String, ReleaseVerdict)])
    func declarations(change: String, verdict: ReleaseVerdict) throws { try expect(change, verdict) }

    @Test(
        "a safe change says what it still does",
        arguments: [
            ("entity E;{|method m() -> Void}", "dead letter"), ("{|entity E}", "given up"),
            ("entity E;state: S;struct S;required n: N;struct N;{|optional b: Int}", "whole new struct"),
            ("entity E;method m(_:): T -> Void;struct T;{|optional a: Int}", "keyReused"),
            ("command c;input: T;struct T;{|optional a: Int}", "answers the request"),
            ("activity A;input: T;struct T;{optional a: Int|}", "drops it"), ("{|settings hub}", "this one time"),
        ])
    func notes(change: String, words: String) throws {
        let comparison = try compare(change)
        let note = comparison.description.split(separator: "\n").first { $0.hasPrefix("    Note: ") }
        #expect(comparison.verdict == .safe && note?.contains(words) == true, "\(comparison)")
    }

    @Test("the names of types, and wrappers around them, make no difference")
    func names() throws {
        let text =
            "entity E;state: {A|B};struct {A|B};optional next: {A|B};required id: {String|ID};alias ID;value: String"
        #expect(try compare(text).differences.isEmpty)
    }

    @Test("the report has the worst first, and names the path and the step")
    func report() throws {
        let text = "entity E;state: S;{method old() -> Void|};struct S;required all: Array<C>;enum C;case a;{|case b}"
        let expected = """
            cannot be rolled back once written:
              entity E, state: all.* gains the case b
                Deploy the case without using it, and use it in the next release.
            needs two deploys:
              entity E, method old(): is removed
                Keep it until no node, timer or send calls it.
            Not safe: 2 of 2 differences.
            """
        #expect(try compare(text).description == expected)
    }

    @Test("types that share their parts are compared once, and not once for each path")
    func sharedParts() throws {
        let types = (0..<200).map { "struct T\($0);required a: T\($0 + 1);required b: T\($0 + 1);" }.joined()
        #expect(try compare("entity E;state: T0;\(types)struct T200;{|optional c: Int}").differences.count == 1)
    }
}
