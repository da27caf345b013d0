// SPDX-License-Identifier: Apache-2.0

internal import HubSimulator
internal import Synchronization

#if canImport(Glibc)
    internal import Glibc
#elseif canImport(Musl)
    internal import Musl
#elseif canImport(Darwin)
    internal import Darwin
#endif

/// The number of the signal that has arrived, or 0.
private let caughtSignal = Atomic<Int32>(0)
/// The results that the main thread has yet to take, in the order of their seeds.
private let finishedRuns = Mutex<[RunResult]>([])

/// Runs a campaign on the thread pool. The main thread only reports, so it answers a signal even during a long seed.
struct CampaignRunner {
    static var cores: Int { max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))) }

    private(set) var campaign: Campaign
    private(set) var failures = 0
    private let seeds: Range<UInt64>
    private let isTerminal = isatty(STDERR_FILENO) == 1
    private let start = ContinuousClock.now
    private var progressShown = ContinuousClock.now

    init(_ campaign: Campaign, seeds: Range<UInt64>) {
        self.campaign = campaign
        self.seeds = seeds
    }

    var elapsed: Duration { ContinuousClock.now - start }
    private var total: UInt64 { seeds.upperBound - seeds.lowerBound }

    /// - Returns: the signal that has interrupted the campaign.
    mutating func run(jobs: Int, keepsGoing: Bool) -> Int32? {
        // A signal handler must not be the one that initializes a global.
        caughtSignal.store(0, ordering: .relaxed)
        for number in [SIGINT, SIGTERM] { signal(number) { caughtSignal.store($0, ordering: .relaxed) } }
        let work = Task { [campaign, seeds] in
            await campaign.run(seeds, jobs: jobs) { result in finishedRuns.withLock { $0.append(result) } }
        }
        defer {
            work.cancel()
            eraseProgress()
        }
        while campaign.seeds < total {
            if case let number = caughtSignal.load(ordering: .relaxed), number != 0 { return number }
            usleep(20_000)
            for result in finishedRuns.withLock({ exchange(&$0, with: []) }) {
                add(result)
                if failures > 0, !keepsGoing { return nil }
            }
            showProgress()
        }
        return nil
    }

    private mutating func add(_ result: RunResult) {
        campaign.add(result)
        guard let violation = result.violation else { return }
        failures += 1
        eraseProgress()
        print("\(violation)\n\(campaign.replay(of: result.plan))")
        fflush(nil)
    }

    private mutating func showProgress() {
        guard ContinuousClock.now - progressShown >= .seconds(isTerminal ? 1 : 10) else { return }
        progressShown = .now
        let line = "\(campaign.seeds) of \(total) seeds in \(elapsed.components.seconds) s, \(failures) not clean"
        show(isTerminal ? "\r\(line)" : "\(line)\n")
    }

    private func eraseProgress() { if isTerminal { show("\r\u{1B}[K") } }

    private func show(_ text: String) { _ = write(STDERR_FILENO, text, text.utf8.count) }
}
