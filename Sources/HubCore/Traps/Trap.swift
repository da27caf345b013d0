// SPDX-License-Identifier: Apache-2.0

// The records of traps. A trap parks its thread while the node leaves. The members share these records (`TrapLedger`),
// and put penalties on the code that trapped.

/// The code of a process in which a trap happened.
package struct TrapSite: Equatable, Sendable {
    /// Sorts of process code. After a trap, the hub stops running the sort that trapped.
    package struct Code: OptionSet, Hashable, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }

        /// Methods and `run()`.
        package static let serving = Code(rawValue: 1)
        /// The initializer, and the code that gives an instance a state or a role.
        package static let starting = Code(rawValue: 2)
        /// The code that captures an instance's state.
        package static let saving = Code(rawValue: 4)
        /// `terminate`.
        package static let ending = Code(rawValue: 8)
    }

    package var code: Code
    /// The method, as users know it.
    package var name: String

    package init(_ code: Code, _ name: String) {
        self.code = code
        self.name = name
    }
}

/// Identifies the build of the application that a node runs. A trap says nothing about any other build.
package struct Release: Hashable, Sendable {
    package var number: UInt64

    package init(_ number: UInt64) { self.number = number }
    package init(named name: String) { number = XXHash64.hash(name) }
}

/// When a kind is quarantined. It travels with the trap, because other members may lack the kind or have other settings.
package struct TrapRule: Equatable, Sendable {
    /// The trapped processes that quarantine their kind.
    package var threshold: Int
    /// The first pause of the kind.
    package var wait: Duration

    package init(threshold: Int = Limits.trappedOfKind, wait: Duration = Limits.trapWait) {
        self.threshold = threshold
        self.wait = .milliseconds(min(wait, Limits.longestTrapWait).wholeNanoseconds / 1_000_000)
    }
}

/// One trap. Its two flags only change to `true`, and its rule is only added, so members' reports merge in any order.
package struct Trap: Equatable, Sendable {
    package var child: ChildID
    package var kind: ProcessKind
    package var site: TrapSite
    package var node: NodeName
    package var release: Release
    /// Identifies the trap, and says when it happened.
    package var stamp: Stamp
    /// Whether the trap no longer counts against its process, and whether it no longer counts against its kind.
    package var isForgiven = false
    package var isForgivenForKind = false
    /// `nil` if the trap has only come from or through nodes of 1.6.
    package var rule: TrapRule?

    package init(
        of child: ChildID, _ kind: ProcessKind, in site: TrapSite, on host: (node: NodeName, release: Release),
        at stamp: Stamp
    ) {
        self.child = child
        self.kind = kind
        self.site = site
        (node, release) = host
        self.stamp = stamp
    }

    /// The wall-clock time from the trap until `milliseconds` since 1970; zero if that is earlier.
    func age(at milliseconds: UInt64) -> Duration {
        .milliseconds(Int64(clamping: milliseconds - min(milliseconds, self.milliseconds)))
    }

    /// The time of the trap, in milliseconds since 1970.
    var milliseconds: UInt64 { stamp.time >> 16 }
}

/// All traps that the sender knows, and the release that it runs.
package struct TrapNews: Equatable, Sendable {
    package var release: Release
    package var traps: [Trap]

    package init(release: Release, traps: [Trap]) {
        self.release = release
        self.traps = traps
    }
}

/// What a hub's machine learns about traps on its own node.
package enum TrapEvent: Equatable, Sendable {
    /// A process trapped here. The end of its instance is reported next.
    case trapped(ChildID, ProcessKind, TrapSite)
    /// These traps were read from the store after a restart.
    case recalled([Trap])
}

/// What a hub's machine tells its node about traps.
package enum TrapNote: Equatable, Sendable {
    /// Persist these, if there is a store.
    case recorded([Trap])
    /// Enforce these from now on. It precedes the orders that rely on it.
    case penaltiesChanged(Penalties)
    case trapped(Trap)
    case quarantined(Penalty)
    case quarantineEnded(ProcessKind)
    /// The quarantines that apply on each member, by its release. Members without one are left out.
    case quarantinesChanged([NodeName: Penalties])
}
