// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

/// The etcd keys that record which node owns each process of one hub. A grant names the node's etcd lease and the epoch
/// of the instance.
///
/// | key | value | |
/// |---|---|---|
/// | `…/child/ID` | epoch and lease | the child's latest grant |
/// | `…/lease/LEASE` | name of the node, and its note | expires with the lease, which frees its children |
/// | `…/floor` | epoch | the highest released epoch; new grants must be above it |
struct OwnershipKeys: Hashable, Sendable {
    private let base: String

    init(prefix: String, cluster: ClusterName, hub: HubID) {
        base = "\(prefix)\(cluster.keyPart)/\(hub.keyPart)/"
    }

    var floor: Data { Data("\(base)floor".utf8) }
    func child(_ id: ChildID) -> Data { Data("\(base)child/\(id.rawValue)".utf8) }
    func lease(_ id: String) -> Data { Data("\(base)lease/\(id)".utf8) }

    /// The half-open range of all lease keys.
    var leases: (first: Data, end: Data) { (Data("\(base)lease/".utf8), Data("\(base)lease0".utf8)) }

    func child(in key: Data) -> ChildID? {
        let start = child("")
        return key.starts(with: start) ? ChildID(String(decoding: key.dropFirst(start.count), as: UTF8.self)) : nil
    }

    func lease(in key: Data) -> String { String(decoding: key.dropFirst(leases.first.count), as: UTF8.self) }
}

extension Epoch {
    /// 32 hex digits that sort in epoch order.
    var digits: String { bytes.map { String($0, radix: 16, digits: 2) }.joined() }

    /// Sorts after every grant of this epoch, and before those of higher ones.
    var afterGrants: String { digits + "!" }

    init?(digits: some StringProtocol) {
        guard digits.utf8.count == 32, let time = UInt64(digits.prefix(16), radix: 16),
            let incarnation = UInt64(digits.suffix(16), radix: 16)
        else { return nil }
        self.init(Stamp(time: time, incarnation: Incarnation(rawValue: incarnation)))
    }
}
