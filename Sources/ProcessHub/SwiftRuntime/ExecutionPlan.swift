// SPDX-License-Identifier: Apache-2.0

internal import Distributed

/// The runtime entry point beneath `executeDistributedTarget`. Its arguments are the values that function recomputes on
/// every call by demangling the target's name.
@_silgen_name("swift_distributed_execute_target")
private func executeTarget<D: DistributedTargetInvocationDecoder>(
    on actor: AnyObject, _ name: UnsafePointer<UInt8>, _ length: UInt, argumentDecoder: inout D,
    argumentTypes: UnsafeRawPointer, resultBuffer: UnsafeMutableRawPointer, substitutions: UnsafeRawPointer?,
    witnessTables: UnsafeRawPointer?, numWitnessTables: UInt
) async throws

/// What the runtime needs to execute one distributed method, found once.
///
/// This makes a local call about three times cheaper than `executeDistributedTarget`, and works for private types.
/// The buffers are never freed: plans live as long as the binary's types do.
struct ExecutionPlan: @unchecked Sendable {  // The pointers are written before the plan exists and never again.
    private let name: UnsafePointer<UInt8>
    private let nameLength: UInt
    private let argumentTypes: UnsafeRawPointer
    let parameters: [any Any.Type]
    let result: any Any.Type

    /// Fails for a generic method or a type that cannot be parsed. Such methods use `executeDistributedTarget`.
    init?(of function: DistributedFunction) {
        guard let signature = function.signature else { return nil }
        let types = UnsafeMutablePointer<any Any.Type>.allocate(capacity: max(signature.parameters.count, 1))
        for (index, type) in signature.parameters.enumerated() { (types + index).initialize(to: type) }
        let bytes = Array(function.identifier.utf8)
        let name = UnsafeMutablePointer<UInt8>.allocate(capacity: bytes.count)
        name.initialize(from: bytes, count: bytes.count)
        self.name = UnsafePointer(name)
        nameLength = UInt(bytes.count)
        argumentTypes = UnsafeRawPointer(types)
        parameters = signature.parameters
        result = signature.result
    }

    /// Runs the method on `actor`, which must be an instance of the type that the plan was made for.
    ///
    /// - Parameter result: memory for one value of ``result``; initialized when the call returns, untouched if it
    ///   throws.
    @inline(__always)
    func execute<D: DistributedTargetInvocationDecoder>(
        on actor: AnyObject, arguments: inout D, result: UnsafeMutableRawPointer
    ) async throws {
        try await executeTarget(
            on: actor, name, nameLength, argumentDecoder: &arguments, argumentTypes: argumentTypes,
            resultBuffer: result, substitutions: nil, witnessTables: nil, numWitnessTables: 0)
    }
}
