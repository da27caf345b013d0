// SPDX-License-Identifier: Apache-2.0

internal import phubSupport

/// The demo's final report.
struct DemoReport: Sendable {
    /// Call statistics before any process moved.
    var quiet = Tally()
    /// Call statistics during the join and the leave, and the audit afterward.
    var deploy = Tally()
    var afterDeploy: Audit
    var moved = 0
    /// The same for the kill.
    var kill = Tally()
    var restored = 0
    var afterKill: Audit
    var trap: Trap?
    var spike: DemoSpike?

    /// The calls to counters while another process trapped, and the audit afterward.
    struct Trap {
        var calls: Tally
        var moved: Int
        var audit: Audit
    }

    var isClean: Bool {
        afterDeploy.lost == 0 && deploy.failed == 0 && afterKill.lost == 0 && faults.isEmpty
            && trap.map { $0.audit.lost == 0 && $0.calls.failed == 0 } ?? true
    }

    private var faults: [String] { afterDeploy.faults + afterKill.faults + (trap?.audit.faults ?? []) }

    func lines(_ style: TextStyle) -> [String] {
        func verdict(_ text: String, isGood: Bool) -> String { isGood ? style.green(text) : style.red(text) }
        let deployed = [
            style.bold("A node joined and one left, during \(grouped(deploy.calls)) calls:"),
            verdict(
                "acknowledged updates lost in join and leave: \(grouped(afterDeploy.lost))",
                isGood: afterDeploy.lost == 0),
            verdict("calls failed: \(grouped(deploy.failed))", isGood: deploy.failed == 0),
        ]
        let pause = [
            "longest pause of one process: \(short(deploy.latencies.percentile(1))) "
                + "(the longest call; \(short(quiet.latencies.percentile(1))) while nothing moved)",
            "processes moved, with their state: \(grouped(Int64(moved)))",
        ]
        let killed = [
            "", style.bold("A node was killed, during \(grouped(kill.calls)) calls:"),
            verdict(
                "acknowledged updates lost with it: \(grouped(afterKill.lost))", isGood: afterKill.lost == 0),
            "processes that went on elsewhere, with their state: \(grouped(Int64(restored)))",
            "calls failed: \(grouped(kill.failed))",
        ]
        let why =
            "A node that is told to leave hands its processes over first. One that is killed cannot: each counter has a "
            + "copy on another node, and answers once that one has its count too."
        let trapped = trap.map { trap in
            [
                style.bold("A process trapped, during \(grouped(trap.calls.calls)) calls to the others:"),
                verdict(
                    "acknowledged updates lost with its node: \(grouped(trap.audit.lost))", isGood: trap.audit.lost == 0
                ),
                verdict("calls failed: \(grouped(trap.calls.failed))", isGood: trap.calls.failed == 0),
            ] + Self.failures(of: trap.calls) + ["processes handed over first: \(grouped(Int64(trap.moved)))", ""]
        }
        let crash = killed + Self.failures(of: kill) + [why, ""]
        let parts: [[String]] = [
            deployed, Self.failures(of: deploy), pause, spikeLines(style), crash, trapped ?? [], conclusion(style),
        ]
        return Array(parts.joined())
    }

    private func spikeLines(_ style: TextStyle) -> [String] {
        guard let spike else { return [] }
        return [
            "", style.bold("The nodes got three times what they can serve, \(grouped(Int64(spike.calls))) calls:"),
            "answers in a second: \(grouped(Int64(spike.rate))) (\(grouped(Int64(spike.capacity))) before the spike)",
            "refused, and not executed: \(grouped(Int64(spike.refused)))",
            "timed out: \(grouped(Int64(spike.calls - spike.answered - spike.refused)))",
        ]
    }

    /// The errors that callers got, most frequent first.
    static func failures(of tally: Tally) -> [String] {
        tally.failures.map { (text: $0.key.text, count: $0.value) }
            .sorted { ($1.count, $0.text) < ($0.count, $1.text) }
            .map { "  \(grouped($0.count).padded(leftTo: 9))  \($0.text)" }
    }

    private func conclusion(_ style: TextStyle) -> [String] {
        guard !faults.isEmpty else { return [style.green("every process runs exactly once, and every count adds up")] }
        let shown = 20
        let rest = faults.count > shown ? ["  and \(faults.count - shown) more"] : []
        return [style.red("\(faults.count) processes are not as they must be:")]
            + faults.prefix(shown).map { "  " + $0 } + rest
    }
}
