// SPDX-License-Identifier: Apache-2.0

internal import HubCore

extension HubRuntime {
    /// Gives a child the bytes of its current arguments if the new ones are the same value, because an update compares
    /// bytes. ``Child`` sorts sets and dictionaries, but an earlier release may have written the current ones.
    func withCurrentBytesIfEqual(_ child: Child) -> Child {
        guard let current = self.child(child.id), current.kind == child.kind, current.arguments != child.arguments,
            let type = calls.kinds.plan(of: child.kind)?.type as? any HubProcess.Type
        else { return child }
        func comparable<P: HubProcess>(_: P.Type, _ bytes: [UInt8]) -> [UInt8]? {
            (try? calls.codec.decode(P.Arguments.self, from: bytes)).flatMap(calls.codec.comparable)
        }
        guard let old = comparable(type, current.arguments), old == comparable(type, child.arguments) else {
            return child
        }
        var same = child
        same.arguments = current.arguments
        return same
    }
}
