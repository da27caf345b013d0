// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubClient
internal import Hummingbird
internal import ProcessHub
internal import Synchronization

// Serves `POST v1/call`, and tells clients in `GET v1/time` which commands may share such a request.
//
// A shared request is that of its first command, with the bodies of the later ones in `next`. A gateway up to 1.6
// ignores that field, and answers only the first. So a client may always take a command without an answer as not run.
// The commands run in order, unless the request says that they are `concurrent`.

extension Gateway {
    var time: Wire.Time {
        let kinds = kinds.withLock(\.self)
        let groups = Dictionary(grouping: kinds.keys) { kinds[$0] }.values.map {
            $0.map { Wire.hash(Array($0.utf8)) }.sorted()
        }
        // A client could not tell two names with one hash apart.
        let isClear = Set(groups.joined()).count == kinds.count
        return Wire.Time(
            now: Int64(Date().timeIntervalSince1970 * 1_000), kinds: isClear ? groups : nil,
            sharedBytes: min(limits.bodyBytes, ClientLimits.sharedBytes))
    }

    func call(_ request: Request, from caller: Caller) async throws -> Response {
        let json = try await body(of: request)
        let call = try decodeCall(json, from: caller)
        let next = call.next ?? []
        guard next.count < ClientLimits.sharedCommands else {
            throw GatewayFault.wrong("next", needs: "at most \(ClientLimits.sharedCommands - 1) commands")
        }
        // Together, so that a list runs its query once for all commands of the request.
        var notices: [Notice] = []
        defer { for notice in notices { hub.passOn(notice.signal, of: notice.channel) } }
        if call.concurrent == true {
            let lines = await runAtOnce(call, json, for: caller, &notices).joined(separator: "\n".utf8)
            return Response(answer: Data(lines), countedIn: caller.traffic.requests, limits: limits)
        }
        var last = await run(call, json, for: caller, &notices)
        if case .failure(let fault) = last, next.isEmpty || !last.isFinal { return fault.response }
        var lines = last.json
        for body in next {
            guard last.isFinal, lines.count < ClientLimits.sharedBytes, !Task.isCancelled,
                caller.arrived.duration(to: .now) < limits.sharedTime
            else { break }
            last = await run(carried: Data(body.utf8), for: caller, &notices)
            lines += "\n".utf8
            lines += last.json
        }
        return Response(answer: lines, countedIn: caller.traffic.requests, limits: limits)
    }

    /// Runs all commands of a request together, so that they share their saves, and returns the answer to each.
    private func runAtOnce(_ call: Wire.Call, _ json: Data, for caller: Caller, _ notices: inout [Notice]) async
        -> [Data]
    {
        let next = call.next ?? []
        var answers = [Data](repeating: Data(), count: 1 + next.count)
        await withTaskGroup(of: (place: Int, answer: Data, notices: [Notice]).self) { group in
            for place in answers.indices {
                group.addTask {
                    var own: [Notice] = []
                    let result =
                        place == 0
                        ? await self.run(call, json, for: caller, &own)
                        : await self.run(carried: Data(next[place - 1].utf8), for: caller, &own)
                    return (place, result.json, own)
                }
            }
            for await ended in group {
                answers[ended.place] = ended.answer
                notices += ended.notices
            }
        }
        return answers
    }

    private func decodeCall(_ json: Data, from caller: Caller) throws(GatewayFault) -> Wire.Call {
        let call = try GatewayFault.bad.unless { try Wire.decode(Wire.Call.self, in: json) }
        try check(call.user, is: caller)
        return call
    }

    /// Checks and runs a later command of a shared request, as if it had come alone.
    private func run(carried json: Data, for first: Caller, _ notices: inout [Notice]) async -> Result<
        Data, GatewayFault
    > {
        do {
            var caller = try admit(first.user, since: .now, as: .carried, first.logger)
            caller.rounds = first.rounds
            try check(json)
            return await run(try decodeCall(json, from: caller), json, for: caller, &notices)
        } catch {
            return .failure(report(GatewayFault(preparing: error), to: first.logger))
        }
    }

    private func run(_ call: Wire.Call, _ json: Data, for caller: Caller, _ notices: inout [Notice]) async -> Result<
        Data, GatewayFault
    > {
        let meter = meters.withLock { $0[call.name] }
        do {
            guard case .call(let run) = endpoints.withLock({ $0[call.name] }) else { throw refusal(ofUnknown: call) }
            let answer = try await run(call, json, caller)
            let time = caller.arrived.duration(to: .now)
            let notice = notice(of: call, from: caller, answeredIn: time)
            if let notice { notices.append(notice) }
            meter?.record(.ok, in: time, caller.stopwatch, awaitsLists: notice != nil)
            return .success(answer)
        } catch {
            let fault = GatewayFault(calling: error)
            meter?.record(fault.result, in: .now - caller.arrived, caller.stopwatch)
            return .failure(report(fault, of: call.name, to: caller.logger))
        }
    }
}

extension Result<Data, GatewayFault> {
    /// Whether the command's key holds this answer. After any other, a repeat of the request might run the command, and
    /// so no later one may have run.
    fileprivate var isFinal: Bool { if case .failure(let fault) = self { fault.value != nil } else { true } }

    fileprivate var json: Data {
        switch self {
        case .success(let answer): answer
        case .failure(let fault): fault.json
        }
    }
}
