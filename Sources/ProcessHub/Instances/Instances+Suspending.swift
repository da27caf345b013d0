// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Instances of a side without quorum: they keep their states, and serve nobody until the side has quorum again.

extension Instances {
    /// Refuses who waits and who comes, and ends the bodies. Turns that run go on to their ends.
    func suspend(_ instances: [InstanceID], for owner: InstanceOwner) {
        for id in instances {
            guard let instance = instance(id, of: owner) else { continue }
            for waiter in instance.gate.withLock({ $0.suspend() }) { calls.refuse(waiter, .partitioned) }
            instance.copies?.notHeld(CopyFlow.partitioned)
            instance.pauseBody()
        }
    }

    /// Admits calls again, and begins the bodies anew that were ended.
    func resume(_ instances: [InstanceID], for owner: InstanceOwner) {
        for id in instances {
            guard let instance = instance(id, of: owner) else { continue }
            if instance.resumeBody() { beginBody(of: instance) }
            calls.run(instance.gate.withLock { $0.open() }, in: instance)
        }
    }
}
