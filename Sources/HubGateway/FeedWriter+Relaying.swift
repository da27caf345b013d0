// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import NIOCore
internal import ProcessHub
internal import Synchronization

// Writes the feed of one live value to the client's stream: first a snapshot of the process, then its events in
// batches, with signals in between.

/// A cache of the JSON of a live value's recent events, so that a node encodes each once for all its followers.
final class SharedEvents: Sendable {
    private struct Kept {
        var newer: [EventCursor: (bytes: [UInt8], json: [UInt8])] = [:]
        var older: [EventCursor: (bytes: [UInt8], json: [UInt8])] = [:]
        var size = 0
    }

    private let kept = Mutex(Kept())
    /// Whether the process retains enough events that followers can pause to batch them without falling behind.
    let mayGather: Bool

    init(_ retention: EventRetention) {
        mayGather = retention.count >= EventRetention().count && retention.bytes >= EventRetention().bytes
    }

    func json(at cursor: EventCursor, of bytes: [UInt8], encode: () throws -> [UInt8]) rethrows -> [UInt8] {
        // Events of two processes may have the same cursor.
        if let known = kept.withLock({ $0.newer[cursor] ?? $0.older[cursor] }), known.bytes == bytes {
            return known.json
        }
        let json = try encode()
        kept.withLock { kept in
            if kept.size > GatewayLimits.sharedEventBytes { kept = Kept(older: kept.newer) }
            kept.newer[cursor] = (bytes, json)
            kept.size += bytes.count + json.count
        }
        return json
    }
}

extension FeedWriter {
    func write<Kind: Publishing, Value: Encodable & Sendable>(
        _ snapshot: @escaping @Sendable (Kind) async throws -> Value, of process: Kind, _ signature: CursorSignature,
        countedIn traffic: Traffic
    ) async throws -> (EventStream<Kind.Event>, ticket: String) {
        try await stream.snapshots.acquire()
        defer { stream.snapshots.release() }
        let fetch = try await traffic.beginFetch(inDebt: .wait)
        let (results, source) = AsyncThrowingStream.makeStream(of: (EventStream<Kind.Event>, String, ByteBuffer).self)
        // The task outlives a stream that ends meanwhile, so that the user is still charged for the snapshot. The
        // call's deadline ends it.
        Task {
            defer { fetch.leave() }
            do {
                let first = try await withCallDeadline(GatewayLimits.requestTime) {
                    try await process.subscribe(snapshot)
                }
                let start = first.events.start ?? .start
                let ticket = signature.ticket(from: start)
                let chunk = try await traffic.spend(inDebt: .allow) {
                    try event("snapshot", ["cursor": "\(start)\(ticket)", "value": first.value])
                } bytes: {
                    $0.readableBytes
                }
                source.yield((first.events, ticket, chunk))
            } catch {
                source.finish(throwing: error)
            }
        }
        guard let (events, ticket, chunk) = try await results.first(where: { _ in true }) else {
            throw CancellationError()
        }
        try await authorization?.check()
        stream.lag.end(index)
        await stream.send(chunk)
        return (events, ticket)
    }

    /// Writes events until they end, and signals beside them.
    func relay<Event: Encodable>(
        _ events: EventStream<Event>, _ shared: SharedEvents, _ listener: SignalListener?, to user: String
    ) async throws {
        guard let listener else { return try await relay(events, shared) }
        try await withThrowingDiscardingTaskGroup { group in
            defer { group.cancelAll() }
            group.addTask {
                guard (try? await Task.sleep(for: GatewayLimits.outputSettling)) != nil else { return }
                try? await stream.count(bytes: 0)
                try? await stream.send(event("settled", [:]))
            }
            try await race([{ try await relay(events, shared) }, { try await relay(listener, to: user) }])
        }
    }

    /// Writes events until they end, batching those that are available together.
    private func relay<Event: Encodable>(_ events: EventStream<Event>, _ shared: SharedEvents) async throws {
        var buffer = ByteBuffer()
        var count = 0
        var wasFull = false
        do {
            while let (cursor, bytes) = try await events.nextEncoded() {
                let json = try shared.json(at: cursor, of: bytes) {
                    Array(try JSONObject(["cursor": cursor, "value": events.value(of: bytes, at: cursor)]).encoded())
                }
                if count == 0 { stream.lag.begin(index) }
                count += 1
                let isLarge = buffer.readableBytes + json.count >= GatewayLimits.fullWrite.bytes
                let isFull = isLarge || count >= GatewayLimits.fullWrite.events
                if isLarge {
                    try await stream.writeLarge(under: authorization) {
                        add(json, to: &buffer)
                        return take(&buffer, isLast: !events.hasWaiting)
                    }
                } else {
                    add(json, to: &buffer)
                    if events.hasWaiting, !isFull { continue }
                    try await admit(buffer)
                    await stream.send(take(&buffer, isLast: !events.hasWaiting))
                }
                count = 0
                // Unless this batch or the last was full, pause so that more events share the next write.
                let hasBacklog = exchange(&wasFull, with: isFull) || isFull
                guard shared.mayGather, !hasBacklog else { continue }
                let time = min(GatewayLimits.gatherStep * events.readerCount, GatewayLimits.gatherTime.upperBound)
                if time >= GatewayLimits.gatherTime.lowerBound { try await Task.sleep(for: time) }
            }
        } catch let error where count > 0 && !(error is GatewayFault) {
            try await admit(buffer)
            await stream.send(buffer)
            throw error
        }
    }

    /// Takes the buffered events for writing. Any event makes the client consider its value live, so a feed that is
    /// still behind appends another `behind` event.
    private func take(_ events: inout ByteBuffer, isLast: Bool) -> ByteBuffer {
        if isLast {
            stream.lag.end(index)
        } else if stream.lag.isBehind(index) {
            events.writeString(OpenStream.behindEvent(of: index))
        }
        return exchange(&events, with: ByteBuffer())
    }

    private func add(_ json: [UInt8], to buffer: inout ByteBuffer) {
        // Insert the feed's ticket at the end of the cursor, and its index after that. The keys are sorted and a cursor
        // has no comma, so the first comma follows its closing quote.
        let gap = json.firstIndex(of: UInt8(ascii: ",")) ?? 1
        buffer.writeStaticString("event: event\ndata: ")
        buffer.writeBytes(json[..<(gap - 1)])
        buffer.writeString(ticket)
        buffer.writeStaticString("\"")
        buffer.writeString(indexField)
        buffer.writeBytes(json[gap...])
        buffer.writeStaticString("\n\n")
    }

    /// Writes signals and activity output within the follower's byte rate. Beyond the rate, signals are dropped and
    /// output waits. A client does not get its own signals.
    private func relay(_ listener: SignalListener, to user: String) async throws {
        let byteTime = Duration.seconds(1) / max(1, stream.limits.signalBytesPerSecond)
        // When a connection at the allowed rate would have finished sending everything written so far.
        var carried = ContinuousClock.now
        while true {
            let all = try await listener.news()
            let now = ContinuousClock.now
            carried = max(carried, now)
            var buffer = ByteBuffer()
            for news in all {
                if case .signal(let signal) = news {
                    let isOwn = signal.client == client && signal.user == user
                    if isOwn || carried > now + GatewayLimits.signalBurst { continue }
                }
                carried += byteTime * buffer.writeString(news.serverSentEvent(index: index))
            }
            try await admit(buffer)
            await stream.send(buffer)
            try await Task.sleep(until: max(now + GatewayLimits.signalPause, carried - GatewayLimits.outputBurst))
        }
    }
}
