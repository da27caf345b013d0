// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The simulated stores, per hub and seat.
struct HubDisks {
    private struct Place: Hashable {
        var hub: HubID
        var seat: Int
    }

    private struct Disk {
        var wishes: [ChildID: DesiredChild] = [:]
        var horizon = Stamp.zero
        var members: [NodeName] = []
    }

    private var disks: [Place: Disk] = [:]

    mutating func keep(_ records: DesiredRecords, of hub: HostedHub) {
        let place = Place(hub: hub.id, seat: hub.seat)
        for wish in records.wishes { disks[place, default: Disk()].wishes[wish.id] = wish }
        for key in records.forgotten where disks[place]?.wishes[key.id]?.version == key.version {
            disks[place]?.wishes[key.id] = nil
        }
        disks[place, default: Disk()].horizon = records.horizon
    }

    mutating func keep(_ members: [NodeName], of hub: HostedHub) {
        disks[Place(hub: hub.id, seat: hub.seat), default: Disk()].members = members
    }

    /// The records that a restarted hub loads.
    func recalled(by hub: HostedHub) -> (records: DesiredRecords, members: [NodeName])? {
        guard let disk = disks[Place(hub: hub.id, seat: hub.seat)] else { return nil }
        let wishes = disk.wishes.values.sorted { $0.id < $1.id }
        return (DesiredRecords(wishes: wishes, horizon: disk.horizon), disk.members)
    }
}
