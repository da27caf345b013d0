// SPDX-License-Identifier: Apache-2.0

internal import HubSimulator

#if canImport(Glibc)
    internal import Glibc
#elseif canImport(Musl)
    internal import Musl
#elseif canImport(Darwin)
    internal import Darwin
#endif

/// Prints the totals and the coverage of a campaign, which is a run over many seeds.
struct CampaignReport {
    private let campaign: Campaign
    private let seconds: Double

    private let failures: Int

    init(_ campaign: Campaign, failures: Int, in span: Duration) {
        self.failures = failures
        self.campaign = campaign
        seconds = Double(span.components.seconds) + Double(span.components.attoseconds) / 1e18
    }

    func print() {
        let rate = UInt64(Double(campaign.coreEvents) / max(seconds, 1e-9))
        let speed = UInt64(Double(campaign.simulated) / 1e9 / max(seconds, 1e-9))
        Swift.print(
            "\(campaign.seeds) seeds, \(failures == 0 ? "all clean" : "\(failures) not clean"): \(campaign.coreEvents) events, \(rate) events/s, \(campaign.calls) calls, \(campaign.operations) operations,",
            "\(campaign.simulated / .seconds(1)) simulated seconds, \(speed) times as fast as time")
        if campaign.seedsWithoutFault > 0 {
            Swift.print("\(campaign.seedsWithoutFault) of \(campaign.seeds) seeds had no fault")
        }
        if let delays = campaign.delays { Swift.print(delays) }
    }

    func printCoverage(rarest: Int) {
        let missing = campaign.coverage.missing
        Swift.print(
            "\(CoveragePoint.allCases.count - missing.count) of \(CoveragePoint.allCases.count) coverage points reached"
        )
        if !missing.isEmpty { Swift.print("never: " + missing.map(\.description).joined(separator: ", ")) }
        for (point, seeds) in campaign.reach.rarest(rarest) { Swift.print("| \(point) | \(seeds) |") }
    }
}

/// Measures and prints the tables of `--traffic` and `--hub-traffic`.
enum TrafficReport {
    static func print() {
        Swift.print("| nodes | messages per node and second | bytes per node and second |\n|---|---|---|")
        for nodes in [50, 200, 1_000] {
            let row = Traffic.measure(nodes: nodes)
            Swift.print("| \(nodes) | \(Text.tenths(row.messages)) | \(Text.tenths(row.bytes)) |")
        }
    }

    static func printHubs() {
        Swift.print("| nodes | told | quiet, KB/s | busy, KB/s | busy, messages/s |\n|---|---|---|---|---|")
        for nodes in [5, 50, 200] {
            for fanout in [nil, 3] {
                let quiet = Traffic.measureHubs(nodes: nodes, fanout: fanout, isBusy: false)
                let busy = Traffic.measureHubs(nodes: nodes, fanout: fanout, isBusy: true)
                Swift.print(
                    "| \(nodes) | \(fanout.map { "\($0)" } ?? "all") | \(Text.tenths(quiet.bytes / 1_000))",
                    "| \(Text.tenths(busy.bytes / 1_000)) | \(Text.tenths(busy.messages)) |")
            }
        }
    }
}

enum Text {
    static func tenths(_ number: Double) -> String {
        let scaled = Int((number * 10).rounded())
        return "\(scaled / 10).\(scaled % 10)"
    }
}

enum SourceFile {
    struct Unreadable: Error, CustomStringConvertible {
        var path: String
        var description: String { "cannot read \(path)" }
    }

    static func text(at path: String) throws -> String {
        guard let file = fopen(path, "r") else { throw Unreadable(path: path) }
        defer { fclose(file) }
        var bytes: [UInt8] = []
        var block = [UInt8](repeating: 0, count: 4_096)
        while true {
            let count = fread(&block, 1, block.count, file)
            if count == 0 { break }
            bytes += block[..<count]
        }
        guard let text = String(validating: bytes, as: UTF8.self) else { throw Unreadable(path: path) }
        return text
    }
}
