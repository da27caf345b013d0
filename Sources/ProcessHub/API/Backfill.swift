// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Calls one method on every match of a query, once. List it in ``HubConfiguration/backfills``, or pass it to
/// ``Hub/run(_:isolation:progress:)``.
///
/// See <doc:Backfills>.
///
/// A declared backfill does not wait for an `after` that no release has declared. It pauses while 5,000 of its calls
/// have failed or are unanswered, so a broken method does not leave a dead letter for every entity.
public struct Backfill: Sendable {
    /// The name that identifies the backfill in its hub, across all releases. No job may have it too.
    public let name: String
    let perSecond: Int
    let after: String?
    let work: any BackfillWork

    /// Creates a backfill.
    ///
    /// - Parameters:
    ///   - name: a backfill with a name that is done does not run again.
    ///   - type: the kind of the entities.
    ///   - perSecond: the most calls in a second, from 1 to 10 000.
    ///   - after: the name of a declared backfill. This one does not begin while that is running, failing or halted.
    ///   - matching: adds conditions to a query for all entities of the kind. The calls go by key, whatever its order.
    ///     If it has a limit and more entities match, the backfill fails before its first call.
    ///   - call: makes one call to the given entity, and does nothing else.
    public init<E: Entity, T>(
        _ name: String, of type: E.Type, perSecond: Int = 1_200, after: String? = nil,
        matching: @escaping @Sendable (Query<E>) -> Query<E> = { $0 },
        call: @escaping @Sendable (E) async throws -> T
    ) {
        self.name = name
        self.perSecond = perSecond
        self.after = after
        work = TypedBackfillWork<E>(matching: matching) { _ = try await call($0) }
    }

    var pace: BackfillPace { BackfillPace(perSecond: perSecond) }

    /// Throws if the name, the rate or the query is invalid.
    ///
    /// - Parameter rule: returns what else is wrong, if anything.
    func check(in hub: Hub, _ rule: () -> String? = { nil }) throws(HubError) {
        var why = rule()
        do throws(HubError) {
            try ChildID(name).validate()
            try ChildID(entity: name, of: .backfill).validate()
            if let after { try ChildID(entity: after, of: .backfill).validate() }
            try work.checkQuery(in: hub)
        } catch {
            why = error.message
        }
        let rates = Limits.backfillRate
        if !rates.contains(perSecond) { why = "perSecond must be from \(rates.lowerBound) to \(rates.upperBound)" }
        if after == name { why = "it cannot run after itself" }
        guard let why else { return }
        throw HubError(.invalidConfiguration, "the backfill \"\(Escaped(name))\": \(why)", outcome: .notExecuted)
    }
}

/// How far a ``Backfill`` has come.
public struct BackfillProgress: Sendable, CustomStringConvertible {
    /// How many entities matched when it began; `nil` if they could not be counted, or it has not begun.
    public internal(set) var matches: Int?
    /// The calls that have ended, including the ``failed`` ones.
    public internal(set) var calls = 0
    /// The calls that were given up. For a declared backfill, these are its dead letters that the hub still has.
    public internal(set) var failed = 0
    /// The errors of the first 100 of those, by the entities' keys.
    public internal(set) var errors: [String: String] = [:]
    /// At least this many entities were left out by ``Query/allowingGaps()``.
    public internal(set) var unreadable = 0
    /// Whether the calls to all matches have ended.
    public internal(set) var isDone = false
    /// Whether it makes no further calls until ``Hub/resume(backfill:)``.
    public internal(set) var isHalted = false

    /// The progress in words.
    public var description: String {
        var text =
            isDone ? "done after \(calls) calls" : "\(calls)\(matches.map { " of about \($0)" } ?? "") calls made"
        if isHalted { text = "halted with \(text)" }
        if failed > 0 { text += ", \(failed) failed" }
        if unreadable > 0 { text += ", at least \(unreadable) unreadable entities left out" }
        return text
    }

    mutating func add(failure error: String, of key: String) {
        failed += 1
        if errors.count < Limits.backfillErrors { errors[key] = error.capped(bytes: ObservationLimits.errorBytes) }
    }
}

/// The error of ``Hub/run(_:isolation:progress:)`` if it has called all matches, and some calls have failed.
public struct BackfillFailure: Error, CustomStringConvertible {
    /// The counts, and the first errors.
    public let progress: BackfillProgress

    /// The counts, and one error.
    public var description: String {
        "the backfill is \(progress)"
            + (progress.errors.min { $0.key < $1.key }.map { ": \($0.key): \($0.value)" } ?? "")
    }
}

/// The query and the call of a backfill, whatever the type of its entities.
protocol BackfillWork: Sendable {
    associatedtype Target: Entity

    var matching: @Sendable (Query<Target>) -> Query<Target> { get }
    var call: @Sendable (Target) async throws -> Void { get }
}

private struct TypedBackfillWork<Target: Entity>: BackfillWork {
    let matching: @Sendable (Query<Target>) -> Query<Target>
    let call: @Sendable (Target) async throws -> Void
}

extension BackfillWork {
    var kind: ProcessKind { Target.kind }

    /// The query goes by key, which a call cannot change. So no entity is found twice.
    private func query(in hub: Hub) -> Query<Target> { matching(hub.query(Target.self)).unsorted }

    func checkQuery(in hub: Hub) throws(HubError) { _ = try query(in: hub).run(limit: nil) }

    func checkLimit(in hub: Hub) async throws { try await query(in: hub).checkLimit(of: "a backfill") }

    func count(in hub: Hub) async -> Int? { try? await query(in: hub).count() }

    func page(of size: Int, after cursor: QueryCursor?, in hub: Hub) async throws -> QueryPage<String> {
        try await query(in: hub).limit(size).keys(after: cursor)
    }

    /// Like ``page(of:after:in:)``, but goes on after unreadable entities. Those are failures, unless gaps are allowed.
    func step(of size: Int, after cursor: String?, in hub: Hub) async throws -> (
        keys: QueryPage<String>, unreadable: [(id: ChildID, error: HubError)]
    ) {
        let query = query(in: hub)
        var run = try query.allowingGaps().run(limit: size, after: cursor.map(QueryCursor.init))
        run.namedGaps = query.allowsGaps ? 0 : Limits.backfillErrors
        let result = try await run.result(within: query.deadline)
        var keys = result.keys
        if !query.allowsGaps { keys = QueryPage(items: keys.items, next: keys.next, unreadable: 0) }
        return (keys, result.gaps)
    }

    func callEntity(_ key: String, in hub: Hub) async throws { try await call(hub[Target.self, key]) }
}

extension HubConfiguration {
    /// The methods to call once on stored entities. Each begins when all nodes that run processes declare it.
    public var backfills: [Backfill] {
        get { declaredBackfills.compactMap { $0.backfill as? Backfill } }
        set { declaredBackfills = newValue.map { ($0.name, $0) } }
    }
}
