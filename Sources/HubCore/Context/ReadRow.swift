// SPDX-License-Identifier: Apache-2.0

/// What the hub publishes about one child to *readers*: the lookups, lists and calls on this node.
package struct ReadRow: Equatable, Sendable {
    package var child: ChildID
    package var content: Content
    /// The failure count, while the child is not running.
    package var failures: Int
    package var failedOn: FailedHost?
    /// The host is a move target that has not yet reported the child as running.
    package var isComing: Bool
    /// The child is gone because its start failed. Readers of its events wait for the next start.
    package var hasNeverRun = false
    /// Why the child is gone. `nil` if it is not gone, or if a host has reported it before its start arrived here.
    package var end: End?
    /// Whether only this node, its host, knows the child.
    package var isUnregistered = false
    package var parent: ChildID?
    /// The child's arguments have changed, so a standby on this node is outdated.
    package var hasNewArguments = false

    package init(child: ChildID, content: Content, isComing: Bool = false, failures: Int = 0) {
        self.child = child
        self.content = content
        self.failures = failures
        self.isComing = isComing
    }

    /// The activation that calls go to, once it is known to run.
    package var host: Route? {
        guard !isComing, case .desired(_, _, _, let hosts) = content else { return nil }
        return hosts.first
    }

    package enum End: Equatable, Sendable {
        /// The child was stopped, and its saved states are to be erased. `nil` if the stopped start saved nothing; a
        /// state with this id then belongs to another start, and stays.
        case stopped(StoppedChild?)
        /// The child was idle. The next call wakes it.
        case sleeps
    }

    package enum Content: Equatable, Sendable {
        /// The child should run. `hosts` are its running instances; calls go to the first.
        case desired(ProcessKind, metadata: [String: MetadataValue], tags: Set<String>, hosts: [Route])
        /// The child is not meant to run.
        case gone
    }
}
