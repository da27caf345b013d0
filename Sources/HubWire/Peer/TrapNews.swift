// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The wire and store format of traps. Members share them, so that all can keep that code from running again. A trap is
// *forgiven* once it no longer counts against its process (`child`), or against all processes of its kind.

private let ruleField: UInt64 = 1

extension TrapNews {
    func encode(into writer: inout ByteWriter) throws(WireFault) {
        writer.u64(release.number)
        try writer.traps(traps)
    }

    init(from reader: inout ByteReader) throws(WireFault) {
        self.init(release: Release(try reader.u64()), traps: try reader.traps())
    }
}

extension ByteWriter {
    mutating func traps(_ traps: [Trap]) throws(WireFault) {
        guard traps.count <= Limits.traps else { throw WireFault(.overLimit, at: count) }
        varint(UInt64(traps.count))
        for trap in traps {
            try fields { writer throws(WireFault) in
                try writer.name(trap.child)
                try writer.name(trap.kind)
                writer.u8(trap.site.code.rawValue)
                writer.text(trap.site.name, cutTo: Limits.nameBytes)
                try writer.name(trap.node)
                writer.u64(trap.release.number)
                writer.stamp(trap.stamp)
                writer.u8((trap.isForgiven ? 1 : 0) | (trap.isForgivenForKind ? 2 : 0))
                guard let rule = trap.rule else { return }
                try writer.extensionField(ruleField) { writer throws(WireFault) in
                    writer.varint(UInt64(clamping: rule.threshold))
                    writer.varint(UInt64(clamping: rule.wait.wholeNanoseconds / 1_000_000))
                }
            }
        }
    }
}

extension ByteReader {
    mutating func traps() throws(WireFault) -> [Trap] {
        var traps: [Trap] = []
        for _ in 0..<(try count(limit: Limits.traps, bytesEach: 16)) {
            var fields = try fields()
            let (child, kind): (ChildID, ProcessKind) = (try fields.name(), try fields.name())
            let site = TrapSite(TrapSite.Code(rawValue: try fields.u8()), try fields.text(limit: Limits.nameBytes))
            let host: (NodeName, Release) = (try fields.name(), Release(try fields.u64()))
            var trap = Trap(of: child, kind, in: site, on: host, at: try fields.stamp())
            let flags = try fields.u8()
            trap.isForgiven = flags & 1 != 0
            trap.isForgivenForKind = flags & 2 != 0
            if var rule = try fields.extensionField(ruleField) {
                trap.rule = TrapRule(
                    threshold: Int(clamping: try rule.varint()), wait: .milliseconds(Int64(clamping: try rule.varint()))
                )
            }
            try fields.skipExtensionFields()
            traps.append(trap)
        }
        return traps
    }
}
