// SPDX-License-Identifier: Apache-2.0

public import Foundation
internal import HubCore

/// Makes the calls of a closure take effect once for each key, however often and on whichever node it runs.
///
/// ```swift
/// try await withIdempotencyKey(request.id) { try await auction.bid(100) }
/// ```
///
/// A process that has seen the key answers as it did the first time, and runs nothing. So a call whose outcome is
/// unknown is repeated until its deadline. A key covers one call to each process, and does not apply to the read-only
/// methods in ``Handover/reads``. See <doc:ExactlyOnce>.
///
/// A repeat counts as having other arguments if their ``Growing`` type has gained a property meanwhile, or if the
/// default of such a property varies, as `UUID()` does. A gateway's commands are not affected.
///
/// - Parameters:
///   - key: from 1 to 255 bytes, without control characters.
///   - isolation: the caller's actor, on which the closure runs.
///   - body: makes the calls.
/// - Throws: the closure's error, or ``HubError/Code/invalidName`` for an invalid key. A call throws
///   ``HubError/Code/keyReused`` if the process has seen the key with another method or other arguments, and
///   ``HubError/Code/overloaded`` if it remembers 100,000 keys without a `born` time.
public func withIdempotencyKey<T>(
    _ key: String, isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> T
) async throws -> T {
    try await withIdempotencyKey(key, KeyTerms(), isolation: isolation, body)
}

/// Like ``withIdempotencyKey(_:isolation:_:)``, but refuses a retry that is so late that the process may have forgotten
/// its key. A process takes any number of such keys.
///
/// - Parameters:
///   - key: from 1 to 255 bytes, without control characters.
///   - born: when the first attempt was made, by a server's clock. Every retry must give the same time.
///   - isolation: the caller's actor, on which the closure runs.
///   - body: makes the calls.
/// - Throws: as the form without `born`. A call throws ``HubError/Code/expired``, and runs nothing, if the process does
///   not know the key and may have forgotten it. It throws ``HubError/Code/invalidConfiguration`` if `born` is more
///   than five minutes ahead.
public func withIdempotencyKey<T>(
    _ key: String, born: Date, isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> T
) async throws -> T {
    try await withIdempotencyKey(key, born: born, request: nil, isolation: isolation, body)
}

/// Like the public form, but a repeat of the same request gets the first answer even if its call has other arguments,
/// as when another release has decoded the request.
package func withIdempotencyKey<T>(
    _ key: String, born: Date, request: Data?, isolation: isolated (any Actor)? = #isolation,
    _ body: () async throws -> T
) async throws -> T {
    var terms = KeyTerms(born: born.asBirth)
    terms.request = request?.withUnsafeBytes { XXHash64.hash($0) | 1 } ?? 0
    return try await withIdempotencyKey(key, terms, isolation: isolation, body)
}

/// Like the form that takes a `Date`, with a time of ``ProcessContext/clock``.
public func withIdempotencyKey<T>(
    _ key: String, born: HubClock.Instant, isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> T
) async throws -> T {
    try await withIdempotencyKey(
        key, KeyTerms(born: max(1, born.since1970.wholeNanoseconds)), isolation: isolation, body)
}

/// Like the public form, with keys that are scoped to one owner.
///
/// - Parameter owner: a client whose keys no other client shares.
package func withIdempotencyKey<T>(
    _ key: String, owner: String?, born: Date?, isolation: isolated (any Actor)? = #isolation,
    _ body: () async throws -> T
) async throws -> T {
    try await withIdempotencyKey(
        key, KeyTerms(owner: owner.map { XXHash64.hash($0) | 1 } ?? 0, born: born?.asBirth ?? 0), isolation: isolation,
        body)
}

/// Like the public form, but a call that throws does not use the key up.
func withIdempotencyKey<T>(
    repeatingAfterError key: String, isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> T
) async throws -> T {
    var terms = KeyTerms()
    terms.repeatsAfterError = true
    return try await withIdempotencyKey(key, terms, isolation: isolation, body)
}

private func withIdempotencyKey<T>(
    _ key: String, _ terms: KeyTerms, isolation: isolated (any Actor)?, _ body: () async throws -> T
) async throws -> T {
    try IdempotencyKey(key).validate()
    var frame = CallFrame.current
    frame.purpose = CallPurpose(.key(key, terms))
    return try await CallFrame.$current.withValue(frame, operation: body, isolation: isolation)
}

extension Date {
    /// Nanoseconds since 1970, clamped to what a key's time of birth can be.
    fileprivate var asBirth: WallTime {
        max(1, WallTime(exactly: (timeIntervalSince1970 * 1e9).rounded()) ?? (self < Date() ? 1 : .max))
    }
}

private struct IdempotencyKey: TextName {
    static let noun = "idempotency key"
    let rawValue: String
}
