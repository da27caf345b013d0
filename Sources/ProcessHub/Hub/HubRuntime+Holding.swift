// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging

// Has every member hold back its deliveries for a backup. ``DeliveryLeases`` says why that is enough.

extension HubRuntime {
    var hold: DeliveryHold { handler.records.hold }

    /// - Returns: the members of an earlier release, which go on delivering.
    func holdDeliveries(_ step: DeliveryLeases.Step, for backup: UInt64) async throws(HubError) -> [NodeName] {
        _ = try ownStorage
        try await whenInformed()
        let lease = StoredState(child: ChildID(step.rawValue), version: [], value: Array(String(backup).utf8))
        let end = Clock.elapsed().advanced(by: Limits.backupAgreement)
        while true {
            let (digests, earlier) = try await askMembers(StoreInquiry(.lease, [lease]))
            if step != .begin { return earlier }
            if Set(digests.map(\.value)).count == 1 {
                warn(of: earlier, "a backup may lose or repeat sends: some members cannot hold them back")
                return earlier
            }
            guard Clock.elapsed() < end, (try? await Task.sleep(for: Limits.storeRetry)) != nil else {
                throw HubError(.notStored, "the members of hub \(id) are changing", outcome: .notExecuted)
            }
        }
    }

    func warn(of earlier: [NodeName], _ text: Logger.Message) {
        if earlier.isEmpty { return }
        logger.warning(text, metadata: ["earlierRelease": "\(earlier.map(\.rawValue).joined(separator: ", "))"])
    }

    func answer(lease: StoredState) throws -> StoredState {
        guard let step = DeliveryLeases.Step(rawValue: lease.child.rawValue),
            let backup = UInt64(String(decoding: lease.value, as: UTF8.self))
        else { throw HubError(.notStored, StoreInquiry.unknownTopic, outcome: .notExecuted) }
        if step != .end, hold.mark.phase != .open { throw HubError(restoring: id) }
        if step != .end, isPartitioned {
            let why = "hub \(id) has no quorum here, so a backup cannot hold back its deliveries"
            throw HubError(.partitioned, why, outcome: .notExecuted)
        }
        guard hold.take(step, of: backup) else {
            if step == .begin { throw HubError(.overloaded, "too many backups are under way", outcome: .notExecuted) }
            let why = "the members changed, or a page took over \(Limits.deliveryLease)"
            throw HubError(.notStored, "the backup's hold on deliveries has lapsed: \(why)", outcome: .notExecuted)
        }
        let digest = XXHash64.hash(members.map { "\($0.name) \($0.incarnation.rawValue)" }.joined(separator: " "))
        return StoredState(child: lease.child, version: [], value: BackupFormat.bytes(of: digest))
    }

    /// A newcomer has not held back its deliveries, and a member that is gone cannot say that it has.
    func membersWillChange(to new: [Member]) {
        let old = Set(members.map(\.incarnation))
        if Set(new.map(\.incarnation)) == old { return }
        hold.dropLeases()
        showMark(to: new.filter { !old.contains($0.incarnation) }.map(\.name))
    }
}
