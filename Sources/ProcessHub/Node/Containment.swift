// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// How a node protects its processes from one that traps or blocks its thread. See <doc:Troubleshooting>.
///
/// Containment acts on the whole program: it installs signal handlers, starts a thread, and may end the program.
///
/// ``Node/run(_:)`` and `HubNodeCommand` turn it on, and `node.contain(nil)` turns it off. Signal handlers that were
/// installed before the node ran still get every signal.
///
/// These cases are not contained:
///
/// - The program runs out of memory, or calls `exit`.
/// - The trap is in `Task.detached`, a Dispatch block, a hook, or `resolveConflict` for saved states.
/// - The platform is not Linux.
/// - All nodes trap before one is back. Only stored state survives that.
///
/// A process is not handed over while it waits for a blocked process, or for a lock that the trapped code holds. Some
/// may also be left if there are as many traps at once as cores, unless you set ``growsPool``.
///
/// After some crashes, memory may be corrupt or the allocator may be locked, so a handover is not safe. The node then
/// only reports the process, and crashes after half a second. These crashes are:
///
/// - A bad memory access.
/// - An abort by the allocator or the C library, as for a double free or a failed C `assert`.
/// - A stack overflow inside the allocator or the C library. A recursion that allocates at each level can end there.
/// - A stack overflow on the main thread, or by a frame that reaches past the stack's guard page.
/// - Any stack overflow or abort in an executable that contains its own allocator, such as a fully static one. Swift
///   aborts for `as!`, `unowned` and overlapping access. Linking with `--static-swift-stdlib` alone does not have this
///   effect.
///
/// With ``Node/run(_:)``, SIGTERM also works on a blocked node. The node hands over what it can on extra threads, and
/// the program ends within 28 seconds. A `ServiceGroup` of your own needs a free thread to notice the signal.
public struct Containment: Hashable, Sendable {
    /// Whether the node hands its other processes over before a trap ends the program.
    public var catchesTraps: Bool
    /// After the concurrency pool has stood still for this long, the node leaves and ends the program with status 70.
    /// The blocked processes lose state that has no copy. With `nil`, the node stays and takes no new processes.
    public var endsWhenBlocked: Duration?
    /// Whether the program's tasks run on a pool that adds threads while others are blocked. It ignores priorities.
    public var growsPool: Bool

    /// Creates settings; by default, traps are caught, a blocked node stays, and the pool does not grow.
    public init(catchesTraps: Bool = true, endsWhenBlocked: Duration? = nil, growsPool: Bool = false) {
        self.catchesTraps = catchesTraps
        self.endsWhenBlocked = endsWhenBlocked
        self.growsPool = growsPool
    }
}

extension Node {
    /// Turns containment on or changes it; `nil` turns it off. It has no effect once the node runs.
    ///
    /// ``run(_:)`` turns it on by default. Call this if you run the node in a `ServiceGroup` of your own.
    public func contain(_ containment: Containment? = Containment()) {
        self.containment.withLock { $0 = .some(containment) }
    }
}
