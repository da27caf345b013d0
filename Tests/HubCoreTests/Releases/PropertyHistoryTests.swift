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
        var history = PropertyHistory()
        for (time, release) in releases.split(separator: " ").enumerated() {
            let epoch = Epoch(Stamp(time: UInt64(time + 1), incarnation: Incarnation(rawValue: 1)))
            history.add(StateShape(of: "K", properties: release.map { "\($0)" }), startedAt: epoch)
            history.add(StateShape(of: "Other", properties: ["x"]), startedAt: epoch)
        }
        #expect(history.wasDropped("o", before: "n", in: "K") == isDrop)
    }
}
