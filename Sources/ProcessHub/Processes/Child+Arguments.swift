// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// The codec for child arguments. Hooks run with their node's codec, so they can decode references.
enum ArgumentCoding {
    @TaskLocal static var codec: Codec = Codec { nil }
}

extension Child {
    /// Decodes the child's arguments, or returns `nil` if the child is of another kind.
    ///
    /// - Throws: if the arguments cannot be decoded.
    public func arguments<P: HubProcess>(of type: P.Type) throws -> P.Arguments? {
        guard kind == P.kind else { return nil }
        return try ArgumentCoding.codec.decode(P.Arguments.self, from: arguments)
    }

    /// Changes the child's arguments, if the child is of this kind.
    ///
    /// ```swift
    /// $0.hooks = [
    ///     .alter(id: "bonus") { child, cause in
    ///         try child.changeArguments(of: Counter.self) { $0.start += 100 }
    ///     }
    /// ]
    /// ```
    ///
    /// - Returns: whether the child is of this kind.
    /// - Throws: the error from `change`, or a coding error. The child is unchanged in that case.
    @discardableResult
    public mutating func changeArguments<P: HubProcess>(
        of type: P.Type, _ change: (inout P.Arguments) throws -> Void
    ) throws -> Bool {
        guard var new = try arguments(of: type) else { return false }
        try change(&new)
        arguments = try ArgumentCoding.codec.encode(new)
        return true
    }
}
