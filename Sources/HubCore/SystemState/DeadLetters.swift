// SPDX-License-Identifier: Apache-2.0

/// A hub's dead letters, oldest first. Operators can retry or discard them. This is the state of the internal process
/// `DeadLetterBox`.
package struct DeadLetters: Codable, Sendable {
    package struct Letter: Codable, Sendable {
        package let id: String
        /// An encoded ``SystemStateChange/send(_:)``.
        package fileprivate(set) var send: [UInt8]
        package let time: WallTime
        /// Whether the application may already have reacted to the failure, as in its hook for failed sends.
        package fileprivate(set) var isReported: Bool
        /// Rises with each letter.
        package fileprivate(set) var number = 0

        package init(_ id: SendID, _ send: [UInt8], at time: WallTime, isReported: Bool) {
            self.id = id.text
            self.send = send
            self.time = time
            self.isReported = isReported
        }

        /// Whether a retry needs an operator's `force`, because it may count twice: the send may have run, or the
        /// application may have compensated for it.
        package func needsForce(_ outcome: Outcome?) -> Bool { isReported || outcome != .notExecuted }
    }

    package enum Change: Codable, Sendable {
        case added([Letter])
        case removed(String)
    }

    package private(set) var letters: [Letter] = []
    private var lastNumber = 0

    package init() {}

    /// Whether these letters fit. None is ever dropped to make room.
    package func hasRoom(for new: [Letter]) -> Bool {
        let unknown = Set(new.map(\.id)).subtracting(letters.lazy.map(\.id))
        let all = letters + new.filter { unknown.contains($0.id) }
        return unknown.isEmpty || letters.isEmpty
            || (all.count <= Limits.deadLetters && all.reduce(0) { $0 + $1.send.count } <= Limits.deadLetterBytes)
    }

    package mutating func apply(_ change: Change) {
        switch change {
        case .removed(let id): letters.removeAll { $0.id == id }
        case .added(let new):
            var unknown = Set(new.map(\.id)).subtracting(letters.lazy.map(\.id))
            for var letter in new where unknown.remove(letter.id) != nil {
                lastNumber += 1
                letter.number = lastNumber
                letters.append(letter)
            }
        }
    }

    /// Replaces the sends for which `erased` returns bytes. No ``Change`` does this, because earlier releases could not
    /// read it: the state must be saved anew.
    package mutating func erase(with erased: (Letter) -> [UInt8]?) {
        for (index, letter) in letters.enumerated() {
            // Marked as reported, so that a program or release that does not know about erasure needs force to retry
            // it.
            if let send = erased(letter) { letters[index].send = send; letters[index].isReported = true }
        }
        // Forces a save. An unchanged state is not saved, and the last save may include cached replies that show the
        // letters.
        lastNumber += 1
    }

    /// Merges the letters of two histories, as after a partition. The other side may have retried any letter, so each
    /// needs force from now on. If both have a letter, the shorter form stays, because its data may have been erased.
    package func merged(with other: DeadLetters) -> DeadLetters {
        var all = self
        all.apply(.added(other.letters))
        let theirs = Dictionary(other.letters.map { ($0.id, $0.send) }) { first, _ in first }
        for (index, letter) in all.letters.enumerated() {
            all.letters[index].isReported = true
            if let send = theirs[letter.id], send.count < letter.send.count { all.letters[index].send = send }
        }
        return all
    }

    package func page(after number: Int, limit: Int) -> [Letter] {
        var page = [Letter]()
        var bytes = 0
        for letter in letters where letter.number > number {
            bytes += letter.send.count + 128
            guard page.count < limit, page.isEmpty || bytes <= Limits.handoffBytes else { break }
            page.append(letter)
        }
        return page
    }
}
