// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

/// An entity's in-memory state for its history, the log of its past states and their calls. See ``Entity/history``.
final class HistoryCell: Sendable {
    /// `nil` until the initializer has run.
    let writer: Mutex<HistoryWriter?>
    /// The origin of the call that has asked for the entity's stop.
    let stopper = Mutex<CallOrigin?>(nil)

    init(_ writer: HistoryWriter? = nil) { self.writer = Mutex(writer) }
}

/// What entities need of their hub to keep histories.
final class HistoryHost: Sendable {
    struct Reading: Sendable {
        let state: @Sendable (ChildID, UInt64) async throws -> PastState
        /// Whether a stop has deleted the state that an entity had at a time.
        let wasStopped: @Sendable (ChildID, UInt64) async throws -> Bool
        /// The time of an entity's newest entry; 0 if it has none.
        let lastTime: @Sendable (ChildID) async throws -> UInt64
    }

    let release: String
    let reading: Reading
    /// The origin of an outside request to stop an entity.
    let stopper: @Sendable (ChildID) -> CallOrigin?

    init(release: String, _ reading: Reading, stopper: @escaping @Sendable (ChildID) -> CallOrigin?) {
        self.stopper = stopper
        self.release = release
        self.reading = reading
    }
}

extension InstanceInfo {
    /// Lets the history of an entity that begins anew go on after that of its stopped predecessor.
    func followEarlierHistory(of child: ChildID) async throws {
        guard let cell = entity?.history, let host = environment?.history.load() else { return }
        let time = try await host.reading.lastTime(child)
        cell.writer.withLock { $0?.follow(entryAt: time) }
    }
}

extension Instance {
    /// Returns the instance's last state, with an entry for its stop added to its history. It runs none of the
    /// process's code.
    func endingHistory(in last: HandedState, of entity: EntityPlan?, _ host: HistoryHost?, at wall: WallTime)
        -> HandedState
    {
        guard let entity, let keptFor = entity.history, let host else { return last }
        var stopped = last
        let origin = info.entity?.history?.stopper.withLock { $0 } ?? host.stopper(child) ?? CallOrigin()
        if let stateOnly {
            // The instance has no actor, and so no writer. Make one from the encoded state.
            guard let contents = try? FramedStateContents(last) else { return last }
            var writer = HistoryWriter(of: child, release: host.release, keptFor: keptFor, fresh: nil)
            writer.secrets = entity.secrets.adding(SecretProperties(savedWith: last.history).paths)
            if let own = contents.state, own.version != kind.handover.map({ UInt64($0.version) }) {
                writer.secrets = writer.secrets.adding(movedFrom: own.bytes, to: nil)
            }
            let taken = writer.secrets.removed(from: PastState(unapplied: contents))
            writer.adopt(last.history, taken: taken, stored: nil, exists: contents.hasChanged)
            writer.stopped(by: origin, at: wall)
            stopped.history = writer.tail
            stateOnly.state?.history = writer.tail
        } else if let cell = info.entity?.history {
            stopped.history = cell.writer.withLock { writer in
                writer?.stopped(by: origin, at: wall)
                return writer?.tail
            }
        }
        return stopped
    }
}

extension FramedStateContents {
    /// The process's own state, unless a journal has changed it since.
    var pastState: PastState? { changes.isEmpty ? state.map { PastState(version: $0.version, bytes: $0.bytes) } : nil }

    /// Whether the state differs from that of an entity which no call has changed.
    var hasChanged: Bool { !isUnchanged && (state?.bytes != HandedState.blankBytes || !changes.isEmpty) }
}
