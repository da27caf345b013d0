// SPDX-License-Identifier: Apache-2.0

import HubTesting
import TestSupport
import Testing

@testable import ProcessHub

/// Holds the verdicts of a comparison, which are a model of the runtime, against the runtime.
@Suite("What each change survives", .live)
struct ReleaseTableTests {
    /// Looks for harm at the end of a run, when all nodes have the new release.
    typealias Inspection = @Sendable (TableRun) async throws -> Harm?

    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let old: TableRelease
        let new: TableRelease
        let verdict: ReleaseVerdict
        /// What the run must show; `nil` if it must show no harm at all.
        let harm: Harm?
        /// Code that is not deployed with the nodes, such as an app. Its `use` goes through all of them.
        let user: TableRelease?
        let inspect: Inspection
        private var hasOldSettings = true

        init(
            _ name: String, _ old: TableRelease, _ new: TableRelease, _ verdict: ReleaseVerdict, _ harm: Harm? = nil,
            user: TableRelease? = nil, inspect: @escaping Inspection = { _ in nil }
        ) {
            testDescription = name
            self.old = old
            self.new = new
            self.verdict = verdict
            self.harm = harm
            self.user = user
            self.inspect = inspect
        }

        init(
            _ old: any TableKind.Type, _ new: any TableKind.Type, _ verdict: ReleaseVerdict, _ harm: Harm? = nil,
            inspect: @escaping Inspection = { _ in nil }
        ) {
            self.init("\(old) to \(new)", .init(kind: old), .init(kind: new), verdict, harm, inspect: inspect)
        }

        func withoutOldSettings() -> Row {
            var row = self
            row.hasOldSettings = false
            return row
        }

        func comparison() async throws -> SchemaComparison {
            func schema(of release: TableRelease) async throws -> ReleaseSchema {
                try await Hub.schema("test", release.setUp) { _ = try release.gateway(of: $0) }
            }
            let old = try await schema(of: old)
            let kept = old.declarations.filter { hasOldSettings || $0.sort != .settings }.map {
                SchemaDeclaration($0.sort, $0.name, $0.entries.filter { hasOldSettings || $0.sort != .initial })
            }
            return SchemaComparison(from: ReleaseSchema(kept + old.types.values), to: try await schema(of: new))
        }
    }

    @Test(
        "the outcome is what the check has said, and no answered call is lost", .needs(.fullRun),
        arguments: FullRun.table(rows))
    func drive(row: Row) async throws {
        let harms = try await TableRun.harms(of: row)
        let ruledOut: [Harm] =
            switch row.verdict {
            case .needsTwoDeploys: [.failsDeployed, .failsRolledBack]
            case .cannotBeRolledBack: [.failsDeployed]
            case .safe, .unknown, .breaking: []
            }
        #expect(row.harm.map { harms[$0] != nil } ?? harms.isEmpty, "\(harms)")
        #expect(!ruledOut.contains { harms[$0] != nil }, "\(harms)")
    }

    @Test("each row has the check's verdict, and every sort of difference has a row", .needs(.fullRun))
    func verdicts() async throws {
        var covered: Set<String> = []
        for row in Self.rows {
            let comparison = try await row.comparison()
            #expect(comparison.verdict == row.verdict, "\(row.testDescription): \(comparison)")
            #expect(row.verdict == .unknown || (row.harm == nil) == (row.verdict == .safe), "\(row.testDescription)")
            covered.formUnion(comparison.differences.map { Self.name(of: $0.cause) })
        }
        // A test cluster has one hub id, and Swift puts the number of a method's parameters into its name.
        let beyondClusters = ["changedHubID", "changedParameterCount"]
        #expect(try Self.allSorts().subtracting(covered).sorted() == beyondClusters)
    }

    private static func name(of cause: SchemaComparison.Cause) -> String {
        switch cause {
        case .declaration(let change): "\(change)"
        case .type(let change): String("\(change)".prefix { $0 != "(" })
        }
    }

    /// The sorts are read from the source's enums, so that a new one has no row until somebody writes it.
    private static func allSorts() throws -> Set<String> {
        let types = try #require(TypeLayout(TypeChange.self).cases).map(\.name)
        let cases = try #require(TypeLayout(DeclarationChange.self).cases)
        #expect(cases.filter { $0.payload != nil }.map(\.name) == ["added", "removed", "addedEntry", "removedEntry"])
        let ofTypes: [SchemaDeclaration.Sort] = [.struct, .growing, .enum, .alias, .standard, .unknown]
        let declarations = SchemaDeclaration.Sort.allCases.filter { !ofTypes.contains($0) }
        // A declaration always has its arguments, input and output, and the rest belongs to types.
        let fixed: [SchemaEntry.Sort] = [
            .arguments, .input, .output, .refusal, .value, .required, .optional, .case, .string, .number, .stored,
        ]
        var pairs = declarations.map { (ReleaseSchema([]), ReleaseSchema([SchemaDeclaration($0, "X")])) }
        for sort in SchemaEntry.Sort.allCases where !fixed.contains(sort) {
            let schemas = [[], [SchemaEntry(sort)]].map {
                ReleaseSchema([
                    SchemaDeclaration(
                        .process, "X", $0 + [SchemaEntry(.history, value: "1")].filter { _ in sort != .history })
                ])
            }
            pairs.append((schemas[0], schemas[1]))
        }
        let found = pairs.flatMap { [SchemaComparison(from: $0, to: $1), SchemaComparison(from: $1, to: $0)] }
        return Set(
            types + cases.filter { $0.payload == nil }.map(\.name)
                + found.flatMap(\.differences).map { name(of: $0.cause) })
    }
}
