// SPDX-License-Identifier: Apache-2.0

package import HubCore

// The wire format of ``HubMessage``, the outermost message that two nodes exchange about one hub, a named group of
// processes. It is a length, a tag and the fields of that case. Most cases only wrap the message of one subsystem,
// which encodes itself. A message of a later release decodes as `unknown`.

/// The first byte of a `HubMessage`. The numbers never change.
private enum Tag: UInt8 {
    case registry = 0
    case operation = 1
    case move = 2
    case lacking = 3
    case cluster = 4
    case load = 5
    case declares = 6
    case copy = 7
    case traps = 8
    case systemState = 9
    case selfFenced = 10
    case sought = 11
    case registered = 12
    case hashRange = 13
    case follows = 14
    case saving = 15
    case signals = 16
    case fitness = 17
    case votes = 18
    case failingKinds = 19
    case steadyKinds = 20
    case grace = 21
}

extension HubMessage {
    /// Appends the message.
    ///
    /// - Throws: ``WireFault`` if a peer would reject the message; partial output remains.
    package func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.fields { writer throws(WireFault) in
            switch self {
            case .registry(let message):
                writer.u8(Tag.registry.rawValue)
                try message.encode(into: &writer)
            case .operation(let message):
                writer.u8(Tag.operation.rawValue)
                try message.encode(into: &writer)
            case .move(let message):
                writer.u8(Tag.move.rawValue)
                try message.encode(into: &writer)
            case .lacking(let kinds): try Self.encode(.lacking, [kinds], into: &writer)
            case .kinds(.failing(let asked, let lacked)):
                try Self.encode(.failingKinds, [asked, lacked], into: &writer)
            case .kinds(.steady(let kinds)): try Self.encode(.steadyKinds, [kinds], into: &writer)
            case .cluster(let news):
                writer.u8(Tag.cluster.rawValue)
                try news.encode(into: &writer)
            case .load(let load):
                writer.u8(Tag.load.rawValue)
                writer.u64(load.bitPattern)
            case .declares(let children): try Self.encode(.declares, children, into: &writer)
            case .copy(let message):
                writer.u8(Tag.copy.rawValue)
                try message.encode(into: &writer)
            case .traps(let news):
                writer.u8(Tag.traps.rawValue)
                try news.encode(into: &writer)
            case .systemState(let message):
                writer.u8(Tag.systemState.rawValue)
                try message.encode(into: &writer)
            case .selfFenced(let isSelfFenced):
                writer.u8(Tag.selfFenced.rawValue)
                writer.u8(isSelfFenced ? 1 : 0)
            // `sought` asks which of the children should be running, and `registered` answers in the same layout.
            case .sought(let number, let children), .registered(let number, let children, _):
                if case .sought = self { writer.u8(Tag.sought.rawValue) } else { writer.u8(Tag.registered.rawValue) }
                writer.u64(number)
                try writer.rowCount(children.count)
                try writer.names(children)
                guard case .registered(_, _, let since) = self, !since.isEmpty else { return }
                try writer.extensionField(1) { for stamp in since { $0.stamp(stamp) } }
            case .hashRange(let news):
                writer.u8(Tag.hashRange.rawValue)
                try news.encode(into: &writer)
            case .follows(let children): try Self.encode(.follows, children, into: &writer)
            case .saving(let report):
                writer.u8(Tag.saving.rawValue)
                writer.u8(report.rawValue)
            case .signals(let signals, let stamp):
                writer.u8(Tag.signals.rawValue)
                try Self.encode(signals, into: &writer)
                writer.stamp(stamp)
            case .fitness(let message):
                writer.u8(Tag.fitness.rawValue)
                try message.encode(into: &writer)
            case .votes(let message):
                writer.u8(Tag.votes.rawValue)
                try message.encode(into: &writer)
            case .grace(let news):
                writer.u8(Tag.grace.rawValue)
                try news.encode(into: &writer)
            case .unknown(let tag):
                writer.u8(tag)
            }
        }
    }

    private static func encode(_ tag: Tag, _ children: [ChildID], into writer: inout ByteWriter) throws(WireFault) {
        writer.u8(tag.rawValue)
        try writer.rowCount(children.count)
        try writer.names(children)
    }

    private static func encode(_ tag: Tag, _ lists: [[ProcessKind]], into writer: inout ByteWriter) throws(WireFault) {
        writer.u8(tag.rawValue)
        for kinds in lists {
            try writer.rowCount(kinds.count)
            try writer.names(kinds)
        }
    }

    private static func encode(_ signals: [WakeSignal], into writer: inout ByteWriter) throws(WireFault) {
        try writer.rowCount(signals.count)
        try writer.names(signals.map(\.child))
        for signal in signals {
            writer.u8(signal.state.rawValue)
            writer.stamp(signal.stamp)
        }
    }

    /// Reads a message and leaves the reader at what follows it.
    ///
    /// - Throws: ``WireFault``; the connection must then be closed.
    package init(from reader: inout ByteReader) throws(WireFault) {
        var fields = try reader.fields()
        let number = try fields.u8()
        let tag = Tag(rawValue: number)
        guard let known = try Self.known(tag, &fields) else {
            self = .unknown(tag == nil ? number : .max)  // `.max`: a known tag with an unknown inner message
            return  // Unknown layout: skip the remaining fields.
        }
        self = known
        try fields.skipExtensionFields()
    }

    /// Decodes the fields of one case; `nil` if the tag or the inner message is from a later release.
    private static func known(_ tag: Tag?, _ fields: inout ByteReader) throws(WireFault) -> HubMessage? {
        switch tag {
        case .registry: return .registry(try RegistryMessage(from: &fields))
        case .operation:
            guard let message = try OperationMessage(from: &fields) else { return nil }
            return .operation(message)
        case .move:
            guard let message = try MoveMessage(from: &fields) else { return nil }
            return .move(message)
        case .lacking: return .lacking(try fields.names(try fields.rowCount()))
        case .failingKinds:
            let asked: [ProcessKind] = try fields.names(try fields.rowCount())
            return .kinds(.failing(asked: asked, lacked: try fields.names(try fields.rowCount())))
        case .steadyKinds: return .kinds(.steady(try fields.names(try fields.rowCount())))
        case .cluster: return .cluster(try ClusterNews(from: &fields))
        case .load: return .load(Double(bitPattern: try fields.u64()))
        case .declares: return .declares(try fields.names(try fields.rowCount()))
        case .copy:
            guard let message = try CopyMessage(from: &fields) else { return nil }
            return .copy(message)
        case .traps: return .traps(try TrapNews(from: &fields))
        case .systemState: return try SystemStateMessage(from: &fields).map(HubMessage.systemState)
        case .selfFenced: return .selfFenced(try fields.u8() != 0)
        case .sought: return .sought(try fields.u64(), try fields.names(try fields.rowCount()))
        case .registered:
            let (number, children) = (try fields.u64(), try fields.names(try fields.rowCount()) as [ChildID])
            var since: [Stamp] = []
            if var field = try fields.extensionField(1) { for _ in children { since.append(try field.stamp()) } }
            return .registered(number, children, since: since)
        case .hashRange: return .hashRange(try HashRangeNews(from: &fields))
        case .follows: return .follows(try fields.names(try fields.rowCount()))
        case .saving: return SavingReport(rawValue: try fields.u8()).map(HubMessage.saving)
        case .signals:
            var signals: [WakeSignal] = []
            for child in try fields.names(try fields.rowCount()) as [ChildID] {
                signals.append(WakeSignal(child, .init(rawValue: try fields.u8()) ?? .asleep, try fields.stamp()))
            }
            return .signals(signals, try fields.stamp())
        case .fitness: return try FitnessMessage(from: &fields).map(HubMessage.fitness)
        case .votes: return try VoteMessage(from: &fields).map(HubMessage.votes)
        case .grace: return .grace(try GraceNews(from: &fields))
        case nil: return nil
        }
    }
}

extension GraceNews {
    fileprivate func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.name(host)
        try writer.name(kind)
        writer.varint(UInt64(max(0, remaining.wholeNanoseconds)))
        try writer.rowCount(children.count)
        try writer.names(children)
    }

    fileprivate init(from reader: inout ByteReader) throws(WireFault) {
        self.init(
            host: try reader.name(), kind: try reader.name(),
            remaining: .nanoseconds(Int64(clamping: try reader.varint())),
            children: try reader.names(try reader.rowCount()))
    }
}

extension HashRangeNews {
    fileprivate func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.rowCount(hashRange.candidates.count)
        try writer.names(hashRange.candidates.map(\.name))
        // With its bytes swapped, a typical weight such as 1.0 is a small number, and takes two or three bytes.
        for candidate in hashRange.candidates { writer.varint(candidate.weight.bitPattern.byteSwapped) }
        writer.stamp(stamp)
        writer.stamp(heard)
        writer.varint(slice)
        writer.u8(wantsAnswer ? 1 : 0)
    }

    fileprivate init(from reader: inout ByteReader) throws(WireFault) {
        var candidates: [PlacementView.Candidate] = []
        for name in try reader.names(try reader.rowCount()) as [NodeName] {
            let weight = Double(bitPattern: try reader.varint().byteSwapped)
            candidates.append(PlacementView.Candidate(name: name, weight: weight.isFinite ? weight : 0))
        }
        self.init(
            HashRange(candidates), stamp: try reader.stamp(), heard: try reader.stamp(), slice: try reader.varint(),
            wantsAnswer: try reader.u8() != 0)
    }
}
