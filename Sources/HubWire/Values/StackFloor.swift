// SPDX-License-Identifier: Apache-2.0

internal import CSwiftRuntime
internal import HubCore

/// Guards nested coding against stack overflow. Stack use per level depends on the type, and threads may be small: 512
/// KiB on macOS, 128 KiB with musl.
package struct StackFloor {
    /// The stack space reserved for the innermost type and its callees, but at most a quarter of the stack.
    private static let reserve: UInt = 128 << 10
    /// The stack is not checked below this nesting depth, which covers nearly all values.
    private static let few = 10

    /// The lowest address that the stack may grow down to, computed on first use.
    private var lowest: UInt?

    /// How deep a state may be nested for tools to convert it. A thread with a large stack converts all that can be saved.
    package static var jsonDepth: Int {
        let (floor, here) = (lowestAddress(), hub_frame_address())
        let room = floor == 0 || here < floor ? 0 : Int(clamping: here - floor)
        return min(max(room / Limits.jsonDepth.stackBytes, Limits.jsonDepth.least), Limits.valueDepth)
    }

    /// Returns whether the stack is nearly used up, with `count` types nested so far.
    @inline(__always)
    mutating func isReached(afterTypes count: Int) -> Bool { count >= Self.few && isReached() }

    @inline(never)
    private mutating func isReached() -> Bool {
        let floor = lowest ?? Self.lowestAddress()
        lowest = floor
        return hub_frame_address() < floor
    }

    private static func lowestAddress() -> UInt {
        var (begin, end): (UInt, UInt) = (0, 0)
        // Without the bounds, only the depth limit applies.
        guard hub_stack_bounds(&begin, &end) else { return 0 }
        return begin + min(reserve, (end - begin) / 4)
    }
}
