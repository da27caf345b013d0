// SPDX-License-Identifier: Apache-2.0

#if canImport(Glibc)
    internal import Glibc
#elseif canImport(Musl)
    internal import Musl
#else
    internal import Darwin
#endif
internal import HubCore
internal import NIOCore

/// Keeps the other accounts of this machine away from a node without TLS, which has no other proof of who its peer is.
enum SocketOwner {
    static var ownAccount: UInt32 { geteuid() }

    /// Why the other end of a connection on loopback is not trusted; `nil` if it belongs to `account`, and on systems
    /// other than Linux, which do not tell.
    static func refusal(of channel: any Channel, isDialed: Bool, trusting account: UInt32) -> LinkLoss? {
        #if os(Linux)
            guard let peer = channel.remoteAddress, let own = channel.localAddress else { return .closedByPeer }
            let found = lookUp(peer, connectedTo: own)
            // A socket has no owner once it is closed, and before it is accepted. Then it is its listener's.
            let owner = found?.owner ?? (isDialed ? lookUp(peer, connectedTo: nil)?.owner : nil)
            return owner == account ? nil : owner == nil && found != nil ? .closedByPeer : .otherAccount(owner)
        #else
            return nil
        #endif
    }

    #if os(Linux)
        private struct Socket { let owner: UInt32? }

        /// Asks the kernel for one TCP socket, or without `remote` for a listener. It answers at once. `sock_diag(7)`
        /// has the layouts and the constants, which the C library's module lacks.
        private static func lookUp(_ local: SocketAddress, connectedTo remote: SocketAddress?) -> Socket? {
            let (netlink, datagramWithoutExec, sockDiag): (Int32, Int32, Int32) = (16, 2 | O_CLOEXEC, 4)
            let (byFamily, isRequest, listening): (UInt16, UInt16, UInt8) = (20, 1, 10)
            var request = ByteBuffer()
            request.writeMultipleIntegers(UInt32(72), byFamily, isRequest, UInt64(0), endianness: .host)
            request.writeMultipleIntegers(UInt8(local.protocol.rawValue), UInt8(IPPROTO_TCP), UInt16(0), UInt32.max)
            request.writeMultipleIntegers(UInt16(local.port ?? 0), UInt16(remote?.port ?? 0))
            for address in [local, remote] { request.writeBytes(bytes(of: address)) }
            // Any interface, and any cookie.
            request.writeMultipleIntegers(UInt32(0), UInt64.max)
            let kernel = socket(netlink, datagramWithoutExec, sockDiag)
            guard kernel >= 0 else { return nil }
            defer { close(kernel) }
            guard request.withUnsafeReadableBytes({ send(kernel, $0.baseAddress, $0.count, 0) }) > 0 else { return nil }
            var reply = [UInt8](repeating: 0, count: 1_024)
            guard recv(kernel, &reply, 1_024, Int32(MSG_DONTWAIT)) >= 88 else { return nil }
            return reply.withUnsafeBytes { reply in
                // For a connection that it does not know, the kernel answers with the listener of that port.
                guard reply.loadUnaligned(fromByteOffset: 4, as: UInt16.self) == byFamily,
                    (reply[17] == listening) == (remote == nil)
                else { return nil }
                let (user, inode) = reply.loadUnaligned(fromByteOffset: 80, as: (UInt32, UInt32).self)
                return Socket(owner: inode == 0 ? nil : user)
            }
        }

        /// The IP address within a `sockaddr`, as 16 bytes.
        private static func bytes(of address: SocketAddress?) -> [UInt8] {
            switch address {
            case .v4(let place)?:
                withUnsafeBytes(of: place.address) { Array($0[4..<8]) } + [UInt8](repeating: 0, count: 12)
            case .v6(let place)?: withUnsafeBytes(of: place.address) { Array($0[8..<24]) }
            default: Array(repeating: 0, count: 16)
            }
        }
    #endif
}
