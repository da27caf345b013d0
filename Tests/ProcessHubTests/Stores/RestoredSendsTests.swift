// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubCore
import HubTesting
import HubWire
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Sends and callers during backups and restores", .live)
final class RestoredSendsTests: Sendable {
    distributed actor Account: Handover {
        static var saving: CopyPace { .synchronous }
        private var coins = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed var balance: Int { coins }
        distributed func add(_ amount: Int) { coins += amount }
        distributed func pay(_ amount: Int, to other: ChildID) async throws {
            let account = try context.hub.process(other, as: Account.self, orStart: .init())
            try await send(to: account) { try await $0.add(amount) }
            coins -= amount
        }
        func prepareHandoverState() -> Int { coins }
        func alterHandoverState(_ received: Int) { coins = received }
    }

    /// Its initializer adds 1 to `z`, and each `run()` 10.
    distributed actor Donor: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) async throws {
            self.actorSystem = actorSystem
            try await give(1)
        }
        func run() async throws {
            try await give(10)
            try await Task.sleep(for: .seconds(3_600))
        }
        private func give(_ amount: Int) async throws {
            try await context.hub.process("z", as: Account.self, orStart: .init()).add(amount)
        }
    }

    private let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
    private let overwrite = RestoreOptions(existing: .overwrite)

    deinit { try? FileManager.default.removeItem(atPath: file) }

    /// `a` and `z` have 100 each, and are in the backup. Only ids from `y` on may sleep.
    private func withBank(_ store: TestStore = .shared, _ body: (TestCluster, Hub) async throws -> Void) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.processes = [Account.self]
        } body: { cluster in
            let hub = try cluster.hub(on: "a")
            for id in ["a", "z"] as [ChildID] { try await account(id, hub).add(100) }
            try await hub.backup(to: file)
            try await body(cluster, hub)
        }
    }

    private func account(_ id: ChildID, _ hub: Hub) throws -> Account {
        try hub.process(id, as: Account.self, orStart: .init(), idle: id < "y" ? nil : .seconds(60))
    }

    private func balances(_ hub: Hub) async throws -> [Int] {
        [try await account("a", hub).balance, try await account("z", hub).balance]
    }

    private func expect(_ expected: [Int], in cluster: TestCluster) async throws {
        try await eventually { (try? await self.balances(cluster.hub)) == expected }
        try await cluster.advance(by: .seconds(30))
        #expect(try await balances(cluster.hub) == expected)
    }

    private func interrupt(_ hub: Hub, at end: String, _ options: RestoreOptions? = nil) async {
        let site = WatchedSite(hub) { if $0 == end { throw WatchedSite.Killed() } }
        await #expect(throws: WatchedSite.Killed.self) { try await site.restore(from: file, options ?? overwrite) }
    }

    private func expectClosed(_ hub: Hub, _ ids: [ChildID] = ["a", "z", "new"]) async {
        #expect(hub.isRestoring)
        for id in ids {
            let error = await #expect(throws: HubError.self) { try await account(id, hub).add(1) }
            #expect(error?.code == .notStored && error?.outcome == .notExecuted, "\(id)")
        }
    }
}

// MARK: - Backups

extension RestoredSendsTests {
    @Test(
        "payments between the reads of a backup add up after its restore, unless it lets them go on",
        arguments: FullRun.cases([(TestStore.shared, true), (.perNode, true), (.shared, false)]))
    func addsUp(store: TestStore, holds: Bool) async throws {
        try await withBank(store) { cluster, hub in
            let site = WatchedSite(hub) { [self] step in
                guard step == "after a" else { return }
                try await account("a", hub).pay(1, to: "z")
                try await account("z", hub).pay(10, to: "a")
                try await cluster.advance(by: .seconds(30))
                #expect(try await balances(hub) == (holds ? [99, 90] : [109, 91]))
            }
            try await site.backUp(hub.id, to: file, .init(holdsDeliveries: holds))
            try await expect([109, 91], in: cluster)
            try await hub.restoreBackup(from: file, options: overwrite)
            try await expect(holds ? [110, 90] : [100, 91], in: cluster)
        }
    }

    @Test(
        "payers are stopped during a backup, before and after it reads them, and its restore adds up",
        arguments: FullRun.cases([TestStore.shared, .perNode]))
    func stopped(store: TestStore) async throws {
        try await withBank(store) { cluster, hub in
            try await account("m", hub).add(100)
            let site = WatchedSite(hub) { [self] step in
                guard step == "after a" else { return }
                try await account("a", hub).pay(1, to: "z")
                try await account("m", hub).pay(10, to: "z")
                for id in ["a", "m"] as [ChildID] { try await hub.stop(id) }
            }
            try await site.backUp(hub.id, to: file)
            try await expect([0, 111], in: cluster)

            // Release 1.0.0 reads only the first list of a batch.
            let batch = try #require(try await hub.backupSite.page(of: hub.id, after: nil).batches.first)
            #expect(try StoredForm.states(in: batch).allSatisfy { !$0.child.isSystem })
            #expect(try BackupEntry.entries(in: batch).count { $0.child.kind == .drainer } == 2)

            try await hub.restoreBackup(from: file, options: overwrite)
            try await expect([100, 110], in: cluster)
        }
    }

    @Test("a receiver forgets no send that the backup has in an outbox")
    func forgetting() async throws {
        try await withBank { cluster, hub in
            try await account("a", hub).pay(1, to: "z")
            try await cluster.settle()
            let site = WatchedSite(hub) { if $0 == "after a" { try await cluster.advance(by: .seconds(30)) } }
            try await site.backUp(hub.id, to: file)
            try await hub.restoreBackup(from: file, options: overwrite)
            try await expect([99, 101], in: cluster)
        }
    }

    @Test("the result of an attempt that was under way waits for the lease, which expires by itself")
    func underWay() async {
        let (hold, began, time) = (DeliveryPause(), Clock.elapsed(), Duration.milliseconds(50))
        let delivery = await hold.attempt(from: "a") {
            #expect(hold.take(.begin, of: 1, at: began.advanced(by: time - Limits.deliveryLease)))
            return .committed
        }
        #expect(delivery == .committed && began.duration(to: Clock.elapsed()) >= time)
        #expect(!hold.take(.renew, of: 1) && hold.senders.isEmpty)
    }

    @Test(
        "a backup fails if a member comes or goes, keeps the earlier file, and lets sends go on",
        arguments: [true, false])
    func lapses(joins: Bool) async throws {
        try await withBank { cluster, hub in
            let earlier = FileManager.default.contents(atPath: file)
            let site = WatchedSite(hub) { [self] step in
                guard step == "after a" else { return }
                try await account("z", hub).pay(10, to: "a")
                if joins { _ = try await cluster.addNode() } else { try await cluster.leave("b") }
            }
            let error = await #expect(throws: HubError.self) { try await site.backUp(hub.id, to: file) }
            #expect(error?.message.contains("lapsed") == true)
            #expect(FileManager.default.contents(atPath: file) == earlier)
            try await expect([110, 90], in: cluster)
        }
    }
}

// MARK: - Restores

extension RestoredSendsTests {
    @Test(
        "an interrupted restore keeps callers out through joins and restarts, until it is repeated",
        arguments: FullRun.cases([(TestStore.shared, "save"), (.perNode, "open")]))
    func keepsOut(store: TestStore, end: String) async throws {
        try await withBank(store) { cluster, hub in
            try await account("other", hub).add(1)
            await interrupt(hub, at: end)
            for node in ["a", "b", try await cluster.addNode()] as [NodeName] {
                await expectClosed(try cluster.hub(on: node), ["a", "z", "new", "other"])
            }
            await #expect(throws: HubError.self) { try await hub.start(Account.self, id: "a") }
            await #expect(throws: HubError.self) { try await hub.backup(to: file) }
            try await cluster.restartAll(crashing: true)
            await expectClosed(cluster.hub)
            try await cluster.crash("b")
            try await cluster.hub.restoreBackup(from: file, options: overwrite)
            try await cluster.restart("b")
            #expect(try await balances(cluster.hub(on: "b")) == [100, 100])
            #expect(try await account("other", cluster.hub).balance == 1)
        }
    }

    @Test(
        "a restore drops the sends of what it overwrites, and can remove what the backup lacks",
        arguments: FullRun.cases([(TestStore.shared, false), (.perNode, true)]))
    func younger(store: TestStore, removes: Bool) async throws {
        try await withBank(store) { cluster, hub in
            try await account("young", hub).add(1)
            try await cluster.advance(by: .seconds(100))
            // Keeps these sends in their outboxes until the restore begins.
            try await hub.backupSite.pauseDeliveries(.begin, of: hub.id, for: 1)
            try await account("a", hub).pay(1, to: "z")
            try await account("new", hub).pay(10, to: "z")
            try await account("gone", hub).pay(20, to: "z")
            try await hub.stop("gone")
            try await hub.restoreBackup(from: file, options: .init(existing: .overwrite, removesOthers: removes))
            try await expect([100, removes ? 100 : 130], in: cluster)
            #expect(try await hub.stored().map(\.id) == (removes ? ["a", "z"] : ["a", "new", "young", "z"]))
        }
    }

    @Test("a declared child, its initializer and its run() reach the restored states", .needs(.fullRun))
    func declared() async throws {
        try await withBank { _, _ in }
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Account.self, Donor.self]
            $0.children = [Child(Donor.self, id: "donor")]
        } body: { cluster in
            try await cluster.advance(by: .seconds(1))
            try await cluster.hub.restoreBackup(from: file, options: .init(existing: .overwrite, removesOthers: true))
            try await expect([100, 110], in: cluster)
            try await cluster.hub.backup(to: file)
            await interrupt(cluster.hub, at: "save")
            try await cluster.restart("b")
            try await cluster.hub.restoreBackup(from: file, options: overwrite)
            try await expect([100, 121], in: cluster)
        }
    }

    @Test("a restore of one process lets the others work, and their sends to it wait")
    func one() async throws {
        try await withBank { cluster, hub in
            let options = RestoreOptions(existing: .overwrite, only: "z")
            await interrupt(hub, at: "save", options)
            await expectClosed(hub, ["z"])
            try await account("a", hub).pay(1, to: "z")
            await #expect(throws: HubError.self) {
                try await hub.restoreBackup(from: file, options: .init(existing: .overwrite, only: "a"))
            }
            try await hub.restoreBackup(from: file, options: options)
            try await expect([99, 101], in: cluster)
        }
    }

    @Test("a restore that is cancelled writes no more, and one that is refused leaves the hub open")
    func cancelled() async throws {
        try await withBank { cluster, hub in
            let other = try cluster.hub(on: "b")
            let site = WatchedSite(hub) { if $0 == "save" { try await other.cancelRestore() } }
            let error = await #expect(throws: HubError.self) { try await site.restore(from: file, overwrite) }
            #expect(error?.code == .cancelled)
            #expect(try await hub.stored().isEmpty)

            let raced = WatchedSite(hub) { if $0 == "close" { try await self.account("z", hub).add(1) } }
            let refusal = await #expect(throws: HubError.self) { try await raced.restore(from: file, .init()) }
            #expect(refusal?.code == .alreadyStarted)
            let invalid = await #expect(throws: HubError.self) {
                try await hub.restoreBackup(from: file, options: .init(existing: .keep, removesOthers: true))
            }
            #expect(invalid?.code == .invalidConfiguration)
            #expect(try await hub.cancelRestore() == false)
            #expect(try await balances(hub) == [0, 1])
        }
    }
}

// MARK: - Restores of a part

extension RestoredSendsTests {
    /// The backup has these payments of 10 in the outbox of `z`. They have arrived since, and are forgotten.
    private func backUp(paymentsTo receivers: [ChildID], in cluster: TestCluster, _ hub: Hub) async throws {
        let site = WatchedSite(hub) { [self] step in
            for id in receivers where step == "after " { try await account("z", hub).pay(10, to: id) }
        }
        try await site.backUp(hub.id, to: file)
        try await eventually { try await hub.pending(of: "z").sendCount == 0 }
        try await cluster.advance(by: .seconds(30))
    }

    @Test(
        "a send becomes a dead letter unless its receiver is restored too, and the restore counts it", .needs(.fullRun),
        arguments: [
            (RestoreOptions(existing: .overwrite, only: "z"), ["a", "a", "new"]),
            (RestoreOptions(existing: .keep), ["a", "a", "new"]),
            (RestoreOptions(existing: .overwrite, ids: ["a", "z"]), ["new"]),
            (RestoreOptions(existing: .overwrite), ["new"]),
            (RestoreOptions(existing: .overwrite, removesOthers: true), []),
        ] as [(RestoreOptions, [ChildID])])
    func arrived(options: RestoreOptions, doubtful: [ChildID]) async throws {
        try await withBank(options.ids == nil ? .shared : .perNode) { cluster, hub in
            try await backUp(paymentsTo: ["a", "a", "new"], in: cluster, hub)
            if options.existing == .keep { try await hub.stop("z") }
            var givenUp = 0
            try await hub.restoreBackup(from: file, options: options) { givenUp = $0.givenUpSends }
            #expect(givenUp == doubtful.count)
            try await expect([120, 70], in: cluster)
            #expect(try await account("new", hub).balance == 10)
            let letters = try await hub.deadLetters()
            #expect(letters.map(\.failed.send.receiver.child).sorted() == doubtful)
            #expect(letters.allSatisfy { $0.needsForce && $0.failed.outcome == .unknown })
        }
    }

    @Test("a send is reported if its receiver has started and stopped since the backup", arguments: [true, false])
    func passingReceiver(overwrites: Bool) async throws {
        try await withBank { cluster, hub in
            let site = WatchedSite(hub) { if $0 == "after " { try await self.account("z", hub).pay(10, to: "new") } }
            try await site.backUp(hub.id, to: file)
            try await eventually { try await hub.pending(of: "z").sendCount == 0 }
            if !overwrites { try await cluster.advance(by: .seconds(30)) }
            for id in ["z", "new"] as [ChildID] { try await hub.stop(id) }
            try await hub.restoreBackup(from: file, options: overwrites ? overwrite : .init(existing: .keep))
            try await cluster.advance(by: .seconds(5))
            let letters = try await hub.deadLetters().count
            #expect(try await account("new", hub).balance == 10 - 10 * letters)
            #expect(overwrites || letters == 1)
        }
    }

    @Test(
        "a send that its receiver's outbox drainer knows is reported, and a repeated restore into a new cluster delivers it"
    )
    func resumed() async throws {
        try await withBank { cluster, hub in
            let site = WatchedSite(hub) { if $0 == "after " { try await self.account("z", hub).pay(10, to: "a") } }
            try await site.backUp(hub.id, to: file)
            try await eventually { try await self.balances(hub) == [110, 90] }
            for id in ["a", "z"] as [ChildID] { try await hub.stop(id) }
            try await hub.restoreBackup(from: file)
            try await cluster.advance(by: .seconds(5))
            let letters = try await hub.deadLetters().count
            #expect(try await balances(hub) == [110 - 10 * letters, 90])
        }
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Account.self]
        } body: { cluster in
            await interrupt(cluster.hub, at: "release", RestoreOptions())
            try await cluster.hub.restoreBackup(from: file, options: .init(existing: .keep))
            try await expect([110, 90], in: cluster)
        }
    }

    @Test("a restore of several ids needs them all, and closes only them, also after a restart")
    func several() async throws {
        try await withBank { cluster, hub in
            await #expect(throws: BackupError.self) {
                try await hub.restoreBackup(from: file, options: .init(existing: .overwrite, ids: ["a", "nobody"]))
            }
            let error = await #expect(throws: HubError.self) {
                try await hub.restoreBackup(from: file, options: .init(ids: []))
            }
            #expect(error?.code == .invalidConfiguration)
            let options = RestoreOptions(existing: .overwrite, ids: ["a", "z"])
            await interrupt(hub, at: "save", options)
            try await cluster.restartAll(crashing: true)
            #expect(cluster.hub.runtime.deliveries.restoreStatus.value == [2, 0x61, 0x0A, 0x7A], "the stored format")
            await expectClosed(cluster.hub, ["a", "z"])
            try await account("other", cluster.hub).add(1)
            #expect(try await cluster.hub.restoreBackup(from: file, options: options) == 2)
            #expect(cluster.hub.runtime.deliveries.restoreStatus.value == [1])
        }
    }
}
