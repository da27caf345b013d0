// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("The hints that wake sleepers")
struct WakeHintTests {
    private func copy(_ number: UInt64, due: WallTime?) -> FoundCopy {
        var state = HandedState(bytes: [1], gate: GateCopy(epoch: .none, version: number, since: .none))
        state.due = due
        return FoundCopy(state: state, number: number, child: Child(id: "a", kind: "any"))
    }

    @Test("waiting for the store does not put off the next sweep, and a wake hurries it")
    func sweepPause() {
        var (index, pass) = (TimerIndex(), TimerIndex.Pass())
        pass.entries = 20
        #expect(index.didSweep(0...1, pass, took: .seconds(8)) == .seconds(5))
        pass.hasWoken = true
        #expect(index.didSweep(0...1, pass, took: .seconds(8)) == .seconds(1))
        pass.entries = 100_000
        #expect(index.didSweep(0...1, pass, took: .seconds(2)) == .seconds(20))
    }

    @Test("a shared store keeps a hint until it has the state that outdates it", arguments: [false, true])
    func outdated(isShared: Bool) {
        let stored = copy(1, due: 5)
        let verdicts = [stored, copy(2, due: 7), copy(2, due: 20), copy(2, due: nil), nil].map {
            WakeHint.verdict(on: stored, newest: $0, isShared: isShared, at: 10)
        }
        let removal = WakeHint.Verdict.remove(version: stored.version)
        let outdated = isShared ? .keep : removal
        #expect(verdicts == [.wake, .wake, outdated, outdated, outdated])
    }
}
