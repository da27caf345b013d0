// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Stops from outside, in the steps of the runtime's `secureDebts`. Only the host is told, and no reply is held.

/// A stop that waits until the child's heir has what it owes.
struct ComingStop {
    enum Purpose {
        /// With its number in the ``StopBook``.
        case request(race: Int)
        case check(UInt64)
    }

    let child: ChildID
    let purpose: Purpose
    let began: Instant
    var options = StopOptions(deadline: .nanoseconds(HubConditions.longestDeadline))
    var parcels: [KeptCall] = []

    var isCheck: Bool { if case .check = purpose { true } else { false } }
    var patience: Duration { options.deadline / 4 }
    var end: Instant { began.advanced(by: options.deadline) }
}

extension HostedHub {
    func requestStopOrMove(_ deadline: Duration) {
        guard chance.below(3) > 0 else {
            let child = chance.pick(StopBook.leavers + StopBook.victims)
            let target = Seats.name(chance.index(below: world.plan.nodes))
            return move(chance.pick([child, child.heir]), to: target, deadline: deadline)
        }
        let child = chance.pick(StopBook.victims)
        guard isInformed, !isPartitioned, rows[child] != nil || world.plan.conditions.hubs.idle != nil else { return }
        let race = world.stops.beginRace(of: child, until: world.now + HubConditions.longestDeadline)
        let (stop, number) = (ComingStop(child: child, purpose: .request(race: race), began: now), resident.mint())
        guard world.plan.conditions.hubs.store == .shared else { return secure(stop) }
        comingStops[number] = stop
        // A search for the child also lists it.
        post(.searchAsked(number, hasUnlisted && rows[child] == nil ? child : nil))
    }

    /// Only victims have debts and are stopped from outside.
    func checkDebts(_ check: DebtCheck) {
        let debtors = check.children.filter(StopBook.victims.contains)
        debtChecks[check.number] = debtors
        let stops = debtors.map { ComingStop(child: $0, purpose: .check(check.number), began: now) }
        later(.resumes { $0.endCheck(check.number) }, after: Time(stops.first?.options.deadline ?? .zero))
        for stop in stops {
            world.stops.checked(stop.child, at: world.now)
            later(.resumes { $0.secure(stop) }, after: 0)
        }
    }

    private func endCheck(_ number: UInt64) {
        if let owing = debtChecks.removeValue(forKey: number) { post(.debtsChecked(number, owing: owing)) }
    }

    func secure(_ stop: ComingStop) {
        guard now.advanced(by: stop.patience) < stop.end else { return }
        guard let host = routes[stop.child]?.route?.node else { return secureSavedDebts(stop) }
        let request = resident.mint()
        comingStops[request] = stop
        later(.resumes { $0.announced(request, isOwing: nil) }, after: Time(stop.patience))
        send(.stopComing([stop.child], request: request, stop: request, within: .zero), to: host)
    }

    func expectStop(of children: [ChildID], _ request: UInt64) -> RecordMessage {
        var (owing, absent) = ([ChildID](), [ChildID]())
        for child in children {
            guard let number = open[child], instances[number]?.life.phase == .serving, let heir = heir(of: child) else {
                absent.append(child)
                continue
            }
            change(agendaOf: number) { agenda in
                agenda.expectStop(heir: heir, at: now)
                agenda.passOnDebts(at: now, wall: wall, isInTurn: false)
                if !agenda.owesNothing { owing.append(child) }
            }
            wakeAgenda(number, after: 0)
        }
        return .owing(request: request, owing, absent: absent)
    }

    /// - Parameter isOwing: `nil` if the host lacks the child, or is silent.
    func announced(_ request: UInt64, isOwing: Bool?) {
        guard let stop = comingStops.removeValue(forKey: request) else { return }
        if isOwing == false {
            world.marks.reach(.record(.announcedStop))
            complete(stop)
        } else if isOwing == true || stop.began.duration(to: now) < stop.patience {
            later(.resumes { $0.secure(stop) }, after: .milliseconds(30))
        } else {
            secureSavedDebts(stop)
        }
    }

    /// The runtime also stops a child whose state is damaged, and logs that its sends are lost.
    private func secureSavedDebts(_ stop: ComingStop) {
        readRecord(of: stop.child, by: stop.end) { hub, record, copy in
            guard let record else { return }
            guard let copy else { return stop.isCheck ? hub.complete(stop) : () }
            var stop = stop
            if hub.rows[stop.child] == nil { stop.options.sleepers[stop.child] = copy.epoch }
            stop.parcels = Parcel(keys: nil).calls(with: record.debts(of: stop.child, at: hub.wall))
            hub.world.marks.reach(.record(.unhostedStop))
            hub.complete(stop)
        }
    }

    func complete(_ coming: ComingStop) {
        guard now < coming.end, !isLeaving else { return }
        if let parcel = coming.parcels.first {
            var rest = coming
            rest.parcels.removeFirst()
            let heir = coming.child.heir
            return call(heir, pack(parcel, for: heir), for: .parcel(before: rest), mayStart: true)
        }
        switch coming.purpose {
        case .request(let race):
            stop([coming.child], coming.options)
            if let key = operations[lastOperation]?.key { world.stops.asked(key, in: race, at: world.now) }
        case .check(let number):
            debtChecks[number]?.removeAll { $0 == coming.child }
            if debtChecks[number] == [] { endCheck(number) }
        }
    }
}
