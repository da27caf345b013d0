// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// This node's information about a child that should be running.
public struct RegistryEntry: Hashable, Sendable {
    /// The child's id, unique within its hub.
    public let id: ChildID
    /// The name of the child's process type, which this node need not have registered.
    public let kind: ProcessKind
    /// The process with which this child is stopped, if it was started with one.
    public internal(set) var parent: ChildID? {
        get { rare.fields?.parent }
        set { rare = Rare(newValue, quarantine, failedOn) }
    }
    /// The host that receives calls; `nil` while the child is starting, moving, restarting or quarantined.
    public internal(set) var host: ChildHost?
    /// Why the child does not run, if it or its kind keeps trapping.
    public internal(set) var quarantine: Quarantine? {
        get { rare.fields?.quarantine }
        set { rare = Rare(parent, newValue, failedOn) }
    }
    /// The tags from the child's start or last update, without the changes of `alter` hooks.
    public internal(set) var tags: Set<String> = []
    /// The metadata from the child's start or last update, without the changes of `alter` hooks.
    public internal(set) var metadata: [String: MetadataValue] = [:]
    /// The number of exits and failed starts in a row, or within ``RestartSettings/window``; 0 while the child runs.
    /// The hub retries with a backoff that grows with this count. `hub.restart` retries immediately.
    public internal(set) var failures = 0
    /// Whether the child has failed ``RestartSettings/giveUpAfter`` times, and waits for `hub.restart`.
    public var hasGivenUp: Bool { host == nil && failedOn?.stage == .gaveUp }
    var failedOn: FailedHost? {
        get { rare.fields?.failedOn }
        set { rare = Rare(parent, quarantine, newValue) }
    }
    var rare = Rare.empty
    var others: [ChildHost] = []
    /// Whether the child is in its host's registry only, and unknown to the other members.
    package internal(set) var isUnregistered = false

    /// All active instances, starting with the one that receives calls.
    ///
    /// The replicas of an active-active child are computed from the membership, so a newly assigned one may not exist
    /// yet. They carry the epoch of the first instance.
    public var hosts: [ChildHost] { host.map { [$0] + others } ?? others }

    func runs(on node: NodeName) -> Bool {
        host?.node == node || others.contains { $0.node == node }
    }
}

/// A node on which an instance of a child really runs.
public struct ChildHost: Hashable, Sendable, CustomStringConvertible {
    /// The name of the member, which may be this node.
    public let node: NodeName
    /// The epoch of the instance there, which is higher for a later instance of the child.
    public let epoch: Epoch

    init(_ route: Route) {
        node = route.node
        epoch = route.epoch
    }

    public var description: String { "\(node)@\(epoch)" }
}

extension RegistryEntry {
    /// The fields that few entries have. They are large, so they are kept on the heap, and copying an entry stays cheap.
    enum Rare: Hashable, Sendable {
        case empty
        indirect case filled(ChildID?, Quarantine?, FailedHost?)

        init(_ parent: ChildID?, _ quarantine: Quarantine?, _ failedOn: FailedHost?) {
            self =
                parent == nil && quarantine == nil && failedOn == nil ? .empty : .filled(parent, quarantine, failedOn)
        }

        var fields: (parent: ChildID?, quarantine: Quarantine?, failedOn: FailedHost?)? {
            guard case .filled(let parent, let quarantine, let failedOn) = self else { return nil }
            return (parent, quarantine, failedOn)
        }
    }
}
