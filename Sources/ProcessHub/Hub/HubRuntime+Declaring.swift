// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging

// The children that the configuration declares.

extension HubRuntime {
    /// Starts the declared children, retrying until each is desired or has failed permanently.
    func ensureDeclared() {
        guard !declared.isEmpty else { return }
        var options = StartOptions(existing: .keep)
        options.isDeclared = true
        // The task ends with the hub, which fails its operations and ends the retry loop.
        Task.detached {
            var missing = self.declared
            while !missing.isEmpty, !self.isOver {
                do throws(HubError) {
                    let outcome = try await self.start(missing, options).outcome()
                    missing = self.unsettled(of: missing, after: outcome)
                } catch {
                    if self.isOver { return }
                    guard error.code == .notStored || error.code == .deadlineExceeded else {
                        return self.logger.error(
                            "the declared children could not be started", metadata: ["why": "\(error)"])
                    }
                }
                if !missing.isEmpty { try? await Task.sleep(for: Limits.declaredRetry, clock: .continuous) }
            }
        }
    }

    /// Returns the children to retry, and logs permanent failures.
    private func unsettled(of children: [Child], after outcome: OperationOutcome) -> [Child] {
        zip(children, outcome.children).compactMap { child, decision in
            guard let error = decision.1.error(of: child.id) else { return nil }
            if Self.passing.contains(error.code) { return child }
            if Self.settled.contains(error.code) { return nil }
            logger.error(
                "a declared child could not be started",
                metadata: ["child": "\(Escaped(child.id.rawValue))", "why": "\(error)"])
            return nil
        }
    }

    /// Transient errors, which are retried.
    private static let passing: Set<HubError.Code> = [
        .deadlineExceeded, .noOwner, .partitioned, .overloaded, .nodeStopped,
    ]

    /// The child was stopped explicitly, or an older member without declarations reports it as running.
    private static let settled: Set<HubError.Code> = [.unknownProcess, .alreadyStarted]
}
