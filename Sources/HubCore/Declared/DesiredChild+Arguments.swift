// SPDX-License-Identifier: Apache-2.0

// A node refuses to start if it declares a child with other arguments than the registry has at the same revision,
// because the declaration would be ignored. That must not happen if a user has chosen those arguments: by an update
// while nobody declared the child, or by stopping it and starting it again.
//
// An entry has no field for that, so its operation id tells. Earlier releases keep that id, and do not interpret it.

extension OperationID {
    /// A user's start of a declared child *overrides* the declaration, and so does a change of a child with a user's
    /// arguments. Such an operation skips to the next multiple of this number, which keeps the ids in their order.
    package static var overridingStep: UInt64 { 1 << 20 }
}

extension DesiredChild {
    /// Whether the arguments may come from a user, and not from a declaration. The entry of an update or a restore
    /// has the number 0, and that of a child which may sleep is written anew by each wake.
    package var mayOverrideDeclaration: Bool {
        operationID.sequence.isMultiple(of: OperationID.overridingStep) || isOfSleeper
    }

    /// The running child, if a start of this declaration would keep its arguments, and they have other bytes.
    package func child(ignoring declared: Child) -> Child? {
        guard case .running(let child, _) = content, child.kind == declared.kind, child.revision == declared.revision,
            child.arguments != declared.arguments
        else { return nil }
        return child
    }
}
