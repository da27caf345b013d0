// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// What one node's gateway accepts. Requests beyond a limit are refused at once, and run nothing.
///
/// The gateway also fetches only eight reads and eight snapshots at a time for one user, and fewer if they are large.
/// So a slow process can delay that user's other reads, which get status 429 after four seconds.
///
/// These limits are fixed too:
///
/// - JSON may be nested 32 levels deep, or the status is 400.
/// - A user's id may have 140 bytes when percent-encoded, or the status is 403.
/// - A body must arrive within 10 seconds, or the status is 408.
/// - A user may have 16 MiB of answers that they have not read, or the status is 429.
/// - If a client reads nothing of a stream or a large answer for 30 to 40 seconds, the gateway closes the connection.
public struct GatewayLimits: Sendable {
    /// The size of a request's body.
    public var bodyBytes = 64 << 10
    /// The size of the id that names a process.
    public var idBytes = 128
    /// The size of a list's input, as JSON.
    public var listInputBytes = 4 << 10
    /// The rate of one user's calls, new streams and retries of live values. Five seconds' worth may come at once.
    ///
    /// Each command of a shared request counts. Unless you set it, it is 20, and 60 more commands a second may travel
    /// in the requests of others, which is enough for a slider.
    public var requestsPerSecond = GatewayLimits.usualRequests { didSet { carriedPerSecond = 0 } }
    /// The traffic of one user's requests, and again of their streams. Five seconds' worth may come at once.
    ///
    /// Beyond it, requests are refused and streams wait. JSON that is slow to read or write counts as 20 KiB for each
    /// millisecond. Unless you set it, it is 2 MiB, and grows in proportion if you raise ``requestsPerSecond``.
    ///
    /// A request to follow is small, but makes much work. So each attempt to follow a live value or a list counts as 32
    /// KiB, or as 96 KiB if the entity tracks presence.
    public var bytesPerSecond: Int {
        get { chosenBytesPerSecond ?? Int(Double(2 << 20) * weight) }
        set { chosenBytesPerSecond = newValue }
    }
    /// Signals of one user, which do not count as requests. Five seconds' worth may come at once.
    public var signalsPerSecond = 120.0
    /// The signals and output that one follower gets, so that they leave room for events on a slow connection.
    public var signalBytesPerSecond = 64 << 10
    /// The rate at which a user may address processes that they have not addressed lately, since each may have to
    /// start. 128 may come at once.
    public var newIDsPerSecond = 1.0
    /// The open streams of one user. Each carries up to 64 live values.
    public var streamsPerUser = 8
    /// The different lists that one user follows. Unless you set it, it is 64, or eight for each stream if that is more.
    public var listsPerUser: Int {
        get { chosenListsPerUser ?? min(max(streamsPerUser, 8), .max / 8) * 8 }
        set { chosenListsPerUser = newValue }
    }
    /// The open streams of all users. There are fewer if the system allows the program too few open files.
    public var streams = 10_000
    /// The users who have a stream, or made a request in the last few minutes.
    public var users = 100_000
    /// A stream ends within this time, so that its client's token is checked again.
    public var streamTime = Duration.seconds(600)
    /// How long an answer of `allow` holds for a live value or a list. After that, it is asked before anything is sent.
    ///
    /// It gets the user that `authenticate` returned for the stream. `Hub.reauthorize(user:)` runs both again at once.
    public var allowTime = Duration.seconds(30)

    /// The later commands of one user's shared requests that do not count as requests.
    var carriedPerSecond = 60.0
    /// A shared request begins no command after this, so that its client gets the answers in time.
    var sharedTime = Duration.seconds(1)
    var heartbeat = Duration.seconds(10)
    /// A feed that has waited this long to write tells its client that it is behind.
    var lag = Limits.listLag
    var listRefresh = Limits.listRefresh
    /// How long a list's `show` may await.
    var showTime = GatewayLimits.requestTime
    /// The lifetime of a stream that makes its user count as present at an entity. With the presence lease that
    /// follows, a vanished user is noticed within a minute.
    var presenceTime = Duration.seconds(35)
    /// For this long after a name is exposed, the gateway expects more.
    var exposingTime = Duration.seconds(1)
    /// How long before it reaches the gateway a request may have begun, if its id does not tell.
    var middlewareTime = Duration.seconds(10)
    private var chosenBytesPerSecond: Int?
    private var chosenListsPerUser: Int?

    /// How many ordinary users one user counts as, for example when an app's other servers share an account.
    var weight: Double { min(max(1, requestsPerSecond / Self.usualRequests), 1e9) }

    /// Creates the default limits.
    public init() {}

    static let usualRequests = 20.0
    static let burstSeconds = 5.0
    /// Converts CPU time into bytes of traffic. At this rate, the default traffic limit is a tenth of a core.
    static let bytesPerProcessorSecond = Double(20 << 20)
    /// The minimum traffic charged for a write, for an attempt to follow something, and for joining an entity's
    /// presence, which may make the entity save as a command does.
    static let leastBytes = (write: 2 << 10, attempt: 32 << 10, join: 64 << 10)
    /// How many reads one user may have in flight, and separately how many snapshots. A read that has waited longer
    /// than `fetchWait` is refused.
    static let fetches = 8
    static let fetchWait = Duration.seconds(4)
    /// After JSON that costs more than `bytes`, a user fetches one value at a time for `time`.
    static let largeFetch = (bytes: Double(256 << 10), time: Duration.seconds(60))
    /// The most bytes of answers that may wait to be written to one user's connections.
    static let unsentBytes = 16 << 20
    /// Larger bodies are written in parts of this size.
    static let partBytes = 32 << 10
    /// The snapshots that a stream fetches at a time, because a client that stalls keeps them all in memory.
    static let snapshots = 4
    /// The lists of one stream whose `show` may await at a time.
    static let shows = 4
    /// The results of lists that are kept to make differences: the size of the smallest, and the total of one stream
    /// and of the whole program. Any other list is sent whole.
    static let keptResultBytes = (least: 1 << 10, stream: 4 << 20, all: 128 << 20)
    static let newIDBurst = 128.0
    static let recentIDs = 512
    /// A user without streams is forgotten after this, and starts with full allowances.
    static let userTime = Duration.seconds(180)
    static let sweepTime = Duration.seconds(10)
    static let bodyDepth = 32
    /// The JSON of a live value's last events, which its followers share. Up to twice as much is kept.
    static let sharedEventBytes = 1 << 20
    /// Events are batched for this long per follower of the process, because a write costs more than the events in it.
    static let gatherStep = Duration.microseconds(150)
    /// The bounds of that batching delay. A shorter delay is not worth a timer.
    static let gatherTime = Duration.milliseconds(30)...Duration.milliseconds(500)
    /// A write of this size indicates a backlog, so no batching delay follows it.
    static let fullWrite = (events: 32, bytes: 32 << 10)
    /// The signals that come in this time are written together.
    static let signalPause = Duration.milliseconds(10)
    /// How far a follower may be ahead of its rate before signals are dropped, and before output waits.
    static let signalBurst = Duration.milliseconds(500)
    static let outputBurst = Duration.seconds(2)
    /// The time within which a new feed has received the output of every running activity.
    static let outputSettling = Duration.seconds(2)
    /// The timeout for a request's body to arrive, and separately for its call.
    static let requestTime = Duration.seconds(10)
    /// How long after its stream's `streamTime` a cursor still resumes. Later, its client gets a snapshot.
    static let resumingTime = Duration.seconds(300)
    /// The changes that may wait for a stream. A client sends one at a time.
    static let waitingChanges = 2
    /// These three and their separators fit the 255 bytes of an idempotency key.
    static let userBytes = 140
    static let nameBytes = 64
    static let keyBytes = 40
    /// How far the clocks of two gateways may differ without delaying a command.
    static let skewSeconds = 1.0
    /// A command that is older than this has been repeated, or has waited in an outbox.
    static let waitingCommand = Duration.seconds(5)
    /// How long a browser may keep the answer to a preflight request.
    static let preflightSeconds = 600
    /// A connection that accepts no data for this many heartbeats is closed.
    static let stalledBeats = 3
    /// The heartbeat of a stream that makes its user present.
    static let presenceProbe = Duration.seconds(1)
    /// The pause after a presence report, per user in it. With many users, streams reconnect constantly.
    static let reportPause = Duration.microseconds(200)
    /// How long an ended stream may take to write its last bytes.
    static let closingTime = Duration.seconds(1)
    /// How many times a waiting list is checked within `lag`.
    static let lagChecks = 10
    static let feedPause = Duration.milliseconds(250)...Duration.seconds(15)
    /// The rate limits of the log: for server errors, for running out of files, and for clients' mistakes.
    static let logLinesPerSecond = 10.0
    static let fullLinesPerSecond = 0.1
    static let mistakeLinesPerSecond = 1.0
    static let mistakeLineBurst = 10.0
}
