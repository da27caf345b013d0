// SPDX-License-Identifier: Apache-2.0

import HubCore
import Logging
import Synchronization
import Testing

@testable import ProcessHub

@Suite("FailureLog")
struct FailureLogTests {
    private final class Book: Sendable {
        let lines = Mutex<[String]>([])
        let timers = Mutex<[@Sendable () -> Void]>([])

        /// Fires the timers, and returns what was logged since the last time.
        func later() -> [String] {
            for timer in timers.withLock({ exchange(&$0, with: []) }) { timer() }
            return lines.withLock { exchange(&$0, with: []) }
        }
    }

    private struct Handler: LogHandler {
        let book: Book
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.info

        func log(event: LogEvent) {
            let facts = ["error", "processes", "times"].compactMap { event.metadata?[$0]?.description }
            book.lines.withLock { $0.append(facts.joined(separator: " ")) }
        }

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }
    }

    @Test("each cause is logged at once, and then summed up with true counts until it ceases")
    func summing() {
        let book = Book()
        let log = FailureLog(Logger(label: "book") { _ in Handler(book: book) }) { _, timer in
            book.timers.withLock { $0.append(timer) }
        }
        func fail(_ number: Int, _ cause: String) {
            let id = ProcessID(hub: "h", child: ChildID("p\(number)"))
            log.note("failed", of: id, "Station", cause: cause, ["error": "\(cause)"])
        }
        for number in 0..<6_600 { fail(number % 660, "Refused") }
        fail(1, "Garbled")
        #expect(book.later() == ["Refused", "Garbled", "Refused 660 6600"])
        fail(2, "Refused")
        #expect(book.later() == ["Refused 1 1"])
        #expect(book.later() == [] && book.timers.withLock { $0.isEmpty })
        for number in 0..<100 { fail(number, "cause \(number)") }
        #expect(book.later().count == Limits.failureLog.causes + 2)
    }
}
