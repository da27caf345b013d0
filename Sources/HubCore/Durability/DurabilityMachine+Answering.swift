// SPDX-License-Identifier: Apache-2.0

// Answers the questions of a `Fence`, with which a new instance of a process shuts out older ones. The node first
// promises to refuse snapshots of lower epochs, and then returns the states that it has. A host also asks itself, and
// with a shared store its own answer comes from that store.
//
// An epoch of `.none` asks for no promise, and only reads. A state `dominates` another if it has all its updates.

/// A batch of questions from one node, with the verdict on each promise. It may have to wait for this node's directory,
/// its own store on disk.
struct Reading: Sendable {
    let peer: NodeName
    let questions: [(question: FenceQuestion, verdict: FenceAnswer.Verdict)]
    /// The promised epoch that the directory must save before states are read; `nil` once they are being read.
    var floor: Epoch?

    func only(_ isIncluded: (ChildID) -> Bool) -> Reading {
        Reading(peer: peer, questions: questions.filter { isIncluded($0.question.child) })
    }
}

extension DurabilityMachine {
    /// Makes the promises that a peer asks for, and answers once the states are read.
    mutating func read(_ questions: [FenceQuestion], for peer: NodeName) {
        guard readings.count < Limits.readings || peer == node else { return }
        var judged: [(question: FenceQuestion, verdict: FenceAnswer.Verdict)] = []
        for var question in questions {
            let verdict = promise(question)
            // A host asks for no states if it had this node's promise already. But a later instance may have run and
            // stopped since, and only its state or tombstone shows that once its promise is forgotten.
            if verdict == .unsure { question.reads = true }
            judged.append((question, verdict))
        }
        let reading = Reading(peer: peer, questions: judged)
        if settings.store == .local { readDirectory(for: reading) } else { answer(reading, stored: [:]) }
    }

    private mutating func promise(_ question: FenceQuestion) -> FenceAnswer.Verdict {
        guard question.epoch != .none else { return .promised }
        let child = question.child
        // Refuse an epoch from a clock that is more than a year ahead: no other node could take a higher one.
        var clock = StampClock(incarnation: question.epoch.stamp.incarnation)
        guard clock.observe(question.epoch.stamp, at: now) else { return .failed }
        // If neither this node nor any member keeps copies, no state can arrive that a promise would refuse.
        guard settings.sendsCopies || !placement.replicaStores.isEmpty else { return .promised }
        if promises[child] == .none { due.add(.promise(child), at: now.advanced(by: Limits.promiseKept)) }
        let verdict = promises.promise(question.epoch, of: child, isRepeated: question.isRepeated)
        // The host's memory and disk count as a copy, so its own instance is bound by the promise too.
        if let id = current[child], let epoch = streams[id]?.epoch, epoch < promises[child] {
            change(id) { $0.outrank(&$1, by: $0.promises[child]) }
        }
        return verdict
    }

    /// Sends the answers: each state in a message of its own, then the verdicts. `stored` is what the directory holds.
    mutating func answer(_ reading: Reading, stored: [ChildID: FoundCopy]) {
        let peer = reading.peer
        let serial = nextNumber()
        var answers: [FenceAnswer] = []
        for (question, verdict) in reading.questions {
            let states = verdict.isRefusal ? [] : candidates(for: question, stored: stored[question.child])
            for (index, copy) in states.enumerated() {
                var candidate = FenceCandidate(number: question.number, serial: serial, index: index)
                if question.epoch == .none, settings.store == .local {
                    candidate.isUnsaved = stored[question.child]?.point != copy.point
                }
                if peer == node {
                    heard(candidate, copy, from: node)
                } else {
                    send(.candidate(candidate, copy), to: peer)
                }
            }
            let answer = FenceAnswer(number: question.number, verdict, states: states.count)
            if peer != node {
                answers.append(answer)
            } else if settings.store == .shared, !verdict.isRefusal {
                askSharedStore(question)
            } else {
                heard(answer, serial, from: node)
            }
        }
        sendAll(answers, to: peer) { .answers($0, serial: serial) }
    }

    /// This node's states of a child that the asking node may lack, including the last one of a running instance.
    func candidates(for question: FenceQuestion, stored: FoundCopy?) -> [FoundCopy] {
        guard question.reads else { return [] }
        let running = current[question.child].flatMap { streams[$0] }.flatMap { $0.latest(at: now) }
        var states: [FoundCopy] = []
        for copy in replicaCache.states(of: question.child, at: now) + [running, stored].compactMap(\.self) {
            // Skip empty snapshots, those whose updates the asking node has, and older ones of an instance already
            // listed.
            guard copy.hasState || copy.isErased, question.known?.dominates(copy.point) != true,
                !states.contains(where: { $0.epoch == copy.epoch && !copy.isNewer(than: $0) && $0.dominates(copy) })
            else { continue }
            states.append(copy)
        }
        return states
    }
}

extension FenceAnswer.Verdict {
    fileprivate var isRefusal: Bool { if case .refused = self { true } else { false } }
}
