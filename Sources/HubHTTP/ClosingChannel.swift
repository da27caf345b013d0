// SPDX-License-Identifier: Apache-2.0

package import HummingbirdCore
package import Logging
package import NIOCore
internal import Synchronization

/// Closes a connection that a server has accepted as it shuts down, and will never serve.
///
/// The server only drops such a connection, and NIO traps if an open `NIOAsyncChannel` is released.
package struct ClosingChannel<Base: ServerChildChannel>: ServerChildChannel {
    package final class Value: ServerChildChannelValue {
        fileprivate let accepted: Base.Value
        fileprivate let isServed = Atomic(false)

        fileprivate init(_ accepted: Base.Value) { self.accepted = accepted }

        package var channel: any Channel { accepted.channel }

        deinit {
            if isServed.load(ordering: .relaxed) { return }
            accepted.channel.closeFuture.whenComplete { [accepted] _ in withExtendedLifetime(accepted) {} }
            accepted.channel.close(promise: nil)
        }
    }

    private let base: Base

    package init(_ base: Base) { self.base = base }

    package func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Value> {
        base.setup(channel: channel, logger: logger).map { Value($0) }
    }

    package func handle(value: Value, logger: Logger) async {
        value.isServed.store(true, ordering: .relaxed)
        await base.handle(value: value.accepted, logger: logger)
    }
}
