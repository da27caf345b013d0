// SPDX-License-Identifier: Apache-2.0

// The limits of a process's system state. See `Scheduler.swift`, and `TimerIndex.swift` for the index that wakes
// sleeping processes.
//
// A *commit* is a save that all replicas and stores have acknowledged.
extension Limits {
    // MARK: Timers

    /// The most timers of one process, and the most that its initializer may set.
    package static let timers = 10_000
    package static let initialTimers = 256
    /// The total size of the arguments of one process's timers.
    package static let timerBytes = 16 << 20
    /// How many timers of a kind with concurrent turns run side by side.
    package static let firingTimers = 16
    /// A timer that is later than this is overdue, and a node fires this many of those of one kind at a time.
    package static let overdue: Duration = .seconds(1)
    package static let overdueTimers = 16
    /// A *sweep* reads the overdue part of the timer index. It wakes this many sleepers at a time, and waits while more
    /// overdue timers than that are queued.
    package static let sweptSleepers = 256
    /// The longest such wait, so that the slow timers of one kind cannot keep all others asleep.
    package static let backlogTimeout: Duration = .seconds(10)
    package static let backlogPollInterval: Duration = .milliseconds(20)
    /// A sweep reads the whole timer index in order, unless it meets more useless entries than this (``TimerIndex``).
    package static let sweptTombstones = 4_096
    package static let timerBackOff: ClosedRange<Duration> = .seconds(1) ... .seconds(300)
    package static let shortestPeriod: Duration = .milliseconds(1)
    /// How soon a timer notices that the system's time was changed, and how often the store's index is read.
    package static let clockPollInterval: Duration = .seconds(1)
    /// A process whose next timer is due within this time stays awake. It exceeds `clockPollInterval`, so that a
    /// sleeper's timer index entry is seen in time.
    package static let shortestSleep: Duration = .seconds(2)
    /// The entries in the first page of each pass over the index.
    package static let firstTimerEntries = 16
    /// The pause between two sweeps, which protects the store from too many reads. A long index gets a longer pause.
    package static let sweepPause: ClosedRange<Duration> = .seconds(5) ... .seconds(60)
    /// The most time for each entry that counts as a sweep's work when its pause is computed.
    package static let sweptEntry: Duration = .microseconds(200)
    /// One sweep in this many reads the index from its beginning. The others skip the part that was empty.
    package static let sweepsPerWholeSweep = 60
    /// How far back every sweep reads at least, for entries that were written late.
    package static let sweptAgainMilliseconds: UInt64 = 60_000
    /// Once an entry in a shared store is this late, any node acts on it, and not only the node whose slice it is in.
    package static let lateTimerEntryMilliseconds: UInt64 = 3_000
    /// The length of the time slices of a shared index, which the members read round-robin (``TimerShare``).
    package static let timerEntrySliceMilliseconds: UInt64 = 100
    /// The entry of a timer that is due soon is rounded down to a multiple of this, so that only sweeps visit it.
    package static let nearTimerEntryMilliseconds: UInt64 = 10_000
    /// With more than `count` nodes, they take turns of this length to sweep a shared index.
    package static let sweepers: (count: UInt64, turnMilliseconds: UInt64) = (5, 1_500)
    /// The pause between two passes that tidy the index, and how many states such a pass reads at once.
    package static let tidyPause: ClosedRange<Duration> = .seconds(60) ... .seconds(86_400)
    package static let tidiedTimerEntries = 64
    /// The back-off for a due sleeper whose start fails, and the pause for one whose kind no member runs. Both protect
    /// the node and the store from a loop of wakes, and end when the members change.
    package static let failedWakePause: ClosedRange<Duration> = .seconds(1) ... .seconds(30)
    package static let absentKindPause: Duration = .seconds(300)
    /// The back-off for a due entry whose process runs on another node. It protects the store from reading that state in
    /// each sweep, and ends when the members change.
    package static let runningElsewherePause: ClosedRange<Duration> = .seconds(2) ... .seconds(10)
    /// The timer index entries for which a node remembers such a pause. Further ones are visited in each sweep.
    package static let pausedTimerEntries = 100_000
    /// How long a timer index entry is kept whose state has not been written, as after a crash between the two writes.
    package static let strayTimerEntryTime: Duration = .seconds(86_400)
    /// The time between searches for missing timer index entries while a member may lose some, and how long after such
    /// a member was last seen the final search begins.
    package static let timerEntrySearch = (pause: Duration.seconds(7 * 86_400), finalAfter: Duration.seconds(60))

    // MARK: Watches

    /// The watches of one process, and the size of their ids and arguments.
    package static let watches = 100_000
    package static let watchBytes = 16 << 20
    /// The pause before the members are asked again whether a watched process has ended.
    package static let watchRetry: Duration = .milliseconds(500)

    // MARK: Idempotency keys

    /// The most keys that a kind may keep, and the most digests of keys without a time of birth.
    package static let keys = 100_000
    /// The largest answer that is kept for a repeated call, and the total of one process's kept answers.
    package static let keptReplyBytes = 256 << 10
    package static let keyBytes = 16 << 20
    /// Once a process has this many digests, their times are rounded up so that they compress well. A time moves by at
    /// most the retention over `retentionParts`, and a creation time also by at most the key's age over `ageParts`.
    package static let sharedTimes = (digests: 256, retentionParts: 1_000, ageParts: 64)
    /// The approximate size of a *digest*, the hash that remains of a key after its answer was dropped.
    package static let digestBytes = 32
    /// How far in the future a key's creation time may be. A call with a later one is refused.
    package static let birthAhead: Duration = .seconds(300)
    /// The back-off before a call with a key is retried after an unknown outcome.
    package static let keyedCallPause: ClosedRange<Duration> = .milliseconds(10) ... .milliseconds(200)

    /// How often a timer may set itself for the same time before that is logged.
    package static let timerLoop = 20
    /// The missed ticks of a calendar that are counted one by one. Further ones are estimated.
    package static let countedTicks = 1_000
    /// The most by which new rules for a time zone are expected to move a time of day.
    package static let zoneShift: Duration = .seconds(3 * 3_600)
    /// How long the system's rules for a time zone are used before they are read again.
    package static let zoneRulesAge: Duration = .seconds(600)

    // MARK: Sends

    /// The sends, and their bytes, at which a process's outbox is full. Receivers that keep up may use as much again.
    package static let outboxSends = 10_000
    package static let outboxBytes = 16 << 20
    package static let sendsUnderWay = 64
    /// How many more sends of a process may be in flight behind the first of their lanes, and their bytes in one lane.
    package static let pipelinedSends = 128
    package static let pipelineBytes = 256 << 10
    /// A delivery attempt must begin within this time of a commit, which a replaced instance cannot get.
    package static let sendConfirmation: Duration = .seconds(5)
    /// How long after its deadline a delivery attempt is assumed to be possibly still in flight.
    package static let sendMargin: Duration = .seconds(2)
    /// How often a receiver's method may throw before the send is given up, and the back-off between attempts.
    package static let sendFailures = 10
    package static let sendBackOff: ClosedRange<Duration> = .milliseconds(100) ... .seconds(30)
    /// How long a receiver may be unreachable before the send is given up, and the back-off between attempts.
    package static let sendTimeout: Duration = .seconds(86_400)
    package static let sendPause: ClosedRange<Duration> = .milliseconds(25) ... .seconds(2)
    /// How often a send may fail to reach its receiver before a test cluster counts as settled without it. The pauses
    /// between that many attempts outlast a failed wake.
    package static let awaitedMisses = 7
    /// The attempts for a receiver that does not exist. Its start may not have reached this node.
    package static let sendsToUnknownReceiver = 7
    /// How long a receiver keeps a *receipt*, by which it recognizes a duplicate send, if never told to forget it.
    package static let receiptTime: Duration = .seconds(30 * 86_400)
    /// The last part of a receipt's time, which begins only while the cluster runs. After an outage or a restore, the
    /// senders have this long to repeat their sends.
    package static let receiptGrace = sendTimeout
    /// Up to this age, no store has deleted a tombstone. For an older send, the outbox drainer is asked if it has run.
    package static let trustedTombstone: Duration = .seconds(29 * 86_400)
    /// After its first sweep for old receipts, a process sweeps again only once it has at least this many.
    package static let sweptReceipts = 1_024
    /// The ended sends that a node remembers for sleeping receivers (``PendingForgetNotices``).
    package static let untoldSends = 16_384
    /// The most sends with unresponsive receivers that a node reports to an operator.
    package static let stuckSends = 100

    // MARK: System processes

    /// How long an outbox drainer keeps a receipt: twice as long as its sender tries.
    package static let drainerReceiptTime = sendTimeout * 2
    /// How long a stop waits for its stop entry to be saved, and then for its outbox drainer, before a new instance
    /// tries again. Both waits protect the undelivered sends and the keys.
    package static let stopStep: Duration = .seconds(5)
    /// The pause before a new instance retries a stop that has timed out.
    package static let stopRetry: Duration = .milliseconds(250)
    /// How often a child that is due to restart checks whether its node has its quorum back.
    static let restartWithoutQuorum: Duration = .milliseconds(250)
    /// How many instances a node starts at once only to finish their stops. It leaves half of the parallel starts to
    /// their outbox drainers.
    package static let parallelStops = parallelStarts / 2
    /// How long a stop request stays valid unless its caller repeats it. It is less than failure detection takes.
    package static let stopWanted: Duration = .seconds(1)
    /// The total size of the states that a member keeps for a backup, because their processes were stopped during it.
    package static let pinnedBytes = 16 << 20
    /// When an outbox drainer first checks whether it can end. By then, senders have told it to forget their receipts.
    package static let drainerReview: Duration = .seconds(20)
    /// The idle times after which an outbox drainer and the dead letters sleep, in a hub with a store.
    package static let drainerIdle: Duration = .seconds(1)
    package static let deadLettersIdle: Duration = .seconds(60)
    /// The size of one send to a system process, unless a single change is larger.
    package static let handoffBytes = 256 << 10
    package static let digestsPerChange = 4_096
    /// The most dead letters of a hub, and their total size. Further ones wait in the outboxes of their senders.
    package static let deadLetters = 10_000
    package static let deadLetterBytes = 16 << 20
    /// How long a leaving node waits for progress in delivering the sends of processes that have ended.
    package static let lastSends: Duration = .seconds(2)
    /// How many of a process's timers, sends and activities are shown to an operator, of each.
    package static let shownWork = 100

    // MARK: Events

    package static let eventBytes = 512 << 10
    /// The most events, and bytes, that a kind's ``EventRetention`` may ask for.
    package static let retainedEvents = 100_000
    package static let retainedEventBytes = 16 << 20
    package static let eventsPerMessage = 8_192
    package static let eventMessageBytes = 128 << 10
    /// The events that a reader takes from its node's copy at a time.
    package static let eventsPerRead = 64
    /// The back-off of a subscription request that gets no answer.
    package static let followRetry: ClosedRange<Duration> = .milliseconds(250) ... .seconds(5)
    /// How long a cursor may be ahead of a host's log before its history counts as lost.
    package static let cursorTimeout: Duration = .seconds(3)
    /// How often the saved copies are asked for a cursor that a host's log lacks.
    package static let cursorRetry: Duration = .seconds(1)
    /// How long readers wait for the last events of a stopped process, and how long its host keeps them.
    package static let lastEventsTimeout: Duration = .seconds(8)
    /// How often a read that returns a cursor is tried, if events are published while it runs.
    package static let subscribeAttempts = 8

    // MARK: Journals

    /// Each snapshot copies the last chunk of its journal, so a short journal has small chunks.
    package static let journalChunkBytes = (least: 512, most: 16 << 10)
    /// A journal may grow to this size before the whole state is written anew, even if the state is smaller.
    package static let leastJournalBytes = 4 << 10
    /// Replaces `leastJournalBytes` in a test cluster, where a snapshot would hide a change that was not recorded.
    package static let leastTestJournalBytes = 1 << 20
    /// Unsaved changes are not kept in memory for the next snapshot once they exceed both this and the state's size.
    package static let unsavedChangeBytes = 1 << 20
    /// A smaller framed state of a kind without a journal is written anew each time.
    package static let smallFramedBytes = 1 << 10
    /// A store gets the end of a journal with each state, until it is this long and becomes a chunk.
    package static let journalTailBytes = 4 << 10
    package static let storedChunkBytes = 256 << 10
    /// The chunks in one read, and in one page of a search for unused ones.
    package static let readChunks = 128
    package static let sweptChunks = 64
    /// The most runs of chunks, each written by one instance, in a stored journal. It is then written anew.
    package static let journalRuns = 32
    /// A store's writer caches what is stored for between this many and twice as many children.
    package static let rememberedRecords = 32_768
    /// The target of a move asks for changes until it gets fewer bytes than this, or has asked this often.
    package static let caughtUpBytes = 16 << 10
    package static let catchUpRounds = 8
    /// How long the source of a move keeps its journal from being rewritten, after the target has asked for it.
    package static let journalKept: Duration = .seconds(20)

    // MARK: Differences

    /// A smaller state is always saved whole.
    package static let leastDifferenceBytes = 8 << 10
    /// How long the store may keep differences, and with them the data that they have removed.
    package static let differenceTime: Duration = .seconds(600)
    /// The changes that are saved whole before a ``DifferenceRun``: at first, and at most.
    package static let savesBeforeDifferences = 3...96
    /// A run with fewer differences costs more than it saves.
    package static let payingDifferences = 4
    /// A run ends before what is appended exceeds this fraction of its first frame, because every reader reads it all.
    package static let differenceShare = 4
}
