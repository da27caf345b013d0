// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Performs the requests of a plan (``Request``), such as `launch x on a`.

extension HubWorld {
    /// The node that performs a request. What a process does itself happens on its host.
    func seat(for request: Request) -> Int {
        guard [.fail, .quit, .deferMoves].contains(request.asks), let id = request.children.first else {
            return request.seat
        }
        let hosts = hubs(of: Self.name(0)).filter { $0.open[ChildID(id)] != nil }.map(\.seat)
        return hosts.contains(request.seat) ? request.seat : hosts.first ?? request.seat
    }
}

extension HostedHub {
    func perform(_ request: Request) {
        let ids = request.children.map { ChildID($0) }
        let deadline = Duration.nanoseconds(request.deadline)
        switch request.asks {
        case .launch(let kind):
            let existing: StartOptions.ExistingPolicy =
                request.existing == .refuse ? .refuse : request.existing == .keep ? .keep : .update
            start(ids.map { child($0, of: kind, for: request) }, StartOptions(deadline: deadline, existing: existing))
        case .end: stop(ids, StopOptions(deadline: deadline))
        case .update(let value):
            let children = ids.compactMap { id -> Child? in
                guard case .desired(let kind, _, _, _)? = rows[id] else { return nil }
                return Child(id: id, kind: kind, arguments: SimulatedInstance.arguments(ofUpdate: value))
            }
            start(children, StartOptions(deadline: deadline, existing: .update))
        case .rebalance: rebalance(deadline: deadline)
        case .retag: for id in ids { change(id, metadata: [:], tags: ["retagged"], deadline: deadline) }
        case .change(let value):
            for id in ids {
                change(id, metadata: ["of": .integer(Int64(value))], tags: ["\(value)"], deadline: deadline)
            }
        case .pin(let seat): for id in ids { move(id, to: Seats.name(seat), deadline: deadline) }
        case .restart: for id in ids { restart(id, isFresh: false, deadline: deadline) }
        case .watch: for id in ids { watch(id, within: request.deadline) }
        case .fail, .quit, .deferMoves: for number in ids.compactMap({ open[$0] }) { perform(request, in: number) }
        }
    }

    private func child(_ id: ChildID, of kind: String, for request: Request) -> Child {
        var child = Child(id: id, kind: ProcessKind(kind))
        if let value = request.arguments { child.arguments = SimulatedInstance.arguments(ofUpdate: value) }
        if let parent = request.parent { child.parent = ChildID(parent) }
        if let tag = request.tag { child.tags = ["\(tag)"] }
        if request.requiresLabel { child.requires = HubConditions.label }
        return child
    }

    private func perform(_ request: Request, in number: UInt64) {
        guard let instance = instances[number] else { return }
        switch request.asks {
        case .fail: if instance.life.body == .runs { ends(number, .failed("asked")) }
        case .quit:
            world.recorder?.asked(.stop, instance.id.child, as: .max, within: 0, on: self)
            ends(number, .normal)
        default:
            // One limit is shorter than the deadlines of the requests, and one is longer.
            world.recorder?.change(number, on: self) { $0.hasDeferred = true }
            report(.defersMoves(instance.id, atMost: .seconds(number % 2 == 0 ? 2 : 6)))
        }
    }

    /// Watches the current start of a child, as a process on this node would that lives as long as the node.
    private func watch(_ child: ChildID, within deadline: Time) {
        let question = resident.mint()
        // Operations count up from 0.
        let number = ~question
        world.recorder?.asked(.watch, child, as: number, within: deadline, on: self)
        watchQuestions[question] = { hub in
            guard let start = hub.machine.registry.currentStart(of: child) else { return }
            hub.world.recorder?.answered(number, .done, for: child, on: hub)
            let producer = Stamp(time: number, incarnation: hub.node.incarnation)
            hub.pass([.opened(OpenWatch(SendID(producer, 1), start))])
        }
        post(.watches(.targetsAsked(question, [child])))
    }
}
