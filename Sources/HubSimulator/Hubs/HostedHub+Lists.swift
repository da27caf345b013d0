// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// A live list of the versions of all stored states.
struct SimulatedList {
    typealias Versions = [ChildID: [UInt8]]

    var machine: ListMachine
    var shown: Versions = [:]
    var tick: Instant?
}

extension HostedHub {
    private static let listedKind: ProcessKind = "listed"
    private var storedVersions: SimulatedList.Versions { store.states.mapValues(\.version) }

    func followList() {
        list = SimulatedList(machine: ListMachine(on: name))
        changeLists { [now, view] machine in
            machine.see(view?.members.map(\.name) ?? [], at: now)
            machine.follow(1, ListSubject(Self.listedKind), at: now)
        }
        checkList()
    }

    func tellLists(of batch: [StoreWrite]) {
        changeLists { machine in
            for case .state(let child) in batch.map(\.key) {
                machine.changed(ChildID("\(Self.listedKind):\(child)"), .unknown)
            }
        }
    }

    func changeLists(_ body: (inout ListMachine) -> Void) {
        guard var machine = list?.machine else { return }
        body(&machine)
        let effects = machine.proceed(at: now)
        list?.machine = machine
        if let tick = machine.nextTick, tick != list?.tick {
            list?.tick = tick
            later(.resumes { $0.changeLists { _ in } }, after: tick.nanoseconds - now.nanoseconds)
        }
        for effect in effects {
            switch effect {
            case .send(let message, let peer):
                let isLost = world.plan.conditions.losesHints == true && storeChance.below(3) == 0
                if !isLost { send(RecordMessage.lists(message), to: peer) }
            case .run(let id):
                askDatabase { hub in
                    hub.list?.shown = hub.storedVersions
                    hub.changeLists { $0.ended(id, .found(nil), besideSaves: false, at: hub.now) }
                } orElse: { hub in
                    hub.changeLists { $0.ended(id, .failed, besideSaves: false, at: hub.now) }
                }
            }
        }
    }

    /// What is stored now must be shown within a second, or by the next refresh if its hint may be lost.
    private func checkList() {
        let (stored, second) = (storedVersions, Time(Duration.seconds(1)))
        let patience = second + (world.plan.conditions.losesHints == true ? Time(Limits.listRefresh) : 0)
        let check = Errand.resumes { hub in
            for (child, version) in stored where (hub.list?.shown[child] ?? []).lexicographicallyPrecedes(version) {
                return hub.complain(.stalled, "a live list lacks a change of \(child)")
            }
        }
        later(check, after: patience)
        later(.resumes { $0.checkList() }, after: second / 4)
    }
}
