// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore

/// Maps the stable names of a kind's methods to their functions in this binary.
struct MethodNames {
    /// Sorted by name.
    let functions: [(name: MethodName, function: DistributedFunction)]

    /// Reads the names of a type's distributed methods.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/unsupportedKind`` for a generic type and one whose methods cannot be
    ///   distinguished from another's, and with ``HubError/Code/duplicateMethod`` for two methods of one name; nothing
    ///   was registered.
    init<P: DistributedActor>(of type: P.Type) throws(HubError) {
        guard let kind = KindSymbol(of: type) else {
            throw HubError(
                .unsupportedKind, "\(TypeText(type)) is generic or inside a generic type; a kind must be one type",
                outcome: .notExecuted)
        }
        guard RuntimeAssumption.readsNames, let all = DistributedFunction.all else {
            throw RuntimeAssumption.methodNames.error
        }
        if case .hidden = kind, !RuntimeAssumption.readsSignatures { throw RuntimeAssumption.signatures.error }
        var methods: [MethodName: DistributedFunction] = [:]
        for function in all where function.identifier.hasSuffix("TE") {
            guard let name = try kind.name(of: function) else { continue }
            if let other = methods.updateValue(function, forKey: name) {
                throw HubError(
                    .duplicateMethod,
                    "\(type).\(name) has two overloads that callers cannot tell apart: "
                        + "\(other.demangled) and \(function.demangled)",
                    outcome: .notExecuted)
            }
        }
        functions = methods.map { ($0.key, $0.value) }.sorted { $0.name < $1.name }
    }
}
