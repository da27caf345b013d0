// SPDX-License-Identifier: Apache-2.0

/// Starts tasks that inherit no deadline, call chain or priority. Each has an owner that is notified when it ends.
enum ImmediateTask {
    /// Runs a task on the current thread until it first suspends or enters an actor, which saves a thread wake-up. This
    /// depends on the optimizer: in a debug build the task hops to the thread pool immediately.
    static func begin(_ operation: sending @escaping () async -> Void) -> Task<Void, Never> {
        #if compiler(>=6.2)
            if #available(macOS 26.0, *) { return Task.immediateDetached(operation: operation) }
        #endif
        return Task.detached(operation: operation)
    }
}
