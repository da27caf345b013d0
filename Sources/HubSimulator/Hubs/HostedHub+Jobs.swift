// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Simulates jobs: periodic work that nodes declare, and that runs on one node of the cluster. As in the runtime, each
// job is an entity with a periodic timer. The production `JobPlacement` decides which node hosts it, and when a job
// that no node declares is dropped.
//
// There are three jobs: `j0` on every node, `j1` on all but the first, and `j2` only on the last. A run takes no time.

struct SimulatedJobs {
    static let timer = "next"
    static let period = Duration.seconds(3)

    /// The members under which the jobs were last declared; `nil` after a failure.
    var declaredAmong: [Member]?
    var pending = 0
    /// The jobs whose entities must not go to sleep on this node, because their placement is restricted or undecided.
    var keptAwake: Set<ChildID> = []
    /// When the node was last unable to take a job.
    var unfitAt: Time = 0
}

extension HostedHub {
    func isJob(_ child: ChildID) -> Bool { hasUpkeep && child.begins(with: "j") && !child.isSystem }

    private var ownJobs: [ChildID] { ["j0"] + (seat > 0 ? ["j1"] : []) + (seat == world.plan.nodes - 1 ? ["j2"] : []) }

    private var membersForJobs: [Member] {
        JobPlacement.members(view?.members ?? [], leftOut: inspect { $0.leftOutMembers })
    }

    /// The jobs that each member declares, for the members that this node can reach.
    private var jobsOfMembers: [(member: Member, jobs: Set<String>)] {
        let answering = answeringMembers
        return membersForJobs.compactMap { member in
            answering.first { $0.member.name == member.name }.map { (member, Set($0.hub.ownJobs.map(\.rawValue))) }
        }
    }

    /// Declares this node's jobs again if the members have changed or the last attempt failed, and schedules the next
    /// poll.
    func declareJobs() {
        guard !world.isClosing else { return jobs.keptAwake = [] }
        later(.resumes { $0.declareJobs() }, after: Time(Limits.jobPollInterval))
        checkJobs()
        let members = membersForJobs
        guard isInformed, !isLeaving, jobs.pending == 0, view != nil, members != jobs.declaredAmong else { return }
        let answers = jobsOfMembers
        jobs.declaredAmong = answers.count == members.count ? members : nil
        for job in ownJobs {
            let placement = JobPlacement(of: job.rawValue, among: answers)
            if placement == .anywhere { jobs.keptAwake.remove(job) } else { jobs.keptAwake.insert(job) }
            if placement == .waiting { continue }
            jobs.pending += 1
            declare(job, placement) { hub, isDeclared in
                let end = Errand.resumes { hub in
                    hub.jobs.pending -= 1
                    if !isDeclared { hub.jobs.declaredAmong = nil }
                }
                hub.later(end, after: isDeclared ? 0 : Time(Limits.declaredRetry))
            }
        }
    }

    /// Calls a job's entity to set its timer. If the job is pinned to a host, moves it there and calls again. `goOn`
    /// gets whether the job is now declared.
    private func declare(_ job: ChildID, _ placement: JobPlacement, then goOn: @escaping (HostedHub, Bool) -> Void) {
        let number = world.calls.begin(job, of: self)
        let purpose = OncePurpose.plain { hub, _, end in
            guard end == .answered, !hub.isLeaving else { return goOn(hub, false) }
            guard case .pinned(let host) = placement else {
                return goOn(hub, hub.world.upkeep.declaringCalls.contains(number))
            }
            hub.move(job, to: host, deadline: Limits.callDeadline)
            hub.operations[hub.lastOperation]?.goOn = { hub, outcome in
                if outcome.isFailure { goOn(hub, false) } else { hub.declare(job, .anywhere, then: goOn) }
            }
        }
        call(job, number, for: purpose, mayStart: true)
    }

    /// Handles a declaring call in the job's entity, instance `number`: if its host has the job, sets the periodic
    /// timer or ends its back-off.
    func declare(for call: Int, in number: UInt64) {
        guard let job = instances[number]?.id.child, ownJobs.contains(job) else { return }
        world.upkeep.declaringCalls.insert(call)
        let timer = SavedTimer(
            SimulatedJobs.timer, SavedCall("tick", CallChecker.bytes(of: 0)), at: wall.later(by: SimulatedJobs.period),
            every: SimulatedJobs.period)
        change(schedulerOf: number) { scheduler in
            if scheduler.state.allTimers.isEmpty { try? scheduler.schedule(timer) }
            scheduler.endBackOff(ofTimer: SimulatedJobs.timer)
        }
    }

    /// Handles a job's timer. Runs the job if this node declares it, and otherwise drops it or moves it to a node that
    /// does.
    ///
    /// - Returns: why the timer has failed, if it has.
    func tick(_ number: UInt64) -> String? {
        guard let instance = instances[number], case let job = instance.id.child else { return nil }
        if world.isClosing {
            change(schedulerOf: number) { $0.cancel(timer: SimulatedJobs.timer) }
        } else if ownJobs.contains(job) {
            world.upkeep.lastJobRuns[job] = world.now
        } else {
            var members = membersForJobs
            var answers = jobsOfMembers
            if world.meddler?.upkeepBug == .ignoresOthersJobs {
                members.removeAll { $0.name != name }
                answers.removeAll { $0.member.name != name }
            }
            guard JobPlacement.drops(job.rawValue, after: answers, of: members) else {
                if case .pinned(let host) = JobPlacement(of: job.rawValue, among: answers), !isLeaving {
                    move(job, to: host, deadline: Limits.callDeadline)
                }
                return "this node lacks the job"
            }
            drop(job, in: number, at: instance.state)
        }
        return nil
    }

    /// Stops a job's entity, and reports a violation if a member still declares the job.
    private func drop(_ job: ChildID, in number: UInt64, at state: CallChecker.State) {
        let members = Set(view?.members.map(\.incarnation) ?? [])
        for other in world.hubs(of: id) where members.contains(other.node.incarnation) && other.ownJobs.contains(job) {
            complain(.lost, "the job \(job) is dropped, and \(other.name) declares it")
        }
        world.lives.asksToStop(in: state, world.calls)
        change(schedulerOf: number) { $0.saveStopRequest() }
        askToStop(number)
    }

    /// A job must run while a node that declares it is in service.
    private func checkJobs() {
        guard isReady, view?[name]?.service == .inService else { return jobs.unfitAt = world.now }
        for job in ownJobs {
            let due = max(jobs.unfitAt, world.upkeep.lastJobRuns[job] ?? 0) + Time(SimulatedJobs.period)
            if let fault = world.liveness?.waits(since: due, at: world.now) {
                complain(.overdue, "the job \(job) \(fault)")
            }
        }
    }
}
