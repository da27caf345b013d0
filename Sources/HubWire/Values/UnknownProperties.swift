// SPDX-License-Identifier: Apache-2.0

/// The properties of a stored state that the running release's type lacks, as after a rollback. They are written again
/// with each later state, so that the release which knows them finds them intact. For properties of nested values,
/// ``ValueMatcher`` finds where they belong after the state has changed.
package struct UnknownProperties: Equatable, Sendable {
    private struct Nested: Equatable {
        /// The paths of the nested unknown properties. An element of a collection is `*`.
        let paths: Set<[String]>
        /// The last matched state in its ordered encoding: `known` without the unknown properties, and `whole` with
        /// them.
        let known: [UInt8]
        let whole: [UInt8]
    }

    private var topLevel: [ValueTree.Entry] = []
    private var nested: Nested?
    /// The path of one unknown property, for an error.
    package private(set) var example: String?

    package init() {}

    /// Collects the unknown properties at `paths` from the stored `bytes`, from which `value` was decoded.
    init(
        _ paths: Set<[String]>, of value: some Codable, in bytes: [UInt8], _ encoder: ValueEncoder,
        _ decoder: ValueDecoder
    ) throws {
        example = paths.map { $0.joined(separator: ".") }.min()
        // An optional state can be replaced by another, like a nested value.
        let deeper = type(of: value) is any ExpressibleByNilLiteral.Type ? paths : paths.filter { $0.count > 1 }
        if deeper.count < paths.count, case .map(let entries) = try ValueTree(decoding: bytes, limits: decoder.limits) {
            topLevel = entries.filter { if case .text(let name) = $0.key { paths.contains([name]) } else { true } }
        }
        if deeper.isEmpty { return }
        nested = Nested(paths: deeper, known: [], whole: bytes)
        try match(value, after: .none, encoder, decoder)
    }

    package var isEmpty: Bool { topLevel.isEmpty && nested == nil }
    package var hasNested: Bool { nested != nil }

    /// Finds where the nested unknown properties belong in a changed state.
    ///
    /// - Parameter inPlace: whether each element is known to have kept its place.
    /// - Throws: ``AmbiguousChange``, or a `ValueError`.
    package func matched(
        with state: some Codable, inPlace: Bool = false, _ encoder: ValueEncoder, _ decoder: ValueDecoder
    )
        throws -> UnknownProperties
    {
        var next = self
        try next.match(state, after: inPlace ? .inPlace : .any, encoder, decoder)
        return next
    }

    /// Encodes a state together with the unknown properties. It throws as ``matched(with:inPlace:_:_:)`` does.
    package func encode(_ state: some Codable, _ encoder: ValueEncoder, _ decoder: ValueDecoder) throws -> [UInt8] {
        let bytes = try matched(with: state, encoder, decoder).nested?.whole ?? encoder.encode(state)
        if topLevel.isEmpty { return bytes }
        return try ValueTree(decoding: bytes, limits: decoder.limits).adding(topLevel).encoded
    }

    /// Updates `nested` for a new state: decodes the last state and the new one to trees, and copies the unknown
    /// properties across.
    private mutating func match<State: Codable>(
        _ state: State, after change: ValueMatcher.Change, _ encoder: ValueEncoder, _ decoder: ValueDecoder
    ) throws {
        guard let last = nested else { return }
        let known = try encoder.ordering.encode(state)
        if known == last.known { return }
        func read(_ bytes: [UInt8], keeping paths: Set<[String]>) throws -> DecodedValue {
            let audit = ReadingAudit(keeping: paths)
            _ = try decoder.decode(State.self, from: bytes, audit)
            guard let decoded = audit.decoded else { preconditionFailure("an audit with paths describes its value") }
            return decoded
        }
        let new = try read(known, keeping: [])
        try ValueMatcher.carry(from: read(last.whole, keeping: last.paths), to: new, after: change)
        let whole = new.tree.encoded
        nested = whole == known ? nil : Nested(paths: last.paths, known: known, whole: whole)
    }
}
