// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("PropertyHistory")
struct PropertyHistoryTests {
    /// Each word is a release: `o` is the old property, `n` the new one, and `x` another.
    @Test(
        "only a release with neither property, after the last with the old one, shows a drop",
        arguments: [
            ("xo x xn", true), ("x xn", true), ("xo x xn x xn", true), ("xo xn x xn", true),
            ("xo xn", false), ("xn", false), ("x xo xn", false), ("xo xno xn", false), ("xo x xo xn", false),
            ("xo x", false),
        ])
    func drops(releases: String, isDrop: Bool) {
        #expect(history(releases).wasDropped("o", before: "n", in: "K") == isDrop)
    }

    /// A release with `6` ran on ProcessHub 1.6.
    @Test(
        "a property replaces another only if it first came as that one went, whatever was rolled back",
        arguments: [
            ("o n", true), ("o n o", true), ("o n o n", true), ("o n xn", true), ("6o n", true), ("x o n", true),
            ("n o n", false), ("o x n", false), ("o on n", false), ("o x n on n", false), ("x o x n", false),
            ("6n 6o 6n n", false), ("n", false),
        ])
    func replaces(releases: String, isRename: Bool) {
        #expect(history(releases).wasReplaced("o", by: "n", in: "K") == isRename)
    }

    private func history(_ releases: String) -> PropertyHistory {
        var history = PropertyHistory()
        for (time, release) in releases.split(separator: " ").enumerated() {
            let epoch = Epoch(Stamp(time: UInt64(time + 1), incarnation: Incarnation(rawValue: 1)))
            let shape = StateShape(
                of: "K", properties: release.map { "\($0)" }, inner: release.contains("6") ? nil : [])
            history.add(shape, startedAt: epoch)
            history.add(StateShape(of: "Other", properties: ["x"]), startedAt: epoch)
        }
        return history
    }
}
