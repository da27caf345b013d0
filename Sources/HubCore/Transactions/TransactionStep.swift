// SPDX-License-Identifier: Apache-2.0

/// The call that takes a transaction to its next entity. A transaction passes through its entities in the order of
/// their ids. Each runs its *part*, and adds its *row*, the state to commit. `Participant.swift` explains the protocol.
package struct TransactionStep: Equatable, Sendable {
    package struct Part: Equatable, Sendable {
        package let child: ChildID
        package let kind: ProcessKind
        /// The specification that starts the entity, if needed. It travels along because the calling node may not know
        /// the kind.
        package let start: Child?
        package var calls: [SavedCall]

        package init(_ child: ChildID, kind: ProcessKind, start: Child?, calls: [SavedCall]) {
            self.child = child
            self.kind = kind
            self.start = start
            self.calls = calls
        }
    }

    /// No method of a kind can have this name.
    package static let method: MethodName = "(transaction)"

    /// Sorted by id, so that no two transactions wait for each other. The first is that of the step's receiver. A
    /// lead's step has only the lead's part, until its method has named the others.
    package internal(set) var parts: [Part]
    package var rows: [TransactionRow] = []
    /// How long before the caller's deadline the attempt began.
    package var time = Duration.zero
    /// An earlier attempt has failed.
    package var isRepeat = false
    /// How many attempts have failed.
    package var failures = 0
    /// Whether the transaction's first entity is a *lead*, which comes before the others whatever its id is.
    package var isLed = false
    /// When the transaction began, on its caller's clock. It names the transaction across its attempts, and decides
    /// which of two goes first at a lead. A wrong clock makes that unfair, and not unsafe.
    package var born: WallTime = 0

    /// - Parameter parts: at least one, each for another entity.
    package init(_ parts: [Part]) { self.parts = parts.sorted { $0.child < $1.child } }

    package var isForLead: Bool { isLed && rows.isEmpty }

    /// The end of the error's text if rows are too large.
    static let sizeAdvice = ": make large entities Journaled, or use a send"

    /// - Throws: ``HubError/Code/tooLarge`` unless it fits into a call.
    package func checkSize() throws(HubError) {
        var bytes = rows.reduce(0) { $0 + $1.byteCount }
        for part in parts {
            bytes += part.start?.arguments.count ?? 0
            for call in part.calls { bytes += call.method.rawValue.utf8.count + call.arguments.count + 4 }
        }
        guard bytes > Limits.transactionBytes else { return }
        let why = "the states and arguments of a transaction have \(bytes) bytes, more than \(Limits.transactionBytes)"
        throw HubError(.tooLarge, why + (rows.isEmpty ? ": pass less" : Self.sizeAdvice), outcome: .notExecuted)
    }
}

// A step's reply is empty if the transaction has committed. Only a lead replies with more: a tag, and then the result
// of its method. Any other reply is a method's error, which is a CBOR map, and so never begins with that tag.
extension TransactionStep {
    private static let resultTag: UInt8 = 1

    /// The reply that this step gets, and that its row keeps, if the transaction commits.
    ///
    /// - Throws: ``HubError/Code/tooLarge`` if a key could not keep it, so that a repeat would not get it.
    package func reply(returning result: [UInt8]) throws(HubError) -> StoredReply {
        guard isForLead else { return .empty }
        guard result.count < Limits.keptReplyBytes else {
            let why = "\(parts[0].child): the result of a transaction has \(result.count) bytes"
            throw HubError(.tooLarge, why + ", and must have under \(Limits.keptReplyBytes)", outcome: .notExecuted)
        }
        return StoredReply(bytes: [Self.resultTag] + result, isFailure: false)
    }

    /// The result in a reply, which is empty without a lead; `nil` if a method has thrown.
    package static func result(in reply: [UInt8]) -> [UInt8]? {
        reply.isEmpty || reply[0] == resultTag ? Array(reply.dropFirst()) : nil
    }
}

/// An entity's state as the store has it if the transaction commits.
package struct TransactionRow: Equatable, Sendable {
    package let child: ChildID
    package let version: [UInt8]
    package let value: [UInt8]
    package var fields: FieldRow?
    /// When the entity must be woken: the time of the ``TimerIndexEntry`` that is committed with the row.
    package var due: UInt64?
    package var history: [HistoryRecord] = []
    /// The size of the entity's whole state. It counts even if `value` has only a difference, so that the size of a
    /// transaction does not depend on how busy its entities are.
    package var ownBytes = 0

    package init(_ child: ChildID, version: [UInt8], value: [UInt8]) {
        self.child = child
        self.version = version
        self.value = value
    }

    var byteCount: Int {
        let own = history.reduce(max(value.count, ownBytes)) { $0 + $1.name.rawValue.utf8.count + $1.value.count }
        guard let fields else { return own }
        return own + fields.layout.count + fields.entries.count + fields.json.count
    }
}
