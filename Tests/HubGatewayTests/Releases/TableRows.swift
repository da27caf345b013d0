// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubClient
import HubGateway
import HubTesting
import Hummingbird
import ProcessHub
import TestSupport
import Testing

// The rows of `ReleaseTableTests`. Each has the verdict that the check must give, and the harm that shows it.
extension ReleaseTableTests {
    private typealias R = TableReleases

    static var rows: [Row] { typeRows + entityRows + programRows + ExposedSort.allCases.flatMap(\.rows) }

    private static let typeRows = [
        Row(R.First.self, R.Nested.self, .safe),
        Row(R.Nested.self, R.First.self, .safe),
        Row(R.Lines.self, R.MarkedLines.self, .safe),
        Row(R.First.self, R.Passed.self, .needsTwoDeploys, .lost),
        Row(R.Passed.self, R.First.self, .needsTwoDeploys, .lost),
        Row(R.Card.self, R.MarkedCard.self, .unknown, .failsRolledBack),
        Row(R.Payload.self, R.MarkedPayload.self, .unknown, .failsRolledBack),
        Row(R.Notes.self, R.MarkedNotes.self, .unknown, .failsRolledBack),
        Row(R.Entries.self, R.MarkedEntries.self, .unknown, .failsRolledBack),
        Row(R.First.self, R.MadeOptional.self, .cannotBeRolledBack, .lost),
        Row(R.MadeOptional.self, R.First.self, .cannotBeRolledBack, .lost),
        Row(R.First.self, R.Fractional.self, .cannotBeRolledBack, .failsRolledBack),
        Row(R.Fractional.self, R.First.self, .breaking, .failsDeployed),
        Row(R.First.self, R.NewCase.self, .cannotBeRolledBack, .failsRolledBack),
        Row(R.NewCase.self, R.First.self, .breaking, .failsDeployed),
        Row(R.First.self, R.NewRawValues.self, .breaking, .lost),
        Row(R.First.self, R.Undeclared.self, .breaking, .failsDeployed),
        Row(R.Undescribed.self, R.Undescribed.self, .unknown),
    ]

    private static let entityRows = [
        Row(R.First.self, R.Renamed.self, .cannotBeRolledBack, .failsRolledBack),
        Row(R.Renamed.self, R.Undeclared.self, .unknown),
        Row(R.First.self, R.OtherToken.self, .unknown),
        Row(R.First.self, R.Dropped.self, .safe),
        Row(R.Nested.self, R.Dropped.self, .cannotBeRolledBack, .lost),
        Row(R.Dropped.self, R.First.self, .unknown),
        Row(R.First.self, R.Strict.self, .unknown),
        Row(R.Strict.self, R.First.self, .safe),
        Row(R.Strict.self, R.Nested.self, .cannotBeRolledBack, .failsRolledBack),
        Row(R.First.self, R.NewVersion.self, .cannotBeRolledBack, .failsRolledBack),
        Row(R.NewVersion.self, R.First.self, .unknown, .failsDeployed),
        Row(R.First.self, R.Migrated.self, .unknown, .failsRolledBack),
        Row(R.First.self, R.Journal.self, .cannotBeRolledBack, .failsRolledBack),
        Row(R.Journal.self, R.First.self, .breaking, .failsDeployed),
        Row(R.Journal.self, R.MarkedJournal.self, .cannotBeRolledBack, .failsRolledBack),
        Row(R.ShortHistory.self, R.LongHistory.self, .safe, inspect: historyAfterTwoDays(R.LongHistory.self)),
        Row(
            R.LongHistory.self, R.ShortHistory.self, .cannotBeRolledBack, .lost,
            inspect: historyAfterTwoDays(R.ShortHistory.self)),
        Row(R.ShortExpiry.self, R.LongExpiry.self, .safe, inspect: statesAfterTwoDays(R.LongExpiry.self)),
        Row(
            R.LongExpiry.self, R.ShortExpiry.self, .cannotBeRolledBack, .lost,
            inspect: statesAfterTwoDays(R.ShortExpiry.self)),
        Row("a new secret", .init(kind: R.LongHistory.self), secret, .needsTwoDeploys, .leaked, inspect: leak),
        Row(
            "a secret is removed", secret, .init(kind: R.LongHistory.self), .cannotBeRolledBack, .leaked, inspect: leak),
        Row(R.First.self, R.Publisher.self, .needsTwoDeploys, .lost, inspect: gapInEvents(isNew: true)),
        Row(R.Publisher.self, R.First.self, .needsTwoDeploys, .lost, inspect: gapInEvents(isNew: false)),
        Row("a new error", first, .init(kind: R.Listing.self), .safe),
        Row("an error is no longer listed", listing, first, .needsTwoDeploys, .failsWhileMixed),
        Row("a new method", first, newMethod, .safe),
        Row("a method is removed", newMethod, first, .needsTwoDeploys, .lost, inspect: deadLetter),
        Row("a wider message", newMethod, widerMessage, .safe),
        Row("a new parameter", newMethod, newParameter, .needsTwoDeploys, .failsWhileMixed),
        Row(R.GenericMethod.self, R.GenericMethod.self, .unknown),
    ]

    private static let programRows = [
        Row("a new kind", first, extra, .safe),
        Row("a kind is removed", extra, first, .breaking, .failsDeployed, user: extra),
        Row("a new process", first, helper, .safe),
        Row("a process is removed", helper, first, .breaking, .failsDeployed, user: helper),
        Row("a new method of a process", helper, widerHelper, .needsTwoDeploys, .failsWhileMixed),
        Row("a process gets a state", helper, savedHelper, .cannotBeRolledBack, .lost),
        Row("a process loses its state", savedHelper, helper, .breaking, .lost),
        Row("a new activity", first, newWork, .needsTwoDeploys, .blocked),
        Row("an activity is removed", newWork, first, .needsTwoDeploys, .blocked),
        Row("a new job", first, job(hours: 1), .safe, inspect: jobRuns(true)),
        Row("a job has other times", job(hours: 9), job(hours: 1), .safe, inspect: jobRuns(true)),
        Row("a job is removed", job(hours: 1), first, .safe, inspect: jobRuns(false)),
        Row("transactions", first, transactions, .needsTwoDeploys, .failsWhileMixed),
        Row("another partition strategy", first, .init(kind: R.First.self) { $0.partition = .majority }, .unknown),
        Row("a schema of 1.5", first, first, .safe).withoutOldSettings(),
    ]

    // MARK: Programs

    private static let first = TableRelease(kind: R.First.self)
    private static let newWork = TableRelease(kind: R.First.self, work: R.NewWork.self)

    private static let secret = TableRelease(
        kind: R.Secret.self, use: { hub, _ in _ = try await hub[R.Secret.self, "0"].run(.setToken("secret")) })

    private static let listing = TableRelease(
        kind: R.Listing.self,
        use: { hub, _ in
            for key in 0..<8 {
                do { _ = try await hub[R.Listing.self, "\(key)"].run(.refuse) } catch is TableRefusal {}
            }
        })

    private static let newMethod = noting(R.NewMethod.self) { try await $0.note(.init()) }
    private static let widerMessage = noting(R.WiderMessage.self) { try await $0.note(.init()) }
    private static let newParameter = noting(R.NewParameter.self) { try await $0.note(.init()) }

    private static func noting<Kind: TableKind>(_: Kind.Type, _ note: @escaping @Sendable (Kind) async throws -> Void)
        -> TableRelease
    {
        TableRelease(kind: Kind.self, use: { hub, _ in for key in 0..<8 { try await note(hub[Kind.self, "\(key)"]) } })
    }

    private static let extra = TableRelease(kind: R.First.self, configure: { $0.processes.append(R.Extra.self) }) {
        _, _ in
    } use: { hub, _ in
        _ = try await withCallDeadline(.seconds(10)) { try await hub[R.Extra.self, "x"].look() }
    }

    private static let helper = helping(R.Helper.self) { try await $0.next() }
    private static let widerHelper = helping(R.WiderHelper.self) { try await $0.last() }
    private static let savedHelper = helping(R.SavedHelper.self) { try await $0.next() }

    private static func helping<Kind: HubProcess>(_: Kind.Type, _ call: @escaping @Sendable (Kind) async throws -> Int)
        -> TableRelease where Kind.Arguments == NoArguments
    {
        var release = first
        release.configure = { $0.processes.append(Kind.self) }
        release.use = { hub, run in
            for key in 0..<8 {
                let count = try await call(hub.process(ChildID("h\(key)"), as: Kind.self, orStart: .init()))
                let calls = run.calls.change { $0[key, default: 0] += 1 }[key]
                if Kind.self is any Handover.Type, count != calls { run.log.note(.lost, "h\(key) counts \(count)") }
            }
        }
        return release
    }

    private static let transactions = TableRelease(
        kind: R.First.self,
        configure: {
            $0.allowsTransactions = true
        },
        use: { hub, _ in
            for key in 0..<8 {
                _ = try await hub.transaction(from: hub[R.First.self, "\(key)"]) { try await $0.run(.setToken("")) }
            }
        })

    private static func job(hours: Int) -> TableRelease {
        let job = Job("tidy", every: .seconds(hours * 3_600)) { _ = try await $0[R.First.self, "job"].run(.add) }
        return TableRelease(kind: R.First.self, configure: { $0.jobs = [job] })
    }

    // MARK: What shows only at the end

    private static func jobRuns(_ isExpected: Bool) -> Inspection {
        { run in
            let before = try await run.count(R.First.self, in: run.cluster.hub)
            try await run.cluster.advance(by: .seconds(3_660))
            return try await run.count(R.First.self, in: run.cluster.hub) == before + (isExpected ? 1 : 0)
                ? nil : .blocked
        }
    }

    private static func statesAfterTwoDays<Kind: TableKind>(_ kind: Kind.Type) -> Inspection {
        { run in
            try await run.cluster.advance(by: .seconds(2 * 86_400))
            return try await run.count(kind, in: run.cluster.hub) == 0 ? .lost : nil
        }
    }

    private static func historyAfterTwoDays<Kind: TableKind>(_ kind: Kind.Type) -> Inspection {
        { run in
            try await run.cluster.advance(by: .seconds(2 * 86_400))
            return try await run.cluster.hub.history(of: kind, "1").entries.count > 1 ? nil : .lost
        }
    }

    private static let deadLetter: Inspection = { run in
        try await eventually {
            try await run.cluster.advance(by: .seconds(10))
            return try await !run.cluster.hub.deadLetters().isEmpty
        }
        return .lost
    }

    /// Reads the history as the release without the secret does.
    private static let leak: Inspection = { run in
        if run.release(on: "a").kind != R.LongHistory.self { try await run.restartAll(isNew: false) }
        let entries = try await run.cluster.hub.history(of: R.LongHistory.self, "0").entries
        return entries.contains { $0.after?.token == "secret" } ? .leaked : nil
    }

    private static func gapInEvents(isNew: Bool) -> Inspection {
        { run in
            if !isNew { try await run.restartAll(isNew: false) }
            let entity = run.cluster.hub[R.Publisher.self, "1"]
            _ = try await entity.run(.add)
            let last = try await run.cluster.hub.query(R.Publisher.self).states().items.first { $0.key == "1" }
            var expected = 1
            for try await event in entity.events(after: .start) {
                let count = event.value
                if count != expected { return .lost }
                if count == last?.state.count { break }
                expected += 1
            }
            return nil
        }
    }
}

/// What a gateway can expose. A release gains or loses one of each, while an app uses it through every node.
private enum ExposedSort: CaseIterable {
    case command, lookup, live, list, signal

    private static let value = Live<Int, Int>("x") { $0 = $1 }

    var rows: [ReleaseTableTests.Row] {
        var without = TableRelease(kind: TableReleases.First.self)
        without.configure = { $0.processes.append(TableReleases.Extra.self) }
        var with = without
        with.expose = { try expose($0, $1) }
        var app = without
        app.use = { hub, run in
            let router = Router()
            let gateway = try run.release(on: hub.node.name).gateway(of: hub, on: router)
            try await Site.serve(router) {
                try await use(Site(cluster: run.cluster, gateway: gateway, url: $0, banned: Shared([])))
            }
        }
        // An app that relies on the new release cannot begin before its canary.
        var newApp = app
        newApp.use = { [app] hub, run in if run.cluster.nodes.count > 2 { try await app.use(hub, run) } }
        with.use = app.use
        return [
            .init("a new \(self)", without, with, .needsTwoDeploys, .failsWhileMixed, user: newApp),
            .init("a \(self) is removed", with, without, .breaking, .failsDeployed, user: app),
        ]
    }

    private func expose(_ hub: Hub, _ gateway: Gateway<Person>) throws {
        let extras = gateway[TableReleases.Extra.self]
        switch self {
        case .command:
            try extras.expose(Command<Int, Int, Never>("x"), allow: { _, _ in true }) { extra, _, _ in
                try await extra.look()
            }
        case .lookup: try extras.expose(Read<Int>("x"), allow: { _, _ in true }) { try await $0.look() }
        case .live: try extras.expose(Self.value, allow: { _, _ in true }) { try await $0.look() }
        case .signal: try extras.expose(Signal<Int>("x"), allow: { _, _ in true })
        case .list:
            try gateway.expose(LiveList<Nothing, Int>("x"), allow: { _, _ in true }) { _, _ in
                hub.query(TableReleases.Extra.self).liveCount()
            } show: { count, _ in
                count
            }
        }
    }

    private func use(_ site: Site) async throws {
        let now = Int(Date().timeIntervalSince1970 * 1_000)
        let answer: String
        switch self {
        case .command: answer = try await site.post("{'name':'x','id':'x','input':1,'key':'\(now)','born':\(now)}")
        case .lookup: answer = try await site.post("{'name':'x','id':'x','input':{}}")
        case .signal:
            answer = try await site.post(
                "{'client':'c','sent':0,'signals':[{'name':'x','id':'x','value':1}]}", to: "signal")
        case .live: answer = try await site.post("{'follow':[{'name':'x','id':'x'}]}", to: "stream", until: "data:")
        case .list: answer = try await site.post("{'follow':[{'name':'x','id':'{}'}]}", to: "stream", until: "data:")
        }
        guard answer.hasPrefix("20"), !answer.contains("'code'"), !answer.contains("unknownMethod") else {
            throw Refused(why: answer)
        }
    }
}
