// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Copies *samples*, the ``Sampler``'s periodic measurements, to other members as the membership changes. So the
// dashboard's graphs survive even when every node that measured them has been replaced.

extension Node {
    /// This run of this node, as the source of its samples and as a replica of others' samples.
    var sampleSource: Sampler.Source { Sampler.Source(node: name, incarnation: calls.incarnation.rawValue) }

    /// Periodically replaces lost replicas of samples, until the task is cancelled.
    func keepSamplesCopied() async {
        while (try? await Task.sleep(for: .milliseconds(ObservationLimits.stepMilliseconds))) != nil {
            await copySamples()
        }
    }

    /// Sends the samples of this node, and of nodes that are gone, to the replicas that lack them.
    ///
    /// - Parameter isLeaving: whether this node is leaving. It then also passes on the samples that it keeps for
    ///   current members, which may be leaving too, and accepts no more samples.
    package func copySamples(isLeaving: Bool = false, within time: Duration? = nil) async {
        let end = Clock.elapsed().advanced(by: time ?? ObservationLimits.copyingTime)
        let own = sampleSource
        let members = members.filter { !isLeaving || $0.name != name }
        let living = Set(members.map(Sampler.Source.init))
        // The samples that this node must pass on, by source.
        let held = sampler.state.withLock { state in
            if isLeaving { state.isLeaving = true }
            var held = state.kept.filter { isLeaving || !living.contains($0.key) }
            if !state.own.isEmpty { held[own] = state.own }
            state.given = state.given.filter { held[$0.key] != nil }
            return held
        }
        var failed: Set<Sampler.Source> = []
        for (source, samples) in held {
            // The replicas that already have these samples. A node that leaves sends them again regardless, because
            // those replicas may be leaving too.
            let given = isLeaving ? [] : sampler.state.withLock { $0.given[source] ?? [] }.union([own])
            let replicas = source.replicas(among: members).prefix(isLeaving ? .max : ObservationLimits.sampleReplicas)
            var holders: Set<Sampler.Source> = []
            for replica in replicas where holders.count < ObservationLimits.sampleReplicas && !failed.contains(replica)
            {
                // When leaving, give each replica only half the remaining time, in case it does not answer.
                let turn = Clock.elapsed().advanced(by: Clock.elapsed().duration(to: end) / (isLeaving ? 2 : 1))
                let holds = given.contains(replica) ? true : await give(samples, of: source, to: replica.node, by: turn)
                if holds { holders.insert(replica) } else { failed.insert(replica) }
            }
            sampler.state.withLock { $0.given[source] = holders }
        }
    }

    /// Sends the samples to a replica in several messages, and returns whether it has stored them all before `end`.
    private func give(_ samples: [NodeSample], of source: Sampler.Source, to replica: NodeName, by end: Instant) async
        -> Bool
    {
        for first in stride(from: 0, to: samples.count, by: ObservationLimits.samplesPerMessage) {
            let part = Array(samples[first...].prefix(ObservationLimits.samplesPerMessage))
            let inquiry = Inquiry.keepAll(part, source, releases: calls.observatory.releases)
            let time = Clock.elapsed().duration(to: end)
            guard time > .zero, let isKept: Bool = try? await ask(replica, inquiry, within: time), isKept
            else { return false }
        }
        return true
    }
}
