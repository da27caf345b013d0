// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Simulates erasures, which stop a process and delete all its data. The production `ErasureMachine` orders the steps.
// This file performs them, and checks that an erasure ends in time and leaves nothing in the shared store.

private struct SimulatedErasure {
    var machine: ErasureMachine
    let began: Time
    let epoch: Epoch
    /// Descriptions of the process's data in the store when the erasure began. None of it may remain.
    let secrets: Set<String>
    var hasWaitedForSends = false
}

extension HostedHub {
    private static let erasureDeadline = Duration.seconds(20)

    /// Plays an operator in the profile `erasures`: at random erases a process while calls race with that, restores
    /// test entities from a backup, or makes one of them send a payment.
    func eraseOrRestore() {
        guard isReady else { return }
        switch callChance.below(12) {
        case 0:
            let child = callChance.pick(StopChecker.stoppedFromOutside + StopChecker.selfStopping)
            erase(child)
            for _ in 0..<callChance.below(8) {
                let command = Errand.resumes { $0.call(child, withNewKey: $0.world.calls.begin(child, of: $0)) }
                later(command, after: callChance.within(0...(.milliseconds(150))))
            }
        case 1: restore(Array(RestoreChecker.wallets.prefix(1 + callChance.index(below: 3))))
        case 2, 3: pay(from: callChance.pick(RestoreChecker.wallets), to: ChildID("c\(callChance.below(6))"))
        default: break
        }
    }

    func erase(_ child: ChildID) {
        guard isReady else { return }
        let machine = ErasureMachine(child, by: now.advanced(by: Self.erasureDeadline))
        performStep(
            of: SimulatedErasure(machine: machine, began: world.now, epoch: mintEpoch(), secrets: data(of: child)))
    }

    func mintEpoch() -> Epoch { Epoch(Stamp(time: now.wallMilliseconds << 16, incarnation: node.incarnation)) }

    /// Stops a process, even a sleeping one. `goOn` gets the error's code, or `nil` on success.
    func stop(_ child: ChildID, leavesKeys: Bool, then goOn: @escaping (HostedHub, HubError.Code?) -> Void) {
        requestStop(of: child, leavesKeys: leavesKeys) { hub, outcome in
            goOn(hub, outcome == .failed(.unknown) ? .unknownProcess : outcome.isFailure ? .deadlineExceeded : nil)
        }
    }

    private func performStep(of erasure: SimulatedErasure) {
        let child = erasure.machine.child
        switch erasure.machine.step {
        case .stop:
            stop(child, leavesKeys: true) { hub, code in
                if let code { hub.fail(erasure, code) } else { hub.heard(.done, of: erasure) }
            }
        case .readProcess:
            askDatabase { hub in
                let stored = hub.store.state(of: child, at: 0)
                if let stored, stored.hasState, stored.epoch < erasure.epoch {
                    return hub.heard(.oldState, of: erasure)
                }
                hub.read(child, for: erasure)
            } orElse: {
                $0.fail(erasure, .notStored)
            }
        case .readDrainer: read(child.drainer, for: erasure)
        case .eraseInDrainer: ask(child.drainer, for: erasure)
        case .eraseInDeadLetters: ask(.deadLetters, for: erasure)
        case .deleteLeftovers where storePlan.unwritten(.state(child)) != nil:
            later(.resumes { $0.performStep(of: erasure) }, after: .milliseconds(10))
        case .deleteLeftovers:
            if hasUpkeep { eraseHistory(of: child, secrets: erasure.secrets) }
            heard(.done, of: erasure)
        }
    }

    /// Reads the saved system state of the process or of its outbox drainer, and gives it to the machine.
    private func read(_ child: ChildID, for erasure: SimulatedErasure) {
        readSystemState(of: child, by: erasure.machine.deadline) { hub, systemState, _ in
            if let systemState {
                hub.heard(.systemState(systemState), of: erasure)
            } else {
                hub.fail(erasure, .notStored)
            }
        }
    }

    /// Asks a system process, the outbox drainer or the dead letters, to erase what it holds of the process.
    private func ask(_ target: ChildID, for erasure: SimulatedErasure) {
        let number = world.calls.begin(target, of: self)
        world.erasingCalls[number] = []
        let purpose = OncePurpose.plain { hub, call, end in
            guard end == .answered else {
                return hub.fail(erasure, call.isReceiverUnknown ? .unknownProcess : .processStopped)
            }
            hub.heard(.openSends(hub.world.erasingCalls[number] ?? []), of: erasure)
        }
        call(target, number, for: purpose)
    }

    /// The method that an erasure calls on a system process. Simulated dead letters have no arguments to erase.
    func eraseAnswers(for call: Int, in number: UInt64) {
        guard instances[number]?.id.child != .deadLetters else { return }
        world.erasingCalls[call] = instances[number]?.systemState?.writer.eraseAnswers() ?? []
    }

    private func fail(_ erasure: SimulatedErasure, _ code: HubError.Code) {
        heard(.failed(HubError(code, "the step \(erasure.machine.step) has failed", outcome: .unknown)), of: erasure)
    }

    /// Gives the machine a step's result, then schedules the next step or checks how the erasure ended.
    private func heard(_ answer: ErasureMachine.Answer, of erasure: SimulatedErasure) {
        var erasure = erasure
        var answer = answer
        world.meddler?.change(&answer)
        if case .openSends(let sends) = answer, !sends.isEmpty { erasure.hasWaitedForSends = true }
        let step = erasure.machine.step
        let next = erasure.machine.heard(answer, at: now)
        world.reporter?(seat, "\(id) erasure of \(erasure.machine.child), \(step): \(next)")
        switch next {
        case .goOn(let pause): later(.resumes { $0.performStep(of: erasure) }, after: Time(pause))
        case .erased:
            checkErased(erasure)
            // Check again later, because an instance may have copied erased data and not saved it yet.
            later(.resumes { $0.checkErased(erasure) }, after: .seconds(1))
        case .failed(let error):
            // Sends have a bound of their own, and activities have none.
            guard let calm = world.liveness?.calmFrom, calm <= erasure.began, !resident.isLeaving,
                !erasure.hasWaitedForSends
            else { return }
            complain(.unserved, "the erasure of \(erasure.machine.child) fails without a fault: \(error.message)")
        }
    }

    private func checkErased(_ erasure: SimulatedErasure) {
        guard let left = data(of: erasure.machine.child).intersection(erasure.secrets).min() else { return }
        complain(.erased, "\(erasure.machine.child) was erased, and the store has \(left)")
    }

    /// Describes the states of one life of a process, from a start to a stop. `first` is its first state.
    static func secret(ofLife first: CallChecker.State) -> String { "the state that began with \(first)" }

    /// All that the stored journals of a process and its outbox drainer hold, even if a later change has removed it.
    private func data(of child: ChildID) -> Set<String> {
        var data: Set<String> = []
        for state in [child, child.drainer].compactMap({ store.state(of: $0, at: 0)?.state }) {
            if case let life = world.calls.first(of: CallChecker.state(of: state)), life > 0 {
                data.insert(Self.secret(ofLife: life))
            }
            for change in (try? FramedStateContents(state).rest) ?? [] {
                switch change {
                case .key(let name, let answer): data.insert("the answer to key \(name), until \(answer.expires)")
                case .received(let send, _, _?): data.insert("the answer to send \(send.text)")
                case .send(let send): data.insert("the arguments of send \(send.id.text)")
                default: break
                }
            }
        }
        return data
    }
}
