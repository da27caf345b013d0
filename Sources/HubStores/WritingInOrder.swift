// SPDX-License-Identifier: Apache-2.0

/// A shared store in whose writes no record takes effect before an earlier one. Only a fence may be overtaken.
package protocol WritingInOrder: HubStore {
    /// Whether it refuses a state below its fence, if the state's write reads that fence.
    func heedsFences() async throws -> Bool
}
