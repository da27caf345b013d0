// SPDX-License-Identifier: Apache-2.0

/// The properties that the state of a kind of entity has in one release.
package struct StateShape: Hashable, Codable, Sendable {
    package let kind: ProcessKind
    /// The sorted paths, as in `address.zip`; `nil` if the state has no named properties.
    package let properties: [String]?
    /// The sorted paths that lead through a collection or an enum, as in `lines.*.price`; `nil` if ProcessHub 1.6 or
    /// earlier has recorded the shape.
    package let inner: [String]?

    package init(of kind: ProcessKind, properties: [String]?, inner: [String]? = []) {
        self.kind = kind
        self.properties = properties
        self.inner = inner
    }

    /// Returns whether the state has this property; `nil` if the shape cannot tell.
    fileprivate func has(_ path: String) -> Bool? { (path.contains("*") ? inner : properties)?.contains(path) }
}

/// Records which properties the entities' states had in each release that a hub has run. When a stored state has an
/// unknown property and lacks a new one, this tells a dropped property from a renamed one.
package struct PropertyHistory: Sendable {
    /// When a node first and last started with each shape. The first times order the releases as they were made, and
    /// the last times as they have run, with their rollbacks.
    package private(set) var starts: [StateShape: ClosedRange<Epoch>] = [:]

    package init() {}

    package var kinds: Set<ProcessKind> { Set(starts.keys.map(\.kind)) }

    /// Records that a node has started with this shape.
    ///
    /// - Returns: the shape's times, if that is news.
    @discardableResult
    package mutating func add(_ shape: StateShape, startedAt epoch: Epoch) -> ClosedRange<Epoch>? {
        let known = starts[shape]
        if known?.contains(epoch) == true { return nil }
        starts[shape] = known.map { min($0.lowerBound, epoch)...max($0.upperBound, epoch) } ?? epoch...epoch
        return starts[shape]
    }

    /// Whether `old` was dropped and not renamed to `new`: after the last release with `old`, a release ran that had
    /// neither.
    ///
    /// A release with both proves nothing: its code may have copied one to the other, which a sleeping entity has
    /// missed.
    package func wasDropped(_ old: String, before new: String, in kind: ProcessKind) -> Bool {
        let releases = releases(of: kind, withAnswersFor: [old, new], by: \.upperBound)
        // A shape leaves out the paths that cannot be read from the type, so their absence means nothing.
        guard releases.contains(where: { $0.has(new) == true }) else { return false }
        return releases.reversed().prefix { $0.has(old) == false }.contains { $0.has(new) == false }
    }

    /// Whether `new` may be a rename of `old`: it first appeared in a release that lacks `old`, right after one that had
    /// `old`. That is never so for the release to which a rollback returns.
    package func wasReplaced(_ old: String, by new: String, in kind: ProcessKind) -> Bool {
        let releases = releases(of: kind, withAnswersFor: [old, new], by: \.lowerBound)
        // ProcessHub 1.6 recorded only last starts, so its first release with `new` may have been a rollback.
        guard let first = releases.firstIndex(where: { $0.has(new) == true }), first > 0, releases[first].inner != nil
        else { return false }
        return releases[first].has(old) == false && releases[first - 1].has(old) == true
            && !wasDropped(old, before: new, in: kind)
    }

    private func releases(
        of kind: ProcessKind, withAnswersFor paths: [String], by time: (ClosedRange<Epoch>) -> Epoch
    ) -> [StateShape] {
        // A member of 1.6 passes a shape on without its inner paths. That copy comes after the original.
        func order(_ shape: StateShape, _ times: ClosedRange<Epoch>) -> (Epoch, Int) {
            (time(times), shape.inner == nil ? 1 : 0)
        }
        return starts.filter { shape, _ in shape.kind == kind && paths.allSatisfy { shape.has($0) != nil } }
            .sorted { order($0.key, $0.value) < order($1.key, $1.value) }.map(\.key)
    }
}

extension ReleaseSchema {
    /// The paths for ``StateShape/inner``. They follow a recursive type once, and are none if there are too many.
    package func innerPaths(of state: TypeShape) -> [String] {
        var paths: Set<String> = []
        var budget = Limits.shape.properties
        func add(_ shape: TypeShape, at path: [String], within outer: [TypeShape]) {
            guard budget > 0, outer.count(where: { $0 == shape }) < 2 else { return }
            if case .container(let sort, let arguments) = shape {
                for one in arguments { add(one, at: sort == .optional ? path : path + ["*"], within: outer) }
            }
            for entry in type(of: shape)?.entries ?? [] where !entry.shapes.isEmpty {
                let isProperty = entry.sort == .required || entry.sort == .optional
                let inside = isProperty ? path + [entry.name] : entry.sort == .case ? path + ["*"] : path
                budget -= 1
                if isProperty, path.contains("*") { paths.insert(inside.joined(separator: ".")) }
                for one in entry.shapes { add(one, at: inside, within: outer + [shape]) }
            }
        }
        add(state, at: [], within: [])
        return budget > 0 ? paths.sorted() : []
    }
}
