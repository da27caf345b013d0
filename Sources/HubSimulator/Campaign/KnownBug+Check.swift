// SPDX-License-Identifier: Apache-2.0

extension KnownBug {
    /// How many seeds a scenario gets to show its bug, so that a change of timing does not pass for a mend.
    package static let timings: UInt64 = 20

    /// Runs the bug's scenario until it fails.
    package func check(_ script: Script, timings: UInt64 = timings) -> (isShown: Bool, report: String) {
        var plan = script.plan
        var otherFailure: String?
        for _ in 0..<timings {
            let result = Simulation.run(plan, steps: script.steps)
            if let other = result.violation, symptom.map({ other.text.contains($0) }) != true {
                otherFailure = "\(rawValue) fails in another way with seed \(plan.seed): \(other)"
            } else if let violation = result.knownBugs[self] ?? result.violation {
                return (true, "\(rawValue) fails as expected with seed \(plan.seed): \(violation)")
            }
            plan.seed &+= 1
        }
        let advice = "If it is mended, remove it from the list in KnownBug.swift, and move its file to Scenarios."
        return (false, otherFailure ?? "\(rawValue) no longer fails. \(advice)")
    }
}
