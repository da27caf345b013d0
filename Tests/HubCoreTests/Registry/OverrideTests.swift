// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("Registry, a requested stop that meets a later copy", .computing)
struct OverrideTests {
    enum Stage: CaseIterable {
        case waiting, queued, starting, active
    }

    /// Whether the child should still run on a node whose copy is later than the stopped instance.
    private func survives(_ stage: Stage, isStored: Bool = true, isStartedLater: Bool = false) -> Bool {
        var settings = RegistrySettings()
        settings.storedKinds = isStored ? ["k"] : []
        var world = RegistryWorld(2, settings: settings)
        let first = world.start("x", on: 0, isStarting: false)
        var stopped = first.stamp
        world.act(0) { registry, now, _ in stopped = registry.mintEpoch(at: now).stamp }
        if isStartedLater { world.start("x", on: 0, isStarting: false) }
        var isRunning = false
        world.act(0) { registry, now, actions in
            let status: HubCore.Copy.Status = stage == .waiting ? .idle : stage == .active ? .active : .starting
            registry.set(HubCore.Copy(epoch: registry.mintEpoch(at: now), status: status), of: first.slot)
            registry.noteQueued(stage == .queued, first.slot)
            let stop = RequestID(caller: Incarnation(rawValue: 9), sequence: 10)
            var tombstone = DesiredChild(
                id: "x", stamp: registry.mintEpoch(at: now).stamp, operationID: stop, content: .stopped)
            tombstone.scope = StopScope(instancesFrom: first.stamp.time, states: stopped.time)
            isRunning = registry.take(tombstone, from: "n1", at: now, into: &actions) == .older(first.slot)
        }
        return isRunning
    }

    @Test("only an instance overrides the stop of a start that the shared store has erased", arguments: Stage.allCases)
    func erasedStart(stage: Stage) {
        #expect(survives(stage) == (stage == .starting || stage == .active))
    }

    @Test("a later start goes on, and so does a child that is not in a shared store", arguments: Stage.allCases)
    func otherStart(stage: Stage) {
        #expect(survives(stage, isStartedLater: true))
        #expect(survives(stage, isStored: false))
    }
}
