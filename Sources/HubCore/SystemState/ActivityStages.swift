// SPDX-License-Identifier: Apache-2.0

/// The stage of each activity of an instance. It also counts those that wait, because every save asks when the first of
/// them is due.
struct ActivityStages: Sendable {
    enum Stage: Equatable {
        /// It pauses after a failure. → queued
        case pauses(until: WallTime)
        /// It waits for a permit. → watched
        case queued
        /// An attempt is claimed or runs, here or on another node. → pauses
        case watched(until: WallTime, isOverdue: Bool)
    }

    private var stages: [Receiver: Stage] = [:]
    private(set) var queuedCount = 0
    /// When each pause ends, the latest first.
    private(set) var pauseEnds: [WallTime] = []

    var isEmpty: Bool { stages.isEmpty }

    subscript(activity: Receiver) -> Stage? {
        get { stages[activity] }
        set {
            switch exchange(&stages[activity], with: newValue) {
            case .pauses(let end)?: pauseEnds.remove(at: pauseEnds.partitioningIndex { $0 <= end })
            case .queued?: queuedCount -= 1
            case .watched?, nil: break
            }
            switch newValue {
            case .pauses(let end)?: pauseEnds.insert(end, at: pauseEnds.partitioningIndex { $0 <= end })
            case .queued?: queuedCount += 1
            case .watched?, nil: break
            }
        }
    }
}
