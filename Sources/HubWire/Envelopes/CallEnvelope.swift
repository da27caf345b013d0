// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// The header of a call to a process (`child`): target, method, request id and timeout. The arguments follow it. A cast
/// has the same header.
package struct CallEnvelope: Equatable, Sendable {
    package var hub: HubID
    package var child: ChildID
    /// The number that a ``MethodDefinition`` gave on this connection.
    package var method: UInt32
    package var request: RequestID
    /// Whether an earlier attempt may have run, and the epochs that the attempts expected.
    package var mode: CallMode
    /// The time until the caller's deadline, from 0 to ``HubCore/Limits/remainingTimeNanoseconds``.
    package var remainingNanoseconds: Int64
    /// The running turns that wait for this call.
    package var chain: [TurnID]
    /// A receiver ignores bits it does not know.
    package var flags: UInt8
    /// One bit of the flags: the call is addressed to the passive replica on the receiving node.
    package static var forCopy: UInt8 { 1 }
    /// The call's priority under overload, in three bits of the flags.
    ///
    /// Earlier releases leave those bits at 0, so the getter applies a minimum: `.begun` if a running method waits for
    /// the call, and otherwise the urgency of `once`.
    package var urgency: Urgency {
        get { max(Urgency(rawValue: flags >> 1 & 7) ?? .new, chain.isEmpty ? once?.urgency ?? .new : .begun) }
        set { flags = flags & ~14 | newValue.rawValue << 1 }
    }
    /// One bit of the flags: this is not the call's first attempt.
    package var isSentAgain: Bool {
        get { flags & 16 != 0 }
        set { flags = flags & ~16 | (newValue ? 16 : 0) }
    }
    /// One bit of the flags: the answer should have ``CallTimes``.
    package var isTimed: Bool {
        get { flags & 32 != 0 }
        set { flags = flags & ~32 | (newValue ? 32 : 0) }
    }
    /// The caller's tracing context, if any. Nodes without tracing support skip it.
    package var trace: [UInt8] = []
    private static var traceField: UInt64 { 2 }
    /// All of the caller's requests to this process with a lower sequence number have ended, so their cached replies
    /// are no longer needed; 0 if that is unknown.
    package var oldestOpen: UInt64 = 0
    /// The tag of the optional field for ``oldestOpen``. The field holds the distance from the request's own sequence
    /// number, in little-endian bytes without leading zeros.
    private static var oldestOpenField: UInt64 { 8 }

    /// Set if the receiver must examine the call before running it, mostly to run it only once, as with an idempotency
    /// key. The method is then defined with ``oncePrefix`` before its name, so that an older node, which would skip
    /// this field, refuses the call.
    package var once: Once?
    package static var oncePrefix: String { "once " }
    /// Takes the place of ``oncePrefix`` for a send in a pipeline. 1.6 would run such a send out of order, and refuses
    /// this name instead.
    package static var pipelinePrefix: String { "next " }
    private static var onceField: UInt64 { 9 }

    package init(
        to child: ChildID, of hub: HubID, method: UInt32, request: RequestID, mode: CallMode
    ) {
        self.hub = hub
        self.child = child
        self.method = method
        self.request = request
        self.mode = mode
        remainingNanoseconds = Limits.remainingTimeNanoseconds
        chain = []
        flags = 0
    }
}

extension CallEnvelope: Envelope {
    package func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.fields { writer throws(WireFault) in
            try writer.name(hub)
            try writer.name(child)
            guard chain.count <= Limits.chainTurns else { throw WireFault(.overLimit, at: writer.count) }
            writer.packed { words in
                words.varint(UInt64(method))
                words.u64(request.caller.rawValue)
                words.varint(request.sequence)
                words.mode(mode)
                let remaining = min(max(0, remainingNanoseconds), Limits.remainingTimeNanoseconds)
                words.varint(UInt64(remaining))
                words.u8(UInt8(truncatingIfNeeded: chain.count))
                if chain.isEmpty { words.u8(flags) }
            }
            if !chain.isEmpty {
                for turn in chain { writer.turn(turn) }
                writer.u8(flags)
            }
            if !trace.isEmpty { writer.extensionField(Self.traceField, trace) }
            if let once { try writer.extensionField(Self.onceField) { $0.once(once) } }
            guard oldestOpen > 0, oldestOpen <= request.sequence else { return }
            var distance = request.sequence - oldestOpen
            writer.varint(Self.oldestOpenField)
            writer.varint(UInt64(8 - distance.leadingZeroBitCount / 8))
            while distance > 0 {
                writer.u8(UInt8(truncatingIfNeeded: distance))
                distance >>= 8
            }
        }
    }

    package init(from reader: inout ByteReader) throws(WireFault) {
        var fields = try reader.fields()
        hub = try fields.name()
        child = try fields.name()
        method = try fields.methodNumber()
        request = try fields.request()
        mode = try fields.mode()
        remainingNanoseconds = Int64(min(try fields.varint(), UInt64(Limits.remainingTimeNanoseconds)))
        chain = try fields.chain()
        flags = try fields.u8()
        while !fields.isAtEnd {
            let tag = try fields.varint()
            let content = try fields.prefixed()
            if tag == Self.traceField, content.count <= Limits.traceBytes { trace = Array(content) }
            if tag == Self.onceField {
                var field = ByteReader(content)
                once = try field.once()
            }
            guard tag == Self.oldestOpenField, content.count <= 8 else { continue }
            let distance = content.reversed().reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
            oldestOpen = request.sequence - min(distance, request.sequence)
        }
    }
}

/// Flags that precede a call mode's epochs and say which of them are present.
private struct ModeBits: OptionSet {
    let rawValue: UInt8
    /// Without it the mode is `first`, and only the expected epoch can follow.
    static let again = ModeBits(rawValue: 1)
    /// The expected epoch follows; without it there is none.
    static let expected = ModeBits(rawValue: 2)
    /// The first epoch follows; without it there is none, or it is the expected epoch.
    static let first = ModeBits(rawValue: 4)
    /// The first epoch is the expected epoch.
    static let same = ModeBits(rawValue: 8)
    static let all: ModeBits = [.again, .expected, .first, .same]

    init(rawValue: UInt8) { self.rawValue = rawValue }

    init(of mode: CallMode) {
        self = mode.expected == .none ? [] : .expected
        guard case .again(let first, let expected) = mode else { return }
        insert(.again)
        if first == expected {
            insert(.same)
        } else if first != .none {
            insert(.first)
        }
    }

    /// Whether all bits are known, and `first` and `same` appear only with `again` and never together.
    var isValid: Bool {
        guard isSubset(of: .all) else { return false }
        return contains(.again) ? !isSuperset(of: [.first, .same]) : isDisjoint(with: [.first, .same])
    }
}

extension PackedBytes {
    fileprivate mutating func mode(_ mode: CallMode) {
        let bits = ModeBits(of: mode)
        u8(bits.rawValue)
        if bits.contains(.expected) { stamp(mode.expected.stamp) }
        if case .again(let first, _) = mode, bits.contains(.first) { stamp(first.stamp) }
    }
}

extension ByteReader {
    fileprivate mutating func mode() throws(WireFault) -> CallMode {
        let bits = ModeBits(rawValue: try u8())
        guard bits.isValid else { throw fault(.invalidField) }
        let expected = bits.contains(.expected) ? Epoch(try stamp()) : .none
        guard bits.contains(.again) else { return .first(expected: expected) }
        if bits.contains(.same) { return .again(first: expected, expected: expected) }
        return .again(first: bits.contains(.first) ? Epoch(try stamp()) : .none, expected: expected)
    }

    fileprivate mutating func chain() throws(WireFault) -> [TurnID] {
        let turns = try count(limit: Limits.chainTurns, bytesEach: 9)
        guard turns > 0 else { return [] }
        var chain: [TurnID] = []
        chain.reserveCapacity(turns)
        for _ in 0..<turns { chain.append(try turn()) }
        return chain
    }
}
