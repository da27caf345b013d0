// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Simulates the callers that start, stop, change and move children, and checks the answers: each child gets exactly
// one, by the deadline, and lookups on the caller's node agree with it.
//
// `rows` is the registry as those lookups see it. S12 names a rule in `PROMISES.md`.

/// A requested operation and its answers so far.
struct AskedWork {
    var sort: Sort
    /// As requested; may contain duplicates.
    var children: [ChildID]
    /// The operation's id on other nodes.
    var key: RequestID
    var askedAt: Time
    var deadline: Time
    var overdueAt: Instant
    var answers: [ChildID: Int] = [:]
    var answered = 0
    var hasFailed = false
    /// Whether the whole operation was refused before any work.
    var isRefused = true
    /// Whether its children had no pending operation when it was requested.
    var isAlone: Bool
    var excuses = 0
    /// The members at the time of the request.
    var bootNumbers: [MemberBoot] = []
    /// Whether a member has been lost since, which may have joined after the request.
    var hasLostMember = false
    /// The started children that may stop themselves.
    var isFleeting: Set<ChildID> = []
    /// The number that the `WakeMachine` has for this start.
    var wake: UInt64?
    /// The continuation of the erasure or restore that asked for this stop.
    var goOn: ((HostedHub, ChildOutcome) -> Void)?

    var keeps: Bool { if case .start(let options) = sort { options.existing != .refuse } else { false } }

    var isSpeculative: Bool { if case .start(let options) = sort { options.isSpeculative } else { false } }

    enum Sort: Hashable {
        case start(StartOptions)
        case stop
        case change([String: MetadataValue], Set<String>)
        case move(NodeName)
        case restart

        var isChange: Bool {
            switch self {
            case .change, .move, .restart: true
            case .start, .stop: false
            }
        }

        var word: String {
            switch self {
            case .start: "start"
            case .stop: "stop"
            case .change: "change"
            case .move: "move"
            case .restart: "restart"
            }
        }
    }

    var rollsBack: Bool { if case .start(let options) = sort { options.onFailure == .rollBack } else { false } }
}

struct MemberBoot: Hashable {
    var name: NodeName
    var incarnation: Incarnation
    var bootNumber: Int?
}

// MARK: - Requests

extension HostedHub {
    func beginRequests() {
        if world.plan.conditions.hubs.hasWatches { later(.resumes { $0.useTargets() }, after: 0) }
        guard world.plan.conditions.hubs.clients > 0, seat < world.plan.nodes else { return }
        nextRequest = now.advanced(by: .milliseconds(Int64(chance.below(2_000))))
    }

    /// Issues a random operation from this node.
    func request() {
        let conditions = world.plan.conditions.hubs
        guard !world.isClosing, !isLeaving else { return nextRequest = nil }
        nextRequest = now.advanced(by: .nanoseconds(chance.within(.milliseconds(10)...conditions.pace * 2)))
        if !(settings.partition is Divergence), chance.below(1_000) == 0, !world.losesNothing {
            return resetClusterSize()
        }
        let deadline = Duration.nanoseconds(chance.within(.milliseconds(200)...HubConditions.longestDeadline))
        if conditions.hasTrees, id == HubWorld.name(0), chance.below(4) > 0 { return requestForTree(deadline) }
        if chance.below(100) == 0, !world.losesNothing { return requestMuch(conditions, deadline) }
        let count = 1 + chance.index(below: conditions.batch)
        if conditions.isEachIDUsedOnce { return requestOnce(count, conditions, deadline) }
        let ids = (0..<count).map { _ in ChildID("c\(chance.index(below: conditions.children))") }
        if world.plan.profile == .splits, chance.below(3) == 0 { return startNew(deadline) }
        if world.hasStops, chance.below(2) == 0 { return requestStopOrMove(deadline) }
        if conditions.areChildrenKept { return requestMove(of: ids, deadline) }
        switch chance.below(100) {
        case ..<55: start(ids.map { draw($0) }, drawOptions(deadline))
        case ..<85: stop(ids, StopOptions(deadline: deadline))
        default:
            let metadata = chance.below(3) == 0 ? [:] : ["of": MetadataValue.integer(Int64(lastOperation))]
            change(ids[0], metadata: metadata, tags: ["t\(chance.below(3))"], deadline: deadline)
        }
    }

    /// Moves a child to a random node, or starts the children.
    private func requestMove(of ids: [ChildID], _ deadline: Duration) {
        if chance.below(3) > 0 {
            return move(ids[0], to: nodeName(at: chance.index(below: world.plan.nodes)), deadline: deadline)
        }
        startSteady(ids, deadline)
    }

    /// Starts a child that the other side of a split may start too, at times with one whose failure rolls it back.
    private func startNew(_ deadline: Duration) {
        guard chance.below(3) == 0 else { return startSteady([world.newChild()], deadline) }
        var child = Child(id: world.newChild(), kind: Behaviour.ok.kind, arguments: SimulatedInstance.doomed)
        child.idle = world.plan.conditions.hubs.idle
        let other = Child(
            id: ChildID("f\(bootNumber)-\(lastOperation)"), kind: chance.pick([Behaviour.fail, .hang]).kind)
        start([child, other], StartOptions(deadline: deadline, onFailure: .rollBack))
    }

    private func startSteady(_ ids: [ChildID], _ deadline: Duration) {
        if world.plan.conditions.hubs.idle != nil { return ids.forEach(lookUp) }
        let kinds: [Behaviour] = [.ok, .ok, .ok, .slow, .lazy, world.losesNothing ? .ok : .rare]
        start(ids.map { Child(id: $0, kind: chance.pick(kinds).kind) }, StartOptions(deadline: deadline))
    }

    /// Starts children with fresh ids, or permanently stops some that any node started.
    private func requestOnce(_ count: Int, _ conditions: HubConditions, _ deadline: Duration) {
        var living = world.sessions[id] ?? []
        defer { world.sessions[id] = living }
        if living.isEmpty || (living.count < conditions.children && chance.below(100) < 60) {
            let ids = (0..<count).map { ChildID("s\(lastOperation)-\(bootNumber)-\($0)") }
            living += ids
            return start(ids.map { draw($0) }, drawOptions(deadline))
        }
        if chance.below(8) == 0 {
            let metadata = ["of": MetadataValue.integer(Int64(lastOperation))]
            return change(chance.pick(living), metadata: metadata, tags: ["t"], deadline: deadline)
        }
        let ids = (0..<min(count, living.count)).map { _ in living.remove(at: chance.index(below: living.count)) }
        stop(ids, StopOptions(deadline: deadline))
    }

    /// Starts or stops one large batch of children.
    private func requestMuch(_ conditions: HubConditions, _ deadline: Duration) {
        let ids = (0..<conditions.largeBatch).map { ChildID("l\($0)") }
        if chance.below(2) == 0 {
            start(ids.map { Child(id: $0, kind: Behaviour.ok.kind) }, drawOptions(deadline))
        } else {
            stop(ids, StopOptions(deadline: deadline))
        }
    }

    private func draw(_ id: ChildID) -> Child {
        let behaviour: Behaviour = chance.below(2) == 0 ? .ok : chance.pick(Behaviour.drawn)
        var child = Child(id: id, kind: behaviour.kind, arguments: [UInt8(chance.below(256))])
        if chance.below(4) == 0 { child.restart = chance.pick(RestartPolicy.allCases) }
        if chance.below(3) == 0 { child.tags = ["t\(chance.below(3))"] }
        return child
    }

    private func drawOptions(_ deadline: Duration) -> StartOptions {
        StartOptions(
            deadline: deadline, onFailure: chance.below(4) == 0 ? .rollBack : .continue,
            existing: chance.below(3) == 0 ? .keep : .refuse)
    }

    func start(_ children: [Child], _ options: StartOptions) {
        var options = options
        options.mayBeAsleep = copying.store != .none && world.plan.conditions.hubs.idle != nil
        let number = ask(.start(options), children.map(\.id), Time(options.deadline), starting: children)
        // A kept child may have been started by another caller as one that stops itself.
        let mayBeKept = options.existing != .refuse
        operations[number]?.isFleeting = Set(
            children.filter {
                $0.restart != .permanent || $0.idle != nil || Behaviour($0.kind) == .exit || world.isNew($0.id)
                    || $0.parent != nil || world.mayBeStopped($0.id) || (mayBeKept && !Behaviour($0.kind).isSteady)
            }.map(\.id))
        post(.startAsked(OperationID(number), children, options))
    }

    func stop(_ ids: [ChildID], _ options: StopOptions) {
        let number = ask(.stop, ids, Time(options.deadline))
        post(.stopAsked(OperationID(number), ids, options))
    }

    func change(_ id: ChildID, metadata: [String: MetadataValue], tags: Set<String>, deadline: Duration) {
        let number = ask(.change(metadata, tags), [id], Time(deadline))
        post(.changeAsked(OperationID(number), id, metadata: metadata, tags: tags, deadline: deadline))
    }

    func move(_ id: ChildID, to target: NodeName, deadline: Duration) {
        let number = ask(.move(target), [id], Time(deadline))
        post(.moveAsked(OperationID(number), id, to: target, deadline: deadline))
    }

    /// Asks for the moves of a rebalancing. One that is refused moves nothing, which a scenario's expectations show.
    func rebalance(deadline: Duration) {
        for move in (try? inspect { $0.rebalancing() }.get().moves) ?? [] {
            let number = ask(.move(move.to), [move.id], Time(deadline))
            post(.rebalanceAsked(OperationID(number), move.id, to: move.to, deadline: deadline))
        }
    }

    /// Revives a child that has given up, as its operator would.
    func restart(_ id: ChildID) {
        guard !world.isClosing, !isLeaving, failedHosts[id]?.stage == .gaveUp else { return }
        restart(id, isFresh: lastOperation % 2 == 1, deadline: Limits.callDeadline)
    }

    func restart(_ id: ChildID, isFresh: Bool, deadline: Duration) {
        let number = ask(.restart, [id], Time(deadline))
        operations[number]?.isFleeting = [id]
        if isFresh { world.freshlyRestarted.insert(id) }
        post(.restartAsked(OperationID(number), id, isFresh: isFresh, deadline: deadline))
    }

    func pinTemporarily(_ id: ChildID, to target: NodeName?) {
        let number = ask(.move(target ?? .anywhere), [id], Time(Limits.callDeadline))
        post(.temporaryPinAsked(OperationID(number), id, to: target, deadline: Limits.callDeadline))
    }

    /// Records a new operation with the checkers, schedules the check of its deadline, and returns its number.
    private func ask(_ sort: AskedWork.Sort, _ children: [ChildID], _ deadline: Time, starting: [Child] = []) -> UInt64
    {
        lastOperation += 1
        let overdueAt = now.advanced(by: .nanoseconds(deadline) + Limits.operationGrace)
        var work = AskedWork(
            sort: sort, children: children, key: RequestID(caller: machine.incarnation, sequence: lastOperation),
            askedAt: world.now, deadline: deadline, overdueAt: overdueAt, isAlone: false)
        work.bootNumbers = memberIncarnations()
        world.desiredEntries.asked(&work, of: self)
        if let recorder = world.recorder {
            work.isAlone = false
            for id in children {
                let verb = History.Verb(sort, starting.first { $0.id == id })
                recorder.asked(verb, id, as: lastOperation, within: deadline, on: self)
            }
        }
        operations[lastOperation] = work
        later(.overdue(lastOperation), after: deadline + Time(Limits.operationGrace))
        return lastOperation
    }
}

// MARK: - Answers

extension HostedHub {
    /// Records and checks the answers for some of an operation's children.
    func answered(_ number: UInt64, _ answers: [ChildAnswer]) {
        guard var work = operations.removeValue(forKey: number) else {
            return complain(.operations, "answers operation \(number), which is over")
        }
        let registries = world.registries(of: id)
        for answer in answers {
            if let kind = answer.outcome.kind { world.coverage.reach(.outcome(kind)) }
            work.answers[answer.child, default: 0] += 1
            work.answered += 1
            work.hasFailed = work.hasFailed || answer.outcome.isFailure
            if answer.outcome != .failed(.leaving), answer.outcome != .failed(.overloaded) { work.isRefused = false }
            if let wake = work.wake {
                wakeInbox.append(WakeEvent(answer.outcome, of: answer.child, in: wake) { "not started" })
            }
            if let goOn = work.goOn { later(.resumes { goOn($0, answer.outcome) }, after: 0) }
            if answer.outcome == .failed(.unknown) { world.stops.checkUnknown(work.key, on: self) }
            world.recorder?.answered(number, History.Answer(answer.outcome), for: answer.child, on: self)
            checkRead(answer, work)
            checkUnread(answer, work)
            world.desiredEntries.answered(answer, work, self, registries)
        }
        operations[number] = work
    }

    /// Checks read-your-writes on the caller's node (S12). Skips children with concurrent operations, because an answer
    /// may be older than a change in the same batch.
    private func checkRead(_ answer: ChildAnswer, _ work: AskedWork) {
        guard work.isAlone, world.desiredEntries.isUntouched(answer.child, by: work, self),
            !world.isOvertaken(answer.child, on: self)
        else { return }
        switch answer.outcome {
        case .started(_, holders: 0): break  // It is unregistered: only its host knows it.
        case .started where world.trees.isAncestorStopAsked(of: answer.child): break
        case .started(let route, _):
            guard case .desired(let kind, _, _, let hosts) = rows[answer.child] else {
                // While views differ, two owners may start the child, and a failure on either stops it.
                guard !work.isFleeting.contains(answer.child), !work.rollsBack, world.isCalm else { return }
                return complain(.lookup, "\(answer.child) was started and readers do not know it (S12)")
            }
            // A start with rollback is answered once all children are decided. This one may have failed since.
            if work.rollsBack, !Behaviour(kind).isSteady { return }
            if hosts.contains(where: { $0.epoch >= route.epoch }) { return }
            // A child that ends by itself may be gone before the answer.
            if !Behaviour(kind).isSteady { return }
            // While the answer waited for others, the original or a later host may have died, or the instance may have
            // lost a conflict, or its node may have ended it.
            if world.cutShort.contains(route.epoch) || work.hasLostMember { return }
            if work.bootNumbers != memberIncarnations() || world.isSuperseded(answer.child, route, on: self) { return }
            complain(.lookup, "\(answer.child) was started and readers do not see where (S12)")
        case .stopped:
            if rows[answer.child] == nil { return }
            complain(.lookup, "\(answer.child) was stopped and readers still see it (S12)")
        case .changed:
            guard case .change(let metadata, let tags) = work.sort,
                case .desired(_, let seen, let seenTags, _) = rows[answer.child]
            else { return }
            if seen == metadata, seenTags == tags { return }
            complain(.lookup, "\(answer.child) was changed and readers do not see it (S12)")
        case .failed: break
        }
    }

    /// An operation must not time out while an owner's answer is unread. After a pause, messages come before timers.
    private func checkUnread(_ answer: ChildAnswer, _ work: AskedWork) {
        guard case .failed(.deadlinePassed) = answer.outcome else { return }
        for case .received(.operation(.answered(work.key, _, _)), _, _) in inbox {
            complain(.operations, "\(answer.child) is told late, and what its owner answered lies unread")
        }
    }

    /// The members in this hub's view, each with the boot number of the hub that really runs there.
    private func memberIncarnations() -> [MemberBoot] {
        // In view order, which is by name.
        var bootNumbers = view?.members.map { MemberBoot(name: $0.name, incarnation: $0.incarnation) } ?? []
        for hub in world.hubs(of: id) {
            if let index = bootNumbers.firstIndex(where: { $0.name == hub.name }) {
                bootNumbers[index].bootNumber = hub.bootNumber
            }
        }
        return bootNumbers
    }

    /// Handles the end of an operation, and checks that each child was answered and that a rollback was reported
    /// truthfully.
    func finished(_ number: UInt64, isRolledBack: Bool) {
        guard let work = operations.removeValue(forKey: number) else {
            return complain(.operations, "finishes operation \(number), which is over")
        }
        world.operationsEnded += 1
        if world.hasStops, work.sort == .stop, !work.hasFailed { world.stops.ended(work.key, at: world.now) }
        var named: [ChildID: Int] = [:]
        for child in work.children { named[child, default: 0] += 1 }
        if named != work.answers {
            complain(
                .operations, "\(work.answered) answers for the \(work.children.count) children of operation \(number)")
        }
        if isRolledBack != (work.rollsBack && work.hasFailed && !work.isRefused) {
            complain(.rollback, "operation \(number) says \(isRolledBack ? "" : "not ")rolled back")
        }
        world.desiredEntries.finished(work, isRolledBack: isRolledBack, self)
    }

    /// Handles an operation that has ended before any owner was asked, and so has changed nothing.
    func failed(operation number: UInt64) {
        guard let work = operations.removeValue(forKey: number), work.answered == 0 else {
            return complain(.operations, "fails operation \(number), which has been answered")
        }
        world.operationsEnded += 1
        world.stops.ended(work.key, at: world.now)
        for child in work.children { world.recorder?.answered(number, .refused, for: child, on: self) }
        world.desiredEntries.finished(work, isRolledBack: false, self)
        if let goOn = work.goOn { later(.resumes { goOn($0, .failed(.deadlinePassed(accepted: false))) }, after: 0) }
    }

    /// Checks that an operation has ended, unless the process was paused.
    func checkOverdue(_ number: UInt64) {
        guard let work = operations[number] else { return }
        // A paused or slow process cannot answer in time.
        let isExcused = world.now - node.runsSince < .seconds(1) || world.now - node.slowUntil < .seconds(3)
        if work.overdueAt.advanced(by: .milliseconds(200)) < now || (isExcused && work.excuses < 20) {
            operations[number]?.excuses += 1
            operations[number]?.overdueAt = now.advanced(by: .seconds(1))
            return later(.overdue(number), after: .seconds(1))
        }
        complain(.operations, "operation \(number), a \(work.sort.word), did not end by its deadline")
    }
}
