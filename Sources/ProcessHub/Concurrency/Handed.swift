// SPDX-License-Identifier: Apache-2.0

/// A value that one task hands over to another and does not touch again.
struct Handed<Value>: @unchecked Sendable {  // The sender never uses the argument or result again.
    let value: Value
    init(_ value: Value) { self.value = value }
}
