// SPDX-License-Identifier: Apache-2.0

/// All bounds and timeouts of the system. Reaching a bound causes a named event, never unbounded memory use.
///
/// A wait that protects a state or a promise has no bound of its own: the caller's deadline ends the call, and
/// ``Stall`` tells operators what is awaited. Any other wait on the way of a wake, a save, a stop or a move has a short
/// bound, after which the work goes on under the fence. No such bound expires in a graceful event.
///
/// A *copy* is a saved state on a replica or in a store, and a *directory* is a node's own store on disk.
package enum Limits {
    // Names.
    package static let nameBytes = 255
    /// How much of an untrusted text appears in a log line or an error.
    package static let shownBytes = 256

    // The wire.
    /// A frame after the handshake, without its length field.
    package static let frameBytes = 1 << 20
    /// A frame before the peer was admitted.
    package static let handshakeFrameBytes = 4 << 10
    /// Bytes passed to the channel per write. Later frames cannot overtake bytes that the channel already holds.
    package static let writeSliceBytes = 128 << 10
    /// Outbound bytes queued on one connection before calls fail with `overloaded`.
    package static let outboundBytes = 64 << 20
    /// The arguments that a node may have under way to one process, and the size from which a call counts.
    package static let outboundQuotaBytes = outboundBytes / 2
    package static let largeCallBytes = 1 << 10
    /// One chunk of a bulk transfer.
    package static let bulkChunkBytes = 256 << 10
    /// Unacknowledged bulk chunks in flight to one peer.
    package static let bulkChunks = 4
    /// Method numbers that one connection can assign.
    package static let methodsPerConnection = 65_536
    /// The human-readable text of a refusal or a goodbye.
    package static let refusalTextBytes = 512
    /// The message of an error on the wire.
    package static let errorTextBytes = 8 << 10
    /// The name of an error's type.
    package static let errorTypeBytes = 1_024
    /// Connections that were accepted and have not yet been admitted.
    package static let pendingHandshakes = 192
    /// Bytes that a peer may send before admission, including TLS.
    package static let preAdmissionBytes = 64 << 10
    package static let handshakeTime: Duration = .seconds(5)

    // Values.
    package static let valueDepth = 512
    /// More than the gateway's 8 MiB of JSON can hold.
    package static let valueElements = 5 << 20
    package static let valueBytes = 256 << 20

    // Calls.
    package static let callDeadline: Duration = .seconds(5)
    /// The longest remaining time that a call can carry: one day.
    package static let remainingTimeNanoseconds: Int64 = 86_400_000_000_000
    /// The default deadline of a whole start or stop, across all nodes.
    package static let operationDeadline: Duration = .seconds(10)
    /// How long after an operation's deadline the caller gets a result, even if the state machine gives none.
    package static let operationGrace: Duration = .seconds(1)
    /// The retry delay for children declared in the configuration.
    package static let declaredRetry: Duration = .seconds(1)
    /// How soon a node with jobs notices that the members have changed.
    package static let jobPollInterval: Duration = .milliseconds(250)
    /// The calls a second that a user's backfill may ask for.
    package static let backfillRate = 1...10_000
    /// The pages over which it spreads a second's calls, and the steps in which a page grows to its full size.
    static let backfillPages = (perSecond: 10, sizes: 10)
    /// How often a backfill looks at calls that keep failing, or at the backfill that it waits for.
    package static let backfillRetry: Duration = .seconds(1)
    /// A declared backfill pauses once this many of its calls are failing or dead letters.
    package static let backfillFailures = deadLetters / 2
    /// The failed calls of a backfill whose errors are shown.
    package static let backfillErrors = 100
    /// How long a hub's readiness waits for its declared children to be recorded. They may wait for absent nodes.
    package static let declaredWait: Duration = .seconds(1)
    /// How often an operation checks whether the declared child that it waits for has been recorded.
    package static let declaredPollInterval: Duration = .milliseconds(10)
    /// How often a call looks for a replica that is still being made.
    package static let replicaPollInterval: Duration = .milliseconds(20)
    /// The most turns in a call's chain.
    package static let chainTurns = 64
    /// The time between two probes for a deadlock among call-backs. It doubles while nothing changes.
    package static let waitProbes: ClosedRange<Duration> = .milliseconds(2) ... .milliseconds(32)
    /// The waiting turns that one probe names. A deadlock of any other ends at its calls' deadline.
    package static let probedTurns = 32_768
    /// The probes that a turn remembers, so that each follows its calls once.
    package static let rememberedProbes = 16
    /// The time between two probes for a cycle of waiting calls. It doubles while one turn keeps calls waiting.
    package static let cycleProbes: ClosedRange<Duration> = .milliseconds(2) ... .milliseconds(32)
    /// How long a call waits for a process whose ending instance waits for that call. The wait may be about to end,
    /// because a task that is not awaited carries its call chain too.
    package static let endingTimeout: Duration = .milliseconds(20)
    /// The calls in a row that a method must answer within `quickTurn` to count as one that does not wait.
    package static let quickTurns = 1_000
    package static let quickTurn: Duration = .microseconds(200)
    /// The time that turns get to end if they are cancelled after a child's `shutdown` time, as a share of that time.
    /// Both together must leave room for a restart or move within `operationDeadline`.
    package static let lateShutdownFraction = 0.4
    /// The tracing context in the envelope of a call.
    package static let traceBytes = 2 << 10
    /// The tracing headers that are saved with a send or an activity.
    package static let savedTraceBytes = 256
    /// The part of that which call values may take.
    package static let callValueBytes = 1 << 10
    /// The encoded arguments of a call: the frame size minus the largest envelope.
    package static let argumentBytes = frameBytes - (4 << 10)
    /// A thrown error, and a result in one frame.
    package static let framedResultBytes = frameBytes - (4 << 10)
    /// A result in several frames. It has room for the gateway's 8 MiB of JSON, where `0.1,` is nine bytes of CBOR.
    package static let resultBytes = 20 << 20
    /// A result in several frames is not queued behind more bytes than this, so that small replies always have room.
    package static let largeResultQueueBytes = outboundBytes - resultBytes - (4 << 20)
    /// The redirects that a call follows before it waits for the registry to name the host.
    package static let redirectsBeforeWaiting = 3
    /// Retries of an idempotent call, as a new request, after an unknown outcome.
    package static let repeatedRequests = 3
    /// Remote calls in flight from one node.
    package static let callsUnderWay = 1 << 20
    /// How long a caller whose deadline passed waits for the process to say whether the call was executed.
    package static let answerGrace: Duration = .milliseconds(100)

    /// Calls that wait while the node does not know whether it is still a member.
    package static let heldCalls = 10_000

    // The mailbox.
    /// The calls that may run or wait in an open mailbox, and those that may wait in a closed one.
    package static let mailboxCalls = 10_000
    package static let parkedCalls = 10_000
    /// The requests in one process's deduplication window, and the bytes of its cached replies.
    package static let windowEntries = 1_024
    package static let windowReplyBytes = 64 << 10
    /// Callers for which one process tracks evicted requests separately.
    package static let windowCallers = 1_024
    /// How many of a node's open requests a call searches for the oldest one to the same process.
    package static let openRequestsSearched = 64
    /// Duplicates of one request that may wait for the reply to the original.
    package static let joinedSendings = 64
    /// A node's memory for cached replies, and for queued arguments. ``MemoryLimits`` lowers both if memory is small.
    package static let nodeReplyBytes = 256 << 20
    package static let nodeWaitingBytes = 64 << 20
    /// What a cast that is being forwarded counts as, in addition to its arguments.
    package static let forwardedCastBytes = 1 << 10
    /// The least to which `nodeReplyBytes` and `nodeWaitingBytes` are lowered.
    package static let nodeMemoryBytes = 4 << 20
    /// Deduplication window entries across all processes of a node.
    package static let nodeWindowEntries = 1 << 20
    /// How long a request stays in the deduplication window.
    package static let windowTime: Duration = .seconds(10)
    /// Expired requests removed per sweep.
    package static let sweptReplies = 1_000
    /// Lines that one kind of event may write to the log.
    package static let logLinesPerSecond = 10
    /// The default time that an ending instance gets for its running turns, and again for `terminate`.
    package static let childShutdown: Duration = .seconds(5)
    /// The total time for a node to leave. Fits the usual 30 s grace period.
    package static let leaving: Duration = .seconds(25)
    /// The part of `leaving` for moving children. The node then stops the remaining ones and notifies the members.
    package static let drainDeadline: Duration = leaving - childShutdown - farewell

    // Children.
    /// The encoded arguments of a child. Leaves room in a frame for its other fields.
    package static let childArgumentBytes = 512 << 10
    package static let metadataBytes = 4 << 10
    /// Leaves room for the ``ReservedFields``, which travel with the metadata. 1.6 reads no more than `metadataBytes`.
    package static let metadataBytesBesideReserved = metadataBytes - 512
    /// The number of labels that a child may require, and the bytes of all their keys and values. They fit that room.
    package static let requiredLabels = 8
    package static let requirementBytes = 384
    /// The longest grace period for a lost node.
    package static let lostNodeGrace = Duration.seconds(86_400)
    /// The children in one message about a grace period. With the longest ids, that is 256 KiB.
    package static let graceRows = 1_024
    package static let metadataDepth = 16
    /// How many ancestors a child may have. Finding its owner reads each of them.
    package static let treeDepth = 8
    package static let tags = 16
    package static let tagBytes = 64
    /// How long one hook may take.
    package static let hookTime: Duration = .seconds(5)
    /// How long a start waits for hooks that are still handling earlier events.
    package static let hookOrder: Duration = .milliseconds(100)
    /// How far hooks may be behind before the cluster's events overtake the others.
    package static let hookLag: Duration = .seconds(1)
    /// Hook calls that may queue behind slower ones.
    package static let waitingHooks = 1 << 17
    /// Events buffered per subscriber. On overflow the oldest are dropped.
    package static let unreadEvents = 4_096

    /// Instances that one task creates before it reports them.
    package static let startsAtOnce = 32
    /// Tasks that create the instances of one batch of orders.
    package static let startingTasks = 4

    // Machines.
    /// Events that a state machine handles before its effects are performed.
    package static let driverEvents = 1_000
    /// Batches that one caller handles for all others before an event loop takes over.
    package static let driverBatches = 4
    /// Bytes from one peer in a state machine's inbox. Further messages are dropped, which the protocols tolerate.
    package static let peerInboxBytes = 4 << 20
    /// The minimum size charged for a message in an inbox.
    package static let leastMessageBytes = 256
    /// The minimum time between timer wakeups of a hub's driver. Timers that fall due in between are coalesced.
    /// Finished operations leave stale timers behind, and each would otherwise wake the timer thread.
    package static let tickSpacing: Duration = .milliseconds(10)
    /// A timer later than this means the OS process was paused or starved, so pending input is read first.
    package static let tickLateness: Duration = .milliseconds(250)

    // Children.
    /// Consecutive failures after which a child is reported as failing.
    package static let failuresInRow = 10
    /// The default back-off after a failed start, which protects the node from a loop of failures.
    package static let restartBackoffMinimum: Duration = .milliseconds(50)
    package static let restartBackoffMaximum: Duration = .seconds(30)
    /// After a failed initializer succeeds, other children of its kind are retried within this time, at most once.
    package static let recovery: Duration = .seconds(2)
    /// An instance that runs this long ends a row of failures.
    package static let steadyInstance: Duration = .seconds(10)
    /// How long a failure counts by default, and how many of a child's failures are remembered for that.
    package static let failureWindow: Duration = .seconds(300)
    package static let rememberedFailures = 1_000
    /// After the log's line on a failure, when the like ones are first summed up, how often from then on, and how many
    /// causes are told apart for one kind.
    package static let failureLog = (first: Duration.seconds(5), interval: Duration.seconds(30), causes: 8)
    /// How long a new child's announcement waits for its initializer, so that peers get one update.
    /// A start through another node then takes six messages instead of ten.
    package static let startWithheld: Duration = .milliseconds(2)
    /// Replaces `startWithheld` while more than `fewStarts` initializers are running.
    package static let startsWithheld: Duration = .milliseconds(20)
    package static let fewStarts = 16
    /// How long registry updates are batched while many children are starting.
    package static let startBatchTime: Duration = .milliseconds(2)
    /// Initializers running concurrently on one node. Further starts wait, to protect memory and the store.
    package static let parallelStarts = 256
    /// Initializers that may wait for the hub without counting toward `parallelStarts`.
    package static let waitingStarts = 1 << 16
    /// Concurrent moves per node, in each direction. Further moves wait, to protect memory and the network.
    package static let parallelMoves = 256
    /// How long before a drain's deadline the moves begin that their instances have deferred.
    package static let deferredMove = retention + .seconds(1)
    /// How long before its deadline a move or an update is told that it still waits for a deferral.
    package static let deferralAnswer: Duration = .milliseconds(150)
    /// Move offers queued while incoming moves are at their limit. Further offers are declined.
    package static let waitingOffers = 4_096
    /// Targets of one move that are tried before its source waits.
    package static let moveTargets = 3
    /// How long a leaving node waits for a move target if all other members are leaving too.
    package static let lastTargetWait: Duration = .milliseconds(100)
    /// Replaces `lastTargetWait` if a member is cordoned or damped, because news of its return to service may be on its
    /// way.
    package static let uncordonWait: Duration = .seconds(5)
    /// Consecutive failed moves after which a child no longer delays the report that placement has settled.
    package static let retriedMoves = 4
    /// How long the state of an instance that lost a conflict waits to be merged, and how many wait for one child.
    package static let duplicateWaits: Duration = .seconds(30)
    package static let waitingDuplicates = 16
    /// How many received states of instances that lost a conflict are remembered, to recognize a resend.
    package static let receivedDuplicates = 131_072
    /// The backoff range after a failed move.
    package static let moveBackoffMinimum: Duration = .milliseconds(100)
    package static let moveBackoffMaximum: Duration = .seconds(5)
    /// How long an offer waits for its answer before it is sent again.
    package static let offerAnswer: Duration = .milliseconds(300)
    /// Unanswered offers after which a target is treated as having declined.
    package static let offers: UInt8 = 3
    /// How long a move waits for running turns, so that the state has no half of a call. The move is then put off.
    package static let retention: Duration = .seconds(5)
    /// How long a process may take to export or import its handover state.
    package static let handoverTime: Duration = .seconds(10)
    /// The longest pause of a move, from the last turn on the source to the first on the target. Large states get more
    /// time. If the target has not taken the state by then, the source goes on, since it may have the only copy.
    package static let pauseLimit: Duration = .seconds(1)
    /// How long a move waits for a `run()` that ignores its cancellation, before it lets other moves go first.
    package static let overdueBody: Duration = .seconds(15)
    /// After a move that paused it for at least `longPause`, a process serves `servingPerPause` times as long before it
    /// moves again.
    package static let longPause: Duration = .milliseconds(100)
    package static let servingPerPause = 4
    /// The assumed transfer rate, used to extend `pauseLimit` for large states.
    package static let stateBytesPerSecond = 4 << 20
    /// The largest handover state.
    package static let stateBytes = 64 << 20
    /// A state whose whole message is larger than this is sent as a bulk transfer.
    package static let smallStateBytes = 32 << 10
    /// The total size of the large states that a node receives at a time.
    package static let arrivingStateBytes = 256 << 20
    /// The retry delay for moving a process whose state is too large.
    package static let largeStateRest: Duration = .seconds(60)
    /// How often a prepared move target asks its source whether the move is still on.
    package static let hiddenAsks: Duration = .seconds(1)
    /// How long an instance waits for its duplicate to report its progress. This is slow on a busy machine, and if both
    /// decided without the report, both would keep running.
    package static let countTimeout: Duration = .seconds(5)
    /// How long a target keeps its reservation for an incoming child.
    package static let arrival: Duration = .seconds(30)
    /// How long the source of a move keeps its registry entry after the target runs. The entry is the move's commit.
    package static let movedEntry: Duration = .seconds(2)
    /// How long a takeover of lost children waits for members to report what they run and keep. The wait protects a
    /// state that is only in another node's memory.
    package static let confirmation: Duration = .seconds(1)
    /// How long a node that has met the cluster waits for members that it has not heard, because it does not know what
    /// they run. A silent one is declared dead before that.
    package static let newcomerTimeout: Duration = .seconds(8)

    /// How long members remember that a child went to sleep.
    package static let sleepKept: Duration = .seconds(60)
    /// How long the next round of wakes waits for each wake in flight, and at most. Wakes in one round share their
    /// messages and reads.
    package static let wakeRound: Duration = .milliseconds(3)
    package static let longestWakeRound: Duration = .milliseconds(30)
    /// Idle instances are looked at in groups that are at most this far apart.
    package static let idleStep: Duration = .milliseconds(250)
    /// The default idle time of an entity.
    package static let entityIdle: Duration = .seconds(120)
    /// The shortest and the longest pause between two looks for a change that a task has made to an entity's state.
    package static let changeLooks: ClosedRange<Duration> = .seconds(1) ... .seconds(32)
    /// Looks are brought forward to multiples of this, so that those of many entities share one wake of a thread.
    package static let changeLookSpacing: Duration = .milliseconds(100)
    /// The shortest expiry of an entity.
    package static let shortestExpiry: Duration = .seconds(1)
    /// The share of its memory above which a node wakes no entity.
    package static let fullMemory = 0.95
    /// How often memory is measured while much of it is used, and how long an entity is idle before it sleeps early.
    package static let memoryPollInterval: Duration = .milliseconds(100)
    /// How many entities sleep early at a time: few after saves were late, and otherwise many.
    package static let earlySleeps = 16...2_000
    /// How long the ranking of the entities that sleep early is reused.
    package static let sleepOrder: Duration = .seconds(2)
    /// How often a hub says that memory is short.
    package static let memoryWarning: Duration = .seconds(600)
    /// How long a search for a child waits for the last members once a majority has answered, and before it asks again.
    package static let searchRound: Duration = .milliseconds(100)
    /// After this time, a search reports that it cannot tell whether a child exists.
    package static let search: Duration = .seconds(3)
    /// How long a process may be unable to start or to commit before operators are told, and how often that is checked.
    package static let stall: Duration = .seconds(10)
    package static let stallCheck: Duration = .seconds(2)
    /// The retry delay after an on-demand child failed to wake.
    package static let wakingPause: Duration = .seconds(1)
    /// How many questions about its store a hub answers at once.
    package static let storeInquiries = 32
    /// After a batch of at least `records.lowerBound`, a directory waits up to `time` for more records before its next
    /// flush, unless `records.upperBound` are queued already.
    package static let gathering = (records: 4..<32, time: Duration.microseconds(750))
    /// Records per store write, and their approximate total size.
    package static let storeBatch = 1_000
    package static let storeBatchBytes = 4 * 1_024 * 1_024
    /// The largest value that a write brings back. Larger ones would hold up the saves behind it.
    package static let readInWriteBytes = 16 << 10
    /// Children that are read from a store at a time.
    package static let storePage = 1_000
    /// How long the record of a stop is copied from store to store. A store may delete it after that time.
    package static let stopCopied: Duration = .seconds(30 * 86_400)
    /// The shortest pause before an incomplete repair of stored states is repeated.
    package static let repairRetry: Duration = .seconds(30)
    /// After how long a store that took nothing is asked again; grows while it fails.
    package static let storeRetry: Duration = .milliseconds(250)
    /// The timeout of a store request. For a write, it doubles after each timeout.
    package static let storeAnswer: Duration = .seconds(15)
    package static let longestStoreWrite: Duration = .seconds(240)
    /// The timeout of the small request that tells whether a store works at all.
    package static let storeProbe: Duration = .seconds(2)
    /// By how much a write must outlast two store probes to be slow, and how many slow processes are remembered.
    package static let slowWrite: Duration = .milliseconds(250)
    package static let slowProcesses = 10_000
    /// How many processes of one slow batch may be taken for its cause.
    package static let blamedProcesses = 4
    /// By how much a write to a shared store must outlast two quick ones before the next batch may overtake it.
    package static let lateWrite: Duration = .milliseconds(50)
    /// A larger record is written to a shared store apart from the small ones.
    package static let largeRecordBytes = 512 << 10
    /// How many ids of awake processes a listing sorts at a time, and for how long its next page may use them.
    package static let listedAhead = (ids: 64_000, time: Duration.seconds(10))
    /// How long a node waits for a shared store before it looks for members that know what runs.
    package static let storeBeforeJoining: Duration = .seconds(2)
    /// How often a hub asks its database whether a failover is safe.
    package static let setupCheck: Duration = .seconds(60)
    /// How long processes wait for the previous members after a full restart.
    package static let formerMembersTime: Duration = .seconds(30)
    /// How long a temporary process is kept for a member that was declared dead.
    package static let comeback: Duration = .seconds(2)
    /// Claims per request to an authority, and concurrent requests.
    package static let claimsAtOnce = 100
    package static let authorityRequests = 8
    /// The timeout of a request to an authority.
    package static let authorityAnswer: Duration = .seconds(5)
    /// The retry delay for acquiring a lease, and the timeout for releasing one.
    package static let leaseRetry: Duration = .milliseconds(500)
    package static let leaseEnd: Duration = .seconds(1)
    /// How often a node repeats that it cannot reach the authority, and how long its peers believe that.
    package static let selfFencedRepeat: Duration = .seconds(1)
    package static let selfFencedReport: Duration = .seconds(5)

    /// The retry delay for taking a snapshot of a process that stayed busy.
    package static let copyRetry: Duration = .milliseconds(100)
    /// After how many writes ``WriteSentinels`` move on to new records, in a store that is known to delete.
    package static let writesPerSentinel = 256
    /// How long a node has to acknowledge a state before it is resent.
    package static let copyResend: Duration = .seconds(5)
    /// The time between two states that a standby is given, if it answers no calls.
    package static let standbyPace: Duration = .seconds(1)
    /// How often a process with background work is copied while it gets no calls.
    package static let copyIdle: Duration = .seconds(1)
    /// How long a starting child waits for members to report their copies of its state.
    package static let copySearch: Duration = .seconds(5)
    /// Replaces `copySearch` for members whose version may not support copies.
    package static let copySearchOfNewMembers: Duration = .seconds(1)
    /// How long a new member is assumed to keep copies until it confirms that.
    package static let copyPresumption: Duration = .seconds(2)
    /// How long a node that is cut off may take to declare its members dead. It is slow if it doubts its own health.
    package static let silenceNoticed: Duration = .seconds(30)
    /// How often a leaving node asks whether its copies are still needed, and how long it waits for the next dismissal.
    package static let leavingPause: ClosedRange<Duration> = .milliseconds(10) ... .milliseconds(250)
    package static let leavingTimeout: Duration = .seconds(10)
    /// How long a copy goes without updates before its node asks whether it is still needed.
    package static let copiesUnheard: Duration = .seconds(60)
    /// Children per copy message.
    package static let copiesPerMessage = 512
    /// The lineages that a state remembers having taken over from. A copy from an older one looks like a fork.
    package static let earlierLineages = 12
    /// Replaces `earlierLineages` while a node that keeps copies is missing.
    package static let mostEarlierLineages = 128
    /// The most of those lineages that may come from one instance, so that they do not displace earlier instances'.
    package static let earlierLineagesOfInstance = 8
    /// How far ahead of a promised epoch a directory saves its floor, in the ticks of a stamp: one second.
    package static let floorAhead: UInt64 = 1_000 << 16
    /// How long a node keeps the fence of an unregistered child. It is then folded into the *floor*, the fence that
    /// applies to all children.
    package static let promiseKept: Duration = .seconds(10)
    /// Replica stores that a roster remembers as retired.
    package static let retiredReplicaStores = 512
    /// How often a node checks whether it still needs a missing replica store.
    package static let gapCheck: Duration = .milliseconds(250)
    /// How soon after a write a directory saves its count of writes. An old copy of the directory is detected only if
    /// it lacks a counted write.
    package static let writeCounted: Duration = .milliseconds(250)
    /// Batches of members' requests that may wait to read a directory. Members retry those that are dropped.
    package static let readings = 4_096
    /// The incomplete answers of one member that a fence keeps.
    package static let partialAnswers = 4
    /// Stops that a node remembers without a tombstone of its own, so that no later start takes the stopped state.
    package static let stopsKept = 65_536
    /// The memory for states that were set aside in a hub without a store.
    package static let asideBytes = 256 << 20
    /// Discarded states that are remembered, so that a returning member does not bring them back.
    package static let discardedAsides = 16_384
    /// The states that edits have replaced, and as many again for restores. Every member lists them in memory.
    package static let replacedStates = (count: 8_000, bytes: 128 << 20)
    /// The states that a restore compares or sets aside at once.
    package static let comparedStates = 32
    /// How long a restore waits for a process to finish its calls, before it sets aside the last saved state.
    package static let lastCallsWait: Duration = .seconds(5)
    /// JSON is converted recursively. Each level of a state may take `stackBytes`, and any stack has room for `least`.
    package static let jsonDepth = (least: 64, stackBytes: 8 << 10)
    /// The differences of two states that are shown, and the bytes of each value.
    package static let shownChanges = (count: 200, bytes: 1_024)
    /// Longer lists are compared place by place, because finding insertions takes quadratic time.
    package static let alignedElements = 1_000

    /// The delay before taking over the children of a silent member, if a quorum is required. It gives the other side
    /// of a partition time to stop, so that at most one side runs a process.
    package static let takeoverMargin: Duration = .seconds(5)
    /// Missing members that are tracked, and the largest cluster size accepted from a peer.
    package static let lostMembers = 64
    package static let clusterSize = 65_536

    /// How many times, and at what interval, a node repeats which kinds it cannot run.
    package static let lackingRepeats = 3
    package static let lackingRepeat: Duration = .seconds(1)

    /// A kind fails on a node if all its children there, at least so many, have each failed so often.
    package static let failingOfKind = 3
    package static let failuresOfEach = 3
    /// How often such a node asks the members about the kind, and for how many rounds their answers must hold.
    package static let kindRound: Duration = .seconds(2)
    package static let kindRounds = 3
    /// How long it then lacks the kind. The time doubles with each relapse.
    package static let lackingPauses: ClosedRange<Duration> = .seconds(300)...(.seconds(3_600))

    // Traps and blocked threads.

    /// The traps that a hub remembers. Older ones no longer count.
    package static let traps = 256
    /// The traps of one process, and the trapped processes of one kind, that begin a quarantine.
    package static let trapsInRow = 2
    package static let trappedOfKind = 3
    /// How long a process must run for its trap to be forgiven, and how close the traps of a kind must be to count.
    package static let trapMemory: Duration = .seconds(600)
    /// The back-off after a trap.
    package static let trapWait: Duration = .seconds(15)
    package static let longestTrapWait: Duration = .seconds(365 * 86_400)
    /// The bounds of a kind's quarantine, which doubles from the back-off after a trap.
    package static let quarantinePauses: ClosedRange<Duration> = .seconds(1)...(.seconds(3_600))
    /// How often a node that knows of traps compares them with a member.
    package static let trapRound: Duration = .seconds(5)
    /// How long a node whose memory may be corrupt lives on, to tell its members and its store.
    package static let lastWords: Duration = .milliseconds(500)
    /// How long after its time to leave a program is ended.
    package static let exitGrace: Duration = .seconds(2)
    /// How often the concurrency pool is given a task, and how long it may run none before its nodes close.
    package static let poolPollInterval: Duration = .seconds(1)
    package static let poolStall: Duration = .seconds(4)
    /// The growing pool adds a thread after standing still for this long, up to this many beyond the cores.
    package static let poolGrowth: Duration = .milliseconds(50)
    package static let sparePoolThreads = 256
    /// The threads that blocked cancellation handlers may hold. Further cancellations wait for one of them.
    package static let cancellingThreads = 64

    // Operations.
    /// How many times a start or stop is forwarded by nodes that see another owner.
    package static let operationHops: UInt8 = 3
    /// Children per operation message.
    package static let operationChunk = 256
    /// Chunks of one operation in flight. The rest are queued.
    package static let operationChunks = 16
    /// Concurrent operations per node. Further ones fail with `overloaded`.
    package static let operations = 65_536
    /// Chunks of all operations that an owner remembers; beyond it the oldest are forgotten.
    package static let decidedChunks = 4_096
    /// Abandoned operations that an owner tracks in order to ignore their late requests.
    package static let abandonedOperations = 64
    /// How long an owner remembers a chunk after the deadline of its operation.
    package static let decidedTime: Duration = .seconds(10)
    /// The delay after which a start or stop is ordered by its request time, so that operations acknowledged since then
    /// win. Shorter than ``settleTime``, after which another node may own the child. Longer than the usual queueing
    /// delay and the skew of synchronized clocks.
    package static let lateRequest: Duration = .milliseconds(400)
    /// The retry delay of an unanswered operation request.
    package static let operationRetry: Duration = .milliseconds(500)
    /// How long a start or a stop is repeated to the member that first got it, although the owner has changed.
    package static let formerOwnerTimeout: Duration = .seconds(3)
    /// Messages queued for the driver's next batch. Further ones are dropped, which the protocols tolerate.
    package static let waitingMessages = 4_096
    /// Rows and children that a hub's machine looks at in one batch of the driver.
    package static let batchWork = 1_000

    /// How long a machine that woke late waits for every event loop to read.
    package static let readRoundTime: Duration = .seconds(1)

    // Nodes.
    /// How long a leaving node waits for its departure to be announced, which takes at most `leaveTime`.
    package static let farewell: Duration = .milliseconds(1_500)
    /// The longest interval between a node's status writes.
    package static let statusInterval: Duration = .seconds(1)
    /// How long a node waits for the first name resolution before it assumes that there are no peers.
    package static let firstResolution: Duration = .seconds(3)
    /// How often host names are resolved again.
    package static let resolutionInterval: Duration = .seconds(10)
    /// How soon a name that could not be resolved is tried again.
    package static let resolutionRetry: Duration = .seconds(1)

    /// The timeout of a host name lookup.
    package static let lookupTime: Duration = .seconds(2)
    /// Concurrent lookups in the system resolver.
    package static let lookups = 8

    // Links.
    /// The most other nodes in a cluster.
    package static let peers = 1_024
    /// How long a configured seed may stay unreachable before that is reported.
    package static let seedTimeout: Duration = .seconds(3)
    package static let dialBackoffMinimum: Duration = .milliseconds(50)
    package static let dialBackoffMaximum: Duration = .seconds(5)
    /// A connection that lasted this long is redialed without backoff when it breaks.
    package static let steadyLink: Duration = .seconds(1)
    /// How long a member that answers only through others gets to connect directly, before one of them relays.
    package static let relayTimeout: Duration = .seconds(1)
    /// How often a connection checks for traffic from its peer.
    package static let pingInterval: Duration = .seconds(2)
    /// A peer that is silent for this long is half-open.
    package static let silence: Duration = .seconds(5)
    /// How long an established connection has to answer when a newcomer claims its peer's name.
    package static let nameClashAnswer: Duration = .seconds(1)
    /// How often a node checks its certificate files for changes.
    package static let certificatePollInterval: Duration = .seconds(60)
    /// How long before a certificate expires the node starts to warn: 30 days.
    package static let certificateNotice: Duration = .seconds(30 * 86_400)

    // Membership.
    /// The defaults of SWIM's probes and suspicions. ``MembershipSettings`` explains these and the gossip values.
    package static let probeInterval: Duration = .milliseconds(500)
    package static let probeTimeout: Duration = .milliseconds(200)
    package static let indirectProbes = 3
    package static let suspicionMinimum: Duration = .seconds(2)
    package static let suspicionMaximum: Duration = .seconds(5)
    package static let suspicionConfirmations = 2
    /// The highest local health score. A node that detects it is slow multiplies its timeouts by the score plus one.
    package static let localHealth = 8
    package static let gossipInterval: Duration = .milliseconds(50)
    package static let gossipFanout = 3
    package static let gossipRepeats = 3
    /// Updates piggybacked on one message.
    package static let memberUpdatesPerMessage = 12
    package static let memberUpdateBytesPerMessage = 1_200
    /// Updates queued for gossip. On overflow, the most often sent are dropped first.
    package static let updates = 4_096
    /// The approximate size of one part of a member table. Parts grow if there would be more than `tableParts`.
    package static let tablePartBytes = 64 << 10
    package static let tableParts = 256
    package static let antiEntropyInterval: Duration = .seconds(15)
    package static let settleTime: Duration = .milliseconds(500)
    /// For this long after a node renews, remote calls to its suspended processes wait instead of failing.
    package static let rejoinTime: Duration = .seconds(5)
    /// How long a node that has rejoined waits before it takes over children that seem to run nowhere.
    package static let failoverAfterRejoin: Duration = .seconds(3)
    package static let aloneAfter: Duration = .seconds(3)
    package static let leaveTime: Duration = .seconds(1)
    package static let flapsPerMinute = 3
    package static let dampingMinimum: Duration = .seconds(5)
    package static let dampingMaximum: Duration = .seconds(300)
    /// One probe reply in this many carries the wall clock. A prime, so that the check rotates among the probed peers.
    package static let probesPerClockCheck: UInt64 = 17
    /// A node warns when a peer's wall clock differs from its own by more than this.
    package static let clockSkewWarning: Duration = .seconds(5)
    package static let clockWarningInterval: Duration = .seconds(60)
    /// Dead incarnations that are remembered, so that a late update cannot revive them.
    package static let deadRemembered = 4_096
    /// Previous incarnations of itself that a node remembers.
    package static let formerIncarnations = 64
    /// Nodes that died or left and are still shown to operators.
    package static let departedShown = 64
    /// Dead nodes whose addresses are kept, because they may live on the other side of a split.
    package static let lostNodes = 64
    /// How many dead nodes are dialed at a time, and how many dead but connected ones are reminded of their death.
    package static let lostDials = 8
    /// The most seed addresses, including those that discovery has found.
    package static let seeds = 256
    package static let discoveredTime: Duration = .seconds(600)
    /// Probes in flight, including those on behalf of other nodes.
    package static let probesUnderWay = 256
    /// The largest counter that is accepted in a member's statement about itself, so that a peer cannot overflow it.
    package static let membershipCount: UInt64 = 1 << 48
    package static let hubsPerNode = 256
    package static let labelsPerNode = 32

    /// Starts that a node remembers refusing because no member can run the kind.
    package static let refusals = 4_096
    /// Starts that a node remembers forwarding to their placed node, and for how long: until all members know them.
    package static let passedStarts = 4_096
    package static let passedStartTime: Duration = .seconds(1)
    /// The number of queued calls, or of children, that gives a node a load of 0.5.
    package static let busyCalls = 1_000
    package static let busyChildren = 10_000
    /// The highest cost of a child. The sum for any number of children is then exact as a `Double`.
    package static let childCost = 1_000_000
    /// How many moves of a rebalancing are under way at once.
    package static let rebalanceMoves = 64
    package static let loadHistory = 1_000
    package static let shortestLoadInterval: Duration = .milliseconds(100)
    /// How long views may differ between nodes after a membership change.
    package static let viewsDiffer: Duration = .seconds(5)
    /// Concurrent calls to a hub's distribution strategy.
    package static let strategyThreads = 2
    /// Running children per call to a strategy.
    package static let strategyChildren = 250

    // The registry.
    /// Distinct kinds among the desired children of one hub.
    package static let kindsPerHub = 4_096
    /// The default time for which a stop's tombstone is kept.
    package static let tombstoneLifetime: Duration = .seconds(24 * 3_600)
    /// Tombstones per hub. On overflow, the oldest are collected early.
    package static let tombstones = 1 << 20
    /// Local log entries that a member may lag behind before it needs a full exchange.
    package static let desiredLogRows = 1 << 17
    /// Removals kept per slice for lagging peers.
    package static let sliceRemovals = 1 << 14
    /// Rows in one message between registries.
    package static let messageRows = 256
    /// Rows accepted in one message from a peer.
    package static let peerRows = 1 << 14
    /// Rows in flight to one member.
    package static let windowRows = 1_000
    /// Messages in flight to one member.
    package static let windowMessages = 32
    /// Out-of-order rows buffered per slice.
    package static let earlyRows = 256
    /// The largest delta, in rows, whose receipt may be delayed if no operation waits for it.
    package static let delayedReceiptRows = 8
    /// The longest delay of such a receipt.
    package static let receiptDelay: Duration = .milliseconds(3)
    /// The approximate size limit of a registry message. A single row may exceed it.
    package static let registryMessageBytes = 192 << 10
    package static let resendDelay: Duration = .milliseconds(250)
    /// How long two nodes that had to coordinate keep sending changes directly, bypassing gossip.
    package static let directTime: Duration = .seconds(5)
    /// Slices that this node relays to one member at a time.
    package static let relays = 64
    /// The tracked *vacancies*, children whose host has removed them without a known successor. A takeover waits up to
    /// `vacancyTime` for that host to confirm, because the tombstone of a stop may not have arrived yet.
    package static let vacancies = 1_024
    package static let vacancyTime: Duration = .seconds(10)
    /// The delay before a vacancy's former host is queried. Usually its tombstone is already in flight.
    package static let vacancyAsked: Duration = .milliseconds(50)
    /// How long a node outside the view may take part in exchanges.
    package static let nonMemberTime: Duration = .seconds(60)
    /// How long the children of a node outside the view are not taken over. It may be joining, and have the only copy
    /// of a state.
    package static let nonMemberTimeout: Duration = .seconds(8)
    /// How often the same bucket is compared in one exchange before it is left for the next.
    package static let bucketPasses = 8
    /// Retries of an unanswered exchange before it is abandoned until the next one.
    package static let exchangeAttempts = 8
}
