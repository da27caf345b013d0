// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Stores the *shapes* of entities' states: the list of properties that a state has had in each release of the
// application. Each shape of a kind has two small records, whose versions say when a node first and last started with
// it. The keys contain a hash of the shape, so concurrent writers never conflict.
extension StoredForm {
    /// The hub id of those records, in the part `child`. Releases that do not know it never list it.
    package static func shapes(of hub: HubID) -> HubID { HubID(rawValue: short(hub.rawValue) + "\tshapes") }

    /// The record of a first start has the shape in an array, which ProcessHub 1.6 skips as damaged. The bits of its
    /// version are inverted, so that a store keeps the earliest.
    package static func records(of shape: StateShape, started times: ClosedRange<Epoch>) throws -> [StoredState] {
        let value = try ValueEncoder().encode(shape)
        let name = short(shape.kind.rawValue) + "\t" + hex(XXHash64.hash(value, seed: 0))
        let first = times.lowerBound.bytes.map { ~$0 }
        return [
            StoredState(child: ChildID(name + "\tfirst"), version: first, value: try ValueEncoder().encode([shape])),
            StoredState(child: ChildID(name), version: times.upperBound.bytes, value: value),
        ]
    }

    /// - Returns: `nil` if the record is damaged.
    package static func shape(in record: StoredState) -> (shape: StateShape, started: Epoch)? {
        let first = try? ValueDecoder().decode([StateShape].self, from: record.value).first
        guard let shape = first ?? (try? ValueDecoder().decode(StateShape.self, from: record.value)),
            let started = Epoch(bytes: first == nil ? record.version : record.version.map { ~$0 })
        else { return nil }
        return (shape, started)
    }
}
