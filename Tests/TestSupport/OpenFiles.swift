// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// The limit of open files. Shells set it to 256 on macOS and often to 1 024 on Linux, but tests open thousands of sockets.
public enum OpenFiles {
    /// The most that every macOS accepts.
    private static let wanted: rlim_t = 10_240

    #if canImport(Glibc)
        private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    #else
        private static let resource = RLIMIT_NOFILE
    #endif

    /// The first use raises the limit as far as the system allows, also for the programs that tests start.
    public static let isRaised: Bool = {
        var limit = rlimit()
        guard getrlimit(resource, &limit) == 0 else { return false }
        limit.rlim_cur = max(limit.rlim_cur, min(wanted, limit.rlim_max))
        return setrlimit(resource, &limit) == 0
    }()
}
