// SPDX-License-Identifier: Apache-2.0

// Asks the hub's distribution strategy on which nodes the children of a start should run, before the start is sent to
// them. The strategy may be slow, so it runs outside the machine, and its answer comes back as an event.

extension Requests {
    /// Asks the strategy to place the children of a start.
    ///
    /// - Returns: whether a query was sent.
    mutating func placeStart(_ number: UInt64, _ hub: inout HubContext) -> Bool {
        guard hub.acts, !hub.candidates.isEmpty, asked.read(number, { $0.phase }) == .unplaced,
            case .start(let children, let options) = asked.read(number, { $0.work })
        else { return false }
        asked[number]?.phase = .placing
        // The load balancer places each child as its chunk is sent. Without any taker, its answer fails the start.
        if hub.candidates.balances, hub.candidates.hasMember(meeting: [:]) {
            placedStart(number, .nodes(Array(repeating: [], count: children.count)), &hub)
            return true
        }
        hub.step.place(
            PlacementQuestion(
                reason: .start(OperationID(number)), children: children, options: options, view: hub.placementView))
        return true
    }

    /// Lets the load balancer choose a node for a child of a start, unless it has one that is still there. The child's
    /// cost counts on that node at once.
    mutating func balance(_ index: Int, of operation: inout AskedOperation, _ hub: inout HubContext) {
        guard case .start(let children, _) = operation.work, case let nodes = operation.nodes(at: index),
            nodes.isEmpty || hub.candidates.areAway(nodes), operation.placements.indices.contains(index)
        else { return }
        let child = children[index]
        let node = child.id.isSystem || child.link != nil ? nil : hub.leastLoaded(for: child)
        operation.placements[index] = [node ?? .anywhere]
        let place = child.parent.map(NodeCosts.Place.parent) ?? node.map(NodeCosts.Place.node)
        guard let place, case let found = hub.registry.find(child.id), !hub.isRunning(found) else { return }
        hub.registry.costs.set(child.id, cost: child.cost, at: place)
        counted.append(CountedStart(child: child.id, operation: operation.key.sequence))
    }

    /// Stops counting the children whose starts have ended without an entry.
    mutating func uncountEndedStarts(_ hub: inout HubContext) {
        while let first = counted.first, !asked.keys.contains(first.operation) {
            _ = counted.popFirst()
            let found = hub.registry.find(first.child)
            if !hub.isRunning(found) { hub.registry.costs.remove(first.child) }
        }
    }

    /// Asks the strategy again for children whose chosen nodes have left. `places` are their indices in the operation.
    mutating func placeElsewhere(
        _ places: [Int], _ chunk: UInt32, of operation: inout AskedOperation, _ hub: inout HubContext
    ) {
        guard case .start(let children, let options) = operation.work, !hub.candidates.isEmpty,
            operation.placesElsewhere(chunk, in: hub.candidates.changes)
        else { return }
        hub.step.place(
            PlacementQuestion(
                reason: .startElsewhere(OperationID(operation.key.sequence), places),
                children: places.map { children[$0] }, options: options, view: hub.placementView))
    }

    mutating func placedStart(_ number: UInt64, _ answer: PlacementAnswer, _ hub: inout HubContext) {
        guard asked.read(number, { $0.phase }) == .placing, var operation = asked.removeValue(forKey: number) else {
            return
        }
        if answer == .refused { return hub.step.finish(number, isRolledBack: false) }
        operation.placements = answer.rows
        if case .nodes = answer { operation.isRecorded = true }
        operation.phase = .asking
        asked[number] = operation
        runnable.append(number)
    }

    /// Handles the strategy's answer to `placeElsewhere`, and retries the start at the new nodes.
    mutating func placedElsewhere(_ number: UInt64, _ places: [Int], _ answer: PlacementAnswer, _ hub: inout HubContext)
    {
        guard var operation = asked.removeValue(forKey: number) else { return }
        for (place, row) in zip(places, answer.rows) where !row.isEmpty { operation.placements[place] = row }
        operation.hurry(at: hub.now)
        asked[number] = operation
        runnable.append(number)
    }
}
