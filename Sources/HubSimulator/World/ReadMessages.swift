// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// A cache of decoded hub messages. Recipients of a broadcast share one buffer, so only the first decodes it.
struct ReadMessages {
    struct Entry {
        /// Retained so that the address is not reused.
        fileprivate let bytes: [UInt8]
        let hub: HubID
        let message: HubMessage
    }

    private var entries: [Entry?] = Array(repeating: nil, count: 256)

    @inline(__always)
    private func place(of bytes: [UInt8]) -> (place: Int, address: UInt) {
        let address = bytes.withUnsafeBufferPointer { UInt(bitPattern: $0.baseAddress) }
        return (Int(truncatingIfNeeded: (address >> 4 &* 0x9E37_79B9) >> 12) & (entries.count - 1), address)
    }

    /// The cached message for this exact buffer.
    subscript(bytes: [UInt8]) -> Entry? {
        let (place, address) = place(of: bytes)
        guard let entry = entries[place],
            entry.bytes.withUnsafeBufferPointer({ UInt(bitPattern: $0.baseAddress) }) == address
        else { return nil }
        return entry
    }

    /// Caches a message that other peers may also receive.
    mutating func note(_ message: HubMessage, of hub: HubID, in bytes: [UInt8]) {
        guard case .registry(let registry) = message, case .delta = registry.body else { return }
        entries[place(of: bytes).place] = Entry(bytes: bytes, hub: hub, message: message)
    }
}
