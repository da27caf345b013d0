// SPDX-License-Identifier: Apache-2.0

/// A store whose server has a clock, which counts as one among those of the members.
package protocol TimeTelling: Sendable {
    /// Milliseconds since 1970.
    func time() async throws -> UInt64
}
