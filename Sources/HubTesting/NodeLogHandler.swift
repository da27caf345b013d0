// SPDX-License-Identifier: Apache-2.0

internal import Logging

/// Silences a node once it has crashed or ended. What it would report then is only how the test stops it.
struct NodeLogHandler: LogHandler {
    var base: any LogHandler
    let access: NodeAccess

    func log(event: LogEvent) { if !access.hasEnded { base.log(event: event) } }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { base[metadataKey: key] }
        set { base[metadataKey: key] = newValue }
    }

    var metadata: Logger.Metadata {
        get { base.metadata }
        set { base.metadata = newValue }
    }

    var metadataProvider: Logger.MetadataProvider? {
        get { base.metadataProvider }
        set { base.metadataProvider = newValue }
    }

    var logLevel: Logger.Level {
        get { base.logLevel }
        set { base.logLevel = newValue }
    }
}
