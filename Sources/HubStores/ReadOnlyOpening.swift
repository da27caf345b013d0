// SPDX-License-Identifier: Apache-2.0

/// A store that writes when it is first used, as to make its tables or take its lock, and can be opened without that.
package protocol ReadOnlyOpening: HubStore {
    /// The same records, to be read beside a running node. Nothing is created, repaired or upgraded.
    func forReadingOnly() async throws -> any HubStore
}
