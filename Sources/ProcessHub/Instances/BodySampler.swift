// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import Synchronization

/// Estimates how long each process computes in its `run()`, for the list of the busiest processes.
///
/// Swift does not tell when a task suspends. So a timer looks which actors are on a thread although no call of theirs
/// runs. It costs `run()` nothing, and stops while no `run()` is under way.
final class BodySampler: Sendable {
    private struct State {
        var instances: [ObjectIdentifier: Instance] = [:]
        var hasTimer = false
    }

    private let observatory: Observatory
    private let state = Mutex(State())

    init(_ observatory: Observatory) { self.observatory = observatory }

    func add(_ instance: Instance) {
        let hadTimer = state.withLock { state in
            state.instances[ObjectIdentifier(instance)] = instance
            return exchange(&state.hasTimer, with: true)
        }
        if !hadTimer { sample(after: ObservationLimits.bodySample) }
    }

    func remove(_ instance: Instance) { state.withLock { $0.instances[ObjectIdentifier(instance)] = nil } }

    private func sample(after interval: Duration) {
        LoopTimer.after(interval) { [weak self] in
            guard let self else { return }
            let (count, running) = state.withLock { state in
                state.hasTimer = !state.instances.isEmpty
                return (state.instances.count, state.instances.values.filter { ActorStatus.isRunning($0.actor) })
            }
            for instance in running where !instance.isBusy {
                observatory.loads.withLock { $0.add(nanoseconds: interval.wholeNanoseconds, to: instance.id) }
            }
            if count > 0 { sample(after: ObservationLimits.bodySample * (1 + count / ObservationLimits.sampledBodies)) }
        }
    }
}
