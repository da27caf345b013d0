// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// Child counts, computed without copying tags or metadata.
package struct ChildCounts: Hashable, Sendable {
    /// Running children by node and kind. A replicated child counts on each of its nodes.
    package internal(set) var running: [NodeName: [ProcessKind: Int]] = [:]
    /// Children that are not running because they failed.
    package internal(set) var failing = 0

    mutating func add(_ count: Int, of kind: ProcessKind, on node: NodeName) {
        running[node, default: [:]][kind, default: 0] += count
    }
}
