// SPDX-License-Identifier: Apache-2.0

extension Limits {
    /// Where a node listens for other nodes unless it is told otherwise.
    package static let usualPort = 7_946
    /// The addresses that a node writes beside its vote.
    package static let storedAddresses = 8
    /// The times that a platform may allow between its signal and its kill.
    package static let shutdownTimes = Duration.seconds(1) ... .seconds(3_600)
    package static let usualShutdownTime: Duration = .seconds(30)
    /// The characters of a cluster's secret.
    package static let secretLength = 32...1_024
    /// A node raises its limit of open files up to the first of these that the system allows. The last is macOS's.
    package static let openFiles = [262_144, 10_240]
    /// The threads that a node starts, besides those for each core.
    package static let spareThreads = 8
}
