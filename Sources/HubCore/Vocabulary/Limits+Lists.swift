// SPDX-License-Identifier: Apache-2.0

// The limits of live lists. A *hint* tells the nodes with lists that an entity was saved. See `ListMachine.swift`.

extension Limits {
    /// The distinct live lists of one hub on a node. Further ones fail with `overloaded`.
    package static let lists = 100_000
    static let listRuns = 2
    /// How often a list runs without a hint, in case one was lost. Runs for known changes go first.
    package static let listRefresh = Duration.seconds(40)
    /// How long a list may lack a change before it tells its followers that it is behind.
    package static let listLag = Duration.seconds(5)
    /// A list whose last run took at most this long is *quick*: after a user's command, it runs again without a rest.
    static let quickListRun = Duration.milliseconds(50)
    /// The least time between the beginnings of two runs of a list. It grows with its followers.
    static let listSpacing = (
        range: Duration.milliseconds(20) ... .milliseconds(500), follower: Duration.microseconds(150)
    )
    static let listRetry = Duration.milliseconds(250) ... .seconds(5)
    /// Runs are charged by their duration. `burst` is how far a node may overspend, and `run` caps one run's time.
    static let listBudget = (burst: Duration.milliseconds(500), run: Duration.milliseconds(250))
    /// How much further a node may overspend for runs that somebody waits for, or that are starved.
    static let listReserve = Duration.milliseconds(200)
    /// The factor on a run's cost while the node is saving states: for a run that somebody waits for, and for others.
    static let listCostBesideSaves = (awaited: 3, changed: 10)
    /// How far one user's runs may overspend that user's budget, and the least factor on their cost there.
    static let userListBudget = (burst: Duration.milliseconds(800), cost: 8)
    /// How many more urgent runs may overtake a waiting refresh, or any other waiting run, before it goes first.
    static let listRunsAhead = (ofRefresh: 9, ofOthers: 3)
    /// How often a node tells the members which kinds it wants hints for, and when they forget that.
    static let watching = (renewal: Duration.seconds(10), lease: Duration.seconds(35))
    /// The least time between two messages with hints.
    static let hintSpacing = Duration.milliseconds(10)
    /// The most entities that one message names or one run tracks, and the most field values in one hint. Beyond these,
    /// the details are dropped, and lists run although they may be unaffected.
    static let hints = (entities: 1_000, values: 128)
    /// A live count up to this size tracks its entities, and so runs only when one of them changes or another joins.
    package static let listedCount = 256
    /// How often a node with lists checks whether it can keep them current.
    package static let listPollInterval = Duration.seconds(1)
    /// The least time between two warnings that lists are behind, or that they are incomplete.
    package static let listWarning = Duration.seconds(60)
    /// How long, and how many times, a node waits for a member to confirm that it has ended a user's streams.
    package static let reauthorization = (time: Duration.seconds(2), attempts: 3)
    /// How long a node uses the gateways' signing key before it compares it with the store's and the members' again.
    package static let signingKeyAge = Duration.seconds(10)
    /// The commands whose effects one follower may be waiting to see in its lists.
    package static let awaitedCommands = 256
}
