// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The simulated stores, per hub and seat.
struct HubDisks {
    private struct Place: Hashable {
        var hub: HubID
        var seat: Int
    }

    private struct Disk {
        var desiredEntries: [ChildID: DesiredChild] = [:]
        var horizon = Stamp.zero
        var members: [NodeName] = []
    }

    private var disks: [Place: Disk] = [:]

    mutating func keep(_ records: DesiredRecords, of hub: HostedHub) {
        let place = Place(hub: hub.id, seat: hub.seat)
        for desiredEntry in records.desiredEntries {
            disks[place, default: Disk()].desiredEntries[desiredEntry.id] = desiredEntry
        }
        for key in records.forgotten where disks[place]?.desiredEntries[key.id]?.version == key.version {
            disks[place]?.desiredEntries[key.id] = nil
        }
        disks[place, default: Disk()].horizon = records.horizon
    }

    mutating func keep(_ members: [NodeName], of hub: HostedHub) {
        disks[Place(hub: hub.id, seat: hub.seat), default: Disk()].members = members
    }

    /// The records that a restarted hub loads.
    func recalled(by hub: HostedHub) -> (records: DesiredRecords, members: [NodeName])? {
        guard let disk = disks[Place(hub: hub.id, seat: hub.seat)] else { return nil }
        let desiredEntries = disk.desiredEntries.values.sorted { $0.id < $1.id }
        return (DesiredRecords(desiredEntries: desiredEntries, horizon: disk.horizon), disk.members)
    }
}
