// SPDX-License-Identifier: Apache-2.0

/// A store, or an authority that grants the ownership of processes, that can tell when its server is set up in a way
/// that puts the hub's guarantees at risk.
package protocol SetupChecking: Sendable {
    func risks() async throws -> [String]
}

/// The error of a store or an authority whose server cannot be used until an operator acts. A node that gets it for
/// its first read, or for a lease, ends with this text instead of trying again.
package struct SetupRefusal: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
