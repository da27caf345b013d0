// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire

/// What lives on a node, as the node sees it: a hub. The node never names hubs.
///
/// The node's machine tells it everything; each call returns at once, and what follows from it comes back through the
/// component's own ways.
protocol NodeComponent: AnyObject, Sendable {
    var id: HubID { get }

    /// Its node may join: it is prepared, or needs members for that.
    var mayJoin: Bool { get }
    /// Prepares until then. Returns early if the task is cancelled.
    func prepareToJoin() async
    /// It may begin: it knows what outlived its earlier lives, or a member does.
    var isPrepared: Bool { get }
    /// Reads that, however long it takes. Returns early if the task is cancelled.
    func prepare() async
    /// The node runs, and connections may come from now on. Once; before it a component only looks on.
    func begin()
    /// Whether it knows what runs on all members: until then it can say of no child that there is none.
    var isInformed: Bool { get }
    /// Its side of the cluster may run nothing.
    var isPartitioned: Bool { get }
    /// Somebody calls a process that runs nowhere: whether it is about to begin for that.
    func isWaking(_ id: ProcessID) -> Bool
    /// Why a process could not begin that is called.
    func wakingFault(of child: ChildID) -> HubError?
    /// Waits until it does.
    ///
    /// - Throws: ``HubError`` if the node has left, or the task is cancelled.
    func whenReady() async throws(HubError)
    /// The settled view of the node, of members that may run this hub or not.
    func viewChanged(_ view: MemberView)
    /// There is a connection to this life of a node, which may run this hub or not.
    func linkUp(_ peer: NodeName, _ incarnation: Incarnation)
    /// A message for this hub's machine arrived.
    ///
    /// - Parameters:
    ///   - payload: what follows the ``MachineEnvelope``; valid only during the call.
    ///   - connection: what brought it, on its loop.
    /// - Throws: ``WireFault`` if the peer broke the protocol; the connection is beyond repair.
    func received(
        _ payload: UnsafeRawBufferPointer, over connection: PeerConnection
    ) throws(WireFault)
    /// A message arrived whose state travelled beside it.
    ///
    /// - Returns: whether there was room for it.
    /// - Throws: as for other messages.
    func received(_ state: [UInt8], of payload: UnsafeRawBufferPointer, over connection: PeerConnection)
        throws(WireFault) -> Bool
    /// Moves everything off or stops it, and owns nothing new. Returns once that is done, at the latest at the deadline;
    /// what is still left is stopped by the node.
    func drain(within time: Duration) async
    /// Its processes have ended: waits until what they left outlives this node, at the latest until then.
    func keep(by end: Instant) async
    /// Moves everything off, at the latest until the deadline; what is left goes on.
    func empty(within time: Duration) async -> DrainReceipt
    /// What it minted goes on from there in a later component of its id.
    var clock: StampClock { get }
    /// The node leaves: what is asked of the hub from now on, and what still waits, ends. The last thing it hears.
    func end()
    /// Waits until others know that it has ended who are no members, or a moment.
    func ended() async
}
