// SPDX-License-Identifier: Apache-2.0

public import Foundation
internal import Synchronization
internal import TestEtcd
internal import TestTools

/// A PostgreSQL of a test's own: on a free port of 127.0.0.1, with its data in a temporary folder, gone with this object.
public final class PostgresServer: Sendable {
    /// The folder of its programs, if it is installed. `POSTGRES_BIN` chooses another.
    public static let programs: String? = {
        if let chosen = ProcessInfo.processInfo.environment["POSTGRES_BIN"] { return chosen }
        let debian = (try? FileManager.default.contentsOfDirectory(atPath: "/usr/lib/postgresql")) ?? []
        return folder(of: "initdb", also: debian.sorted().reversed().map { "/usr/lib/postgresql/\($0)/bin" })
    }()
    public static var isInstalled: Bool { programs != nil }
    public static let pooler = folder(of: "pgbouncer", also: ["/usr/sbin"]).map { "\($0)/pgbouncer" }

    public struct Fault: Error, CustomStringConvertible {
        public let description: String
    }

    /// The password of every role. The role `hub` owns the server.
    public static let password = "open-sesame"
    public let port: Int
    public let folder: URL
    private let options: [String]
    private let server = Mutex<RunningProgram?>(nil)
    private let poolers = Mutex<[RunningProgram]>([])
    /// The server's processes that were sent SIGSTOP.
    private let stopped = Mutex<[Int32]>([])

    /// Returns once the server accepts connections.
    ///
    /// - Parameters:
    ///   - fast: a server that may lose what it has in a power cut.
    ///   - tls: the files of its certificate and key.
    public init(fast: Bool = true, tls: (certificate: URL, key: URL)? = nil) async throws {
        port = Int(try EtcdServer.freePorts(1)[0])
        folder = URL(filePath: "/tmp/postgres-\(UUID().uuidString)")
        options = Self.options(port: port, (fast ? ["fsync=off"] : []) + (tls == nil ? [] : ["ssl=on"]))
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try give(folder)
        try write(Self.password, to: "password")
        try await run(
            "initdb", "-D", "data", "-U", "hub", "-A", "scram-sha-256", "--pwfile=password", "-N", "--no-locale")
        if let tls {
            try write(String(contentsOf: tls.certificate, encoding: .utf8), to: "data/server.crt")
            try write(String(contentsOf: tls.key, encoding: .utf8), to: "data/server.key")
        }
        try await start()
    }

    /// A base backup of another server. Once it is started, it is a standby of that one.
    public init(copying primary: PostgresServer) async throws {
        port = Int(try EtcdServer.freePorts(1)[0])
        folder = URL(filePath: "/tmp/postgres-\(UUID().uuidString)")
        options = Self.options(port: port, ["fsync=off"])
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try give(folder)
        try await run(
            "pg_basebackup", "-d", primary.address(), "-D", "data", "-R", "-c", "fast", "-N", "-C", "-S", "s\(port)")
    }

    /// Starts a base backup, and returns once it has replayed the log up to a time and accepts writes.
    public func recover(to time: String) async throws {
        let file = "data/postgresql.auto.conf"
        let settings = try String(contentsOf: folder.appending(path: file), encoding: .utf8)
        try write(settings + "recovery_target_time = '\(time)'\nrecovery_target_action = promote\n", to: file)
        try await start()
        try await eventually("the end of the recovery: \(logText)") {
            try await execute("select pg_is_in_recovery()") == "f"
        }
    }

    /// Makes a running standby a primary. A query that waited for that could be cancelled by the replay.
    public func promote() async throws { try await run("pg_ctl", "promote", "-D", "data", "-w", "-t", "600") }

    deinit { end() }

    public func address(of database: String = "postgres", user: String = "hub", port: Int? = nil) -> String {
        "postgresql://\(user):\(Self.password)@127.0.0.1:\(port ?? self.port)/\(database)"
    }

    /// Ends the server and deletes its data, for who leaves the program without letting go of this object.
    public func end() {
        for pooler in poolers.withLock({ $0 }) { pooler.destroy() }
        for pid in stopped.withLock({ $0 }) { kill(pid, SIGCONT) }
        stopped.withLock { $0 = [] }
        // The immediate shutdown, which frees the shared memory.
        server.withLock { $0 }?.destroy(with: SIGQUIT)
        try? FileManager.default.removeItem(at: folder)
    }

    /// Starts the server, or starts it again with the data it has.
    public func start() async throws {
        try await untilServing(on: port) {
            // It refuses to start while processes of a killed server remain.
            guard server.withLock({ $0?.isRunning != true }) else { return }
            let process = try await launch([program("postgres"), "-D", "data"] + options)
            server.withLock { $0 = process }
        }
    }

    /// Sends all of the server's processes a signal: SIGKILL, SIGSTOP or SIGCONT.
    public func send(_ signal: Int32) async {
        guard let process = server.withLock({ $0 }), process.isRunning else { return }
        // So that it starts no more.
        process.send(SIGSTOP)
        let children = (try? await RunningProgram.output(of: ["pgrep", "-P", "\(process.pid)"])) ?? ""
        let all = children.split(separator: "\n").compactMap { Int32($0) } + [process.pid]
        for pid in all { kill(pid, signal) }
        stopped.withLock { $0 = signal == SIGSTOP ? all : [] }
        if signal == SIGKILL { _ = try? await process.end() }
    }

    /// Starts a PgBouncer in transaction mode, with two connections to the server.
    ///
    /// - Returns: its port.
    public func startPooler() async throws -> Int {
        let own = Int(try EtcdServer.freePorts(1)[0])
        try write("\"hub\" \"\(Self.password)\"\n", to: "users")
        let settings = [
            "[databases]", "* = host=127.0.0.1 port=\(port)", "[pgbouncer]", "listen_addr = 127.0.0.1",
            "listen_port = \(own)", "unix_socket_dir =", "auth_type = scram-sha-256", "auth_file = users",
            "pool_mode = transaction", "default_pool_size = 2", "server_round_robin = 1",
            "server_reset_query_always = 1",
        ]
        try write(settings.joined(separator: "\n") + "\n", to: "pooler.ini")
        let process = try await launch([Self.pooler ?? "pgbouncer", "pooler.ini"])
        poolers.withLock { $0.append(process) }
        try await untilServing(on: own) {}
        return own
    }

    /// Runs SQL as an operator would.
    @discardableResult
    public func execute(_ sql: String, in database: String = "postgres") async throws -> String {
        try await RunningProgram.output(of: [program("psql"), "-XAtq", "-c", sql, address(of: database)])
    }

    /// Streams the log to a client that the server takes for a standby.
    public func attachStandby() async throws {
        let source = address() + "?application_name=standby"
        let process = try await launch([
            program("pg_receivewal"), "--no-loop", "--synchronous", "-D", ".", "-d", source,
        ])
        poolers.withLock { $0.append(process) }
    }

    public func program(_ name: String) -> String { "\(Self.programs ?? "")/\(name)" }
}

// MARK: - Its processes and files

extension PostgresServer {
    /// The server refuses to run as root.
    private static let user = getuid() == 0 ? "nobody" : nil

    private static func options(port: Int, _ more: [String]) -> [String] {
        let usual = [
            "listen_addresses=127.0.0.1", "port=\(port)", "unix_socket_directories=", "dynamic_shared_memory_type=mmap",
            // The tests that share a server run side by side, and each of their nodes has a pool.
            "max_connections=300",
        ]
        return (usual + more).flatMap { ["-c", $0] }
    }

    private static func folder(of program: String, also others: [String]) -> String? {
        let path = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").map(String.init)
        return (others + path).first { FileManager.default.isExecutableFile(atPath: "\($0)/\(program)") }
    }

    private var log: URL { folder.appending(path: "log") }
    private var logText: String { (try? String(contentsOf: log, encoding: .utf8)) ?? "" }

    private func write(_ text: String, to name: String) throws {
        try Data(text.utf8).write(to: folder.appending(path: name))
        chmod(folder.appending(path: name).path, 0o600)
        try give(folder.appending(path: name))
    }

    private func give(_ file: URL) throws {
        if let user = Self.user {
            try FileManager.default.setAttributes([.ownerAccountName: user], ofItemAtPath: file.path)
        }
    }

    private func launch(_ command: [String]) async throws -> RunningProgram {
        let change = Self.user.map { ["setpriv", "--reuid=\($0)", "--regid=65534", "--clear-groups"] } ?? []
        let inFolder = ["/bin/sh", "-c", #"cd "$0" && exec "$@""#, folder.path]
        return try await RunningProgram(inFolder + change + command, printing: .log(log))
    }

    private func status(of command: [String]) async throws -> Int32 { try await launch(command).end().status }

    private func run(_ name: String, _ arguments: String...) async throws {
        guard try await status(of: [program(name)] + arguments) == 0 else {
            throw Fault(description: "\(name): \(logText)")
        }
    }

    private func untilServing(on port: Int, _ launch: () async throws -> Void) async throws {
        let question = [program("pg_isready"), "-q", "-h", "127.0.0.1", "-p", "\(port)", "-U", "hub", "-d", "postgres"]
        try await eventually("PostgreSQL serves: \(logText)") {
            try await launch()
            return try await status(of: question) == 0
        }
    }
}
