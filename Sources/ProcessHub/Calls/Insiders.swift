// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Lets operations that wait for an instance to end, such as a stop, detect that they are called from inside that
// instance.
extension CallServer {
    /// Whether the calling code belongs to a process, or runs for a call that a process waits for.
    var isInsideProcess: Bool { Placement.current?.process != nil || !CallFrame.current.chain.isEmpty }

    func hasChildren(_ instance: Instance) -> Bool {
        instance.kind.entity == nil && !table.registryEntries(of: instance.owner.hub, under: instance.child).isEmpty
    }

    /// Passes on a process's own request to stop, as ``InstanceInfo/requestStop(always:isParent:)`` does.
    @discardableResult
    func requestStop(of info: InstanceInfo, always: Bool) -> Bool {
        guard let instance = info.instance, hasChildren(instance) else { return info.requestStop(always: always) }
        // The request is saved in the system state, which is made on first use.
        if instance.copies?.hasState == true { _ = systemState(of: info, instance.kind) }
        return info.requestStop(always: always, isParent: true)
    }

    /// The instances among `children` that cannot end until the calling code returns, so that the caller would deadlock
    /// if it waited for their end. Either the caller is their initializer, `run()` or `terminate`, or one of their
    /// turns is waiting for it.
    func occupied(among children: [ChildID], of hub: HubID) -> [Instance] {
        guard isInsideProcess else { return [] }
        let process = Placement.current?.process
        let chain = CallFrame.current.chain
        return children.compactMap { child -> Instance? in
            let id = ProcessID(hub: hub, child: child)
            if let process, process.id == id { return process }
            guard !chain.isEmpty, let instance = table.instance(id) else { return nil }
            return instance.readMailbox { mailbox in chain.contains { mailbox.runs($0) } } ? instance : nil
        }
    }
}
