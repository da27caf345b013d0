// SPDX-License-Identifier: Apache-2.0

internal import NIOPosix

/// Runs short blocking work, such as file I/O, off the cooperative pool and the event loops.
package enum BlockingWork {
    package static func start(_ body: @escaping @Sendable () -> Void) {
        NIOThreadPool.singleton.submit { _ in body() }
    }
}
