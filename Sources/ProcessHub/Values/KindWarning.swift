// SPDX-License-Identifier: Apache-2.0

/// A likely mistake in a process type (a *kind*), which a node logs once. List it in ``HubProcess/ignoredWarnings`` if
/// it is intended.
public struct KindWarning: Hashable, Sendable {
    let name: String

    /// A method in ``Handover/reads`` has changed the state of a process that is no ``Entity``. Only debug builds check
    /// that, by taking the state before and after each read. Ignoring the warning turns the check off.
    public static let changingRead = KindWarning(name: "changingRead")
    /// A method has thrown a `Codable` error, and ``HubProcess/errors`` is empty.
    public static let unregisteredError = KindWarning(name: "unregisteredError")
    /// The property wrapper or the setter of an entity's `state` changes the value that it is given.
    public static let changingObserver = KindWarning(name: "changingObserver")
    /// A method of an ``Entity`` has returned after its task was cancelled, and was undone.
    public static let cancelledMethod = KindWarning(name: "cancelledMethod")
    /// ``HubProcess/run()`` has returned after it was cancelled and called again on the same actor.
    public static let endedRun = KindWarning(name: "endedRun")
}
