// SPDX-License-Identifier: Apache-2.0

/// The stops that this node is to decide, and that wait until their children's heirs have what those owe.
///
/// A requester secures the debts before it asks for a stop. But its request may be late, or reach a node that has joined
/// or was silent meanwhile, and a rollback has no such step. So the node that records a stop checks them itself.
struct HeldStops: Equatable, Sendable {
    /// The latest try of a request.
    struct Waiting: Equatable, Sendable {
        var request: OperationRequest
        let since: Instant

        /// An older one is left to its requester's next try, because this node may have been cut off since.
        func isCurrent(at now: Instant) -> Bool { since.duration(to: now) < min(request.remaining, Limits.heldRequest) }
    }

    struct Held: Equatable, Sendable {
        var check: DebtCheck
        /// The instance that each child is checked under.
        var epochs: [ChildID: Epoch] = [:]
        /// The stop, and then the requests for these children that must not overtake it.
        var waiting: [Waiting]
    }

    private var held: [UInt64: Held] = [:]
    private var numbers: [ChildID: UInt64] = [:]
    private var lastNumber: UInt64 = 0
    /// The checks that the request being decided has opened.
    private var unasked: [UInt64] = []
    /// While a stop is decided again: the instances that owe nothing.
    var cleared: [ChildID: Epoch] = [:]

    var isEmpty: Bool { held.isEmpty }

    mutating func hold(_ child: ChildID, at host: Route?, for request: OperationRequest, at now: Instant) {
        let number = unasked.first { held[$0]?.check.host == host?.node } ?? open(host?.node, request, now)
        held[number]?.check.children.append(child)
        held[number]?.epochs[child] = host?.epoch ?? Epoch.none
        numbers[child] = number
    }

    private mutating func open(_ host: NodeName?, _ request: OperationRequest, _ now: Instant) -> UInt64 {
        lastNumber += 1
        let check = DebtCheck(number: lastNumber, host: host, isRollback: request.work.isUndo)
        held[lastNumber] = Held(check: check, waiting: [Waiting(request: request, since: now)])
        unasked.append(lastNumber)
        return lastNumber
    }

    mutating func takeChecks() -> [DebtCheck] { exchange(&unasked, with: []).compactMap { held[$0]?.check } }

    /// - Returns: whether a stop of the child is held, so that the request waits too.
    mutating func queues(_ request: OperationRequest, for child: ChildID, at now: Instant) -> Bool {
        guard !isEmpty, let number = numbers[child], let waiting = held[number]?.waiting else { return false }
        let known = waiting.firstIndex {
            $0.request.operation == request.operation && $0.request.chunk == request.chunk
        }
        if let known {
            // A rollback keeps all its children, and does not age.
            if !request.work.isUndo { held[number]?.waiting[known] = Waiting(request: request, since: now) }
        } else if waiting.count < Limits.requestsBehindStop {
            held[number]?.waiting.append(Waiting(request: request, since: now))
        }
        return true
    }

    mutating func release(_ number: UInt64) -> Held? {
        let stop = held.removeValue(forKey: number)
        for child in stop?.check.children ?? [] { numbers[child] = nil }
        return stop
    }
}
