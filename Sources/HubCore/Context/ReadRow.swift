// SPDX-License-Identifier: Apache-2.0

/// What readers of this node know about a child.
package struct ReadRow: Hashable, Sendable {
    package var child: ChildID
    package var content: Content
    /// How often in a row the child failed, while nobody runs it.
    package var failures: Int
    /// Its host is where it is on its way to: nobody says yet that it runs there.
    package var isComing: Bool
    /// Why it is gone; `nil` also for a child of which only copies are known yet.
    package var end: End?

    package init(child: ChildID, content: Content, isComing: Bool = false, failures: Int = 0) {
        self.child = child
        self.content = content
        self.failures = failures
        self.isComing = isComing
    }

    /// The activation that calls go to, once it is known to run.
    package var host: Route? {
        guard !isComing, case .wished(_, _, _, let hosts) = content else { return nil }
        return hosts.first
    }

    package enum End: Hashable, Sendable {
        /// Under this stamp: whatever began after it is another life.
        case stopped(Stamp)
        /// Nobody called it; the next call wakes it.
        case sleeps
    }

    package enum Content: Hashable, Sendable {
        /// Wished for; `hosts` are its activations, the one to call first.
        case wished(ProcessKind, metadata: [String: MetadataValue], tags: Set<String>, hosts: [Route])
        /// No longer desired: calls fail at once.
        case gone
    }
}
