// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The kinds of simulated process, which differ in how they start, fail and stop. A case's name is its `ProcessKind`.
enum Behaviour: String, CaseIterable {
    /// Made at once, and runs until it is stopped.
    case ok
    /// Slow to initialize.
    case slow
    /// Slow to terminate.
    case lazy
    /// Its initializer throws.
    case fail
    /// Its initializer throws now and then.
    case flaky
    /// Its initializer never returns.
    case hang
    /// Stops itself after a while.
    case exit
    /// It fails right after it began.
    case crash
    /// It fails after a while.
    case tired
    /// Every second node cannot run it.
    case rare
    /// It fails right after it began, but only on the third node.
    case picky
    /// It traps once if its id begins with `t`. The node stays, like one that is slow to leave.
    case trap

    /// Those that seeds draw. The others are for scenarios.
    static let drawn = allCases.filter { $0 != .picky && $0 != .trap }

    init(_ kind: ProcessKind) { self = Behaviour(rawValue: kind.rawValue) ?? .ok }

    var kind: ProcessKind { ProcessKind(rawValue) }

    /// Whether it neither fails nor ends by itself.
    var isSteady: Bool {
        switch self {
        case .ok, .slow, .lazy, .rare: true
        case .fail, .flaky, .hang, .exit, .crash, .tired, .picky, .trap: false
        }
    }

    /// Whether it has a state that moves with it and can be saved.
    var handsOver: Bool {
        switch self {
        case .ok, .slow, .lazy, .tired, .rare, .picky: true
        case .fail, .flaky, .hang, .exit, .crash, .trap: false
        }
    }

    static func kinds(on seat: Int) -> [ProcessKind] { allCases.filter { $0.canRun(on: seat) }.map(\.kind) }

    func canRun(on seat: Int) -> Bool { self != .rare || seat % 2 == 0 }
}
