// SPDX-License-Identifier: Apache-2.0

/// A shared store that applies the records of one write in their order.
///
/// The exception is a fence, which may take effect after later records. That is the record with the epoch of a
/// process's newest instance. The store refuses a state from an epoch below its fence, if the write reads that fence.
package protocol WritingInOrder: HubStore {}
