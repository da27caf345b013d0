// SPDX-License-Identifier: Apache-2.0

/// How long a process has no instance after a failure of its own. It decides which calls would wait in vain.
package enum Downtime: Hashable, Sendable {
    /// The next try is at this instant.
    case until(Instant)
    case gaveUp

    /// The error with which a call fails at once; `nil` if it waits for the next instance.
    ///
    /// - Parameter isKept: whether its sender has saved the call, and repeats it until it has run, as with a send.
    package func refusal(ofCallUntil deadline: Instant, isKept: Bool) -> HubError.Code? {
        if isKept { return nil }
        switch self {
        case .until(let nextTry): return nextTry >= deadline ? .backingOff : nil
        case .gaveUp: return .gaveUp
        }
    }
}

/// The member on which a child has failed and does not run yet, by the registry. It differs for each try.
package struct FailedHost: Hashable, Sendable {
    package enum Stage: Hashable, Sendable {
        case waiting, starting, gaveUp
        /// It has not failed, but has ended on this node because an ancestor is about to stop.
        case stopping
    }

    package var node: NodeName
    package var epoch: Epoch
    package var stage: Stage
}
