// SPDX-License-Identifier: Apache-2.0

package import ProcessHub

extension Node {
    /// Runs the node alongside `body`, which starts without waiting for the node to be ready. Signal handling is left
    /// to the parent process.
    package func runForParent(_ body: @escaping @Sendable () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.run() }
            group.addTask(operation: body)
            // Whichever ends first, or fails, ends the other.
            try await group.next()
            group.cancelAll()
            try await group.waitForAll()
        }
    }
}
