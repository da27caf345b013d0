// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import HubClient
internal import HubHTTP
public import Hummingbird
internal import Logging
internal import NIOCore
public import ProcessHub
internal import Synchronization

/// Lets apps and web pages call and follow processes, through routes on your Hummingbird router.
///
/// It serves only what you expose. Any node's gateway can serve any request. The text of a user's `id` must never
/// change or pass to another user. It must be in Unicode's form NFC, and may have 140 bytes, of which those outside printable ASCII count thrice.
///
/// Expose everything before the server starts, and the same names on all nodes of one release that serve one URL. While
/// all members run one release, clients are told not to repeat a call whose name this gateway lacks.
///
/// To serve it beside another web framework, use ``GatewayServer``.
///
/// ## Metrics
///
/// Each exposed name has metrics with the labels `hub`, `name` and `sort`, so bootstrap your backend first.
///
/// - Each attempt of a `command` or `read` counts, once its user is admitted. Its `result` is `ok`, `error`, or
///   `refused` for a declared refusal, a missing right or a client's mistake.
/// - A command's part `lists` lasts a second at most, and counts also if its client chooses not to wait.
/// - A `list` counts each result for each follower, timed from the change. Its query is the part `lists`.
/// - A `live` value counts when a client begins to follow it, and when it fails.
///
/// ## Optional parts of the protocol
///
/// A client works without these. The manual's *The gateway in detail* has the rest of the protocol.
///
/// - With `?numbers=rounded` after a route, the gateway refuses an input's integers from 2⁵³ on.
/// - A command may have the client's name in `lists`. Each of the client's lists that has this name in `signals` then
///   gets the event `shown`, which says that its last snapshot has the commands with these `keys`. That may come before
///   their answers, or be lost.
/// - A command may have `next` before its `input`: the bodies of up to 31 further commands, as strings. Each is checked
///   and run in order, until a second is over or one fails with anything but its refusal. The response has one line for
///   each command that was tried. With `"concurrent":true` they all run at once, and each is tried.
/// - The answer of `GET v1/time` has `kinds`, with the FNV-1a hashes of each kind's command names, and `sharedBytes`,
///   the size that a body with `next` may have. Gateways up to 1.6 send neither, and ignore `next`.
/// - A stream may have a name in `stream`. It then replaces an earlier stream of that name.
/// - With `"differences":true`, a stream may have the event `difference` in place of a list's next `snapshot`. To build
///   its data, join the `parts`: each is `count` bytes of the last snapshot's data, beginning at `from`, and then
///   `text`. `check` is the result's 32-bit FNV-1a hash.
/// - With `"changes":true`, a stream begins with the event `opened`, which has a `handle`.
///
/// `POST v1/change` changes such a stream. Its body has the `handle`, a `number` that counts the stream's changes from
/// 1, the indices to end in `drop`, and new entries in `follow`. Those get the indices after all that the stream has
/// had. Send one change at a time. The stream confirms it with the event `changed`. After `unchanged`, an error or two
/// seconds, open a new stream.
///
/// `POST v1/signal` sends signals. Its body has the client's name in `client`, the number of signals that it has sent
/// before in `sent`, and up to 64 `signals`, each with `name`, `id` and `value`. The `result` has a code for each that
/// is refused, and `null` for the others. A live value with the client's name in `signals` has these events:
///
/// - `signal` has a `name` and a `value`, and a `user` unless the process sent it.
/// - `output` has `values` of the activity with this `name`, `key` and `attempt`. `id` is new for each attempt, and
///   `first` counts the values before them. The last has an `end`, which is `over` or `cutShort`.
/// - `settled` says that all running outputs have been repeated since `snapshot` or `resumed`. Any other that the
///   client has is over.
public final class Gateway<User: Identifiable & Sendable>: Sendable where User.ID: CustomStringConvertible {
    /// The authenticated user of one request.
    struct Caller: Sendable {
        let user: User
        /// The user's id in printable ASCII, without spaces.
        let account: String
        let logger: Logger
        let traffic: UserTraffic
        /// When the request arrived, before `authenticate` ran.
        let arrived: ContinuousClock.Instant
        let stopwatch = Stopwatch()
        /// Whether the client has said that its numbers are those of JavaScript, which rounds large integers.
        var rounds = false

        /// Decodes a part of a request, unless the user has caused too much traffic.
        func decode<Value>(_ json: Data, with decode: () throws -> Value) async throws -> Value {
            try await traffic.requests.spend(inDebt: .refuse, on: { try read(decode) }, bytes: { _ in json.count })
        }

        /// Runs `decode`, which then refuses an integer that the client may have rounded.
        func read<Value>(_ decode: () throws -> Value) throws -> Value {
            try rounds ? RoundedIntegers.$areRefused.withValue(true, operation: decode) : decode()
        }
    }

    /// What a rate limit counts. A `carried` command has come in the request of an earlier one.
    enum Sort { case request, carried, signal }

    enum Endpoint: Sendable {
        /// Takes the request's body, and returns the response's.
        case call(@Sendable (Wire.Call, Data, Caller) async throws -> Data)
        /// Passes on events until the process stops.
        case live(@Sendable (inout FeedWriter, Caller) async throws -> Void)
        case signal(SignalEndpoint)
    }

    let hub: Hub
    let path: String
    let limits: GatewayLimits
    let endpoints = Mutex<[String: Endpoint]>([:])
    /// Only exposed names have a meter, so that clients cannot create metrics.
    let meters = Mutex<[String: EndpointMeter]>([:])
    /// The kind of process of each command, by its name.
    let kinds = Mutex<[String: ProcessKind]>([:])
    let attendance = Attendance()
    let quotas: Mutex<Quotas<OpenStream>>
    /// See ``compareRights(by:)``.
    let comparison = Mutex(RightsComparison())
    private let exposure = Mutex(Exposure())
    private let groups = Mutex<[GroupLimit<User>]>([])
    private let logRate = Throttle(rate: GatewayLimits.logLinesPerSecond, burst: GatewayLimits.logLinesPerSecond)
    /// Apart from `logRate`, so that the mistakes of clients cannot hide the failures of the server.
    private let mistakeRate = Throttle(rate: GatewayLimits.mistakeLinesPerSecond, burst: GatewayLimits.mistakeLineBurst)

    /// Adds the gateway's routes to a router or a group.
    ///
    /// - Parameters:
    ///   - hub: has the processes.
    ///   - router: its middleware applies to these routes as to any other.
    ///   - path: the clients' URL ends with this.
    ///   - limits: for this node.
    ///   - authenticate: runs for each request, before its body is read. Return `nil` for a missing, invalid or
    ///     expired token, and the client gets a fresh one. If it throws, the client tries again later.
    public init<Context: RequestContext>(
        _ hub: Hub, on router: some RouterMethods<Context>, at path: String = "hub",
        limits: GatewayLimits = GatewayLimits(),
        authenticate: @escaping @Sendable (Request, Context) async throws -> User?
    ) {
        self.hub = hub
        self.path = path
        self.limits = limits
        quotas = Mutex(Quotas(limits))
        hub.onReauthorization { [weak self] id in
            let streams = self?.quotas.withLock { $0.reauthorize(Self.account(of: id), at: .now) }
            for stream in streams ?? [] { stream.end() }
        }
        let routes = router.group(RouterPath("\(path)/v1"))
        let script = ByteBuffer(bytes: PackageResources.client_js)
        routes.get("client.js") { _, _ in Response(type: "text/javascript", body: ResponseBody(byteBuffer: script)) }
        routes.get("time") { request, context -> Response in
            do {
                // Require a valid token. A client stamps its command with this time, and a command that is stamped
                // while its user is signed out could expire without having run.
                guard try await authenticate(request, context) != nil else { throw GatewayFault.unauthorized }
                return Response(json: try Wire.encode(self.time))
            } catch {
                return self.report(GatewayFault(preparing: error), to: context.logger).response
            }
        }
        for (name, serve) in [("call", call), ("stream", stream), ("change", change), ("signal", signal)] {
            routes.post(RouterPath(name)) { request, context -> Response in
                do {
                    let arrived = ContinuousClock.now
                    let header: @Sendable (String) -> String? = { HTTPField.Name($0).flatMap { request.headers[$0] } }
                    return try await withTrace(in: header, isTrusted: false) {
                        let user = try await authenticate(request, context)
                        var caller = try self.admit(
                            user, since: arrived, as: name == "signal" ? .signal : .request, context.logger)
                        caller.rounds = request.uri.query != nil && request.uri.queryParameters["numbers"] == "rounded"
                        return try await serve(request, caller)
                    }
                } catch {
                    return self.report(GatewayFault(preparing: error), to: context.logger).response
                }
            }
        }
    }

    /// How many streams are open on this node. One whose client has gone may count for 20 more seconds.
    package var openStreams: Int { quotas.withLock { $0.streams } }

    func add(_ name: String, as sort: EndpointLoad.Sort? = nil, _ endpoint: Endpoint) throws(HubError) {
        func mistake(_ why: String) -> HubError { HubError(.invalidConfiguration, why, outcome: .notExecuted) }
        guard name.isWord(atMost: GatewayLimits.nameBytes) else {
            throw mistake("\"\(name)\" must be 1 to \(GatewayLimits.nameBytes) ASCII characters without spaces")
        }
        try endpoints.withLock { endpoints throws(HubError) in
            guard endpoints[name] == nil else { throw mistake("\(name) is exposed twice") }
            endpoints[name] = endpoint
        }
        exposure.withLock { $0.exposed(at: .now) }
        let meter = sort.map { hub.meter(of: name, $0) }
        meters.withLock { $0[name] = meter }
    }

    /// Limits the calls and new streams of all users who have the same key, such as a tenant, on this node.
    ///
    /// It applies beside the limit of each user, and beside any other that you add.
    ///
    /// - Parameters:
    ///   - rate: five seconds' worth may come at once.
    ///   - key: returns `nil` for a user to whom the limit does not apply.
    public func limit(requestsPerSecond rate: Double, by key: @escaping @Sendable (User) -> String?) {
        groups.withLock { $0.append(GroupLimit(rate: rate, key: key)) }
    }

    private static func account(of id: String) -> String { Wire.escape(id) { $0.isVisible && $0 != UInt8(ascii: "%") } }

    /// Checks that the user is authenticated and within the rate limits, and returns the request's `Caller`.
    func admit(_ user: User?, since arrived: ContinuousClock.Instant, as sort: Sort, _ logger: Logger) throws -> Caller
    {
        guard let user else { throw GatewayFault.unauthorized }
        exposure.withLock { $0.served() }
        let account = Self.account(of: user.id.description)
        do {
            guard account.isWord(atMost: GatewayLimits.userBytes) else {
                throw HubError(.invalidName, "a user's id is empty or too long", outcome: .notExecuted)
            }
            try user.id.description.checkComposed("a user's id")
        } catch {
            var fault = GatewayFault.forbidden
            fault.cause = error
            throw fault
        }
        let traffic = try quotas.withLock {
            switch sort {
            case .request: try $0.admitRequest(of: account, at: .now)
            case .carried: try $0.admitCarried(of: account, at: .now)
            case .signal: try $0.admitSignal(of: account, at: .now)
            }
            return $0.traffic(of: account)
        }
        guard !traffic.requests.isExhausted, sort == .signal || groupsAdmit(user, isRetry: false) else {
            throw GatewayFault.tooMany
        }
        return Caller(user: user, account: account, logger: logger, traffic: traffic, arrived: arrived)
    }

    func admitsRetry(of caller: Caller) -> Bool {
        (try? quotas.withLock { try $0.admitRequest(of: caller.account, isRetry: true, at: .now) }) != nil
            && groupsAdmit(caller.user, isRetry: true)
    }

    private func groupsAdmit(_ user: User, isRetry: Bool) -> Bool {
        groups.withLock(\.self).allSatisfy { $0.admits(user, isRetry: isRetry, at: .now) }
    }

    /// Refuses a call whose name is not exposed, and tells its client to stop if no member has the name either.
    func refusal(ofUnknown call: Wire.Call) -> GatewayFault {
        // Up to 1.4, an app's outbox gives up a command that it is told not to repeat. One that has been waiting for
        // its name goes on waiting.
        let hasWaited = call.age > GatewayLimits.waitingCommand
        let hasAllNames = exposure.withLock { $0.isComplete(at: .now, after: limits.exposingTime) }
        // A node that is not ready may not know all members.
        let isCertain = hasAllNames && hub.isFullyDeployed && hub.node.whyNotReady == nil
        var fault = GatewayFault.unknownName
        fault.wire.retry = hasWaited || !isCertain
        return fault
    }

    /// Refuses a request whose body names another user than its token does.
    func check(_ claimed: String?, is caller: Caller) throws(GatewayFault) {
        if let claimed, !claimed.utf8.elementsEqual(caller.user.id.description.utf8) { throw .unauthorized }
    }

    func body(of request: Request) async throws(GatewayFault) -> Data {
        // Protects against CSRF: a page of another origin cannot send this content type without a preflight request.
        let type = request.headers[.contentType]
        let wanted = "application/json"
        guard type == wanted || type?.prefix(while: { $0 != ";" && $0 != " " }).lowercased() == wanted else {
            throw GatewayFault(.unsupportedMediaType, "badRequest")
        }
        let most = max(0, limits.bodyBytes)
        let tooLarge = GatewayFault(.contentTooLarge, "tooLarge")
        guard request.headers[.contentLength].flatMap({ Int($0) }) ?? 0 <= most else { throw tooLarge }
        let json: Data
        do {
            let body = try await request.body.collect(upTo: most, within: GatewayLimits.requestTime)
            json = body.withUnsafeReadableBytes { Data($0) }
        } catch {
            throw error is NIOTooManyBytesError ? tooLarge : GatewayFault(.requestTimeout, "badRequest", retry: true)
        }
        try check(json)
        return json
    }

    /// Refuses JSON that is nested too deeply.
    func check(_ json: Data) throws(GatewayFault) {
        // Foundation would also take UTF-16, whose depth we cannot count.
        let hasZero = json.withUnsafeBytes { $0.contains(0) }
        guard !hasZero, nestingDepth(of: json) <= GatewayLimits.bodyDepth else { throw .bad }
    }

    /// Logs a client's mistake or a server's error, within the log's rate limits. Returns the fault, with the
    /// endpoint's name added to a mistake.
    func report(_ fault: GatewayFault, of name: String? = nil, to logger: Logger) -> GatewayFault {
        var fault = fault
        fault.mistake?.name = name?.capped(bytes: GatewayLimits.nameBytes)
        if let text = fault.badRequest { hub.note(badRequest: text, of: name?.capped(bytes: GatewayLimits.nameBytes)) }
        guard fault.mistake != nil ? mistakeRate.admits() : fault.cause != nil && logRate.admits() else { return fault }
        let why = fault.mistake?.why ?? fault.cause.map { "\($0)" }
        let metadata: Logger.Metadata = ["why": why, "name": name, "property": fault.mistake?.property]
            .compactMapValues { $0.map { .string($0.capped(bytes: Limits.shownBytes).escaped) } }
        logger.warning("a client's request failed", metadata: metadata)
        return fault
    }
}

extension Wire.Call {
    /// The time since a command's first attempt; zero for a read.
    var age: Duration { .seconds(born.map { Date().timeIntervalSince1970 - Double($0) / 1_000 } ?? 0) }
}

extension UInt8 {
    fileprivate var isVisible: Bool { (UInt8(ascii: "!")...UInt8(ascii: "~")).contains(self) }
}

extension String {
    /// Whether it is printable ASCII without spaces, and not empty.
    func isWord(atMost bytes: Int) -> Bool { (1...bytes).contains(utf8.count) && utf8.allSatisfy(\.isVisible) }
}
