// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// A local change that a command brings to a list. Make one with ``LiveList/optimistic(_:)``.
public struct OptimisticUpdate: Sendable {
    let list: String
    /// Gives the update of one feed, from its input as JSON.
    let update: @Sendable (_ input: String) -> PendingCommands.Update?
}

extension LiveList {
    /// Describes a command's effect on this list, for the `optimistic` parameter of a call.
    ///
    /// The lists that the client follows at the time of the call show the effect at once, until their result has the
    /// command or the call fails. While the command may be running, they hold back new results. After five seconds
    /// of that they are `behind`, and after 30 they take the newest result, which may then show the effect twice.
    ///
    /// - Parameter update: gets a value that lacks the command, and the list's input. It may run many times, so it
    ///   must do nothing else.
    public func optimistic(_ update: @escaping @Sendable (inout Value, Input) -> Void) -> OptimisticUpdate {
        OptimisticUpdate(list: name) { json in
            guard case .success(let input) = Result(catching: { try Wire.decode(Input.self, in: Data(json.utf8)) })
            else { return nil }
            return { erased in
                guard var value = erased as? Value else { return }
                update(&value, input)
                erased = value
            }
        }
    }
}
