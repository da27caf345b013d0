// SPDX-License-Identifier: Apache-2.0

// The limits of activities: outside work that a process schedules, and that is retried in *attempts*. An attempt needs
// one of its node's *permits*. See `Scheduler+Activities.swift`.
extension Limits {
    /// How long an attempt may wait for the save that counts it, before which it must not begin.
    package static let attemptConfirmation = sendConfirmation
    /// The time between two checks of an attempt. If both find it overdue or its node gone, it has failed.
    package static let attemptPollInterval: Duration = .seconds(5)
    /// The processes that wait for a permit for one activity on a node. Further ones ask again later.
    package static let queuedProcesses = 1_000_000
    /// How long a process waits for a permit before it asks again, in case its node is lost while it sleeps. Each
    /// process before it in the queue adds a step, so that a long queue causes few wakes.
    package static let permitReminder: ClosedRange<Duration> = .seconds(10) ... .seconds(600)
    package static let permitReminderStep: Duration = .milliseconds(100)
    /// The longest pause between two attempts.
    package static let activityPause: Duration = .seconds(365 * 86_400)
    /// Up to this attempt of an activity, one that changes the checkpoint or asks to wait uses up no retry.
    package static let excusedAttempts = 1_000
    /// How many sends and activities in a row, each caused by the one before, belong to one trace.
    package static let traceHops = 50
    /// The longest period that an activity's rate limit may have.
    package static let ratePeriod: Duration = .seconds(86_400)
    /// How much further apart attempts are than their rate demands, because their latency to the service varies.
    package static let rateMarginPercent = 5
    /// How far a rate-limited activity may catch up on missed slots in one burst. Without this slack, timers and
    /// commits are too coarse for a high rate.
    package static let rateSlack: Duration = .milliseconds(100)
    /// How long a node retries telling a process how an attempt has ended, and the back-off between the tries.
    package static let reportTimeout = sendTimeout
    package static let reportPause = sendPause
    /// The part of its shutdown time that a leaving node reserves to report the attempts that it cancels.
    package static let lastReports: Duration = .seconds(2)
    /// How long a leaving node puts off its moves for an attempt whose process no member takes.
    package static let attemptWait: Duration = .seconds(9)
    /// The pause before an activity is tried again after a shutdown has cancelled its attempt, so that the attempt can
    /// end.
    package static let interruptionPause: Duration = .seconds(1)
    /// How often a node that drains or leaves checks whether the attempts that it waits for have ended.
    package static let drainPollInterval: Duration = .milliseconds(50)
    /// The longest deadline that an activity or a job may set for one attempt.
    package static let activityDeadline: Duration = .seconds(86_400)
    /// The largest encoded checkpoint, and the pause before each save of one. A crash loses the work of that pause.
    package static let checkpointBytes = 256 << 10
    package static let checkpointPause: Duration = .seconds(2)
    /// The attempts of jobs that one node runs at a time.
    package static let runningJobs = 256
    /// The longest deadline that a send may set for one delivery attempt.
    package static let sendDeadline: Duration = .seconds(3_600)
    /// The urgent activities that get permits in a row before a usual one does.
    static let urgentInARow = 3
}
