// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import Synchronization

// Passes samples on as the members change, so that the graphs outlast all nodes that have measured them.

extension Node {
    var sampleSource: Sampler.Source { Sampler.Source(node: name, incarnation: calls.incarnation.rawValue) }

    /// Makes up for keepers that have crashed, until the task is cancelled.
    func keepSamplesCopied() async {
        while (try? await Task.sleep(for: .milliseconds(ObservationLimits.stepMilliseconds))) != nil {
            await copySamples()
        }
    }

    /// Gives the samples of this node, and of those that are gone, to the keepers that lack them.
    ///
    /// - Parameter isLeaving: also passes on those of members, which may be leaving too, and accepts no more.
    package func copySamples(isLeaving: Bool = false, within time: Duration? = nil) async {
        let end = Clock.elapsed().advanced(by: time ?? ObservationLimits.copyingTime)
        let own = sampleSource
        let members = members.filter { !isLeaving || $0.name != name }
        let living = Set(members.map(Sampler.Source.init))
        let held = sampler.state.withLock { state in
            if isLeaving { state.isLeaving = true }
            var held = state.kept.filter { isLeaving || !living.contains($0.key) }
            if !state.own.isEmpty { held[own] = state.own }
            state.given = state.given.filter { held[$0.key] != nil }
            return held
        }
        var failed: Set<Sampler.Source> = []
        for (source, samples) in held {
            // Keepers that leave together must not rely on each other.
            let given = isLeaving ? [] : sampler.state.withLock { $0.given[source] ?? [] }.union([own])
            let keepers = source.keepers(among: members).prefix(isLeaving ? .max : ObservationLimits.sampleKeepers)
            var holders: Set<Sampler.Source> = []
            for keeper in keepers where holders.count < ObservationLimits.sampleKeepers && !failed.contains(keeper) {
                // A silent member leaves time for the next.
                let turn = Clock.elapsed().advanced(by: Clock.elapsed().duration(to: end) / (isLeaving ? 2 : 1))
                let holds = given.contains(keeper) ? true : await give(samples, of: source, to: keeper.node, by: turn)
                if holds { holders.insert(keeper) } else { failed.insert(keeper) }
            }
            sampler.state.withLock { $0.given[source] = holders }
        }
    }

    private func give(_ samples: [NodeSample], of source: Sampler.Source, to keeper: NodeName, by end: Instant) async
        -> Bool
    {
        for first in stride(from: 0, to: samples.count, by: ObservationLimits.samplesPerMessage) {
            let part = Array(samples[first...].prefix(ObservationLimits.samplesPerMessage))
            let inquiry = Inquiry.keepAll(part, source, releases: calls.observatory.releases)
            let time = Clock.elapsed().duration(to: end)
            guard time > .zero, let isKept: Bool = try? await ask(keeper, inquiry, within: time), isKept
            else { return false }
        }
        return true
    }
}
