// SPDX-License-Identifier: Apache-2.0

/// A closure that can be kept in a `Mutex`.
///
/// A bare closure gains two wrapper thunks on every `withLock`, so it gets larger and slower with each use.
struct Callback<Input>: Sendable {
    let body: @Sendable (Input) -> Void

    init(_ body: @escaping @Sendable (Input) -> Void) { self.body = body }

    func callAsFunction(_ input: Input) { body(input) }
}
