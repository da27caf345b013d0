// SPDX-License-Identifier: Apache-2.0

/// The sends of a hub that were given up, oldest first. It is the state of a clerk.
package struct DeadLetters: Codable, Sendable {
    package struct Letter: Codable, Sendable {
        package let id: String
        /// An encoded ``RecordChange/send(_:)``.
        package let send: [UInt8]
        package let time: WallTime
        package fileprivate(set) var isReported: Bool
        /// Rises with each letter.
        package fileprivate(set) var number = 0

        package init(_ id: SendID, _ send: [UInt8], at time: WallTime, isReported: Bool) {
            (self.id, self.send, self.time, self.isReported) = (id.text, send, time, isReported)
        }

        /// Whether a retry may count twice: the send may have run, or a hook may have refunded it.
        package func needsForce(_ outcome: Outcome?) -> Bool { isReported || outcome != .notExecuted }
    }

    package enum Change: Codable, Sendable {
        case added([Letter])
        case removed(String)
    }

    package private(set) var letters: [Letter] = []
    private var lastNumber = 0

    package init() {}

    /// - Returns: how many of the oldest had to make room.
    @discardableResult
    package mutating func apply(_ change: Change) -> Int {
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
        var (dropped, bytes) = (0, letters.reduce(0) { $0 + $1.send.count })
        while letters.count - dropped > Limits.deadLetters || bytes > Limits.deadLetterBytes {
            (dropped, bytes) = (dropped + 1, bytes - letters[dropped].send.count)
        }
        letters.removeFirst(dropped)
        return dropped
    }

    /// After a fork, the other side may have retried any letter, so each needs force.
    package func merged(with other: DeadLetters) -> DeadLetters {
        var all = self
        all.apply(.added(other.letters))
        for index in all.letters.indices { all.letters[index].isReported = true }
        return all
    }

    /// As many as fit into a reply.
    package func page(after number: Int, limit: Int) -> [Letter] {
        var (page, bytes) = ([Letter](), 0)
        for letter in letters where letter.number > number {
            bytes += letter.send.count + 128
            guard page.count < limit, page.isEmpty || bytes <= Limits.parcelBytes else { break }
            page.append(letter)
        }
        return page
    }
}
