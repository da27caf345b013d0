// SPDX-License-Identifier: Apache-2.0

/// Keeps a process, or all processes of a kind, from running code that has trapped. A penalty is a back-off or a
/// quarantine.
package struct Penalty: Equatable, Sendable {
    package enum Cause: Equatable, Sendable {
        /// The process trapped once, and its node needs time to come back. → child, or none
        case backoff
        /// The process is quarantined. → none
        case child
        /// Its kind is quarantined, for a pause. → none
        case kind
    }

    package var cause: Cause
    package var count: Int
    package var last: Trap
    /// The sorts of the process's code that have trapped, such as its methods (`serving`) or its initializer.
    package var code: TrapSite.Code
    /// How long after the last trap the quarantine of a kind ends.
    package var pause: Duration?

    /// Makes the penalty for these traps; `nil` if there are none.
    init?(_ cause: Cause, after traps: [Trap]) {
        guard let last = traps.last else { return nil }
        self.cause = cause
        self.last = last
        count = traps.count
        code = traps.reduce([]) { $0.union($1.site.code) }
    }

    /// Whether calls are refused and `run()` is not called. An instance may exist all the same, so that its state stays
    /// replicated, and moves during a deploy.
    package var barsServing: Bool { cause != .backoff || code.contains(.serving) }

    /// Whether no actor may be made. The state is then kept by an instance that runs none of the process's code.
    package var barsInstances: Bool { !code.isDisjoint(with: [.starting, .saving]) }

    /// Whether this sort of the process's code must not run.
    package func bars(_ sort: TrapSite.Code) -> Bool { sort == .serving ? barsServing : code.contains(sort) }

    package var errorCode: HubError.Code { cause == .backoff ? .trapped : .quarantined }

    package var reason: String {
        let place = "\(last.site.name) on \(last.node)"
        return switch cause {
        case .backoff: "the process trapped in \(place), and runs again after a back-off"
        case .child: "the process trapped \(count) times in a row, last in \(place)"
        case .kind:
            "processes of the kind \(last.kind) trapped \(count) times, last \(last.child) in \(place). "
                + "The kind runs again \((pause ?? .zero).components.seconds) s after that trap"
        }
    }
}

/// The penalties that apply on the nodes of one release (one build of the application).
package struct Penalties: Equatable, Sendable {
    var children: [ChildID: Penalty] = [:]
    var kinds: [ProcessKind: Penalty] = [:]

    package init() {}

    package var isEmpty: Bool { children.isEmpty && kinds.isEmpty }

    package var quarantines: [Penalty] {
        (kinds.values + children.values.filter { $0.cause != .backoff }).sorted {
            ($0.last.stamp, $0.cause == .kind ? 1 : 0) < ($1.last.stamp, $1.cause == .kind ? 1 : 0)
        }
    }

    /// The penalty of a process: that of its kind, widened by the code that trapped in the process, or else its own.
    package func penalty(of child: ChildID, _ kind: ProcessKind) -> Penalty? {
        let own = children[child].flatMap { $0.last.kind == kind ? $0 : nil }
        guard var penalty = kinds[kind] else { return own }
        penalty.code.formUnion(own?.code ?? [])
        return penalty
    }
}
