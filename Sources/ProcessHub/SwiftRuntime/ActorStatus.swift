// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Synchronization

/// Tells whether an actor is on a thread, which the runtime has no API for.
///
/// It reads the status word in the header of a default actor, once an actor of its own has confirmed the layout.
enum ActorStatus {
    private static let offset = 32
    private static let (mask, running): (UInt32, UInt32) = (7, 2)
    private static let isKnown = Atomic(false)

    private actor Witness {
        func isRunning() -> Bool { ActorStatus.saysRunning(self) }
    }

    /// Needs the pool, so call it before that is blocked.
    static func checkLayout() async -> Bool {
        let witness = Witness()
        if !saysRunning(witness), await witness.isRunning() { isKnown.store(true, ordering: .relaxed) }
        return isKnown.load(ordering: .relaxed)
    }

    /// `false` also if the layout is unknown, or the actor has an executor of its own.
    static func isRunning(_ actor: any DistributedActor) -> Bool {
        let executor = withUnsafeBytes(of: actor.unownedExecutor) { $0.load(as: UInt.self) }
        return isKnown.load(ordering: .relaxed) && executor == UInt(bitPattern: ObjectIdentifier(actor))
            && saysRunning(actor)
    }

    private static func saysRunning(_ actor: AnyObject) -> Bool {
        Unmanaged.passUnretained(actor).toOpaque().load(fromByteOffset: offset, as: UInt32.self) & mask == running
    }
}
