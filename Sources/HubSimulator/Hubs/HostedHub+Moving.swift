// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// State handover, modelled on the runtime. The source is sealed, captured, then ended or resumed. The target is created
// hidden, given the state, then opened.

extension CallBook {
    static func bytes(of state: State) -> [UInt8] {
        var writer = ByteWriter(capacity: 8)
        writer.u64(UInt64(state))
        return writer.bytes
    }

    static func state(of handed: HandedState) -> State {
        guard handed.isRecord else { return state(in: handed.bytes) }
        let contents = try? RecordContents(handed)
        return state(in: (contents?.changes.last ?? contents?.state)?.bytes ?? [])
    }

    static func state(in bytes: [UInt8]) -> State {
        bytes.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            return (try? reader.u64()).map { State($0) } ?? 0
        }
    }
}

// MARK: - Source

extension HostedHub {
    func seal(_ order: SealOrder) {
        guard let number = places[order.instance], let instance = instances[number], open[instance.id.child] == number
        else { return post(.instanceNotSealed(order.instance, .noState("it has ended"))) }
        instances[number]?.phase = .sealed
        instances[number]?.sealing = order
        if instances[number]?.gate.seal() ?? false { return turnsEnded(number) }
        later(.sealingEnds(number, order), after: Time(order.retention))
    }

    /// After the last turn, ends the body and captures the state.
    func turnsEnded(_ number: UInt64) {
        guard let order = instances[number]?.sealing.take() else { return }
        let longest: Time = instances[number]?.behaviour == .lazy ? .seconds(1) : 200_000
        later(.sealed(number, order), after: chance.within(0...longest))
    }

    func sealingEnds(_ number: UInt64, _ order: SealOrder) {
        guard instances[number]?.sealing == order else { return }
        instances[number]?.sealing = nil
        post(.instanceNotSealed(order.instance, .busy))
    }

    func sealed(_ number: UInt64, _ order: SealOrder) {
        if chance.below(20) == 0 { return post(.instanceNotSealed(order.instance, .bodyRuns)) }
        guard let instance = instances[number], var state = instances[number]?.snapshot(at: now) else {
            return post(.instanceNotSealed(order.instance, .busy))
        }
        world.meddler?.change(&state)
        guard instance.flow != nil else { return copied(number, order, state, since: now) }
        ask(.label(number, order)) { .sealed(number, $0, state) }
    }

    func labelled(_ number: UInt64, _ order: SealOrder, _ state: HandedState?) {
        guard let changed = instances[number]?.flow?.changed, instances[number]?.phase == .sealed else { return }
        guard let state else { return post(.instanceNotSealed(order.instance, .noState("it may be outdated"))) }
        let ticket = resident.mint()
        instances[number]?.moveTicket = ticket
        tell(.replyWaits(number, ticket, changed: changed))
        later(.copied(number, order, state, now), after: .milliseconds(2))
    }

    /// Hands over the state once the replicas hold it, or no caller waits for them any more.
    func copied(_ number: UInt64, _ order: SealOrder, _ state: HandedState, since began: Instant) {
        guard instances[number]?.gate.version == state.gate.version else { return }  // resumed meanwhile
        if let flow = instances[number]?.flow, instances[number]?.moveTicket != nil {
            if began.duration(to: now) < (flow.answers.isEmpty ? Limits.pauseLimit / 2 : order.retention) {
                return later(.copied(number, order, state, began), after: .milliseconds(2))
            }
            if !flow.answers.isEmpty { return post(.instanceNotSealed(order.instance, .busy)) }
        }
        post(.instanceSealed(order.instance, state))
        if world.meddler?.servesAfterSealing == true { begin(instances[number]?.gate.open() ?? [], number) }
    }

    func unseal(_ id: InstanceID) {
        guard let number = places[id], let instance = instances[number], instance.phase == .sealed else { return }
        instances[number]?.phase = .running
        instances[number]?.sealing = nil
        world.calls.goesOn(id.child, with: instance.state, on: self)
        begin(instances[number]?.gate.open() ?? [], number)
    }
}

// MARK: - Target

extension HostedHub {
    func handOver(_ order: HandoverOrder) {
        guard let number = places[order.instance], instances[number]?.phase == .hidden else { return }
        later(.takes(number, order), after: chance.within(0...200_000))
    }

    /// Delivers the state, which a process of another release may be unable to read.
    func takes(_ number: UInt64, _ order: HandoverOrder) {
        guard let instance = instances[number], instance.phase == .hidden else { return }
        guard world.canRead(order.instance.child, on: seat) else { return failHidden(number) }
        instances[number]?.take(order.state)
        instances[number]?.own = order.state
        world.calls.took(CallBook.state(of: order.state), of: instance.id.child, on: self)
        post(.stateTaken(order.instance))
    }

    func failHidden(_ number: UInt64) {
        guard let id = instances[number]?.id else { return }
        instances[number]?.isReported = false
        begin(ending: number, .stopped)
        world.marks.reach(.startFault(.initializerThrew))
        post(.instanceFailed(id, .initializerThrew("it cannot use the state")))
    }

    func open(_ order: OpenOrder) {
        let id = InstanceID(child: order.instance.child, epoch: order.epoch)
        world.epochs.ordered(id, on: self)
        if order.epoch != order.instance.epoch { world.desiredEntries.ordered(id, on: self) }
        guard let number = places[order.instance], let instance = instances[number], instance.phase == .hidden else {
            return
        }
        rename(number, as: id)
        instances[number]?.opening = order
        if !recover(number) { reveal(number, order, with: nil) }
    }

    /// - Parameter newer: a replica that supersedes the moved state.
    func reveal(_ number: UInt64, _ order: OpenOrder, with newer: HandedState?) {
        if let newer { instances[number]?.take(newer) }
        guard let instance = instances[number], instance.phase == .hidden else { return }
        let gate = instance.handed ?? GateCopy(epoch: order.epoch, version: 0, since: order.epoch)
        let line: Continuation = order.activation == .handedOver && newer == nil ? .unbroken : .newLine
        instances[number]?.gate = Gate(continuing: gate, under: order.epoch, as: line)
        post(.instancesStarted([instance.id]))
        run(number)
    }

    /// Schedules the expiry of cached replies inherited from the predecessor.
    func adopt(_ gate: GateCopy?, _ number: UInt64) {
        for reply in gate?.replies ?? [] { later(.forgets(number, reply.request), after: Time(Limits.windowTime)) }
    }
}
