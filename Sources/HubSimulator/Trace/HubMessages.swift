// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Describes each message between hubs for the simulator: its kind, which coverage counts, and its ``TraceLine``. The
// lines are printed but not hashed, because the sender already adds the message's bytes to the trace's hash.

extension HubMessage: Described {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case delta, received, compare, compared, keys, differences, desiredEntries, completed, sliceWanted, relayAsked
        case askedStart, askedStop, askedUndo, askedChange, answered, abandoned
        case offered, accepted, declined, state, lacking, cluster, sought, listed
    }

    func described<Use>() -> (kind: Kind?, line: TraceLine<Use>) {
        switch self {
        case .registry(let message): message.body.described()
        case .operation(let message): message.described()
        case .move(.offered(let child, let epoch, let makesFirst, _, _)):
            (.offered, .shown("offered \(child) \(epoch)\(makesFirst ? ", to be made first" : "")"))
        case .move(.accepted(let child, let epoch, let isMade)):
            (.accepted, .shown("accepted \(child) \(epoch)\(isMade ? ", made" : "")"))
        case .move(.state(let child, let epoch, let state)):
            (.state, .shown("state of \(child) \(epoch), version \(state.version)"))
        case .move(.declined(let child, let epoch)): (.declined, .shown("declined \(child) \(epoch)"))
        case .lacking(let kinds): (.lacking, .shown("lacking \(kinds.words)"))
        case .cluster(let news):
            (
                .cluster,
                .shown(
                    "a cluster of \(news.size)\(news.hasBegun ? "" : ", not begun"), lost \(news.lost.map(\.name).words)"
                )
            )
        // Only scenarios have kinds that fail on one node, or trap.
        case .kinds(let message): (nil, .shown("kinds: \(String(reflecting: message))"))
        case .traps(let news): (nil, .shown("\(news.traps.count) traps"))
        // No strategy of a simulated hub looks at load.
        case .load(let load): (nil, .shown("load \(load)"))
        case .sought(_, let children): (.sought, .shown("sought \(children.map(\.rawValue))"))
        case .registered(_, let children, _): (.listed, .shown("listed \(children.map(\.rawValue))"))
        case .hashRange(let news):
            (
                nil,
                .shown(
                    "share \(news.stamp) among \(news.hashRange.candidates.map(\.name.rawValue)), heard \(news.heard)")
            )
        case .follows(let children): (nil, .shown("follows \(children.map(\.rawValue))"))
        case .signals(let signals, _): (nil, .shown("signals \(signals.map { "\($0.child) \($0.state) \($0.stamp)" })"))
        case .selfFenced(let isSelfFenced): (nil, .shown("stranded \(isSelfFenced)"))
        case .saving(let report): (nil, .shown("saving: \(report)"))
        case .fitness(let message): (nil, .shown("fitness: \(message)"))
        // Only scenarios have grace periods.
        case .grace(let news): (nil, .shown("\(news.children.words) wait for \(news.host)"))
        case .votes(let message): (nil, .shown("votes: \(message)"))
        // No simulated hub has a configuration that changes.
        case .declares(let children): (nil, .shown("declares \(children.words)"))
        // Copies and system states have coverage points of their own.
        case .copy(.state(let child, let copy)):
            (
                nil,
                .shown(
                    "copy \(copy.number) of \(child)@\(copy.state.mailbox.epoch), after \(copy.state.mailbox.version) turns"
                )
            )
        case .copy(let message): (nil, .shown("\(message)"))
        case .systemState(let message): (nil, .shown("\(message)"))
        case .unknown: (nil, "a message of a newer version")
        }
    }
}

extension OperationMessage {
    fileprivate func described<Use>() -> (kind: HubMessage.Kind?, line: TraceLine<Use>) {
        switch self {
        case .asked(let request):
            let kind: HubMessage.Kind =
                switch request.work {
                case .start: .askedStart
                case .stop: .askedStop
                case .undo: .askedUndo
                case .change: .askedChange
                }
            var key: String { "\(request.operation.caller)/\(request.operation.sequence & 0xFFFF)" }
            return (kind, .shown("\(kind) \(key) chunk \(request.chunk), \(request.work.count) children"))
        case .answered(let key, let chunk, let items):
            var answers: String { items.prefix(8).map(\.words).joined(separator: "; ") }
            return (.answered, .shown("answered \(key.sequence & 0xFFFF) chunk \(chunk): \(answers)"))
        case .abandoned(let key): return (.abandoned, .shown("abandoned \(key.sequence & 0xFFFF)"))
        }
    }
}

extension RegistryMessage.Body: Described {
    func described<Use>() -> (kind: HubMessage.Kind?, line: TraceLine<Use>) {
        switch self {
        case .delta(let delta):
            (
                .delta,
                .shown(
                    "delta \(delta.number): \(delta.desiredEntries.few(\.words)) | \(delta.slice?.words ?? "") | \(delta.loose.few(\.words))"
                )
            )
        case .received(let receipt):
            (
                .received,
                .shown(
                    "received \(receipt.number)\(receipt.slice.map { ", \($0.hubBoot) to \($0.number)\($0.isGap ? " with a gap" : "")" } ?? "")\(receipt.covered.isEmpty ? "" : ", covers \(receipt.covered.count)")"
                )
            )
        case .compare(let summary): (.compare, .shown("compare \(summary.round): \(summary.words)"))
        case .compared(let summary, let buckets):
            (.compared, .shown("compared \(summary.round): \(summary.words), \(buckets.count) buckets"))
        case .keys(let keys): (.keys, .shown("keys \(keys.round): \(keys.buckets.flatMap(\.keys).few(\.words))"))
        case .differences(let found):
            (
                .differences,
                .shown(
                    "differences \(found.round): \(found.desiredEntries.few(\.words)), wants \(found.wanted.count), covers \(found.covered.count)"
                )
            )
        case .desiredEntries(let desiredEntries): (.desiredEntries, .shown("wishes \(desiredEntries.few(\.words))"))
        case .completed(let round, let horizon): (.completed, .shown("completed \(round), horizon \(horizon)"))
        case .sliceWanted(let hubBoot, let from): (.sliceWanted, .shown("wants \(hubBoot) from \(from)"))
        case .relayAsked(let node): (.relayAsked, .shown("asks for a relay of \(node)"))
        case .unknown: (nil, "a message of a newer version")
        }
    }
}

extension Summary {
    fileprivate var words: String {
        "\(isReady ? "" : "not ready, ")horizon \(horizon), \(slices.map { "\($0.hubBoot.node):\($0.number)" }.joined(separator: " "))"
    }
}

extension DesiredKey {
    fileprivate var words: String { "\(id)=\(desired)@\(version.stamp)" }
}

extension DesiredChild {
    fileprivate var words: String {
        "\(id)=\(isRunning ? "running" : "stopped")@\(stamp)" + (scope.map { "(\($0.instances),\($0.states))" } ?? "")
    }
}

extension SliceRange {
    fileprivate var words: String {
        "\(hubBoot.node) \(from)-\(to) of \(top): \(rows.few(\.words))"
    }
}

extension SliceRow {
    fileprivate var words: String { "\(child)=\(copy.map { "\($0.status)@\($0.epoch)" } ?? "none")" }
}

extension ItemAnswer {
    fileprivate var words: String {
        switch result {
        case .decided(let outcome, let stamp): "\(place) \(outcome.words)@\(stamp)"
        case .outdated(let stamp): "\(place) outdated by \(stamp)"
        }
    }
}

extension Array {
    fileprivate func few(_ words: (Element) -> String) -> String { prefix(8).map(words).joined(separator: " ") }
}
