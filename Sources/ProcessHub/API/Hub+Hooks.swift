// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// Manages this node's hooks at run time, including those from the configuration.
extension Hub {
    /// A stream of all future hook events, for all keys.
    ///
    /// ```swift
    /// for await event in hub.events {
    ///     if event.missed > 0 { print("missed \(event.missed) events") }
    ///     if let member = event[.preClusterJoin] { print("\(member.name) joins") }
    /// }
    /// ```
    public var events: HookEvents { runtime.hooks.read() }

    /// Registers hooks.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if two hooks of one key, new or already
    ///   registered, have the same id. No hook is added in that case.
    public func addHooks(_ hooks: [Hook]) throws(HubError) { try runtime.hooks.add(hooks) }

    /// Removes a hook. It may still receive events that are already queued.
    ///
    /// - Returns: whether the hook was registered.
    @discardableResult
    public func removeHook<Payload: Sendable>(_ id: String, of key: HookKey<Payload>) -> Bool {
        runtime.hooks.remove(id, key: key.name)
    }

    /// The hooks of a key, in the order in which they run.
    public func hooks<Payload: Sendable>(of key: HookKey<Payload>) -> [Hook] { runtime.hooks.hooks(of: key.name) }

    /// Sends an event to this node's hooks for a custom key, without waiting for them.
    ///
    /// ```swift
    /// extension HookKey where Payload == Invoice {
    ///     static var invoicePaid: Self { Self("invoicePaid") }
    /// }
    ///
    /// hub.tell(.invoicePaid, invoice)
    /// ```
    public func tell<Payload: Sendable>(_ key: HookKey<Payload>, _ payload: Payload) {
        runtime.hooks.tell(key, payload)
    }
}
