// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization

/// A request that a node sends to a member on behalf of an operator, such as for the dashboard. The comment of each
/// case describes its answer.
enum Inquiry: Codable, Sendable {
    /// A ``NodeReport`` of the member's load and failures.
    case report
    /// An array of ``NodeSample``, the measurements behind the graphs: the newest that fit into a frame.
    case samples(after: Int64, until: Int64?)
    /// A ``ProcessPast``: the last failure of one process and, if `hasEvents`, its recent events.
    case past(ProcessID, hasEvents: Bool)
    /// `true`, after the member has stopped or resumed taking new processes.
    case cordon(Bool)
    /// A ``DrainSummary``, after the member has moved its processes away. It names up to `listing` that remain.
    case drain(seconds: Double, listing: Int)
    /// Whether the member had this node on its list of dead nodes, from which it is now removed.
    case dismiss(NodeName)
    /// An ``UnregisteredQuery/Page`` of the processes that are in no registry, so that only their host knows them.
    case unlisted(HubID, UnregisteredQuery)
    /// How many processes of each kind run on the member, by the kind's name.
    case counts
    /// For each process, why the member's release cannot read it and so fails to start it; otherwise `nil`.
    case unreadable([ProcessID])
    /// For each process, a ``DowntimeReport``. 1.6 knows only `unreadable`.
    case downtimes([ProcessID])
    /// By id, when the hub's next processes are due, in milliseconds since 1970.
    case due(HubID)
    /// `true`, after the member has taken over these failure reports from a node that leaves.
    case failingWork([FailingWorkTable.Entry])
    /// None. The member stores a replica of this new sample.
    case keep(NodeSample, Sampler.Source, releases: [ReleaseStart]?)
    /// Whether the member has stored a replica of these samples.
    case keepAll([NodeSample], Sampler.Source, releases: [ReleaseStart]?)
    /// An array with the hub's ``SigningKey``, if the member has one.
    case signingKey(HubID)
}

/// A node's inquiries that are in flight. They travel in the same frames as the state machines' messages, and the
/// number `machine` in the envelope tells them apart.
final class Inquiries: Sendable {
    static let machine: UInt8 = 2

    /// The first byte of a message. The request's number follows, which is 0 if no answer is wanted, and then the
    /// value.
    fileprivate enum Sort: UInt8 {
        case question, answer
        /// The value is the reason why nothing was done.
        case refusal
    }

    fileprivate let questions = Questions<(Sort, [UInt8])>()
    /// The members that did not answer their last inquiry. They get a shorter timeout until they answer again.
    fileprivate let silent = Mutex<Set<NodeName>>([])
}

// MARK: - Asking

extension Node {

    /// Asks all members at once, this node among them. Those that do not answer in time are left out.
    func gather<Answer: Decodable & Sendable>(_ inquiry: Inquiry) async -> [NodeName: Answer] {
        let names = Set(members.map(\.name)).union([name])
        inquiries.silent.withLock { $0.formIntersection(names) }
        let answers = await names.concurrentMap { ($0, try? await self.ask($0, inquiry) as Answer) }
        return answers.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }

    /// Asks one member, which may be this node.
    ///
    /// - Parameter time: how long to wait. The default is `ObservationLimits.timeout`, or less for a silent member.
    func ask<Answer: Decodable>(
        _ member: NodeName, _ inquiry: Inquiry, within time: Duration? = nil
    ) async throws(HubError) -> Answer {
        let bytes = member == name ? try await answer(inquiry) : try await exchange(inquiry, with: member, time)
        guard let answer = try? codec.decode(Answer.self, from: bytes) else {
            throw HubError(.undecodableResult, "the answer of \(member) cannot be read", outcome: .executed)
        }
        return answer
    }

    /// Sends an inquiry without asking for an answer. It may be lost.
    func tell(_ inquiry: Inquiry, to member: NodeName) {
        if let bytes = try? codec.encode(inquiry) { _ = send(.question, 0, bytes, to: member) }
    }

    private func exchange(
        _ inquiry: Inquiry, with member: NodeName, _ time: Duration?
    ) async throws(HubError) -> [UInt8] {
        let isSilent = inquiries.silent.withLock { $0.contains(member) }
        let timeout = time ?? (isSilent ? ObservationLimits.shortTimeout : ObservationLimits.timeout)
        var isSent = false
        let reply = await inquiries.questions.ask(member, within: timeout) { number in
            isSent = (try? codec.encode(inquiry)).map { send(.question, number, $0, to: member) } ?? false
            return isSent
        }
        guard isSent else {
            throw HubError(.connectionLost, "\(name) has no connection to \(member)", outcome: .notExecuted)
        }
        guard let (sort, value) = reply else {
            if !Task.isCancelled { inquiries.silent.withLock { _ = $0.insert(member) } }
            let why = "\(member) does not answer: it may be stalled"
            throw HubError(.deadlineExceeded, why, outcome: .unknown)
        }
        if sort == .answer { return value }
        let why = String(decoding: value.prefix(Limits.shownBytes), as: UTF8.self)
        throw HubError(.overloaded, "\(member) refuses: \(why)", outcome: .notExecuted)
    }

    /// Queues a message on the connection to the member, and returns whether that succeeded.
    private func send(_ sort: Inquiries.Sort, _ number: UInt64, _ value: [UInt8], to member: NodeName) -> Bool {
        let result = calls.switchboard?.connection(to: member)?.send(.calls) { writer, _ in
            let written: Void? = try? writer.frame(.machine, stream: 0) { writer throws(WireFault) in
                try MachineEnvelope(.other(Inquiries.machine)).encode(into: &writer)
                writer.u8(sort.rawValue)
                writer.varint(number)
                writer.raw(value)
            }
            return written != nil
        }
        return result == .queued
    }
}

// MARK: - Receiving

extension Node {
    /// Handles a member's question, answer or refusal. `reader` is positioned after the message's envelope.
    func receivedInquiry(_ reader: inout ByteReader, from peer: NodeName) throws(WireFault) {
        guard let sort = Inquiries.Sort(rawValue: try reader.u8()) else { return calls.meters.count(.refusedFrame) }
        let number = try reader.varint()
        let value = Array(reader.rest())
        if sort == .question { return asked(value, number, by: peer) }
        inquiries.silent.withLock { _ = $0.remove(peer) }
        inquiries.questions.heard((sort, value), to: number, from: peer)
    }

    /// Answers a peer's question in a task, or refuses it if too many are being answered.
    private func asked(_ question: [UInt8], _ number: UInt64, by peer: NodeName) {
        let reply: @Sendable (Inquiries.Sort, [UInt8]) -> Void = { sort, value in
            if number > 0 { _ = self.send(sort, number, value, to: peer) }
        }
        // Only a drain takes long to answer, and it has a deadline.
        let hasRoom = inquiries.questions.answer(atMost: ObservationLimits.openInquiries) {
            guard let inquiry = try? self.codec.decode(Inquiry.self, from: question) else {
                return reply(.refusal, Array("its release does not know the request".utf8))
            }
            do throws(HubError) {
                reply(.answer, try await self.answer(inquiry))
            } catch {
                reply(.refusal, Array(error.message.utf8))
            }
        }
        if !hasRoom { reply(.refusal, Array("it is asked too much at once".utf8)) }
    }
}

// MARK: - What operators ask

extension Node {
    /// The reports of the members that answer, this node among them.
    package func reports() async -> [NodeName: NodeReport] { await gather(.report) }

    /// The samples of all members that answer, and of dead nodes, unordered and without duplicates.
    package func samples(after time: Int64) async -> Set<NodeSample> {
        let answers: [NodeName: [NodeSample]] = await gather(.samples(after: time, until: nil))
        return Set(await answers.concurrentMap { await self.completing($0.value, of: $0.key, after: time) }.joined())
    }

    /// Fetches, page by page, the older samples that did not fit into a member's first answer.
    private func completing(_ newest: [NodeSample], of member: NodeName, after time: Int64) async -> [NodeSample] {
        var all = newest
        var page = newest
        while page.count >= ObservationLimits.samplesPerMessage, all.count < 2 * ObservationLimits.keptSamples,
            let cut = page.first?.time
        {
            page = (try? await ask(member, .samples(after: time, until: cut))) ?? []
            all += page
            if page.first?.time == cut { break }
        }
        return all
    }

    package func setCordon(_ isOn: Bool, of member: NodeName) async throws(HubError) {
        let _: Bool = try await ask(member, .cordon(isOn), within: Limits.callDeadline)
    }

    /// Drains any member.
    ///
    /// - Parameter listing: how many of the processes that remain are named.
    package func drain(_ member: NodeName, seconds: Double, listing: Int) async throws(HubError) -> DrainSummary {
        try await ask(
            member, .drain(seconds: seconds, listing: listing), within: .seconds(seconds) + Limits.callDeadline)
    }

    /// Makes all members forget that a node died.
    ///
    /// - Returns: whether any knew of it.
    package func dismiss(_ dead: NodeName) async -> Bool {
        let answers: [NodeName: Bool] = await gather(.dismiss(dead))
        return answers.values.contains(true)
    }
}
