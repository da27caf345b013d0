// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import Logging
internal import Synchronization

/// A hub's client for its ownership authority.
///
/// It obtains one lease for the hub on this node and keeps renewing it. Under that lease it claims and releases
/// children in batches, and reports the answers to the hub's machine. A start waits for its grant until the earlier
/// owner releases the child or its lease expires. Without a valid lease, this node's processes serve no calls.
///
/// To release a child is to give up its grant.
final class AuthorityClient: Sendable {
    fileprivate struct Request: Sendable {
        let lease: any OwnershipLease
        let period: Int
        var claims: [OwnershipClaim] = []
        var releases: [OwnershipClaim] = []
    }

    fileprivate struct State {
        var children = OwnedChildren()
        /// `nil` while nothing may be claimed.
        var lease: (any OwnershipLease)?
        /// Incremented each time a lease becomes usable. Answers from an earlier period count as refusals.
        var period = 0
        var requests = 0
        /// The requests in flight that have neither been answered nor timed out.
        var awaited = (claims: 0, releases: 0)
        /// Opened to renew the lease ahead of time.
        var renewal = Latch()
        /// Changes whenever a lease becomes usable, so that the timer of an earlier outage is ignored.
        var outage = 0
        /// The time between renewals. Peers that lose the authority together notice it at most this far apart.
        var interval = Limits.authorityAnswer
        /// Set if the authority may have lost grants and releases, so that the lease must be replaced.
        var isDoubted = false
        /// Decides whether this node is cut off from a larger group, and must leave its children to that group.
        var isolation = Isolation()
        /// Returns the nodes that this node can reach.
        var side: @Sendable () -> Isolation.Side? = { nil }
    }

    /// The lease's expiry, which instances check before they run a method.
    let leaseExpiry = LeaseExpiry()
    private let authority: any Authority
    private let hub: HubID
    private let calls: CallDriver
    private let logger: Logger
    private let post: @Sendable (HubEvent) -> Void
    private let state = Mutex(State())
    /// When an outage may be logged again.
    private let quietUntil = Mutex(Instant(nanoseconds: .min))
    private let hasBegun = Atomic(false)
    private let isOver = Latch()
    private let revokesAtEnd = Atomic(false)
    private let hasEnded = Latch()

    init(
        _ authority: any Authority, for hub: HubID, _ calls: CallDriver, _ logger: Logger,
        post: @escaping @Sendable (HubEvent) -> Void
    ) {
        self.authority = authority
        self.hub = hub
        self.calls = calls
        self.logger = logger
        self.post = post
    }

    /// Starts the lease loop. No child starts until there is a lease.
    ///
    /// - Parameter side: returns the nodes that this node can reach.
    func begin(side: @escaping @Sendable () -> Isolation.Side?) {
        hasBegun.store(true, ordering: .relaxed)
        state.withLock { $0.side = side }
        lost()
        // The task ends after `end(isQuiet:)`.
        Task.detached { [self] in
            while !isOver.isOpen {
                guard let lease = await obtain() else { continue }
                let watch = Task.detached { await lease.watch { self.changed($0) } }
                await keep(lease)
                watch.cancel()
                close()
                if state.withLock({ $0.isolation.yields }) {
                    await yield(lease)
                } else if state.withLock({ $0.isDoubted }) {
                    await giveBack(lease)
                }
                if revokesAtEnd.load(ordering: .relaxed) { _ = await within(Limits.leaseEnd) { await lease.end() } }
            }
            hasEnded.open()
        }
    }

    /// Ends the lease loop, because the hub has ended.
    ///
    /// - Parameter isQuiet: whether all instances have ended. If so the lease is revoked; otherwise it expires.
    func end(isQuiet: Bool) {
        if isQuiet { revokesAtEnd.store(true, ordering: .relaxed) }
        isOver.open()
        state.withLock { $0.renewal }.open()
        if !hasBegun.load(ordering: .relaxed) { hasEnded.open() }
    }

    /// Takes a new lease, and claims all children again under it. A database that has lost recent writes may have lost
    /// grants, and would keep released children under the old lease for as long as that lease lasts.
    func claimAgain() {
        state.withLock { state in
            state.isDoubted = true
            return state.renewal
        }.open()
    }

    /// Waits briefly for the lease to be revoked.
    func ended() async { _ = await hasEnded.wait(atMost: Limits.leaseEnd) }

    /// Logs that the authority has failed or timed out, at most every ten seconds.
    private func log<Value>(_ failure: Result<Value, any Error>?) {
        let now = Clock.elapsed()
        let isDue = quietUntil.withLock { until in
            guard until <= now else { return false }
            until = now.advanced(by: .seconds(10))
            return true
        }
        guard isDue else { return }
        var why = "no answer"
        if case .failure(let error)? = failure { why = "\(error)" }
        logger.error(
            "the ownership authority is unavailable: processes are waiting", metadata: ["why": "\(Escaped(why))"])
    }

    private func within<Value: Sendable>(
        _ time: Duration, _ body: @escaping @Sendable () async throws -> Value
    ) async -> Result<Value, any Error>? {
        await calls.deadlines.within(time, body)
    }
}

// MARK: - The lease

extension AuthorityClient {
    /// Asks for a new lease. After a failure it pauses, and returns `nil`.
    private func obtain() async -> (any OwnershipLease)? {
        let cluster = calls.clusterName
        state.withLock { $0.isDoubted = false }
        let answer = await within(Limits.authorityAnswer) { [authority, hub, name = calls.name] in
            try await authority.lease(for: hub, in: cluster, to: name)
        }
        if case .success(let lease)? = answer { return lease }
        if case .failure(let refusal as SetupRefusal)? = answer {
            calls.home?.leave(forSetupFault: refusal.description)
        }
        log(answer)
        _ = await isOver.wait(atMost: Limits.leaseRetry)
        return nil
    }

    /// Renews a lease until it has ended, or the hub has.
    private func keep(_ lease: any OwnershipLease) async {
        // Grants from earlier leases must be confirmed before the node serves again.
        var unconfirmed = state.withLock { $0.children.granted }
        var end = Clock.elapsed()
        var timeout = Limits.authorityAnswer
        var pause = Duration.zero
        while await waitToRenew(atMost: pause) {
            let sent = Clock.elapsed()
            let left = sent.duration(to: end)
            // The answer is the lease's new duration, or `nil` if the lease has ended.
            switch await within(left > .zero ? min(left, timeout) : timeout, { try await lease.renew() }) {
            case .success(let time?)?:
                end = sent.advanced(by: time)
                timeout = time / 2
                await confirm(&unconfirmed, under: lease, until: sent.advanced(by: time / 3))
                if unconfirmed.isEmpty { open(lease, until: end) }
                state.withLock { $0.interval = time / 3 }
                if await isOutnumbered(by: lease, within: time / 6) == true { return }
                pause = unconfirmed.isEmpty ? Clock.elapsed().duration(to: sent.advanced(by: time / 3)) : time / 20
            case .success(nil)?: return
            case .failure?, nil:
                if Clock.elapsed() >= end { close() }
                pause = timeout / 10
            }
        }
    }

    /// Waits until the next renewal is due, or is requested early.
    ///
    /// - Returns: `false` if the hub has ended, or the lease must be replaced.
    private func waitToRenew(atMost time: Duration) async -> Bool {
        _ = await state.withLock { $0.renewal }.wait(atMost: max(.zero, time))
        state.withLock { $0.renewal = Latch() }
        return !isOver.isOpen && !state.withLock { $0.isDoubted }
    }

    /// Handles a notification from the authority that a lease has ended or a child was released.
    private func changed(_ change: OwnershipChange) {
        if change == .leaseEnded { state.withLock { $0.renewal }.open() }
        retry(state.withLock { $0.children.freed(by: change) })
    }

    /// Tells the machine that the children of these waiting starts may be claimed again.
    private func retry(_ instances: [InstanceID]) {
        for first in stride(from: 0, to: instances.count, by: Limits.claimsAtOnce) {
            post(.authorityAnswered(.freed(Array(instances[first...].prefix(Limits.claimsAtOnce)))))
        }
    }

    /// Reclaims earlier grants, and reports the children that another node has been granted since.
    private func confirm(
        _ claims: inout [OwnershipClaim], under lease: any OwnershipLease, until deadline: Instant
    ) async {
        while !claims.isEmpty, Clock.elapsed() < deadline {
            let batch = Array(claims.suffix(Limits.claimsAtOnce))
            let answer = await within(Clock.elapsed().duration(to: deadline)) { try await lease.claim(batch) }
            guard case .success(let answers)? = answer, answers.count == batch.count else { return }
            claims.removeLast(batch.count)
            let taken = zip(batch, answers).filter { $1 != .granted }.map(\.0)
            if taken.isEmpty { continue }
            state.withLock { state in for claim in taken { state.children.wasRefused(claim) } }
            post(.authorityAnswered(.refused(taken.map(\.instance), wait: .zero)))
        }
    }

    /// Lets processes serve until `end`, and resumes claiming if there was no usable lease.
    private func open(_ lease: any OwnershipLease, until end: Instant) {
        leaseExpiry.hold(until: end)
        let isNew = state.withLock { state in
            guard state.lease == nil else { return false }
            state.lease = lease
            state.period += 1
            state.outage += 1
            state.requests = 0
            state.awaited = (0, 0)
            return true
        }
        guard isNew else { return }
        logger.info("ownership is granted")
        post(.authorityAnswered(.regained))
        flush()
    }

    /// Stops serving, because other nodes may own this node's children now.
    private func close() {
        leaseExpiry.close()
        guard state.withLock({ $0.lease.take() }) != nil else { return }
        if isOver.isOpen { return }
        logger.error("lost the ownership lease: processes serve no calls until it is regained")
        lost()
    }

    /// Revokes the lease after a short delay.
    private func giveBack(_ lease: any OwnershipLease) async {
        // The delay gives cancelled calls the time to end that they would have had before the lease expired.
        _ = await isOver.wait(atMost: state.withLock { $0.interval } / 3)
        _ = await within(Limits.leaseEnd) { await lease.end() }
    }

    /// Reports that the lease is lost. If it is still lost after about one renewal interval, reports this node as
    /// *self-fenced*, so that it can ask to be left out of placement.
    private func lost() {
        post(.authorityAnswered(.lost))
        let (outage, interval) = state.withLock { ($0.outage, $0.interval) }
        _ = calls.deadlines.add(
            .action { [weak self] in
                guard let self, !isOver.isOpen, state.withLock({ $0.outage == outage }) else { return }
                post(.authorityAnswered(.selfFenced))
            }, at: Clock.elapsed().advanced(by: interval + Limits.leaseRetry))
    }
}

// MARK: - Being cut off

extension AuthorityClient {
    /// Exchanges notes with the other nodes through the authority, to learn which nodes reach each other.
    ///
    /// - Returns: whether a larger group of nodes is out of this node's reach; `nil` if the authority did not answer.
    private func isOutnumbered(by lease: any OwnershipLease, within time: Duration) async -> Bool? {
        let (note, side) = state.withLock { ($0.isolation.note, $0.side) }
        guard case .success(let notes)? = await within(time, { try await lease.notes(leaving: note) }),
            let side = side(), !side.members.isEmpty
        else { return nil }
        return state.withLock { state in
            state.isolation.read(notes, on: side)
            return state.isolation.yields
        }
    }

    /// Frees this node's children, and returns once it has rejoined the larger group or that group is gone.
    private func yield(_ lease: any OwnershipLease) async {
        logger.error("cut off from a larger group of nodes: leaving the processes to them")
        await giveBack(lease)
        while await !isOver.wait(atMost: Limits.leaseRetry) {
            if await isOutnumbered(by: lease, within: Limits.authorityAnswer) == false { return }
        }
    }
}

// MARK: - Claims

extension AuthorityClient {
    func ask(_ action: AuthorityAction) { state.withLock { $0.children.ask(action) } }

    func flush() {
        while let request = state.withLock({ $0.next() }) {
            // The task ends when the request completes or times out.
            Task.detached { await self.send(request) }
        }
    }

    private func send(_ request: Request) async {
        let answer = await within(Limits.authorityAnswer) { [self] () async throws -> [OwnershipAnswer] in
            // A request that never returns occupies its slot until the next period.
            defer { returned(in: request.period) }
            if !request.releases.isEmpty { try await request.lease.release(request.releases) }
            if request.claims.isEmpty { return [] }
            return try await request.lease.claim(request.claims)
        }
        state.withLock { $0.stopAwaiting(request) }
        flush()
        switch answer {
        case .success(let answers)?: hear(answers, to: request)
        case .failure?, nil:
            log(answer)
            hear([], to: request)
            // Retry now: another node may be waiting for these releases, and nothing else may trigger a flush.
            guard !request.releases.isEmpty, await !isOver.wait(atMost: Limits.leaseRetry) else { return }
            state.withLock { $0.children.releaseAgain(request.releases) }
            flush()
        }
    }

    /// Frees a request's slot, once its call to the authority has really returned.
    private func returned(in period: Int) {
        state.withLock { if $0.period == period { $0.requests -= 1 } }
        flush()
    }

    /// Reports the answers to the hub's machine. An unanswered claim may have been granted, so it is reported as
    /// refused, and the start is retried with a higher epoch.
    private func hear(_ answers: [OwnershipAnswer], to request: Request) {
        var granted: [InstanceID] = []
        var refused: [Duration: [InstanceID]] = [:]
        var outdated: [Epoch: [InstanceID]] = [:]
        state.withLock { state in
            let isCurrent = state.lease != nil && state.period == request.period
            for (index, claim) in request.claims.enumerated() {
                switch isCurrent && index < answers.count ? answers[index] : .taken(for: .zero) {
                case .granted:
                    state.children.wasGranted(claim)
                    granted.append(claim.instance)
                case .taken(let time): refused[time, default: []].append(claim.instance)
                case .outdated(let epoch): outdated[epoch, default: []].append(claim.instance)
                }
            }
        }
        if !granted.isEmpty { post(.authorityAnswered(.granted(granted))) }
        for (time, instances) in refused {
            post(.authorityAnswered(.refused(instances, wait: time)))
            if time > .zero { retry(state.withLock { $0.children.wait(instances) }) }
        }
        for (epoch, instances) in outdated { post(.authorityAnswered(.outdated(instances, by: epoch))) }
    }
}

extension AuthorityClient.State {
    fileprivate mutating func stopAwaiting(_ request: AuthorityClient.Request) {
        guard request.period == period else { return }
        if request.claims.isEmpty { awaited.releases -= 1 } else { awaited.claims -= 1 }
    }

    /// The next batch to send, if any. Releases go first, because another node may be waiting for them. Each request
    /// costs the authority a commit, so while one is in flight, another of the same type is sent only as a full batch.
    fileprivate mutating func next() -> AuthorityClient.Request? {
        guard let lease, requests < Limits.authorityRequests else { return nil }
        var request = AuthorityClient.Request(lease: lease, period: period)
        if awaited.releases == 0 || children.waiting.releases >= Limits.claimsAtOnce {
            request.releases = children.nextReleases(atMost: Limits.claimsAtOnce)
        }
        if request.releases.isEmpty, awaited.claims == 0 || children.waiting.claims >= Limits.claimsAtOnce {
            request.claims = children.nextClaims(atMost: Limits.claimsAtOnce)
        }
        if request.releases.isEmpty, request.claims.isEmpty { return nil }
        requests += 1
        if request.claims.isEmpty { awaited.releases += 1 } else { awaited.claims += 1 }
        return request
    }
}
