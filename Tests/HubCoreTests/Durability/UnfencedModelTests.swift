// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

/// All orders of the statements of instances that each wake, make one call, and may then answer reads.
///
/// An instance that fences first stands for earlier releases too. A write may arrive again at any later time, and a
/// crashed instance is one that takes no further step.
private struct Model: Hashable {
    enum Bug: CaseIterable, Sendable {
        case noCondition, noFence, refusedFenceCounts, blankIsNotRechecked, blankRechecksFence, fallbackKeepsMemory
        /// Of a stop that is meant for one process. A stop of whatever has the id erases that with or without a fence.
        case unfencedStopErases
    }

    enum Phase { case asleep, fenced, awake, blank, offering, offered, fallingBack, saving, saved, serving, over }
    enum Write { case offer, save, commit }

    struct Instance: Hashable {
        var phase = Phase.asleep
        /// The version that it has read.
        var read = 0
        /// A bit for each update: those that it has, and those that were acknowledged before its call.
        var updates = 0
        var known = 0
        var write: Write?
    }

    var instances: [Instance]
    /// Ten times the epoch, plus 0 for an offer, 1 for a save or a commit, and 9 for a tombstone.
    var version = 0
    var updates = 0
    var fence = 0
    var acknowledged = 0
    var isBroken = false

    static func search(instances: Int, hasState: Bool, bug: Bug? = nil) -> (isSafe: Bool, states: Int) {
        var start = Model(instances: Array(repeating: Instance(), count: instances))
        if hasState { (start.version, start.updates, start.acknowledged) = (1, 1, 1) }
        var (seen, open) = (Set([start]), [start])
        while let model = open.popLast() {
            if model.isBroken { return (false, seen.count) }
            for epoch in 1...instances {
                for next in model.steps(of: epoch, bug) where seen.insert(next).inserted { open.append(next) }
            }
        }
        return (true, seen.count)
    }

    private func steps(of epoch: Int, _ bug: Bug?) -> [Model] {
        var all: [Model] = []
        let own = instances[epoch - 1]
        func step(_ change: (inout Model, inout Instance) -> Phase) {
            var (model, instance) = (self, own)
            let phase = change(&model, &instance)
            instance.phase = phase
            if phase == .serving || phase == .over { instance.known = 0 }
            model.instances[epoch - 1] = instance
            if model != self { all.append(model) }
        }
        if own.write != nil {
            step { model, _ in
                _ = model.write(own, epoch, bug)
                return own.phase
            }
        }
        switch own.phase {
        case .asleep:
            step { model, _ in model.setFence(epoch) ? .fenced : .over }
            for changes in [true, false] {
                step { model, own in
                    guard model.wake(&own, epoch) else { return .over }
                    if changes { own.updates |= 1 << epoch }
                    if own.updates == 0 { return .blank }
                    own.write = .offer
                    return .offering
                }
            }
        case .fenced: step { $0.wake(&$1, epoch) ? .awake : .over }
        case .awake:
            if own.updates == 0 { step { _, _ in .serving } }
            for write in [Write.save, .commit] {
                step { _, own in
                    own = Instance(updates: own.updates | 1 << epoch, known: acknowledged, write: write)
                    return write == .save ? .saving : .over
                }
            }
        case .blank:
            let passes =
                bug == .blankRechecksFence ? fence <= epoch : version == own.read || bug == .blankIsNotRechecked
            if passes { step { model, _ in model.reply(0, after: acknowledged, then: .blank) } }
        case .offering:
            if bug == .unfencedStopErases {
                step { model, _ in model.put(own.updates, as: 10 * epoch + 9) ? .over : .offering }
            }
            step { model, _ in model.write(own, epoch, bug) ? .offered : .offering }
            step { model, _ in model.setFence(epoch) ? .fallingBack : .over }
        case .offered:
            step { model, _ in
                let passes = bug == .noFence ? fence <= epoch : model.setFence(epoch) || bug == .refusedFenceCounts
                return passes ? model.reply(own.updates, after: own.known, then: .serving) : .over
            }
        case .fallingBack:
            step { _, _ in version <= own.read || version == 10 * epoch || bug == .fallbackKeepsMemory ? .saving : .over
            }
        case .saving: step { model, _ in model.put(own.updates, as: 10 * epoch + 1) ? .saved : .over }
        case .saved:
            if fence <= epoch { step { model, _ in model.reply(own.updates, after: own.known, then: .serving) } }
        case .serving:
            if fence <= epoch { step { model, _ in model.reply(own.updates, after: acknowledged, then: .serving) } }
            // Its update was a stop entry, which the tombstone stands for.
            if own.updates >> epoch == 1 {
                step { model, _ in model.put(own.updates, as: 10 * epoch + 9) ? .over : .serving }
            }
        case .over: break
        }
        return all
    }

    private func wake(_ instance: inout Instance, _ epoch: Int) -> Bool {
        if version < 10 * epoch { instance = Instance(read: version, updates: updates, known: acknowledged) }
        return version < 10 * epoch
    }

    private mutating func setFence(_ epoch: Int) -> Bool {
        fence = max(fence, epoch)
        return fence == epoch
    }

    private mutating func put(_ new: Int, as number: Int) -> Bool {
        if number < version { return false }
        (version, updates) = (number, new)
        if acknowledged & ~new != 0 { isBroken = true }
        return true
    }

    private mutating func write(_ instance: Instance, _ epoch: Int, _ bug: Bug?) -> Bool {
        switch instance.write {
        case .offer?:
            if version <= instance.read || version == 10 * epoch || bug == .noCondition {
                return put(instance.updates, as: 10 * epoch)
            }
            return false
        case .commit?:
            guard fence <= epoch, put(instance.updates, as: 10 * epoch + 1) else { return false }
            // The other entities have their parts now.
            acknowledged |= instance.updates
            return setFence(epoch)
        case .save?, nil: return put(instance.updates, as: 10 * epoch + 1)
        }
    }

    private mutating func reply(_ shown: Int, after known: Int, then phase: Phase) -> Phase {
        if known & ~shown != 0 || (shown & ~acknowledged != 0 && acknowledged & ~shown != 0) { isBroken = true }
        acknowledged |= shown
        return phase
    }
}

@Suite("A model of wakes without a fence", .computing)
struct UnfencedModelTests {
    @Test(
        "no order loses an acknowledged update or shows an outdated state", .needs(.fullRun), arguments: [false, true])
    func safe(hasState: Bool) {
        let result = Model.search(instances: 3, hasState: hasState)
        #expect(result.isSafe && result.states > 1_000)
    }

    @Test("each clause of the rule is needed")
    func planted() {
        #expect(Model.search(instances: 2, hasState: false).isSafe)
        for bug in Model.Bug.allCases {
            #expect(!Model.search(instances: 2, hasState: false, bug: bug).isSafe, "\(bug)")
        }
    }
}
