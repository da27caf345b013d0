// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// One simulated node: its membership and connection machines, its inboxes and its clocks. The object outlives
/// restarts. Its *process* is the operating-system process that runs there.
///
/// A class, so that machines are mutated in place.
final class SimulatedNode {
    enum State: UInt8 {
        /// Connections are refused. → `running`
        case stopped
        /// → `stopped`, `gone`
        case running
        /// Nothing answers at its address. → `running`
        case gone
    }

    let seat: Int
    @exclusivity(unchecked) var name: NodeName
    let address: PeerAddress
    @exclusivity(unchecked) var clock: NodeClock
    @exclusivity(unchecked) var state = State.stopped
    /// How often the node has been started.
    @exclusivity(unchecked) var boot: UInt32 = 0
    /// In the past unless the process is paused.
    @exclusivity(unchecked) var pausedUntil: Time = 0
    @exclusivity(unchecked) var pausedSince: Time = 0
    @exclusivity(unchecked) var slowUntil: Time = 0
    /// When the process began to run, or went on after a pause.
    @exclusivity(unchecked) var runsSince: Time = 0

    @exclusivity(unchecked) var machine: NodeMachine { didSet { machineTick = nil } }
    @exclusivity(unchecked) var links: LinkMachine { didSet { linkTick = nil } }
    /// Cached next ticks, which are expensive to compute; `nil` after a change.
    @exclusivity(unchecked) private var machineTick: Instant??
    @exclusivity(unchecked) private var linkTick: Instant??
    @exclusivity(unchecked) var incarnation: Incarnation
    /// The hubs, their instances, and who calls them.
    @exclusivity(unchecked) var hubs: (any Resident)?

    /// Unread input, in order.
    @exclusivity(unchecked) var inputs: [Input] = []
    /// A reusable buffer that avoids an allocation per time slice.
    @exclusivity(unchecked) var takenInputs: [Input] = []
    /// The machine's inbox.
    @exclusivity(unchecked) var inbox: [NodeEvent] = []
    @exclusivity(unchecked) var effects: [NodeEffect] = []
    @exclusivity(unchecked) var orders: [ResidentOrder] = []
    /// When the driver runs next; `never` if nothing is planned.
    @exclusivity(unchecked) var wakeAt: Time = SimulatedNode.never
    /// Until when a slow process is busy.
    @exclusivity(unchecked) var busyUntil: Time = 0

    @exclusivity(unchecked) var lastAccepted: UInt64 = 0
    /// Its ends of connections, oldest first.
    @exclusivity(unchecked) private(set) var wires: [WireRef] = []
    @exclusivity(unchecked) private var wiresByLink: [LinkID: WireRef] = [:]
    /// The admitted connection to each peer.
    @exclusivity(unchecked) var connections = Connections()
    /// The machine has decided to exit.
    @exclusivity(unchecked) var isLeaving = false
    @exclusivity(unchecked) var hasLeft = false
    /// The process exits because its name is taken. A real process has a distinct exit code for this.
    @exclusivity(unchecked) var gaveWay = false
    /// When the simulator ended this twin, which had won its name.
    var twinEndedAt: Time = -1
    /// A leave was requested, but may not have been delivered yet.
    @exclusivity(unchecked) var isAskedToLeave = false
    /// A restart is pending until the process has left.
    @exclusivity(unchecked) var isAwaited = false
    /// Decides whether this process is the newcomer in a name clash. This is the runtime's job, not the machine's.
    @exclusivity(unchecked) var contest: NameContest

    /// The dead nodes that it has dialed in a calm cluster, only to reach another.
    var misdials: Set<NodeName> = []

    static let never = Time.max

    init(seat: Int, name: NodeName, clock: NodeClock) {
        self.seat = seat
        self.name = name
        self.clock = clock
        address = Seats.address(seat)
        incarnation = Incarnation(rawValue: 0)
        machine = NodeMachine(name: name, incarnation: incarnation, seed: 0)
        links = LinkMachine(node: name, incarnation: incarnation, seed: 0)
        var generator = SeededGenerator(seed: 0)
        contest = NameContest(begun: .zero, using: &generator)
    }

    var isRunning: Bool { state == .running }

    func add(_ wire: WireRef, as id: LinkID) {
        wires.append(wire)
        wiresByLink[id] = wire
    }

    func remove(_ wire: WireRef, as id: LinkID) {
        wires.removeAll { $0 == wire }
        wiresByLink[id] = nil
    }

    func removeWires() -> [WireRef] {
        defer { wires = []; wiresByLink = [:] }
        return wires
    }

    func wire(of id: LinkID) -> WireRef? { wiresByLink[id] }

    var nextMachineTick: Instant? {
        if let machineTick { return machineTick }
        let tick = machine.pulse()
        machineTick = .some(tick)
        return tick
    }

    var nextLinkTick: Instant? {
        if let linkTick { return linkTick }
        let tick = links.pulse()
        linkTick = .some(tick)
        return tick
    }

    func isPaused(at time: Time) -> Bool { pausedUntil > time }
    func isSlow(at time: Time) -> Bool { slowUntil > time }

    /// Input for a process's next time slice. Rare cases are indirect to keep the enum small.
    enum Input {
        indirect case event(NodeEvent)
        indirect case resident(ResidentEvent)
        indirect case dialed(WireRef, DialFault?)
        case accepted(WireRef)
        case arrived(WireRef, StreamItem)
        case message(WireRef, [UInt8])
        indirect case ended(WireRef, LinkLoss)
    }
}
