// SPDX-License-Identifier: Apache-2.0

/// A named mix of faults, setup and workload for simulation runs, as chosen with `phub-sim --profile`.
package enum Profile: String, Hashable, Sendable, CaseIterable {
    /// Nothing but nodes that start, drain, leave and run hubs.
    case calm
    /// One in a hundred machine messages is lost, others come twice, late and out of order.
    case lossy
    /// Connections break, short cuts come and go.
    case flapping
    /// Nodes pause, sometimes far beyond the failure timeout.
    case pausing
    case partitions
    /// Partitions and crashes, where only a side with quorum runs children.
    case quorums
    /// Nodes end and start, by accident and on purpose.
    case churn
    /// One node gets 5% of a CPU.
    case slow
    /// Nodes join, leave and drain, with occasional crashes and cuts. Children are never stopped, and move while they
    /// are called.
    case moves
    /// Synchronous replicas with a majority quorum. One node at a time crashes, pauses, leaves or is cut off, and
    /// one may crash while another leaves. No answered call may be lost.
    case copies
    /// As `copies`, with directories or a shared store that are slow or fail, sleeping children, restarts of all
    /// nodes, and a second fault just after the first has ended.
    case stores
    /// Directories and no quorum. Partitions and restarts in any order fork histories. Every answered call must be in
    /// the state that goes on, or in one that was set aside.
    case forks
    /// As `stores`, or with replicas alone. Processes keep journals, set timers, send and publish, and callers use keys.
    /// Each of these must take effect once.
    case records
    /// As `copies` or `stores`, but only the network fails: in two groups, one way, on one link, or again just as it has
    /// healed.
    case splits
    /// The setups that the manual recommends, with a second fault during the first, cuts that heal as nodes are declared
    /// dead, restarts within milliseconds, and calls that start new children. No state may be set aside.
    case overlaps
    /// As `records`, with children that stop themselves or are stopped, outbox drainers, call-backs, and keys that are
    /// soon forgotten. No saved send may be lost, and nothing may run twice.
    case stops
    /// Calls that start sleepers speculatively. With a shared store, only its host registers such a child. In some
    /// worlds nodes only join, drain and leave, and no call may fail.
    case entities
    /// The setup of the manual's *Going to production*, with all that entities do. Faults overlap, the database fails
    /// too, and calls, timers, sends and expiries have time limits. In some worlds nodes only join, drain and leave.
    case recommended
    /// As `recommended`, but under `.majority`, and without the faults that only `.sharedStore` survives.
    case majority
    /// As `recommended` for odd seeds and as `stops` for even ones, with activities that are slow, fail and are cancelled.
    case activities
    /// As `recommended`, and each episode begins with a load spike of several times the calls that the nodes can serve.
    case overload
    /// As `recommended`, and operators erase entities that are being called, and restore some from backups.
    case erasures
    /// As `recommended`, with transactions whose commits are slow, late or repeated during faults.
    case transactions
    /// As `transactions`, with the load spikes of `overload`. Some calls of each spike are transactions.
    case transactionsInLoadSpikes = "rushed-transactions"
    /// As `recommended`, and entities move to nodes that have a new method, and back when their pins are removed.
    case releases
    /// As `transactions` for odd seeds and as `erasures` for even ones, with jobs, histories and distant timers. Nodes
    /// sweep the histories and tidy the due times, and must delete nothing that is still needed.
    case upkeep
    /// As `recommended`, `transactions` or `erasures`, with large states that are saved as differences.
    case differences
    /// Directories, and no partition strategy is chosen. Half of the worlds are those of `stores`, `splits` and
    /// `records`. In the others, any nodes crash or are cut off together, and the cluster dwindles to one node and comes
    /// back without it.
    case defaults
    /// As `recommended` for odd seeds and as `records` for even ones. Processes watch others, which are stopped, give up
    /// and are started again.
    case watches
    /// As `partitions`, `churn`, `lossy`, `pausing`, `quorums`, `moves`, `stores` or `splits`, without replicas. Callers
    /// also start, change, move and stop trees of processes.
    case trees
    /// Overlapping operations of every sort on a few ids, with one fault at a time, on each sort of store. The
    /// ``SupervisionModel`` judges them.
    case supervision

    /// The profile that supplies the faults and checks for this seed. Some profiles only add features to another.
    func base(of seed: UInt64) -> Profile {
        switch self {
        case .overload, .erasures, .releases, .transactions, .transactionsInLoadSpikes, .upkeep, .differences:
            .recommended
        case .activities: seed.isMultiple(of: 2) ? .stops : .recommended
        case .watches: seed.isMultiple(of: 2) ? .records : .recommended
        case .defaults: [.stores, .defaults, .splits, .defaults, .records, .defaults][Int(seed % 6)]
        case .trees: [.partitions, .churn, .lossy, .pausing, .quorums, .moves, .stores, .splits][Int(seed % 8)]
        default: self
        }
    }

    /// Whether children have synchronous copies, and the cluster gets time to recover between faults.
    var keepsState: Bool {
        [.copies, .stores, .forks, .records, .splits, .overlaps, .stops, .entities, .defaults].contains(self)
            || isProduction
    }

    var isProduction: Bool { self == .recommended || self == .majority }
}

/// Everything that defines one simulation run, or *world*. From here on, a *process* is a node's OS process.
package struct Plan: Hashable, Sendable {
    package var seed: UInt64
    package var nodes: Int
    /// When the last fault ends. The run continues for the time allowed to converge.
    package var duration: Time
    /// The ``Profile/base(of:)`` of the profile that was asked for; `nil` if the seed drew a mixture of its own.
    package var profile: Profile?
    package var conditions = Conditions()
    /// The lines of a scenario that give these conditions.
    package var settings: [String] = []
    /// In the order of their times.
    package var faults: [Planned] = []
    /// What callers of a scenario ask of the first hub, in the order of their times.
    package var requests: [Request] = []
    package var expectations: [Expectation] = []
    /// The seats whose processes do not run from the beginning.
    package var absent: [Int] = []
    package var shapes: [Shape] = []

    package init(seed: UInt64, nodes: Int, duration: Time, profile: Profile? = nil) {
        self.seed = seed
        self.nodes = nodes
        self.duration = duration
        self.profile = profile?.base(of: seed)
    }
}

/// Patterns of several faults, which are counted for coverage.
package enum Shape: UInt8, Hashable, Sendable, CaseIterable {
    /// Several cuts that begin in one order and end in another.
    case swizzle
    /// Each node hears only its neighbours.
    case ring
    case isolation
    case halves
    /// One node comes and goes.
    case flaps
    case crashTogether
    /// Processes pause briefly, one after another.
    case hiccups
    case pauseTogether
    /// Paused processes are asked to leave.
    case askedInVain
    /// All processes end and start again.
    case coldStart
    /// All processes leave, so none can take over the children.
    case leaveTogether
    /// The same process is restarted over and over.
    case restartStorm
    /// Two groups, one of which takes in a second process with the name of a node of the other.
    case usurper
}

package struct Expectation: Hashable, Sendable {
    package var time: Time
    package var condition: Condition
    package var text: String

    package init(_ time: Time, _ condition: Condition, text: String) {
        self.time = time
        self.condition = condition
        self.text = text
    }

    package enum Condition: Hashable, Sendable {
        /// These processes run, and the settled view of each is exactly these.
        case agreed([Int])
        /// The settled view of the first is exactly the others.
        case view(Int, [Int])
        /// The second node's state in the first node's roster.
        case sees(Int, Int, RosterWord)
        case stands(Int, StatusWord)
        /// Its process ended by itself.
        case exited(Int)
        /// No live node has been declared dead.
        case nobodyDied
        /// Each child runs once, on the given node if any, and all lookups agree.
        case runs([String], on: Int?)
        /// Each child runs once, with the arguments of this update, and every registry has them.
        case updated([String], with: UInt8)
        /// These children are desired, and run nowhere.
        case waits([String])
        /// These children are neither running nor desired.
        case gone([String])
        /// Exactly this many children run on the node.
        case hostsExactly(Int, Int)
        /// Whether any child runs on the node.
        case hosts(Int, Bool)
    }

    package enum RosterWord: String, Hashable, Sendable, CaseIterable { case alive, suspected, dead, left, unknown }
    package enum StatusWord: String, Hashable, Sendable, CaseIterable { case joining, serving, unsure, leaving, left }
}

package struct Request: Hashable, Sendable {
    package var time: Time
    package var seat: Int
    package var children: [String]
    package var asks: Asks
    package var deadline: Time
    /// Whether the launched children may run only on the labelled nodes.
    package var requiresLabel = false
    /// What else a launch asks for. The initializer refuses the arguments 0.
    package var arguments: UInt8?
    package var existing = History.Existing.refuse
    package var parent: String?
    package var tag: UInt8?

    package enum Asks: Hashable, Sendable {
        case launch(as: String)
        case end
        /// Changes tags, with one operation per child.
        case retag
        /// Gives running children these arguments. The initializer refuses 0.
        case update(with: UInt8)
        /// Concerns all children, whichever it names.
        case rebalance
        /// Sets the metadata and the tag to this number.
        case change(with: UInt8)
        /// Moves children to this seat.
        case pin(to: Int)
        case restart
        case watch
        /// The running instance throws from its body, stops itself, or defers moves for two seconds.
        case fail, quit, deferMoves
    }

    package init(_ time: Time, on seat: Int, _ children: [String], _ asks: Asks, deadline: Time = .seconds(10)) {
        self.time = time
        self.seat = seat
        self.children = children
        self.asks = asks
        self.deadline = deadline
    }

    /// The request in scenario syntax.
    package var words: String {
        let (verb, kind) =
            switch asks {
            case .launch(let kind): ("launch", " as \(kind)" + launchWords)
            case .end: ("end", "")
            case .rebalance: ("rebalance", "")
            case .retag: ("retag", "")
            case .update(let value): ("update", " with \(value)")
            case .change(let value): ("change", " with \(value)")
            case .pin(let target): ("pin", " to \(Plan.name(target))")
            case .restart, .watch, .fail, .quit: ("\(asks)", "")
            case .deferMoves: ("defer", "")
            }
        return "\(verb) \(children.joined(separator: ",")) on \(Plan.name(seat))\(kind) within \(Plan.span(deadline))"
    }

    private var launchWords: String {
        let words: [String?] = [
            arguments.map { " with \($0)" }, existing == .refuse ? nil : " existing \(existing)",
            parent.map { " under \($0)" }, tag.map { " tagged \($0)" }, requiresLabel ? " requiring label" : nil,
        ]
        return words.compactMap(\.self).joined()
    }
}
