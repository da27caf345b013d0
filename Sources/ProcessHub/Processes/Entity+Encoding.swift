// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

// Keeps the last encoding of a large state, so that a snapshot encodes only what has changed since. It compares with the
// last encoding and not with the copy for a rollback, because one snapshot covers several calls.

struct LastEncoding<State: Encodable>: Sendable {
    /// Below this many bytes, keeping a state's encoding would cost more memory than it saves time.
    static var smallest: Int { 1_024 }

    var kept: KeptEncoding<State>
    /// The same state as a history keeps it, once that was asked for.
    var past: PastState?
}

extension Handover {
    nonisolated func encode(state: State, with codec: Codec) throws(SealFault) -> [UInt8] {
        let unknown = unknownProperties
        guard let cell = id.info?.entity, cell.kind.entity?.reusesEncoding == true, unknown.isEmpty else {
            return try codec.encode(state: state, keeping: unknown)
        }
        // A test cluster keeps even the smallest state, so that tests find what would go wrong with a large one.
        let isTested = actorSystem.calls.testHooks != nil
        let last = lastEncoding
        let (bytes, kept) = try codec.encode(
            state: state, after: last?.kept, keepingFrom: isTested ? 1 : LastEncoding<State>.smallest)
        if last != nil || kept != nil {
            let next = kept.map { LastEncoding(kept: $0, past: last?.kept.isOf(state) == true ? last?.past : nil) }
            cell.state.withLock { $0.lastEncoding = next }
        }
        return bytes
    }

    /// Lets snapshots repeat the stored bytes until the state changes, so that a wake has nothing to save.
    nonisolated func keepEncoding(_ stored: FramedStateContents.Encoded, of grown: GrownValue<State>) {
        guard let cell = id.info?.entity else { return }
        let isCurrent =
            cell.kind.entity?.reusesEncoding == true && stored.version == Self.stateVersion && !grown.isFilled
            && grown.unknown.isEmpty && stored.bytes != HandedState.blankBytes
        let last = isCurrent ? LastEncoding(kept: KeptEncoding(grown.value, decodedFrom: stored.bytes)) : nil
        cell.state.withLock { $0.lastEncoding = last }
    }

    nonisolated var lastEncoding: LastEncoding<State>? {
        id.info?.entity?.state.withLock { $0.unknown.isEmpty ? $0.lastEncoding : nil }
            .flatMap { $0 as? LastEncoding<State> }
    }
}
