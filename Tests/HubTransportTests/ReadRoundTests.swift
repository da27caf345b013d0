// SPDX-License-Identifier: Apache-2.0

internal import Dispatch
internal import Foundation
internal import HubCore
internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import TestSupport
internal import Testing

@testable import HubTransport

@Suite("ReadRound", .live)
struct ReadRoundTests {
    @Test("data that arrived while the event loops were stalled is delivered first", arguments: [1, 2])
    func readsFirst(threads: Int) async throws {
        let (near, far) = (MultiThreadedEventLoopGroup(numberOfThreads: threads), MultiThreadedEventLoopGroup.singleton)
        let a = try await TestNode.start("a") { $0.eventLoops = near }
        let b = try await TestNode.start("b") { $0.eventLoops = far }
        b.switchboard.add(seed: a.address)
        _ = try await a.connection(to: "b")
        let connection = try await b.connection(to: "a")

        // The loops of `a` stand still while `b` sends.
        let hold = DispatchSemaphore(value: 0)
        let held = DispatchGroup()
        for loop in near.makeIterator() {
            held.enter()
            loop.execute {
                held.leave()
                hold.wait()
            }
        }
        await withCheckedContinuation { done in held.notify(queue: .global()) { done.resume() } }
        let payloads = (1...50).map { [UInt8](repeating: $0, count: 100) }
        for (stream, payload) in payloads.enumerated() { connection.send(stream: UInt64(stream + 1), payload) }
        // Written is not enough: TCP holds small writes back until the first ten are acknowledged.
        try await eventually("everything has arrived") { hasUnread(payloads[49], onPort: Int(a.address.port)) }
        let seen = Mutex<Int?>(nil)
        ReadRound.after(on: near) { seen.withLock { $0 = a.recorder.now.frameCount } }
        for _ in 0..<threads { hold.signal() }
        try await eventually("the round ends") { seen.withLock { $0 } != nil }
        #expect(seen.withLock { $0 } == 50)
        await a.stop()
        await b.stop()
        try await near.shutdownGracefully()
    }

    /// Whether a connection to a port of this process has received these bytes, which stay unread.
    private func hasUnread(_ bytes: [UInt8], onPort port: Int) -> Bool {
        let descriptors = (try? FileManager.default.contentsOfDirectory(atPath: "/dev/fd")) ?? []
        return descriptors.compactMap { CInt($0) }.contains { descriptor in
            var address = sockaddr_in()
            var length = socklen_t(MemoryLayout<sockaddr_in>.size)
            let status = withUnsafeMutablePointer(to: &address) {
                $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(descriptor, $0, &length) }
            }
            guard status == 0, UInt16(bigEndian: address.sin_port) == port else { return false }
            var unread = [UInt8](repeating: 0, count: 16_384)
            let count = recv(descriptor, &unread, unread.count, CInt(MSG_PEEK) | CInt(MSG_DONTWAIT))
            return unread.prefix(max(0, count)).contains(bytes)
        }
    }

    @Test("repeated rounds finish even when there is nothing to read")
    func nothing() async throws {
        for _ in 0..<20 {
            let ended = Mutex(false)
            ReadRound.after { ended.withLock { $0 = true } }
            try await eventually("the round ends") { ended.withLock { $0 } }
        }
    }
}
