// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import Logging
internal import Synchronization

/// Explains a mix-up of the cluster port and the HTTP port once, however often it is tried again.
final class WrongPorts: Sendable {
    /// The addresses that are remembered. Any beyond them are not explained.
    private static let limit = 64
    private let explained = Mutex<Set<String>>([])

    /// - Returns: whether the event is such a mix-up, and needs no other report.
    func explain(_ event: TransportEvent, to logger: Logger) -> Bool {
        switch event {
        case .failed(let remote, .httpServer):
            let address = remote.dialed?.description ?? remote.address
            guard isNew(address) else { return true }
            logger.warning(
                """
                \(Escaped(address)) speaks HTTP, so it may be a node's admin port: a seed is the address that a node \
                listens on for other nodes
                """)
        case .failed(_, .httpClient):
            guard isNew("") else { return true }
            logger.warning("an HTTP client connected to the cluster port: the admin API has a port of its own")
        case .seedMissed(_, .httpServer?): break
        default: return false
        }
        return true
    }

    private func isNew(_ address: String) -> Bool {
        explained.withLock { $0.count < Self.limit && $0.insert(address).inserted }
    }
}
