// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// The state of a process whose code must not run: it is stopped, or has trapped while an instance was made or asked
/// for its state.
///
/// A state-only instance is copied, stored and moved like any other. It takes no calls.
final class StateOnly: Sendable {
    /// The kind that was stored with the state. The instance has another if no code on this node knows it.
    let kind: ProcessKind?
    private let kept = Mutex<HandedState?>(nil)

    init(_ state: HandedState?, of kind: ProcessKind?) {
        self.kind = kind
        self.state = state
    }

    var state: HandedState? {
        get { kept.withLock { $0 } }
        set { kept.withLock { $0 = newValue } }
    }
}
