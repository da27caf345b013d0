// SPDX-License-Identifier: Apache-2.0

/// A description of what one release of an application stores, sends and exposes, and how those values are encoded.
/// ``SchemaComparison`` compares two schemas to tell whether a deploy is safe.
package struct ReleaseSchema: Equatable, Sendable {
    /// The kinds, activities, jobs and exposed calls, sorted.
    package let declarations: [SchemaDeclaration]
    /// The types that a ``TypeShape/named(_:)`` refers to.
    package let types: [String: SchemaDeclaration]

    package init(_ all: [SchemaDeclaration]) {
        declarations = all.filter { !$0.sort.isType }.sorted { $0.key < $1.key }
        types = Dictionary(all.filter(\.sort.isType).map { ($0.name, $0) }) { first, _ in first }
    }

    /// Returns the shape with its aliases followed. An alias that leads back to itself stays an alias.
    package func resolved(_ shape: TypeShape) -> TypeShape {
        var shape = shape
        var seen: Set<TypeShape> = []
        while let type = type(of: shape), type.sort == .alias, seen.insert(shape).inserted {
            shape = type[.value]?.shapes.first ?? shape
        }
        return shape
    }

    /// The hub's settings on which members must agree; `nil` in a schema of ProcessHub 1.5, which did not record them.
    var settings: SchemaDeclaration? { declarations.first { $0.sort == .settings } }

    /// The types whose values can pass through a node on their way into a state.
    var passedTypes: Set<TypeShape> {
        let shapes = declarations.flatMap { declaration in
            declaration.entries.filter { $0.sort == .method || $0.sort == .input || declaration.sort == .activity }
                .flatMap { $0.shapes + [$0.result].compactMap(\.self) }
        }
        return types(in: shapes).all
    }

    /// The types that occur in some shapes at any depth, and those that occur in more than one place.
    func types(in shapes: [TypeShape]) -> (all: Set<TypeShape>, repeated: Set<TypeShape>) {
        var pending = shapes
        var seen: Set<TypeShape> = []
        var repeated: Set<TypeShape> = []
        while let next = pending.popLast() {
            if case .container(_, let arguments) = next { pending += arguments }
            guard let type = type(of: next) else { continue }
            if seen.insert(next).inserted { pending += type.entries.flatMap(\.shapes) } else { repeated.insert(next) }
        }
        return (seen, repeated)
    }

    package func type(of shape: TypeShape) -> SchemaDeclaration? {
        if case .named(let name) = shape { types[name] } else { nil }
    }
}

package enum TypeShape: Hashable, Sendable {
    package enum ScalarType: String, CaseIterable, Sendable {
        case bool = "Bool", string = "String", double = "Double", float = "Float"
        case int = "Int", int8 = "Int8", int16 = "Int16", int32 = "Int32", int64 = "Int64", int128 = "Int128"
        case uint = "UInt", uint8 = "UInt8", uint16 = "UInt16", uint32 = "UInt32", uint64 = "UInt64"
        case uint128 = "UInt128"
        case date = "Date", data = "Data", uuid = "UUID", url = "URL", decimal = "Decimal", duration = "Duration"
        case void = "Void", never = "Never"
        /// `HubClient`'s type `Nothing`, as which any value decodes.
        case nothing = "Nothing"
    }

    package enum Container: String, CaseIterable, Sendable {
        case optional = "Optional", array = "Array", set = "Set", range = "Range", closedRange = "ClosedRange"
        case sendAnswer = "SendAnswer"
        /// A dictionary whose keys are encoded as the keys of a map.
        case dictionary = "Dictionary"
        /// Any other dictionary. It is encoded as an array in which keys and values alternate.
        case pairs = "KeyValuePairs"

        var argumentCount: Int { self == .dictionary || self == .pairs ? 2 : 1 }
    }

    case scalar(ScalarType)
    case container(Container, [TypeShape])
    case process(String)
    case named(String)

    package static let reservedNames = Set(
        ScalarType.allCases.map(\.rawValue) + Container.allCases.map(\.rawValue) + ["Process"])
}

/// A kind, an activity, a job, an exposed call, a type, or the hub's settings.
package struct SchemaDeclaration: Equatable, Sendable {
    /// The raw values are the words of the schema's text.
    package enum Sort: String, CaseIterable, Sendable {
        /// Its name is always `hub`.
        case settings
        case entity, process, activity, job, command, lookup, live, list, signal
        /// A `growing` type is a struct whose missing properties get defaults (``Growing``).
        case `struct`, growing, `enum`
        /// A type that is encoded as another one.
        case alias
        /// A type of Swift or Foundation, whose encoding no release changes.
        case standard
        /// A type that cannot be described. Its entries only show in a diff when its stored properties change.
        case unknown

        var isType: Bool { [.struct, .growing, .enum, .alias, .standard, .unknown].contains(self) }
    }

    package let sort: Sort
    /// An exposed call has the gateway's path before its name, as in `hub/notes.add`.
    package let name: String
    /// Sorted, so that the order in the source makes no difference.
    package let entries: [SchemaEntry]

    package init(_ sort: Sort, _ name: String, _ entries: [SchemaEntry] = []) {
        self.sort = sort
        self.name = name
        self.entries = entries.sorted { $0.key < $1.key }
    }

    var key: SchemaKey { SchemaKey(rank: sort.isType ? .max : Sort.allCases.firstIndex(of: sort) ?? 0, name: name) }

    package subscript(sort: SchemaEntry.Sort) -> SchemaEntry? { entries.first { $0.sort == sort } }
}

package struct SchemaEntry: Equatable, Sendable {
    /// The raw values are the words of the schema's text.
    package enum Sort: String, CaseIterable, Sendable {
        case arguments, state, stateVersion, change, changeVersion
        /// The value that a fresh entity has at a path; ``SchemaEntry/varying`` if it differs each time.
        case initial
        case dropped, renamed, secret, history, expiry
        /// An entity has these only with the value `false`.
        case keepsUnknownProperties, movesForMethods
        case times, input, output, value, event, refusal, error, method
        /// A property that is always encoded, and one whose key is left out for `nil`.
        case required, optional
        /// An enum's case that is encoded as a key. Its shape is a struct of the associated values, if it has any.
        case `case`
        /// An enum's case that is encoded as its raw value, which is the entry's name. The value is the case's name.
        case string, number
        /// A stored property of a type that cannot be described.
        case stored
        /// A setting of the hub, under its name in `HubConfiguration`.
        case setting
    }

    package static let varying = "varies"

    package let sort: Sort
    package let name: String
    package let value: String?
    /// One shape, or the parameters of a method.
    package let shapes: [TypeShape]
    /// A method's result; `nil` if its types cannot be read.
    package let result: TypeShape?

    package init(
        _ sort: Sort, _ name: String = "", value: String? = nil, shapes: [TypeShape] = [], result: TypeShape? = nil
    ) {
        self.sort = sort
        self.name = name
        self.value = value
        self.shapes = shapes
        self.result = result
    }

    /// Identifies the entry across releases. A property keeps its key when it becomes optional.
    var key: SchemaKey {
        SchemaKey(rank: Sort.allCases.firstIndex(of: sort == .optional ? .required : sort) ?? 0, name: name)
    }
}

/// Identifies a declaration or an entry in all releases, and orders them.
struct SchemaKey: Hashable, Comparable {
    let rank: Int
    let name: String

    static func < (left: Self, right: Self) -> Bool { (left.rank, left.name) < (right.rank, right.name) }

    static func pairs<Item>(_ old: [Item], _ new: [Item], by key: (Item) -> SchemaKey) -> [(old: Item?, new: Item?)] {
        let olds = Dictionary(old.map { (key($0), $0) }) { first, _ in first }
        let news = Dictionary(new.map { (key($0), $0) }) { first, _ in first }
        return Set(olds.keys).union(news.keys).sorted().map { (olds[$0], news[$0]) }
    }
}
