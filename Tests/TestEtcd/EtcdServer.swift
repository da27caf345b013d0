// SPDX-License-Identifier: Apache-2.0

public import Foundation
internal import Synchronization
internal import TestTools

/// An etcd of a test's own: on free ports of 127.0.0.1, with its data in a temporary folder, gone with this object.
public final class EtcdServer: Sendable {
    /// Where the program lies, if it is installed.
    public static let program = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":")
        .map { URL(filePath: "\($0)/etcd") }.first { FileManager.default.isExecutableFile(atPath: $0.path) }
    public static var isInstalled: Bool { program != nil }
    /// Whether tests that are about something else have etcd grant ownership too: see dev/nodes/etcd.sh.
    public static let isForAllClusters = ProcessInfo.processInfo.environment["TESTS_ON_ETCD"] == "1"

    public struct Fault: Error, CustomStringConvertible {
        public let description: String
    }

    public let endpoints: [String]
    public let secureEndpoints: [String]
    private let launcher: @Sendable (Int) -> [String]
    private let peers: [String]
    private let folder: URL
    private let members: Mutex<[RunningProgram]>

    /// Returns once all members serve.
    ///
    /// - Parameters:
    ///   - fast: an etcd that finds its leader within a tenth of a second, and may lose what it has in a power cut.
    ///   - quotaBytes: how much it may keep; 2 GiB by default.
    ///   - flags: more for its command line. With `--cert-file` it also serves ``secureEndpoints``.
    ///   - launcher: the command that a member is run by, if any.
    public init(
        members count: Int = 1, fast: Bool = true, quotaBytes: Int? = nil, flags: [String] = [],
        launcher: @escaping @Sendable (_ member: Int) -> [String] = { _ in [] }
    ) async throws {
        let ports = try Self.freePorts(3 * count)
        let isSecure = flags.contains { $0.hasPrefix("--cert-file") }
        self.launcher = launcher
        secureEndpoints = isSecure ? ports.suffix(count).map { "https://127.0.0.1:\($0)" } : []
        endpoints = ports.prefix(count).map { "http://127.0.0.1:\($0)" }
        peers = ports.dropFirst(count).prefix(count).map { "http://127.0.0.1:\($0)" }
        folder = FileManager.default.temporaryDirectory.appending(path: "etcd-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        members = Mutex([])
        options =
            (fast ? ["--heartbeat-interval=20", "--election-timeout=200", "--unsafe-no-fsync"] : [])
            + (quotaBytes.map { ["--quota-backend-bytes=\($0)"] } ?? []) + flags
        for member in 0..<count { try await start(member) }
        for endpoint in endpoints { try await Self.untilServing(endpoint, log) }
    }

    deinit { end() }

    /// Ends all members and deletes their data, for who leaves the program without letting go of this object.
    public func end() {
        for member in members.withLock({ $0 }) { member.destroy() }
        try? FileManager.default.removeItem(at: folder)
    }

    private let options: [String]
    private var log: URL { folder.appending(path: "log") }

    /// Starts a member, or starts it again with the data it has.
    public func start(_ member: Int) async throws {
        let clients = ([endpoints[member]] + secureEndpoints.dropFirst(member).prefix(1)).joined(separator: ",")
        let cluster = peers.enumerated().map { "m\($0.offset)=\($0.element)" }.joined(separator: ",")
        let command =
            launcher(member) + [
                "etcd", "--name=m\(member)", "--data-dir=\(folder.appending(path: "m\(member)").path)",
                "--listen-client-urls=\(clients)", "--advertise-client-urls=\(endpoints[member])",
                "--listen-peer-urls=\(peers[member])", "--initial-advertise-peer-urls=\(peers[member])",
                "--initial-cluster=\(cluster)", "--log-level=error", "--logger=zap",
            ] + options
        let process = try await RunningProgram(command, printing: .log(log))
        members.withLock { members in
            if member < members.count { members[member] = process } else { members.append(process) }
        }
    }

    /// Sends a member a signal: SIGKILL, SIGSTOP or SIGCONT.
    public func send(_ signal: Int32, to member: Int) {
        let process = members.withLock { $0[member] }
        if signal == SIGKILL { process.destroy() } else { process.send(signal) }
    }

    /// On which a member listens: for clients, and for the others.
    public func ports(of member: Int) -> [Int] { [endpoints[member], peers[member]].map { Int(Self.port(of: $0)) } }

    /// Asks a member as its operator would; the answer is empty if there is none.
    @discardableResult
    public func post(_ path: String, _ json: String = "{}", to member: Int = 0) -> [String: Any] {
        let request = "POST /v3/\(path) HTTP/1.0\r\nContent-Length: \(json.utf8.count)\r\n\r\n\(json)"
        let body = Self.answer(to: request, at: Self.port(of: endpoints[member])).drop { $0 != "{" }
        return (try? JSONSerialization.jsonObject(with: Data(body.utf8))) as? [String: Any] ?? [:]
    }

    /// The member that says that it leads.
    public var leader: Int? {
        endpoints.indices.first { member in
            let status = post("maintenance/status", to: member)
            guard let leader = status["leader"] as? String else { return false }
            return leader == (status["header"] as? [String: Any])?["member_id"] as? String
        }
    }

    /// Ends all leases.
    public func revokeLeases() {
        for lease in post("lease/leases")["leases"] as? [[String: String]] ?? [] {
            post("lease/revoke", #"{"ID": "\#(lease["ID"] ?? "")"}"#)
        }
    }

    private static func port(of endpoint: String) -> UInt16 {
        endpoint.split(separator: ":").last.flatMap { UInt16($0) } ?? 0
    }

    private static func untilServing(_ endpoint: String, _ log: URL) async throws {
        try await eventually("etcd serves: \((try? String(contentsOf: log, encoding: .utf8)) ?? "")") {
            answer(to: "GET /health HTTP/1.0\r\n\r\n", at: port(of: endpoint)).contains("true")
        }
    }

    /// What a member says, if anything.
    private static func answer(to text: String, at port: UInt16) -> String {
        let descriptor = newSocket()
        defer { close(descriptor) }
        var limit = timeval(tv_sec: 5, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        let isConnected = withAddress(port) { connect(descriptor, $0, $1) == 0 }
        let request = Array(text.utf8)
        guard isConnected, write(descriptor, request, request.count) == request.count else { return "" }
        var (answer, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 1_024))
        while case let count = read(descriptor, &buffer, buffer.count), count > 0 { answer += buffer.prefix(count) }
        return String(decoding: answer, as: UTF8.self)
    }

    private static func newSocket() -> Int32 {
        #if canImport(Glibc)
            socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        #else
            socket(AF_INET, SOCK_STREAM, 0)
        #endif
    }

    private static func withAddress<Result>(
        _ port: UInt16, _ body: (UnsafeMutablePointer<sockaddr>, socklen_t) -> Result
    ) -> Result {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        address.sin_port = port.bigEndian
        return withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                body($0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
    }

    /// Below the ephemeral range, so that the system never gives one of these ports to another test.
    private static let portRange: Range<UInt16> = 10_000..<16_000
    private static let lastPort = Mutex(UInt16.random(in: portRange))

    /// Ports that nobody listened on a moment ago. Each call returns other ones.
    public static func freePorts(_ count: Int) throws -> [UInt16] {
        try lastPort.withLock { port in
            var ports: [UInt16] = []
            for _ in portRange {
                if ports.count == count { return ports }
                port = portRange.contains(port + 1) ? port + 1 : portRange.lowerBound
                let socket = newSocket()
                defer { close(socket) }
                // A program that another test starts now may inherit the socket. It must not keep the port.
                var yes: CInt = 1
                setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, socklen_t(MemoryLayout<CInt>.size))
                if withAddress(port, { bind(socket, $0, $1) == 0 }) { ports.append(port) }
            }
            throw Fault(description: "there is no free port")
        }
    }
}
