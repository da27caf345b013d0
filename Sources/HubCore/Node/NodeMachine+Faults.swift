// SPDX-License-Identifier: Apache-2.0

// A test cluster knows which faults it has caused, so its nodes need no timeouts to find them. The effects of these
// methods come with the next event.
extension NodeMachine {
    /// Acts as if a member had reported the end of an incarnation.
    package mutating func learn(_ epitaph: MemberUpdate, at now: Instant) {
        guard membership.isRunning else { return }
        membership.now = now
        membership.hear(epitaph, from: name)
    }

    /// Acts as if the node had just been paused for longer than its peers wait.
    package mutating func presumePause(at now: Instant) {
        membership.lastTick = now.advanced(by: .zero - membership.settings.pauseTime * 2)
        membership.notePause(at: now)
    }
}
