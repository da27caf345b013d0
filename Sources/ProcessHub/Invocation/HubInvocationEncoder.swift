// SPDX-License-Identifier: Apache-2.0

public import Distributed
internal import HubCore

/// Records a call's arguments as values. They are encoded only if the call leaves the node.
public struct HubInvocationEncoder: DistributedTargetInvocationEncoder {
    public typealias SerializationRequirement = any Codable

    @usableFromInline var arguments = Arguments()

    /// Always throws, because generic distributed methods are not supported.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/unsupportedMethod``: a generic method cannot be called by name; not
    ///   executed.
    public mutating func recordGenericSubstitution<T>(_ type: T.Type) throws {
        throw HubError(
            .unsupportedMethod, "a generic distributed method, or one of a protocol extension, cannot be called",
            outcome: .notExecuted)
    }

    @inlinable  // Specialized for the caller's types, which avoids conformance lookups.
    public mutating func recordArgument<Value: Codable>(_ argument: RemoteCallArgument<Value>) throws {
        arguments.append(argument.value)
    }

    @inlinable
    public mutating func recordReturnType<R: Codable>(_ type: R.Type) throws {}
    @inlinable
    public mutating func recordErrorType<E: Error>(_ type: E.Type) throws {}
    @inlinable
    public mutating func doneRecording() throws {}
}
