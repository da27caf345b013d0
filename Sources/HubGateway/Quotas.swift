// SPDX-License-Identifier: Apache-2.0

internal import HubHTTP
internal import ProcessHub

/// The gateway's limits for each user on this node: token buckets for requests, signals and newly addressed processes,
/// and counts of open streams and followed lists. ``GatewayLimits`` has the values.
struct Quotas<Stream: Identifiable> {
    private struct Account {
        var requests: TokenBucket
        var carried: TokenBucket
        var signals: TokenBucket
        var newIDs: TokenBucket
        /// Hashes of the processes and lists that the user addressed recently, the most recent last.
        var recentIDs: [Int] = []
        var streams: [String: Stream] = [:]
        /// How many of the user's subscriptions follow each list, by the list's hash.
        var lists: [Int: Int] = [:]
        let traffic: UserTraffic
        /// The time of the user's last request or signal.
        var seen: ContinuousClock.Instant
        var reauthorized: RequestMoment?
    }

    private let limits: GatewayLimits
    private let files: FileBudget
    private var accounts: [String: Account] = [:]
    private var swept: ContinuousClock.Instant?
    /// The last reauthorization of a user who has no account. It counts for all users.
    private var reauthorized: RequestMoment?
    private(set) var streams = 0

    init(_ limits: GatewayLimits, files: FileBudget = FileLimit.budget) {
        self.limits = limits
        self.files = files
    }

    /// Counts a request against the user's rate limit.
    ///
    /// - Parameter isRetry: whether the gateway is retrying a failed subscription, which must not use up the requests
    ///   that commands need.
    mutating func admitRequest(
        of user: String, isRetry: Bool = false, at now: ContinuousClock.Instant
    ) throws(GatewayFault) {
        try see(user, at: now)
        guard accounts[user]?.requests.admits(isSpare: isRetry, at: now) == true else { throw .tooMany }
    }

    /// Counts a later command of a shared request. Beyond the allowance for those, it counts as a request.
    mutating func admitCarried(of user: String, at now: ContinuousClock.Instant) throws(GatewayFault) {
        if limits.carriedPerSecond > 0, accounts[user]?.carried.admits(at: now) == true { return }
        try admitRequest(of: user, at: now)
    }

    func traffic(of user: String) -> UserTraffic { accounts[user]?.traffic ?? UserTraffic(limits) }

    mutating func admitSignal(of user: String, at now: ContinuousClock.Instant) throws(GatewayFault) {
        try see(user, at: now)
        guard accounts[user]?.signals.admits(at: now) == true else { throw .tooMany }
    }

    /// Creates the user's account if needed, and marks it as used. From time to time, also removes idle accounts.
    private mutating func see(_ user: String, at now: ContinuousClock.Instant) throws(GatewayFault) {
        if swept.map({ $0 + GatewayLimits.sweepTime <= now }) ?? true {
            for (user, account) in accounts
            where account.streams.isEmpty && account.seen + GatewayLimits.userTime <= now {
                if let moment = account.reauthorized { reauthorizeAll(at: moment) }
                accounts[user] = nil
            }
            swept = now
        }
        if accounts[user] == nil {
            guard accounts.count < limits.users else { throw .overloaded }
            let bucket = { TokenBucket(rate: $0, burst: max(1, $0 * GatewayLimits.burstSeconds)) }
            accounts[user] = Account(
                requests: bucket(limits.requestsPerSecond), carried: bucket(limits.carriedPerSecond),
                signals: bucket(limits.signalsPerSecond),
                newIDs: TokenBucket(rate: limits.newIDsPerSecond, burst: GatewayLimits.newIDBurst),
                traffic: UserTraffic(limits), seen: now)
        }
        accounts[user]?.seen = now
    }

    /// Counts a process or list that the user addresses. Only one that is not among the recent ones costs a token.
    mutating func admitID(_ hash: Int, of user: String, at now: ContinuousClock.Instant) throws(GatewayFault) {
        guard var account = accounts.removeValue(forKey: user) else { throw .tooMany }
        defer { accounts[user] = account }
        if let index = account.recentIDs.lastIndex(of: hash) {
            account.recentIDs.remove(at: index)
        } else if !account.newIDs.admits(at: now) {
            throw .tooMany
        }
        if account.recentIDs.count == GatewayLimits.recentIDs { account.recentIDs.removeFirst() }
        account.recentIDs.append(hash)
    }

    mutating func follow(list: Int, of user: String) throws(GatewayFault) {
        guard let lists = accounts[user]?.lists, lists[list] != nil || lists.count < limits.listsPerUser else {
            throw .tooManyLists
        }
        accounts[user]?.lists[list, default: 0] += 1
    }

    mutating func unfollow(list: Int, of user: String) {
        guard let count = accounts[user]?.lists[list] else { return }
        accounts[user]?.lists[list] = count > 1 ? count - 1 : nil
    }

    /// Registers a new stream.
    ///
    /// - Returns: the user's earlier stream of the same name, which the caller must end.
    mutating func open(_ stream: Stream, named name: String, of user: String) throws(GatewayFault) -> Stream? {
        guard let open = accounts[user]?.streams else { throw .tooMany }
        if open[name] == nil {
            guard open.count < limits.streamsPerUser else { throw .tooMany }
            guard streams < limits.streams else { throw .overloaded }
            guard streams < files.streams else { throw .outOfFiles(files.limit) }
            streams += 1
        }
        accounts[user]?.streams[name] = stream
        return open[name]
    }

    func streams(of user: String) -> [Stream] { accounts[user].map { Array($0.streams.values) } ?? [] }

    mutating func reauthorize(_ user: String, at moment: RequestMoment) -> [Stream] {
        // Create the account, because the user's first request may still be in `authenticate`. But do so only while
        // there is room, so that reauthorizing every user cannot fill the table.
        if accounts.count < limits.users / 2 { try? see(user, at: moment.time) }
        if accounts[user] == nil { reauthorizeAll(at: moment) } else { accounts[user]?.reauthorized = moment }
        return streams(of: user)
    }

    private mutating func reauthorizeAll(at moment: RequestMoment) {
        if reauthorized.map({ $0.time <= moment.time }) ?? true { reauthorized = moment }
    }

    func isReauthorized(_ user: String, since request: RequestMoment) -> Bool {
        [accounts[user]?.reauthorized, reauthorized].contains { $0.map(request.mayPrecede) ?? false }
    }

    mutating func close(_ stream: Stream, named name: String, of user: String) {
        guard accounts[user]?.streams[name]?.id == stream.id else { return }
        accounts[user]?.streams[name] = nil
        streams -= 1
    }
}
