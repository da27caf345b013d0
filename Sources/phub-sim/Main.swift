// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import HubCore
internal import HubSimulator

/// The `phub-sim` command, which runs the deterministic simulator on one seed, a scenario file, or a *campaign* of many
/// seeds. `Simulation/README.md` describes its use.
@main
struct SimulateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "phub-sim",
        abstract: "Runs whole clusters on simulated machines, networks and clocks, and checks what they promise.",
        discussion: """
            The same seed gives the same run, to the byte. Without --seed or --scenario, a campaign of --seeds runs, from \
            --start-seed on; it stops at the first seed that breaks a promise, prints the line that replays it, and ends \
            with status 1. If it is interrupted, it reports the seeds that it has finished.
            """)

    @Option(help: "Run this seed alone. With --scenario, it replaces the seed of the file.")
    var seed: UInt64?
    @Option(help: "The number of seeds to run.")
    var seeds: UInt64 = 100
    @Option(help: "The first seed.")
    var startSeed: UInt64 = 1
    @Option(help: "How many nodes: a number, or a range such as 3-9 from which each seed draws.")
    var nodes: NodeCount = NodeCount(range: 5...5)
    @Option(help: "Simulated seconds of fault injection, after which all faults are healed.")
    var seconds: Int64 = 60
    @Option(
        help:
            "The fault profile: \(Profile.allCases.map(\.rawValue).joined(separator: ", ")). Default: chosen per seed."
    )
    var profile: Profile?
    @Option(help: "Run a scenario file.")
    var scenario: String?
    @Option(help: "How many seeds of a campaign run at once, up to the number of cores.")
    var jobs = CampaignRunner.cores
    @Flag(help: "Print every event and every effect.")
    var trace = false
    @Flag(help: "Reduce the faults of a seed or a scenario that fails, and print what is left as a scenario.")
    var shrink = false
    @Flag(help: "Print the plan of a seed as a scenario instead of running it.")
    var plan = false
    @Flag(help: "Continue after a seed fails.")
    var keepGoing = false
    @Flag(help: "Simulate only membership, connections and calls, without hubs; for large clusters.")
    var withoutHubs = false
    @Flag(help: "Relay hub changes through a few members; the fan-out is chosen per seed.")
    var gossip = false
    @Option(help: "After a campaign, print this many of the coverage points that the fewest seeds reached.")
    var rarest = 0
    @Flag(help: "Print what membership sends in a quiet cluster of 50, 200 and 1000 nodes.")
    var traffic = false
    @Flag(help: "Print what a node sends in clusters of 5, 50 and 200 nodes that all run a hub.")
    var hubTraffic = false

    static func main() {
        let words = Array(CommandLine.arguments.dropFirst())
        if let why = RepeatedOptions.complaints(about: words, parse: parseAsRoot).first {
            exit(withError: ValidationError(why))
        }
        main(words)
    }

    func validate() throws {
        guard seconds > 0, seconds <= 86_400 else { throw ValidationError("--seconds must be 1 to 86400") }
        guard jobs >= 1 else { throw ValidationError("--jobs must be 1 or more") }
        guard rarest >= 0 else { throw ValidationError("--rarest must be 0 or more") }
        guard nodes.range.lowerBound >= 1, nodes.range.upperBound <= Seats.most else {
            throw ValidationError("--nodes must be 1 to 1024")
        }
        guard !startSeed.addingReportingOverflow(seeds).overflow else {
            throw ValidationError("--start-seed plus --seeds exceeds the largest seed")
        }
    }

    func run() throws {
        if traffic { return TrafficReport.print() }
        if hubTraffic { return TrafficReport.printHubs() }
        if let scenario { return try runScenario(at: scenario) }
        var campaign = Campaign(nodes: nodes.range, duration: .seconds(seconds), profile: profile)
        campaign.hasHubs = !withoutHubs
        campaign.hasGossip = gossip
        guard let seed else { return try runCampaign(campaign) }
        let drawn = campaign.plan(of: seed)
        if plan { return print(drawn.scenario, terminator: "") }
        try runOne(drawn)
    }

    private func runScenario(at path: String) throws {
        let script = try script(at: path)
        guard script.isPlain || !shrink else { throw ValidationError("--shrink cannot write a setup or its steps") }
        try runOne(script.plan, steps: script.steps)
    }

    private func script(at path: String) throws -> Script {
        do {
            return try Script(SourceFile.text(at: path) + (seed.map { "\nseed \($0)" } ?? ""))
        } catch let fault as Scenario.Fault {
            throw ValidationError("\(path), \(fault)")
        }
    }

    private func runOne(_ plan: Plan, steps: [UserStep] = []) throws {
        let result = Simulation.run(plan, steps: steps, reporter: trace ? { print($0) } : nil)
        print(
            "trace \(String(result.traceHash, radix: 16, digits: 16)), \(result.coreEvents) events, \(result.calls) calls"
        )
        if !plan.hasFault { print("the run had no fault") }
        if let delays = result.delays { print(delays) }
        guard let violation = result.violation else { return print("clean") }
        print(violation)
        if shrink {
            var shrinker = Shrinker(plan, rule: violation.rule)
            print("# the same broken rule with fewer faults\n\(shrinker.shrink().scenario)", terminator: "")
        }
        throw ExitCode.failure
    }

    private func runCampaign(_ planned: Campaign) throws {
        var runner = CampaignRunner(planned, seeds: startSeed..<(startSeed + seeds))
        let signal = runner.run(jobs: min(jobs, CampaignRunner.cores), keepsGoing: keepGoing)
        let campaign = runner.campaign
        let report = CampaignReport(campaign, failures: runner.failures, in: runner.elapsed)
        if campaign.seeds > 0 { report.print() }
        if let signal {
            let rest = "--start-seed \(startSeed + campaign.seeds) --seeds \(seeds - campaign.seeds)"
            print("interrupted after \(campaign.seeds) of \(seeds) seeds; continue with \(rest)")
            throw ExitCode(128 + signal)
        }
        if campaign.seeds == seeds { report.printCoverage(rarest: rarest) }
        if runner.failures > 0 { throw ExitCode.failure }
        // Coverage is enforced only for many seeds, and each of these profiles must reach only its own points.
        let covered: [Profile?] = [nil, .forks, .records, .stops, .entities, .recommended, .overload, .transactions]
        guard !withoutHubs, seeds >= 500, covered.contains(profile) else { return }
        let missing = campaign.coverage.missing.filter {
            CoveragePoint.stateCases.contains($0) == (profile == .forks)
                && CoveragePoint.systemStateCases.contains($0) == (profile == .records)
                && CoveragePoint.stopCases.contains($0) == (profile == .stops)
                && CoveragePoint.entityCases.contains($0) == (profile == .entities)
                && CoveragePoint.recommendedCases.contains($0) == (profile == .recommended)
                && CoveragePoint.overloadCases.contains($0) == (profile == .overload)
                && CoveragePoint.transactionCases.contains($0) == (profile == .transactions)
                && ($0 == .systemState(.difference)) == (profile == .differences)
        }
        if !missing.isEmpty { throw ExitCode.failure }
    }
}

struct NodeCount: ExpressibleByArgument {
    var range: ClosedRange<Int>

    init(range: ClosedRange<Int>) { self.range = range }

    init?(argument: String) {
        let ends = argument.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) }
        guard let first = ends.first ?? nil, let last = ends.last ?? nil, ends.count <= 2, first <= last else {
            return nil
        }
        range = first...last
    }

    var defaultValueDescription: String { range.count == 1 ? "\(range.lowerBound)" : "\(range)" }
}

extension Profile: ExpressibleByArgument {}
