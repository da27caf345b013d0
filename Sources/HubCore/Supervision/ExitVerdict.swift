// SPDX-License-Identifier: Apache-2.0

/// What the end of an instance that the hub did not order means for its child.
package enum ExitVerdict: Hashable, Sendable {
    /// It is started again in place.
    case restart
    /// The child asked for it, or may not run twice: it is stopped everywhere.
    case stopDesiring

    package init(_ policy: RestartPolicy, after reason: ExitReason) {
        switch (policy, reason) {
        case (_, .normal), (.temporary, _): self = .stopDesiring
        case (.permanent, _), (.transient, _): self = .restart
        }
    }
}
