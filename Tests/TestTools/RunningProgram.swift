// SPDX-License-Identifier: Apache-2.0

public import Foundation
internal import Subprocess
internal import Synchronization

#if canImport(System)
    internal import System
#else
    internal import SystemPackage
#endif

/// A program in an operating-system process of its own. It is killed when this object is released.
///
/// Tests do not use Foundation's `Process`: its waits block threads of the pool, and on Swift 6.3 it can crash a program
/// that has more than about 1,300 open files (swift-corelibs-foundation, pull request 5472).
public final class RunningProgram: Sendable {
    /// Where a program's standard output and standard error go.
    public enum Printing: Sendable {
        /// Both to ``RunningProgram/output``.
        case together
        /// To ``RunningProgram/output`` and ``RunningProgram/errors``.
        case apart
        /// Both to the end of a file, which stays.
        case log(URL)
        /// Both to this program's standard error.
        case here
    }

    /// How a program ended.
    public struct End: Sendable {
        /// The exit code, or the number of the signal.
        public let status: Int32
        public let isSignaled: Bool
    }

    /// A program that was expected to succeed did not.
    public struct Failure: Error, CustomStringConvertible {
        public let description: String
    }

    private final class State: Sendable {
        let end = Mutex<End?>(nil)
        /// Set a moment before `end`, by who has waited for the process without the pool.
        let isGone = Atomic(false)
    }

    public let pid: Int32
    private let command: [String]
    private let state: State
    private let files: Files
    private let input: FileHandle?

    /// Returns once the process exists.
    ///
    /// - Parameters:
    ///   - command: a path or a name to find in `PATH`, followed by the arguments.
    ///   - environment: added to this program's.
    ///   - printing: where its output goes.
    ///   - takesInput: whether its standard input stays open for ``write(_:)``. Otherwise it is empty.
    public init(
        _ command: [String], environment: [String: String] = [:], printing: Printing = .together,
        takesInput: Bool = false
    ) async throws {
        let (state, files) = (State(), Files(printing))
        let (source, input) = try Self.openInput(isPipe: takesInput)
        defer { try? source.close() }
        let added = environment.map { (Subprocess.Environment.Key(stringLiteral: $0.key), Optional($0.value)) }
        let configuration = Subprocess.Configuration(
            executable: command[0].contains("/") ? .path(FilePath(command[0])) : .name(command[0]),
            arguments: Arguments(Array(command.dropFirst())),
            environment: .inherit.updating(Dictionary(uniqueKeysWithValues: added)))
        pid = try await Self.spawn(configuration, reading: source, files, state)
        (self.command, self.state, self.files, self.input) = (command, state, files, input)
    }

    deinit { send(SIGKILL) }

    /// Runs a program to its end.
    public static func run(
        _ command: [String], environment: [String: String] = [:]
    ) async throws -> (status: Int32, output: String) {
        let program = try await RunningProgram(command, environment: environment)
        return (try await program.end().status, program.output)
    }

    /// Runs a program that must succeed, and returns what it prints, without the last line break.
    @discardableResult
    public static func output(of command: [String]) async throws -> String {
        let (status, output) = try await run(command)
        guard status == 0 else { throw Failure(description: "\(command[0]) ended with \(status): \(output)") }
        return output.trimmingCharacters(in: .newlines)
    }

    public var isRunning: Bool { !state.isGone.load(ordering: .relaxed) && state.end.withLock { $0 == nil } }
    public var output: String { files.text(of: files.temporary.first) }
    public var errors: String { files.text(of: files.temporary.last) }

    public func write(_ bytes: some DataProtocol) throws {
        guard let input, isRunning else { throw Failure(description: "\(command[0]) takes no input: \(errors)") }
        try input.write(contentsOf: bytes)
    }

    /// Does nothing if the program has ended.
    public func send(_ signal: Int32) { if isRunning { kill(pid, signal) } }

    /// Waits until the program has ended.
    @discardableResult
    public func end() async throws -> End {
        var end = End(status: 0, isSignaled: false)
        try await eventually("the end of \(command): \(errors)") {
            guard let known = state.end.withLock({ $0 }) else { return false }
            end = known
            return true
        }
        return end
    }

    /// Sends a signal that ends the program at once, and blocks the thread until it has. For `defer` and `deinit`.
    public func destroy(with signal: Int32 = SIGKILL) {
        guard isRunning else { return }
        kill(pid, signal)
        var info = siginfo_t()
        // Leaves the status for Subprocess to collect.
        while waitid(P_PID, id_t(pid), &info, WEXITED | WNOWAIT) != 0, errno == EINTR {}
        state.isGone.store(true, ordering: .relaxed)
    }

    private static func openInput(isPipe: Bool) throws -> (source: FileDescriptor, input: FileHandle?) {
        guard isPipe else { return (try FileDescriptor.open("/dev/null", .readOnly), nil) }
        let pipe = try FileDescriptor.pipe()
        return (pipe.readEnd, FileHandle(fileDescriptor: pipe.writeEnd.rawValue, closeOnDealloc: true))
    }

    private static func spawn(
        _ configuration: Subprocess.Configuration, reading input: FileDescriptor, _ files: Files, _ state: State
    ) async throws -> Int32 {
        let (output, errors) = try files.open()
        defer { for file in [output, errors] { try? file.close() } }
        return try await withCheckedThrowingContinuation { continuation in
            // Subprocess runs a program for the length of one call. This task makes that call, and ends with the process.
            Task.detached {
                var waiting = Optional(continuation)
                do {
                    let result = try await Subprocess.run(
                        configuration, input: .fileDescriptor(input, closeAfterSpawningProcess: false),
                        output: .fileDescriptor(output, closeAfterSpawningProcess: false),
                        error: .fileDescriptor(errors, closeAfterSpawningProcess: false)
                    ) { execution -> Void in waiting.take()?.resume(returning: execution.processIdentifier.value) }
                    state.end.withLock { $0 = End(result.terminationStatus) }
                } catch {
                    waiting?.resume(throwing: error)
                }
            }
        }
    }
}

extension RunningProgram.End {
    fileprivate init(_ status: TerminationStatus) {
        switch status {
        case .exited(let code): self.init(status: code, isSignaled: false)
        case .signaled(let signal): self.init(status: signal, isSignaled: true)
        }
    }
}

/// The files that a program prints to. Unlike a pipe, a file never makes it wait for a reader.
private final class Files: Sendable {
    let temporary: [URL]
    private let log: URL?

    init(_ printing: RunningProgram.Printing) {
        func file() -> URL { FileManager.default.temporaryDirectory.appending(path: UUID().uuidString) }
        switch printing {
        case .together: (temporary, log) = ([file()], nil)
        case .apart: (temporary, log) = ([file(), file()], nil)
        case .log(let file): (temporary, log) = ([], file)
        case .here: (temporary, log) = ([], nil)
        }
    }

    deinit { for file in temporary { try? FileManager.default.removeItem(at: file) } }

    func open() throws -> (output: FileDescriptor, errors: FileDescriptor) {
        func open(_ file: URL?) throws -> FileDescriptor {
            guard let file else { return try FileDescriptor.standardError.duplicate() }
            return try FileDescriptor.open(
                FilePath(file.path), .writeOnly, options: [.create, .append], permissions: .ownerReadWrite)
        }
        return (try open(log ?? temporary.first), try open(log ?? temporary.last))
    }

    func text(of file: URL?) -> String {
        String(decoding: file.flatMap { try? Data(contentsOf: $0) } ?? Data(), as: UTF8.self)
    }
}
