// SPDX-License-Identifier: Apache-2.0

internal import Distributed
package import HubCore

extension Hub {
    /// A reference to an entity, which its first call starts. It never waits or uses the network.
    ///
    /// The kind, a colon and the key are the entity's child id. If that has more than 255 bytes or a control character,
    /// calls fail with ``HubError/Code/invalidName``. So do those to a new entity whose key is not in Unicode's form NFC.
    ///
    /// - Parameters:
    ///   - type: the entity's kind.
    ///   - key: its name among the entities of that kind.
    public subscript<E: Entity>(type: E.Type, key: String) -> E {
        let child = ChildID(entity: key, of: node.calls.kinds.plan(of: type)?.kind ?? E.kind)
        guard let entity = try? E.resolve(id: ProcessID(hub: id, child: child), using: node.actorSystem) else {
            preconditionFailure("the actor system resolves every id")
        }
        return entity
    }

    /// The kind that an entity's id names; `nil` unless the hub may run entities of that kind on this node.
    package func kind(ofEntity id: ChildID) -> ProcessKind? {
        guard let kind = id.entityName?.kind, runtime.kinds.contains(kind) else { return nil }
        return node.calls.kinds.plan(of: kind)?.entity == nil ? nil : kind
    }

    /// Describes for operators what a process of this kind may lose when this node crashes.
    package func crashCost(of kind: ProcessKind) -> String { runtime.durability.settings.crashCost(of: kind) }
}
