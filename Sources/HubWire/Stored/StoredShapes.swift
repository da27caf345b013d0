// SPDX-License-Identifier: Apache-2.0

package import HubCore

// The record of releases: one small record for each shape that a kind's state has had, whose version says when a node
// last started with it. No two writers have anything to merge.
extension StoredForm {
    /// The hub id of those records, in the part `child`. Releases that do not know it never list it.
    package static func shapes(of hub: HubID) -> HubID { HubID(rawValue: short(hub.rawValue) + "\tshapes") }

    package static func record(of shape: StateShape, startedAt epoch: Epoch) throws -> StoredState {
        let value = try ValueEncoder().encode(shape)
        let name = short(shape.kind.rawValue) + "\t" + hex(XXHash64.hash(value, seed: 0))
        return StoredState(child: ChildID(name), version: epoch.bytes, value: value)
    }

    /// - Returns: `nil` if the record is damaged.
    package static func shape(in record: StoredState) -> (shape: StateShape, started: Epoch)? {
        guard let shape = try? ValueDecoder().decode(StateShape.self, from: record.value),
            let started = Epoch(bytes: record.version)
        else { return nil }
        return (shape, started)
    }
}
