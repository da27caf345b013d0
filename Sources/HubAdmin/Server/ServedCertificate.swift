// SPDX-License-Identifier: Apache-2.0

internal import Logging
internal import NIOCore
internal import NIOPosix
internal import NIOSSL
internal import ProcessHub
internal import Synchronization

/// The certificate of the API. Its files are read anew once they change, for connections that are made from then on.
final class ServedCertificate: Sendable {
    private struct State {
        var watch: CertificateWatch
        var settings: TLSConfiguration
    }

    private let files: TLS
    private let log: Logger
    private let state: Mutex<State>

    /// - Throws: if the files are not usable.
    init(_ files: TLS, log: Logger) throws {
        self.files = files
        self.log = log
        // Changes count from before the files are read.
        let watch = CertificateWatch([files.certificateChain, files.privateKey])
        state = Mutex(State(watch: watch, settings: try Self.read(files)))
    }

    /// For a server, which asks at each new connection.
    var settings: TLSConfiguration {
        var settings = state.withLock { $0.settings }
        settings.sslContextCallback = { [self] _, promise in
            // Not on this thread: what OpenSSL finds wrong with a file, it would hold against the connection that is made here.
            let loop = promise.futureResult.eventLoop
            promise.completeWith(
                NIOSingletons.posixBlockingThreadPool.runIfActive(eventLoop: loop) { [self] in newest() })
        }
        return settings
    }

    private func newest() -> NIOSSLContextConfigurationOverride {
        let (settings, fault) = state.withLock { state -> (TLSConfiguration, (any Error)?) in
            guard state.watch.hasChanged() else { return (state.settings, nil) }
            do {
                state.settings = try Self.read(files)
                return (state.settings, nil)
            } catch {
                // Perhaps only one of the two is replaced yet: they are read again when the other one is.
                return (state.settings, error)
            }
        }
        if let fault {
            log.warning("the old certificate of the admin API stays", metadata: ["reason": "\(fault)"])
        }
        var newest = NIOSSLContextConfigurationOverride()
        newest.certificateChain = settings.certificateChain
        newest.privateKey = settings.privateKey
        return newest
    }

    private static func read(_ files: TLS) throws -> TLSConfiguration {
        var settings = TLSConfiguration.makeServerConfiguration(
            certificateChain: try NIOSSLCertificate.fromPEMFile(files.certificateChain).map { .certificate($0) },
            privateKey: .privateKey(try NIOSSLPrivateKey(file: files.privateKey, format: .pem)))
        settings.minimumTLSVersion = .tlsv12
        settings.shutdownTimeout = .seconds(AdminLimits.closingSeconds)
        // This refuses a key that does not fit.
        _ = try NIOSSLContext(configuration: settings)
        return settings
    }
}
