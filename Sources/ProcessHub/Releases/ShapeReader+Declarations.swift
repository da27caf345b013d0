// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Builds the schema by which two releases of an application are compared. It has a *declaration* for each process kind,
// activity and gateway call, whose *entries* give the encoded structure (*shape*) of the types that it uses.
//
// Types are visited in a fixed order, because that order decides which of two types with the same name gets a numeric
// suffix.
extension ShapeReader {
    /// Declares a process kind: its stored types, its settings, and the signatures of its methods.
    mutating func declaration(of plan: KindPlan, movesForMethods: Bool = true, initial: [SchemaEntry] = [])
        -> SchemaDeclaration
    {
        var entries = initial + ((plan.type as? any HubProcess.Type).map { self.entries(ofProcess: $0) } ?? [])
        if plan.entity != nil, !movesForMethods { entries.append(SchemaEntry(.movesForMethods, value: "false")) }
        for (name, method) in plan.methods.sorted(by: { $0.key < $1.key }) {
            let parameters = method.signature?.parameters.map { shape(of: $0) } ?? []
            let result = method.signature.map { shape(of: $0.result) }
            entries.append(SchemaEntry(.method, name.rawValue, shapes: parameters, result: result))
        }
        return SchemaDeclaration(plan.entity == nil ? .process : .entity, plan.kind.rawValue, entries)
    }

    mutating func declaration(ofActivity type: any Activity.Type) -> SchemaDeclaration {
        let entries = [entry(.input, type), entry(.output, type.outputType)] + entries(ofErrors: type.errors)
        return SchemaDeclaration(.activity, type.name, entries)
    }

    /// Declares the gateways' calls. If gateways on different routers expose one name, the later ones get a number.
    mutating func declarations(of calls: [ExposedCall]) -> [SchemaDeclaration] {
        Dictionary(grouping: calls, by: \.name).sorted { $0.key < $1.key }.flatMap { name, calls in
            calls.enumerated().map { index, call in
                let entries = SchemaEntry.Sort.allCases.compactMap { sort in call.types[sort].map { entry(sort, $0) } }
                return SchemaDeclaration(call.sort, index == 0 ? name : "\(name) \(index + 1)", entries)
            }
        }
    }

    private mutating func entry(_ sort: SchemaEntry.Sort, _ type: any Any.Type, named name: String = "") -> SchemaEntry
    {
        SchemaEntry(sort, name, shapes: [shape(of: type)])
    }

    private mutating func entries<P: HubProcess>(ofProcess type: P.Type) -> [SchemaEntry] {
        var entries = (type as? any Entity.Type).map(Self.entries(ofEntity:)) ?? [entry(.arguments, P.Arguments.self)]
        if let type = type as? any Handover.Type {
            entries += [entry(.state, type.stateType), SchemaEntry(.stateVersion, value: "\(type.stateVersion)")]
        }
        if let type = type as? any Journaled.Type {
            entries += [entry(.change, type.changeType), SchemaEntry(.changeVersion, value: "\(type.changeVersion)")]
        }
        if let type = type as? any Publishing.Type { entries.append(entry(.event, type.eventType)) }
        return entries + self.entries(ofErrors: P.errors)
    }

    /// The entries for an entity's settings: secret properties, retention times, and renamed or dropped properties.
    private static func entries(ofEntity type: any Entity.Type) -> [SchemaEntry] {
        let times: [(SchemaEntry.Sort, Duration?)] = [(.history, type.history), (.expiry, type.expiry)]
        var paths: Set<FormerProperty> = []
        let keeping = type.keepsUnknownProperties ? [] : [SchemaEntry(.keepsUnknownProperties, value: "false")]
        let secrets = Set(type.secretProperties).map { SchemaEntry(.secret, $0) }
        return keeping + secrets
            + times.compactMap { sort, time in time.map { SchemaEntry(sort, value: "\($0.components.seconds)") } }
            // Of two renames of one path, only the first has an effect.
            + type.formerProperties.filter {
                paths.insert($0.newName == nil ? $0 : .renamed($0.path, to: "")).inserted
            }.map { SchemaEntry($0.newName == nil ? .dropped : .renamed, $0.path, value: $0.newName) }
    }

    /// Keyed by type name, because an error crosses the network under that name.
    private mutating func entries(ofErrors types: [any (Error & Codable & Sendable).Type]) -> [SchemaEntry] {
        let named = Dictionary(types.map { (String(describing: $0), $0) }) { first, _ in first }
        return named.sorted { $0.key < $1.key }.map { entry(.error, $1, named: $0) }
    }
}

extension Handover {
    fileprivate static var stateType: any Any.Type { State.self }
}

extension Journaled {
    fileprivate static var changeType: any Any.Type { Change.self }
}

extension Publishing {
    fileprivate static var eventType: any Any.Type { Event.self }
}

extension Activity {
    fileprivate static var outputType: any Any.Type { Output.self }
}
