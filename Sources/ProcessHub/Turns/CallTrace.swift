// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Instrumentation

/// A caller's tracing context as it travels: the headers that the program's instrument makes of it.
struct CallTrace: Sendable {
    /// Names and values in turn; empty without a context.
    var bytes: [UInt8] = []

    /// The context of this task. Tracing fails no call: where headers do not fit, the longest stay behind.
    static var current: CallTrace {
        guard let context = ServiceContext.current else { return CallTrace() }
        var headers: [String: String] = [:]
        InstrumentationSystem.instrument.inject(context, into: &headers, using: Headers())
        var writer = ByteWriter()
        for (name, value) in headers.sorted(by: { $0.value.utf8.count < $1.value.utf8.count }) {
            let before = writer.count
            writer.text(name)
            writer.text(value)
            if writer.count > Limits.traceBytes { writer.truncate(to: before) }
        }
        return CallTrace(bytes: writer.bytes)
    }

    /// What the turn of the call runs in.
    var context: ServiceContext? {
        if bytes.isEmpty { return nil }
        var headers: [String: String] = [:]
        bytes.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            while let name = try? reader.text(), let value = try? reader.text() { headers[name] = value }
        }
        var context = ServiceContext.topLevel
        InstrumentationSystem.instrument.extract(headers, into: &context, using: Headers())
        return context
    }

    /// Instruments are written for HTTP, whose header names ignore case.
    private struct Headers: Injector, Extractor {
        func inject(_ value: String, forKey key: String, into carrier: inout [String: String]) {
            carrier[key.lowercased()] = value
        }

        func extract(key: String, from carrier: [String: String]) -> String? { carrier[key.lowercased()] }
    }
}
