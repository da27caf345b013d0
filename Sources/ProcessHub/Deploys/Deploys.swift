// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

/// Supports rolling deploys. Members exchange a ``ReleaseManifest``, which lists their kinds and methods. If a call
/// names a method that an entity's host lacks, the entity is moved to a member that has it, and *pinned* there, so that
/// hashing does not move it back. Those pins are removed once all members run the same release.
final class Deploys: HubPart {
    private final class Move: Sendable {
        let isOver = Latch()
        /// How the move has ended; `nil` if the entity was not running, or has been sent to another node.
        let outcome = Mutex<Result<Void, HubError>?>(nil)
    }

    private struct MoveKey: Hashable {
        let child: ChildID
        let target: NodeName
    }

    private struct State {
        var releases: MemberReleases
        /// The moves in progress. Concurrent calls to one entity share its move.
        var moves: [MoveKey: Move] = [:]
        var unpinningTasks = 0
    }

    let parts: HubParts
    private let inquiries: StoreInquiries
    private let wakes: Wakes
    private let movesEntities: Bool
    private let state: Mutex<State>

    init(_ parts: HubParts, _ inquiries: StoreInquiries, _ wakes: Wakes, _ configuration: HubConfiguration) {
        (self.parts, self.inquiries, self.wakes) = (parts, inquiries, wakes)
        movesEntities = configuration.movesEntitiesForMethods
        var kinds: [String: ReleaseManifest.Kind] = [:]
        for type in configuration.processes {
            guard let plan = try? parts.calls.kinds.register(type) else { continue }
            kinds[plan.kind.rawValue] = ReleaseManifest.Kind(
                methods: plan.methods.keys, isEntity: plan.entity != nil,
                type: parts.calls.testHooks == nil ? nil : String(reflecting: type))
        }
        let name = configuration.release ?? "\(Release.current.number)"
        state = Mutex(State(releases: MemberReleases(ReleaseManifest(name, kinds: kinds), on: parts.calls.name)))
    }
}

extension HubConfiguration {
    /// Whether an entity may be moved to a member that has a called method. That needs placement by hashing, because
    /// any other distribution has chosen the host on purpose. It also needs a store or a handover, to keep the state.
    var movesEntitiesForMethods: Bool {
        distribution is RendezvousHashing && (store != nil || (migration as? HotSwap)?.plan.handsOver == true)
    }
}

// MARK: - The members' releases

extension Deploys {
    var releases: MemberReleases { state.withLock { $0.releases } }
    var isAtRest: Bool { state.withLock { $0.releases.isComplete && $0.unpinningTasks == 0 } }
    var isFullyDeployed: Bool { isInformed && !isPartitioned && state.withLock { $0.releases.isFullyDeployed } }

    func allLack(_ method: MethodName, of kind: ProcessKind) -> Bool {
        isInformed && !isPartitioned && state.withLock { $0.releases.allLack(method, of: kind) }
    }

    func learnReleases(of members: [Member]) {
        // Each task ends when its member has answered or left.
        for member in changeReleases({ $0.see(members) }) { Task.detached { await self.askForManifest(member) } }
    }

    /// Records the manifests that a member has sent, and returns this node's own.
    func exchangeManifests(_ received: [StoredState] = []) throws -> [StoredState] {
        for row in received {
            let message = try ManifestMessage(row: row, codec: calls.codec)
            changeReleases { $0.heard(message.manifest, from: Incarnation(rawValue: message.incarnation)) }
        }
        return [try ManifestMessage(incarnation: calls.incarnation.rawValue, manifest: releases.own).row()]
    }

    private func askForManifest(_ member: Member) async {
        var timeout = Limits.promptProbe / 2
        while !isOver, state.withLock({ $0.releases.awaits(member.incarnation) }) {
            _ = await calls.deadlines.within(timeout) { [self] in
                _ = try exchangeManifests(
                    await inquiries.ask(member.name, StoreInquiry(.manifest, exchangeManifests())))
            }
            try? await Task.sleep(for: timeout / 4)
            timeout = min(timeout * 2, Limits.historyWait)
        }
    }

    /// Changes what is known of the members' releases, and starts unpinning if that completes a deploy.
    private func changeReleases<Value: Sendable>(_ change: (inout MemberReleases) -> Value) -> Value {
        var endsDifferences = false
        defer {
            // Each open run has an alarm for its end.
            for (systemState, _) in endsDifferences ? handler.systemStates.alarms.earliest(.max) : [] {
                systemState.change { $0.scheduler.endDifferences() }
            }
        }
        return state.withLock { state in
            let before = state.releases.isFullyDeployed
            let value = change(&state.releases)
            let saves = durability.settings.savesDifferences && state.releases.allReadDifferences
            endsDifferences = environment.savesDifferences.exchange(saves, ordering: .relaxed) && !saves
            if !before, state.releases.isFullyDeployed {
                state.unpinningTasks += 1
                // The task ends when no pin is left, or the releases differ again.
                Task.detached { await self.removeTemporaryPins() }
            }
            return value
        }
    }

    /// Unpins the entities after a deploy. Otherwise the first node of a release would keep every entity whose new
    /// methods were called.
    private func removeTemporaryPins() async {
        defer { state.withLock { $0.unpinningTasks -= 1 } }
        guard (try? await whenInformed()) != nil, let runtime = try? runtime else { return }
        var pinned: ArraySlice<ChildID> = []
        while !isOver, state.withLock({ $0.releases.isFullyDeployed }) {
            if pinned.isEmpty {
                pinned = driver.inspect { machine in
                    var asked = copy machine
                    return asked.temporaryPins()[...]
                }
            }
            if pinned.isEmpty { return }
            let trackers = pinned.prefix(Limits.unpinning).map { runtime.pinTemporarily($0, to: nil) }
            pinned.removeFirst(trackers.count)
            for tracker in trackers { _ = try? await tracker.outcome() }
            if pinned.isEmpty { try? await Task.sleep(for: Limits.promptProbe) }
        }
    }
}

// MARK: - Methods that a host lacks

extension Deploys {
    /// Moves an entity to a member that has a method, unless its host has it.
    ///
    /// - Returns: whether the caller should go on with the call.
    /// - Throws: ``HubError/Code/deadlineExceeded`` if a member does not answer, as when it is frozen. The releases are
    ///   not to blame then.
    func move(_ child: ChildID, toRun method: MethodName, of kind: ProcessKind, by end: Instant) async throws(HubError)
        -> Bool
    {
        guard movesEntities else { return false }
        var late: HubError {
            let why = "\(child) has not reached a node with the method \(method) in time: a member may not answer"
            return HubError(.deadlineExceeded, why, outcome: .notExecuted)
        }
        // Wait for a member's manifest for at most half of the time, so that a cast can still be sent afterwards.
        let endOfWait = Clock.elapsed().advanced(by: min(Clock.elapsed().duration(to: end) / 2, Limits.historyWait))
        while !isOver, !Task.isCancelled {
            switch step(toCall: method, of: kind, child) {
            case .fail: return false
            case _ where Clock.elapsed() >= end: throw late
            case .call: return true
            case .wait where Clock.elapsed() >= endOfWait: throw late
            case .wait: try? await Task.sleep(for: Limits.methodRetries.pause)
            case .move(let target):
                let move = beginMove(of: child, to: target) { self.step(toCall: method, of: kind, child) }
                guard await move.isOver.wait(atMost: Limits.methodRetries.pause) else { continue }
                switch move.outcome.withLock({ $0 }) {
                case .success: return true
                case .failure(let error) where [.deadlineExceeded, .deferred, .connectionLost].contains(error.code):
                    throw late
                case .failure: return false
                case nil: break
                }
                // Only a running entity can be pinned, so wake it. If this node cannot, leave the start to the call
                // itself.
                let process = ProcessID(hub: id, child: child)
                guard let spec = calls.kinds.spec(of: process, kind) else { return true }
                let startable = ProcessID(process, spec: StartSpec(spec))
                let progress = try runtime.wakeIfPossible(startable, calledAt: Clock.elapsed(), priority: nil)
                if case .failed = progress { return false }
                try? await Task.sleep(for: Limits.methodRetries.pause)
            }
        }
        return false
    }

    private func step(toCall method: MethodName, of kind: ProcessKind, _ child: ChildID) -> MemberReleases.Step {
        let host = calls.table[ProcessID(hub: id, child: child)]?.route?.node ?? wakes.likelyOwner(of: child)
        return releases.step(toCall: method, of: kind, child, on: host)
    }

    /// Pins an entity to `target`, or joins the move that is already doing so.
    ///
    /// - Parameter step: says what the call needs now, to tell a failed move from one that is no longer needed.
    private func beginMove(of child: ChildID, to target: NodeName, step: @escaping @Sendable () -> MemberReleases.Step)
        -> Move
    {
        let key = MoveKey(child: child, target: target)
        let move = Move()
        let earlier = state.withLock { state -> Move? in
            if let earlier = state.moves[key] { return earlier }
            state.moves[key] = move
            return nil
        }
        if let earlier { return earlier }
        // The task ends by the operation's deadline.
        Task.detached { [self] in
            do throws(HubError) {
                try await runtime.pinTemporarily(child, to: target).outcome().check()
                move.outcome.withLock { $0 = .success(()) }
            } catch {
                if error.code != .unknownProcess, step() == .move(to: target) {
                    move.outcome.withLock { $0 = .failure(error) }
                    handler.systemStates.log(
                        "an entity cannot move to a node that has the method of a call", child, ["why": error.message])
                    // The move has timed out, perhaps because the target cannot read the state. Remove the pin.
                    if [.deadlineExceeded, .deferred].contains(error.code) {
                        _ = try? runtime.pinTemporarily(child, to: nil)
                    }
                }
            }
            state.withLock { $0.moves[key] = nil }
            move.isOver.open()
        }
        return move
    }
}
