// SPDX-License-Identifier: Apache-2.0

/// A query's results, or one page of them.
public struct QueryPage<Item: Sendable>: Sendable {
    /// The results in order. A page that is not the last may have fewer than the limit.
    public var items: [Item]
    /// Where the next page begins; `nil` at the end.
    public var next: QueryCursor?
    /// How many entities were left out because their states cannot be read. See ``Query/allowingGaps()``.
    public var unreadable = 0

    /// The same page with other items, such as only those parts of the states that a client may see.
    public func map<Other, Failure>(_ transform: (Item) throws(Failure) -> Other) throws(Failure) -> QueryPage<Other> {
        QueryPage<Other>(items: try items.map(transform), next: next, unreadable: unreadable)
    }
}

extension QueryPage: Encodable where Item: Encodable {}
extension QueryPage: Decodable where Item: Decodable {}
extension QueryPage: Equatable where Item: Equatable {}

/// An entity that a query has found. The properties of its state can be read from it directly.
@dynamicMemberLookup
public struct FoundEntity<State: Codable & Sendable>: Codable, Sendable {
    /// Its name among the entities of its kind.
    public let key: String
    /// Its state when the query read it.
    public let state: State

    /// A property of ``state``.
    public subscript<Value>(dynamicMember path: KeyPath<State, Value>) -> Value { state[keyPath: path] }
}

extension FoundEntity: Equatable where State: Equatable {}

/// The position after a page. It is encoded as a string that is safe in a URL, and is valid on every node for ever.
///
/// It holds the key and the sorted field of the page's last item, and no condition. So a client that changes it still
/// gets only what the query allows.
public struct QueryCursor: RawRepresentable, Hashable, Codable, Sendable {
    /// Its text, to pass to a client.
    public let rawValue: String

    /// A cursor from its text. The query checks it.
    public init(rawValue: String) { self.rawValue = rawValue }
}

/// The direction in which a query sorts.
public struct QueryOrder: Hashable, Sendable {
    let isDescending: Bool

    /// The smallest value first.
    public static let ascending = QueryOrder(isDescending: false)
    /// The largest value first.
    public static let descending = QueryOrder(isDescending: true)
}
