// SPDX-License-Identifier: Apache-2.0

extension HubStore {
    /// Tests a custom store against each rule of ``HubStore``:
    ///
    /// ```swift
    /// @Test func store() async throws { try await MyStore(pool).check() }
    /// ```
    ///
    /// The check uses a random hub name, so it is safe on a store that holds other records. It leaves a few hundred
    /// small records behind, and briefly stores a 60 MiB value.
    ///
    /// - Throws: ``BrokenStoreRule`` for the first rule that the store breaks.
    public func check() async throws { try await check(largestValueBytes: 60 << 20) }

    package func check(largestValueBytes: Int) async throws {
        let check = StoreCheck(of: self, largestValueBytes: largestValueBytes)
        for rule in StoreCheck.rules {
            let fault: String?
            do {
                fault = try await rule.fault(check)
            } catch {
                fault = "it threw \(error)"
            }
            if let fault { throw BrokenStoreRule(rule: rule.text, fault: fault) }
        }
    }
}

/// A violation found by ``HubStore/check()``.
public struct BrokenStoreRule: Error, Hashable, Sendable, CustomStringConvertible {
    /// The required behavior.
    public let rule: String
    /// The observed behavior.
    public let fault: String

    public var description: String { "the store breaks the rule \"\(rule)\": \(fault)" }
}
