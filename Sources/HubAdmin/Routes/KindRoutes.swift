// SPDX-License-Identifier: Apache-2.0

internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// The response of `GET /v1/kinds`: each kind of process, with the methods that can be called by name.
package struct KindsAnswer: Codable, Sendable {
    package struct Kind: Codable, Sendable {
        package var name: String
        package var hub: String
        package var methods: [Method]
        /// The error types that the kind has registered, whose values reach the caller.
        package var errors: [String]
        /// What a process may lose when this node crashes.
        package var crashCost: String?
        /// Only for an entity: the fields that queries can use, and how many stored entities are not yet indexed by
        /// them.
        package var fields: [ShownField]?
        package var fieldGaps: Int?
        package var secretProperties: [String]?
    }

    package struct Method: Codable, Sendable {
        package var name: String
        package var parameters: [Parameter]
        /// Null if the method returns nothing.
        @Nullable package var result: String?
        package var isIdempotent: Bool
    }

    package struct Parameter: Codable, Sendable {
        /// Its key in an object of arguments.
        package var label: String
        package var type: String
    }

    package var kinds: [Kind]
}

/// The admin route that lists the kinds of processes and their methods.
struct KindRoutes: Sendable {
    let hubs: KnownHubs

    var all: [AdminRoute] {
        [
            .get("/v1/kinds", query: ["hub"]) { request in
                .json(KindsAnswer(kinds: try hubs.named(request.hub()).flatMap { kinds(of: $0, for: request.grant) }))
            }.scoped
        ]
    }

    /// Describes the hub's kinds. A token with a `grant` of specific rights sees only the kinds and methods that it may
    /// use.
    private func kinds(of hub: Hub, for grant: Grant?) -> [KindsAnswer.Kind] {
        hub.kinds.compactMap { kind in
            let name = kind.rawValue
            if let grant, !grant.allows(callsOf: name), !grant.allows(subscribingTo: name) { return nil }
            let methods = (hub.methods(of: kind) ?? []).filter {
                grant?.allows(calling: $0.name.rawValue, of: name) ?? true
            }
            let fields = grant == nil ? hub.fields(of: kind) : nil
            return KindsAnswer.Kind(
                name: name, hub: hub.id.rawValue, methods: methods.compactMap(KindsAnswer.Method.init),
                errors: (hub.type(of: kind)?.errors ?? []).map { "\($0)" }.sorted(), crashCost: hub.crashCost(of: kind),
                fields: fields?.map(ShownField.init), fieldGaps: fields.map { _ in hub.fieldGaps(of: kind) },
                secretProperties: fields.map { _ in hub.secretProperties(of: kind) })
        }
    }
}

extension KindsAnswer.Method {
    /// - Returns: `nil` if only a typed reference can call the method.
    fileprivate init?(_ method: NamedMethod) {
        guard let types = method.parameters, let result = method.result else { return nil }
        self.init(
            name: method.name.rawValue, parameters: zip(method.labels, types).map { .init(label: $0, type: "\($1)") },
            result: result == Void.self ? nil : "\(result)", isIdempotent: method.isIdempotent)
    }
}

extension NamedMethod {
    /// The keys of its arguments: their labels, or their positions from 0 if they have no label of their own.
    var labels: [String] {
        let written = name.rawValue.drop { $0 != "(" }.dropFirst().dropLast().split(separator: ":")
        return written.enumerated().map { index, label in
            label == "_" || written.count { $0 == label } > 1 ? "\(index)" : String(label)
        }
    }
}
