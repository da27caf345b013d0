// SPDX-License-Identifier: Apache-2.0

/// How soon a process's state is copied to other nodes or saved to a store.
public struct CopyPace: Hashable, Sendable {
    let interval: Duration
    let isSynchronous: Bool
    /// Whether the kind has not chosen this pace. One that it has chosen applies instead.
    var isDefault = false

    static let unchosen = CopyPace(interval: .zero, isSynchronous: true, isDefault: true)

    /// Copies a change within about this interval. If the node fails, changes since the last copy are lost.
    public static func every(_ interval: Duration) -> CopyPace {
        CopyPace(interval: max(interval, .zero), isSynchronous: false)
    }

    /// Each reply waits until all copies have the state, so acknowledged calls survive a node failure. This adds a
    /// round trip to the slowest copy to each call.
    public static let synchronous = CopyPace(interval: .zero, isSynchronous: true)

    /// Returns whether both copy at the same times.
    public static func == (left: Self, right: Self) -> Bool {
        left.interval == right.interval && left.isSynchronous == right.isSynchronous
    }

    /// Hashes the interval.
    public func hash(into hasher: inout Hasher) { hasher.combine(interval) }
}
