// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// Which of a hub's stored data a release of your application can read, and which it would refuse. See
/// ``Hub/checkRelease(_:cluster:isolation:progress:_:)``.
public struct ReleaseReport: Hashable, Sendable, CustomStringConvertible {
    /// What was read for one kind.
    public struct KindSummary: Hashable, Sendable {
        /// The kind's name in the store, which the release may lack.
        public let kind: ProcessKind
        /// The stored processes of the kind.
        public internal(set) var processes = 0
        /// The timers of those processes, and the call-backs that wait for the answers to their outgoing calls.
        public internal(set) var timers = 0
        /// The pending *sends*, calls saved for later delivery, to processes of the kind.
        public internal(set) var sends = 0
        /// The events that its processes keep for readers.
        public internal(set) var events = 0
        /// What the release would refuse, by reason.
        public internal(set) var findings: [Finding] = []

        /// How many of its processes, timers, sends and events would be refused.
        public var refused: Int { findings.reduce(0) { $0 + $1.count } }
    }

    /// Stored values that would be refused for one reason.
    public struct Finding: Hashable, Sendable {
        /// What sort of value they are.
        public let subject: Subject
        /// The reason, and the fix if one is known. Beyond 20 reasons of a kind, the rest are counted together.
        public let reason: String
        /// How many values there are.
        public internal(set) var count = 0
        /// The first few processes that have such a value. For a send, that is its sender.
        public internal(set) var examples: [ChildID] = []
    }

    /// A sort of stored value. More may come with later versions.
    public struct Subject: Hashable, Sendable, CustomStringConvertible {
        /// `process`, `timer`, `send` or `event`.
        public let description: String

        /// A process that would not start, because of its kind, its arguments, its state or its journal.
        public static let process = Subject(description: "process")
        /// A timer or a call-back that would not fire.
        public static let timer = Subject(description: "timer")
        /// A pending send that its receiver would not take.
        public static let send = Subject(description: "send")
        /// An event that readers could not decode.
        public static let event = Subject(description: "event")
    }

    private var summaries: [ProcessKind: KindSummary] = [:]

    /// Sorted by name. A kind of which nothing is stored is left out.
    public var kinds: [KindSummary] { summaries.values.sorted { $0.kind < $1.kind } }
    /// The processes that were read.
    public var processes: Int { summaries.values.reduce(0) { $0 + $1.processes } }
    /// How many processes, timers, sends and events would be refused.
    public var refused: Int { summaries.values.reduce(0) { $0 + $1.refused } }
    /// The processes and sends that were passed over: those of ignored kinds, and sends to other hubs' kinds.
    public internal(set) var skipped = 0
    /// The states that hold differences. See ``HubConfiguration/savesDifferences``.
    var withDifferences = 0

    /// Counts one value.
    ///
    /// - Parameter reason: why it would be refused; `nil` if it can be read.
    mutating func add(_ subject: Subject, of kind: ProcessKind, in child: ChildID, refused reason: String?) {
        summaries[kind, default: KindSummary(kind: kind)].add(subject, in: child, refused: reason)
    }

    /// A line for each kind and each reason, and the verdict.
    public var description: String {
        if summaries.isEmpty, skipped == 0 {
            return "The store has no process of this hub. If it should, check the names of the hub and the cluster."
        }
        let verdict =
            refused == 0 ? "This release can read all of it." : "This release would refuse \(refused) of these."
        let passed = skipped == 0 ? [] : ["Not checked: \(skipped), of ignored kinds or other hubs."]
        let notes = passed + (withDifferences == 0 ? [] : ["Saved as differences: \(withDifferences)."])
        return (kinds.flatMap(\.lines) + notes + [verdict]).map(\.escaped).joined(separator: "\n")
    }
}

/// Thrown by the check of a release that would refuse stored data.
public struct ReleaseRefused: Error, Sendable, CustomStringConvertible {
    /// The whole result of the check.
    public let report: ReleaseReport

    public var description: String { report.description }
}

extension ReleaseReport.KindSummary {
    fileprivate mutating func add(_ subject: ReleaseReport.Subject, in child: ChildID, refused reason: String?) {
        switch subject {
        case .process: processes += 1
        case .timer: timers += 1
        case .send: sends += 1
        default: events += 1
        }
        guard var reason = reason?.capped(bytes: ObservationLimits.errorBytes).withoutPositions else { return }
        // The index of the finding with this subject and the current `reason`, if there is one.
        func place() -> Int? { findings.firstIndex { $0.subject == subject && $0.reason == reason } }
        if place() == nil, findings.count >= Limits.releaseReport.reasons { reason = "other reasons" }
        let index = place() ?? findings.count
        if index == findings.count { findings.append(ReleaseReport.Finding(subject: subject, reason: reason)) }
        findings[index].count += 1
        if findings[index].examples.count < Limits.releaseReport.examples, findings[index].examples.last != child {
            findings[index].examples.append(child)
        }
    }

    fileprivate var lines: [String] {
        let counts: [(Int, ReleaseReport.Subject)] = [
            (processes, .process), (timers, .timer), (sends, .send), (events, .event),
        ]
        let read = counts.filter { $0.0 > 0 }.map { $1.counted($0) }.joined(separator: ", ")
        return ["\(kind): \(read); \(refused == 0 ? "none" : "\(refused)") refused"]
            + findings.flatMap { finding in
                let examples = finding.examples.map(\.rawValue).joined(separator: ", ")
                return ["  \(finding.subject.counted(finding.count)), as in \(examples):", "    \(finding.reason)"]
            }
    }
}

extension ReleaseReport.Subject {
    fileprivate func counted(_ count: Int) -> String {
        "\(count) \(self)\(count == 1 ? "" : self == .process ? "es" : "s")"
    }
}

extension String {
    /// The text without byte offsets and array indices, so that the same error in different values is counted as one.
    fileprivate var withoutPositions: String {
        let offset = Array(" at byte ".utf8)
        var kept = [UInt8]()
        var isSkipping = false
        for byte in utf8 {
            if isSkipping, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) { continue }
            kept.append(byte)
            isSkipping = byte == UInt8(ascii: "[")
            if byte == offset.last, kept.suffix(offset.count).elementsEqual(offset) {
                kept.removeLast(offset.count)
                isSkipping = true
            }
        }
        return String(decoding: kept, as: UTF8.self)
    }
}
