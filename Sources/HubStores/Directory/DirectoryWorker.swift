// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Opens a `DirectoryStore`'s directory on first use, and runs its reads, writes and merges on dedicated threads. All
/// stores of this program with the same path share one worker.
final class DirectoryWorker: Sendable {
    private let path: String
    private let limits: RecordFiles.Limits
    let problems = ProblemList()

    /// Held while opening the directory. Only the threads below take this lock.
    private let opened = Mutex<(files: RecordFiles?, wasOpen: Bool)>((nil, false))
    let writer = FileThreads("store-writer")
    private let readers = FileThreads("store-reader", count: 2)
    private let merger = FileThreads("store-merger")

    private struct Request: Sendable {
        let changes: [RecordFiles.Change]
        let answer: CheckedContinuation<[Set<StoredRecord.Key>], any Error>
    }

    private let requests = Mutex<[Request]>([])
    /// Whether a merge (compaction) of the files is running, and when the next may begin after a failure.
    private let merging = Mutex((isUnderWay: false, notBefore: ContinuousClock.now))
    private static let mergeRetry: Duration = .seconds(5)

    private init(path: String, limits: RecordFiles.Limits) {
        self.path = path
        self.limits = limits
    }

    deinit {
        for threads in [writer, readers, merger] { threads.end() }
    }

    private struct Known {
        weak var worker: DirectoryWorker?
    }

    private static let all = Mutex<[String: Known]>([:])

    static func of(_ path: String, limits: RecordFiles.Limits) -> DirectoryWorker {
        all.withLock { all in
            if let known = all[path]?.worker { return known }
            let worker = DirectoryWorker(path: path, limits: limits)
            all = all.filter { $0.value.worker != nil }
            all[path] = Known(worker: worker)
            return worker
        }
    }

    /// Opens the directory if needed. A directory that vanished is not recreated, because its disk may come back.
    private func files() throws -> RecordFiles {
        try opened.withLock { opened in
            if let files = opened.files { return files }
            let files = try RecordFiles(path: path, isNew: !opened.wasOpen, limits: limits, problems: problems)
            opened = (files, true)
            return files
        }
    }

    /// Runs `body` on the open files, and starts a merge if one is due. If the directory has vanished, the next use
    /// reopens it.
    private func use<Value>(_ body: (RecordFiles) throws -> Value) throws -> Value {
        do {
            let files = try self.files()
            defer { mergeIfDue(files) }
            return try body(files)
        } catch let fault as VanishedFolder {
            opened.withLock { $0.files = nil }
            throw fault.cause
        }
    }

    // Writing. Requests that arrive during a flush share the next one.

    func write(_ changes: [RecordFiles.Change]) async throws -> [Set<StoredRecord.Key>] {
        try await withCheckedThrowingContinuation { answer in
            let isFirst = requests.withLock { requests in
                requests.append(Request(changes: changes, answer: answer))
                return requests.count == 1
            }
            if isFirst { writer.add { self.writeRequests() } }
        }
    }

    private func writeRequests() {
        let requests = self.requests.withLock { requests in
            defer { requests = [] }
            return requests
        }
        write(together: requests)
    }

    private func write(together requests: [Request]) {
        do {
            var refused = ArraySlice(try use { try $0.perform(requests.flatMap(\.changes)) })
            for request in requests {
                request.answer.resume(returning: Array(refused.prefix(request.changes.count)))
                refused.removeFirst(request.changes.count)
            }
        } catch {
            if requests.count == 1 { return requests[0].answer.resume(throwing: error) }
            // Retry each request alone: the disk may have room for all but one.
            for request in requests { write(together: [request]) }
        }
    }

    // Reading.

    func read<Value: Sendable>(_ body: @escaping @Sendable (RecordFiles) throws -> Value) async throws -> Value {
        try await readers.perform { try self.use(body) }
    }

    // Merging.

    private func mergeIfDue(_ files: RecordFiles) {
        guard files.isMergeDue else { return }
        let begins = merging.withLock { merging in
            guard !merging.isUnderWay, merging.notBefore <= .now else { return false }
            merging.isUnderWay = true
            return true
        }
        if begins { merger.add { self.merge(files) } }
    }

    private func merge(_ files: RecordFiles) {
        var notBefore = ContinuousClock.now
        do {
            while files.isMergeDue { try files.merge() }
        } catch {
            // The next write reports a vanished directory.
            if let error = error as? DirectoryStoreError { problems.add("files could not be merged, \(error)") }
            notBefore += Self.mergeRetry
        }
        merging.withLock { $0 = (false, notBefore) }
    }
}
