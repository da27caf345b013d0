// SPDX-License-Identifier: Apache-2.0

internal import Synchronization

extension Sequence where Element: Sendable {
    /// Transforms all elements at once, each in a child task. The results are in the order in which they came.
    package func concurrentMap<Output: Sendable>(_ transform: @escaping @Sendable (Element) async -> Output) async
        -> [Output]
    {
        await withTaskGroup(of: Output.self) { group in
            for element in self { group.addTask { await transform(element) } }
            return await group.reduce(into: []) { $0.append($1) }
        }
    }

    /// Like ``concurrentMap(_:)``, for work that may fail. A failure cancels none of the others.
    func concurrentResults<Output: Sendable>(_ work: @escaping @Sendable (Element) async throws -> Output) async
        -> [Result<Output, any Error>]
    {
        await concurrentMap { do { return .success(try await work($0)) } catch { return .failure(error) } }
    }
}

extension Array where Element: Sendable {
    /// Runs `work` for each element, at most `limit` at once, and returns the results in any order.
    package func results<Value: Sendable>(
        atOnce limit: Int, _ work: @escaping @Sendable (Element) async throws -> Value
    )
        async -> [(Element, Result<Value, any Error>)]
    {
        let next = SharedIndex()
        return await withTaskGroup(of: [(Element, Result<Value, any Error>)].self) { group in
            for _ in 0..<Swift.min(limit, count) {
                group.addTask {
                    var results: [(Element, Result<Value, any Error>)] = []
                    while case let index = next.value.add(1, ordering: .relaxed).oldValue, index < count {
                        do { results.append((self[index], .success(try await work(self[index])))) } catch {
                            results.append((self[index], .failure(error)))
                        }
                    }
                    return results
                }
            }
            return await group.reduce(into: []) { $0 += $1 }
        }
    }
}

private final class SharedIndex: Sendable {
    let value = Atomic(0)
}

/// Cancels `work` after a time, and waits for it to end.
///
/// - Returns: `nil` if the time has passed first.
package func limited<Output: Sendable>(to time: Duration, _ work: @escaping @Sendable () async throws -> Output)
    async throws -> Output?
{
    try await withThrowingTaskGroup(of: Output?.self) { group in
        group.addTask { try await work() }
        group.addTask {
            try await Task.sleep(for: time)
            return nil
        }
        defer { group.cancelAll() }
        return try await group.next() ?? nil
    }
}
