// SPDX-License-Identifier: Apache-2.0

// A node refuses to start if it declares a child with other arguments than the registry has at the same revision,
// because the declaration would be ignored. That must not happen if a user has chosen those arguments: by an update
// while nobody declared the child, or by stopping it and starting it again.

extension DesiredChild {
    /// Whether the arguments may come from a user, and not from a declaration. A restore and a wake write the entry anew.
    package var mayOverrideDeclaration: Bool { past.hasUsersArguments || since.isOfRestore || isOfSleeper }

    /// The running child, if a start of this declaration would keep its arguments, and they have other bytes.
    package func child(ignoring declared: Child) -> Child? {
        guard case .running(let child, _) = content, child.kind == declared.kind, child.revision == declared.revision,
            child.arguments != declared.arguments
        else { return nil }
        return child
    }
}
