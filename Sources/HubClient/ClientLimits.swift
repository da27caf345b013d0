// SPDX-License-Identifier: Apache-2.0

/// The limits of a client. `client.js` uses the same values.
package enum ClientLimits {
    /// The timeout of one request, or of one renewal of the token.
    static let attemptTime = Duration.seconds(15)
    /// How long a connection may be silent: three of the gateway's heartbeats.
    static let silenceSeconds = 30.0
    /// How long a reading of the gateway's clock is trusted.
    static let clockTime = Duration.seconds(600)
    /// Feeds that are added or removed within this time change their stream once.
    static let gatherTime = Duration.milliseconds(20)
    /// A stream that has not confirmed a change after this long is reopened.
    static let changeTime = Duration.seconds(2)
    /// How long a command that is answered waits for the client's live lists to show its effect.
    package static let listTime = Duration.seconds(1)
    /// In ticks of `listTime`: when a list that holds back a result is behind, when it shows the result all the same,
    /// and when an answered command needs a new stream.
    static let behindTicks = 5
    static let holdTicks = 30
    static let answerTicks = 2
    /// A command gets no optimistic update in a list that lacks as many others, apart from a result that it holds back.
    static let pendingCommands = 256
    /// A stream that ends in good order after this long is reopened without a pause.
    static let steadyTime = Duration.seconds(20)
    /// The maximum size of the JSON of one answer, snapshot or event.
    package static let answerBytes = 8 << 20
    package static let feedsInStream = 64
    /// A response fails if more than this many of its chunks are unread.
    static let unreadChunks = 2_048
    /// The commands in an `Outbox`, and the ordered commands of one id.
    static let queuedCommands = 1_000
    /// The commands of one request.
    package static let sharedCommands = 32
    /// The body of a shared request. The gateway also begins no further command once it has as many bytes of answers.
    package static let sharedBytes = 64 << 10
    static let unreadResults = 1_000
    package static let signalsInBatch = 64
    /// The JSON of one signal's value. A batch ends once it has as much.
    static let signalBytes = 16 << 10
    /// If more signals wait, the oldest are dropped.
    static let waitingSignals = 256
    /// The time from one batch to the next, and the longer time after a failed batch.
    static let signalPause = Duration.milliseconds(25)
    static let failedSignalPause = Duration.seconds(1)
    /// A client that has collected more output values of one attempt of an activity drops the first half.
    static let collectedOutput = 200_000
    /// How many processes the offline `Outbox` sends commands to at the same time.
    static let lanes = 16
    /// An `overloaded` answer counts as this many failures, so that the back-off exceeds the server's `Retry-After`.
    static let overloadedFailures = 5

    /// The back-off, which doubles from 0.1 to 5 seconds. `chance`, from 0 to 1, is jitter that removes up to half.
    static func pause(after failures: Int, chance: Double) -> Duration {
        min(.milliseconds(100 << min(failures, 6)), .seconds(5)) * (1 - chance / 2)
    }
}
