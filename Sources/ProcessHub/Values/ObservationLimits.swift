// SPDX-License-Identifier: Apache-2.0

/// The size and time limits of the data that a node collects for the dashboard and the admin API. A *step* is one
/// sampling interval, and a *sample* holds a node's measurements for one step.
package enum ObservationLimits {
    /// The time between two samples.
    package static let stepMilliseconds: Int64 = 10_000
    /// The samples of one node: an hour of them.
    package static let samples = 360
    /// How many of the busiest process types a sample lists.
    static let sampledKinds = 16
    /// The steps that the figures by method cover: five minutes.
    static let methodSteps = 30
    /// How long a mistake of a gateway's clients is shown after it was last made.
    static let badRequestMilliseconds: Int64 = 300_000
    /// The methods that a report lists.
    package static let shownMethods = 100
    /// The members that get a copy of each sample, so that the graphs of a dead node remain.
    static let sampleReplicas = 2
    /// The samples of other nodes that a node keeps.
    static let keptSamples = 8 * samples
    /// This many samples always fit into a frame.
    static let samplesPerMessage = 120
    /// How long a node spends on passing samples on, in one step or when it leaves.
    static let copyingTime: Duration = .seconds(2)
    /// In each step, the first `timedCalls` calls of a method are timed. After that, one in 2^`samplingBits` is.
    static let timedCalls = 1_024
    static let samplingBits: UInt32 = 6
    /// All calls of a method are timed while they take this long on average, as timing then costs next to nothing.
    static let slowNanoseconds = 200_000.0
    /// The processes whose calls are counted in one step. When the table is full, its quieter half is dropped.
    static let countedProcesses = 512
    /// How often the node looks which `run()` is computing. For each `sampledBodies` of them, it waits as long again.
    static let bodySample: Duration = .milliseconds(100)
    static let sampledBodies = 4_096
    /// The length of the lists of busy processes and of queues.
    package static let ranked = 10
    /// The processes whose last failure is kept, and how many of them a report lists.
    static let failures = 4_096
    package static let shownFailures = 20
    /// The processes that are named for each sort of failing work.
    static let failingOfSort = 5
    /// How long a process that runs again still counts as failing.
    static let failingMilliseconds: Int64 = 60_000
    /// How long a type of activity counts as failing after a failed attempt: longer than the usual longest pause.
    package static let failingActivityMilliseconds: Int64 = 7_200_000
    /// The least time between two lines in the log about the unreadable states of one kind.
    static let unreadableLog: Duration = .seconds(60)
    /// How long a state counts as unreadable after a node has last failed to read it.
    static let unreadableMilliseconds: Int64 = 300_000
    /// How long the overview shows an import, an erasure or a backfill after its last step.
    static let bulkMilliseconds: Int64 = 60_000
    /// How overdue the next attempt of a passivated (*sleeping*) process may be. After that, a job counts as failing,
    /// and a failure of other work is dropped, because another node is assumed to have retried it.
    static let lateAttempt: Duration = .seconds(20)
    /// The sleeping processes with failing work that are read again in each step, and that a leaving node passes on.
    static let failingSleepers = (read: 20, passedOn: 100)
    /// The attempts and skipped times that a job remembers.
    static let jobRuns = 20
    static let errorBytes = 1_024
    static let deadNodes = 256
    /// The changes of release that are remembered.
    static let releases = 32
    /// The length of the list of recent events, and of the history of one process.
    package static let events = 100
    /// The events of single processes that are kept for their histories.
    static let processEvents = 4_096
    /// Similar events merge into one if they follow each other within this time, and are among the newest
    /// `foldedEvents`.
    static let foldMilliseconds: Int64 = 5_000
    static let foldedEvents = 16
    /// Larger arguments of a process are not shown.
    static let argumentBytes = 4 << 10
    /// The processes whose timers are listed, and the entries of the store's index that are read to find them.
    package static let dueProcesses = 100
    static let dueTimerEntries = 4_000
    /// How long a member may take to answer, and how long if it missed its last question.
    package static let timeout: Duration = .seconds(2)
    static let shortTimeout: Duration = .milliseconds(200)
    /// How many questions from other members a node handles at the same time.
    static let openInquiries = 256
}
