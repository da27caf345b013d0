// SPDX-License-Identifier: Apache-2.0

/// Predicts from the schemas what one release makes of a value that another has encoded. It mirrors the rules of the
/// real decoders, so it must change with them.
///
/// An entity (a process with a stored state) is decoded leniently: a missing property may get the default of a fresh
/// state, and an unknown property may be kept and saved again. `formerProperties` are those declared as dropped or
/// renamed.
struct SchemaReader {
    enum Reading {
        case reads
        /// A missing property gets its default.
        case fills
        /// A `nil` becomes the property's default.
        case replacesNil
        /// A property that the type lacks is saved again.
        case keeps
        /// The same, but a call can leave unclear which value the property belongs to. Then the call fails.
        case keepsIfMatched
        /// The value is read, but a part of it is left out.
        case drops
        case fails
        case unknown

        var losesValue: Bool { self == .drops || self == .replacesNil }
    }

    /// Why a reader that keeps an unknown property may not find its containing value again after a call has changed the
    /// state. A later case includes the earlier ones.
    enum Ambiguity: Comparable, Hashable {
        case none
        /// The value can move to another part of the state, where its `id` would not find it.
        case mayMove
        /// It is in an element that has neither an `id` nor a key.
        case lacksID
    }

    /// Where a value lies within the outermost value.
    struct Position {
        /// As `formerProperties` writes it. An enum's case is a `*` too.
        var path: [String] = []
        /// The path with the names of cases.
        var shown: [String] = []
        /// Whether a fresh entity has a value here for certain.
        var isInFreshState = true
        var ambiguity = Ambiguity.none
        /// Unlike ``isInCollection``, it does not count the cases of enums.
        var isInElement = false
        /// Whether the value is an optional, a payload or a dictionary's value without an `id`, or lies in one. Such a
        /// value stands for a thing that another may replace, and a replacement cannot be told from an edit.
        var isReplaceable = false

        var isInCollection: Bool { path.contains("*") }

        func appending(_ step: String, shown name: String? = nil, isCertain: Bool = false) -> Position {
            Position(
                path: path + [step], shown: shown + [name ?? step], isInFreshState: isInFreshState && isCertain,
                ambiguity: isInElement ? max(ambiguity, .mayMove) : ambiguity, isInElement: isInElement,
                isReplaceable: isReplaceable)
        }
    }

    let schema: ReleaseSchema
    /// The entity whose state is read; `nil` for any other value.
    var entity: SchemaDeclaration?
    /// Apps know nothing of `Growing`.
    var appliesDefaults = true
    /// Whether a value with an unknown property is refused, as another process's state and a journal's change are.
    var readsWhole = false
    /// See ``ReleaseSchema/passedTypes``. It matters only for an entity's state.
    var passedTypes: Set<TypeShape> = []

    var formerProperties: [SchemaEntry] { entity?.entries.filter { $0.sort == .dropped || $0.sort == .renamed } ?? [] }

    /// Returns the declaration that this property was dropped or renamed, if there is one.
    func former(_ name: String, at position: Position) -> SchemaEntry? {
        formerProperties.first { $0.name == (position.path + [name]).joined(separator: ".") }
    }

    /// Predicts the reading of a value that lacks a required property. `besideUnknown` says that it also has an unknown
    /// one.
    func readingMissing(in type: SchemaDeclaration, at position: Position, besideUnknown: Bool) -> Reading {
        let isGrowing = type.sort == .growing && appliesDefaults
        if entity != nil { return isGrowing || position.isInFreshState ? .fills : .fails }
        return isGrowing && !besideUnknown ? .fills : .fails
    }

    /// Predicts the reading of a value with a property that the reader's type lacks.
    func readingUnknown(_ name: String, at position: Position) -> Reading {
        if entity == nil { return readsWhole ? .fails : .drops }
        // The new name is a property that the writer has too, so the rename applies only where that property is `nil`.
        if let former = former(name, at: position) { return former.sort == .dropped ? .drops : .unknown }
        // This entry exists only if the entity has turned the option off.
        if entity?[.keepsUnknownProperties] != nil { return .fails }
        if position.path.isEmpty, !position.isReplaceable { return .keeps }
        if entity?[.change] != nil { return .fails }
        return position.ambiguity == .none && !position.isReplaceable ? .keeps : .keepsIfMatched
    }

    /// Revises the readings that keep an unknown property, because other differences in the state can rule that out.
    ///
    /// - Parameter added: the properties that are new in the reader's release. Even an optional one may be a rename.
    func settle(_ readings: [(reading: Reading, position: Position)], added: [Position]) -> [Reading] {
        func scope(_ position: Position) -> [String] { position.isInCollection ? position.path.dropLast() : [] }
        let filled = Set(readings.filter { [.fills, .replacesNil].contains($0.reading) }.map { scope($0.position) })
            .union(added.map(scope))
        return readings.map { reading, position in
            guard reading == .keeps || reading == .keepsIfMatched else { return reading }
            // An unknown property beside a missing one may be a rename.
            if filled.contains(scope(position)) { return .fails }
            // In an entity with a journal, the recorded changes are not applied to a kept value, so it counts as lost.
            return entity?[.change] == nil ? reading : .drops
        }
    }

    func hasID(_ shape: TypeShape) -> Bool {
        schema.type(of: schema.resolved(shape))?.entries.contains { $0.sort == .required && $0.name == "id" } == true
    }

    /// Predicts the reading of a value that was written as another type.
    func reading(_ written: TypeShape, of writer: ReleaseSchema, as own: TypeShape) -> Reading {
        switch (written, own) {
        case (.scalar(.never), _), (.scalar(.float), .scalar(.double)), (.scalar(.uuid), .scalar(.string)): .reads
        case (_, .scalar(.nothing)): .drops
        // An integer becomes the nearest number that the type has.
        case (.scalar(let written), .scalar(.double)) where written.width != nil,
            (.scalar(let written), .scalar(.float)) where written.width != nil && written != .uint128:
            .reads
        case (.scalar(let written), .scalar(let own)): own.holdsAll(of: written) ? .reads : .fails
        case (.named(let name), .scalar(.string)):
            writer.types[name].map { $0.sort == .enum && $0.entries.allSatisfy { $0.sort == .string } } == true
                ? .reads : .fails
        default: .fails
        }
    }
}

extension TypeShape.ScalarType {
    /// `nil` unless it is an integer.
    package var width: (isSigned: Bool, bits: Int)? {
        guard let start = ["Int", "UInt"].first(where: rawValue.hasPrefix) else { return nil }
        return (start == "Int", Int(rawValue.dropFirst(start.count)) ?? 64)
    }

    fileprivate func holdsAll(of other: Self) -> Bool {
        guard let own = width, let other = other.width else { return false }
        return own.isSigned == other.isSigned ? own.bits >= other.bits : own.isSigned && own.bits > other.bits
    }
}
