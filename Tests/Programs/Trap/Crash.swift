// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// Bugs that end a program with another signal than that of a trap.
enum Crash: String, CaseIterable {
    case cast, unowned, exclusivity, abort, overflow
    case doubleFree = "double-free"
    case badAccess = "bad-access"

    private final class Box {
        var count = 0
        unowned var other: Box?

        @inline(never) func point() { other = opaque(Box()) }
        @inline(never) func change(_ value: inout Int) { value += opaque(self).count }
    }

    func happen() {
        let box = opaque(Box())
        switch self {
        case .cast: box.count = opaque("text" as Any) as! Int
        case .unowned:
            box.point()
            box.count = box.other?.count ?? 0
        case .exclusivity: box.change(&box.count)
        case .abort: Foundation.abort()
        case .overflow: box.count = Self.recurse(0)
        case .doubleFree:
            let memory = malloc(1_000)
            free(opaque(memory))
            free(opaque(memory))
        case .badAccess: UnsafeMutablePointer<Int>(bitPattern: opaque(8))?.pointee = 1
        }
    }

    @_optimize(none) private static func recurse(_ depth: Int) -> Int { depth < 0 ? 0 : recurse(depth + 1) + 1 }
}

/// Hides a value from the optimizer.
@inline(never) @_optimize(none)
private func opaque<Value>(_ value: Value) -> Value { value }
