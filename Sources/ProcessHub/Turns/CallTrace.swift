// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Instrumentation
internal import Tracing

/// A caller's context on the wire: its ``CallValues``, its origin, and the headers injected by the program's instrument.
struct CallTrace: Sendable {
    /// Alternating names and values; empty without a context.
    var bytes: [UInt8] = []

    /// How many sends and activities in a row have continued the current trace.
    private enum Hops: ServiceContextKey {
        typealias Value = Int
        static let header = CallOrigin.header + " hops"
    }

    /// The current task's context. Tracing never fails a call: if the headers do not fit, the longest are dropped.
    static var current: CallTrace {
        guard let context = ServiceContext.current else { return CallTrace() }
        var writer = ByteWriter()
        if let values = context[CallValues.Key.self] { writer.raw(CallTrace(values: values).bytes) }
        if let origin = context[CallOrigin.Key.self] {
            writer.text(CallOrigin.header)
            writer.text(origin.text)
        }
        if let hops = context[Hops.self] { write(hops: hops, into: &writer) }
        inject(context, into: &writer, upTo: Limits.traceBytes) { _ in true }
        return CallTrace(bytes: writer.bytes)
    }

    /// The headers that are saved with a send or an activity, so that it continues the current trace.
    ///
    /// Instruments also inject baggage and headers of their own, which may hold personal data or secrets. So a header is
    /// saved only if it identifies the trace.
    static var saved: CallTrace {
        guard var context = ServiceContext.current else { return CallTrace() }
        if context[Hops.self] ?? 0 >= Limits.traceHops {
            // A loop of sends or activities would never end its trace.
            let root = startSpan("process_hub continuation", context: .topLevel)
            root.addLink(SpanLink(context: context, attributes: [:]))
            root.end()
            context = root.context
        }
        var writer = ByteWriter()
        inject(context, into: &writer, upTo: Limits.savedTraceBytes, where: identifiesTrace)
        if writer.count > 0 { write(hops: (context[Hops.self] ?? 0) + 1, into: &writer) }
        return CallTrace(bytes: writer.bytes)
    }

    private static func write(hops: Int, into writer: inout ByteWriter) {
        writer.text(Hops.header)
        writer.text(String(hops))
    }

    /// Writes the instrument's headers, the shortest first, while the writer stays within `limit` bytes.
    private static func inject(
        _ context: ServiceContext, into writer: inout ByteWriter, upTo limit: Int, where isWanted: (String) -> Bool
    ) {
        var headers: [String: String] = [:]
        InstrumentationSystem.instrument.inject(context, into: &headers, using: Headers())
        for (name, value) in headers.sorted(by: { $0.value.utf8.count < $1.value.utf8.count }) where isWanted(name) {
            let before = writer.count
            writer.text(name)
            // The value's length takes up to two bytes.
            let kept = name == "tracestate" ? cut(traceState: value, toBytes: limit - writer.count - 2) : value
            if let kept { writer.text(kept) }
            if kept == nil || writer.count > limit { writer.truncate(to: before) }
        }
    }

    /// Drops whole entries as W3C's trace context asks: first those of over 128 bytes, and then from the end.
    private static func cut(traceState: String, toBytes room: Int) -> String? {
        if traceState.utf8.count <= room { return traceState }
        var kept = ""
        for entry in traceState.split(separator: ",") where entry.utf8.count <= 128 {
            let longer = kept.isEmpty ? String(entry) : "\(kept),\(entry)"
            if longer.utf8.count > room { break }
            kept = longer
        }
        return kept.isEmpty ? nil : kept
    }

    private var headers: [String: String] {
        var headers: [String: String] = [:]
        bytes.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            while let name = try? reader.text(), let value = try? reader.text() { headers[name] = value }
        }
        return headers
    }

    /// The extracted context for the call's turn.
    var context: ServiceContext? {
        if bytes.isEmpty { return nil }
        let headers = headers
        var context = ServiceContext.topLevel
        InstrumentationSystem.instrument.extract(headers, into: &context, using: Headers())
        context[CallOrigin.Key.self] = headers[CallOrigin.header].flatMap(CallOrigin.init(text:))
        context[Hops.self] = headers[Hops.header].flatMap { Int($0) }
        for (name, value) in headers where name.utf8.first == Self.valueMark {
            let own = String(decoding: name.utf8.dropFirst(), as: UTF8.self)
            context[CallValues.Key.self] = (context[CallValues.Key.self] ?? [:]).merging([own: value]) { $1 }
        }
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

extension CallTrace {
    /// The prefix that tells the name of a call value from that of a tracing header.
    private static let valueMark = UInt8(ascii: "=")

    init(values: [String: String]) {
        if values.isEmpty { return }
        var writer = ByteWriter()
        for (name, value) in values.sorted(by: { $0.key < $1.key }) {
            writer.prefixed([Self.valueMark] + name.utf8)
            writer.text(value)
        }
        bytes = writer.bytes
    }

    private static let answerHeader = CallOrigin.header + " answer"

    /// The origin for the *answer method*, which receives the result of a send or an activity. That method runs as a
    /// timer, which inherits this trace.
    var answerOrigin: CallOrigin? { headers[Self.answerHeader].flatMap(CallOrigin.init(text:)) }

    init(answerOrigin: CallOrigin?) {
        guard let answerOrigin else { return }
        var writer = ByteWriter()
        writer.text(Self.answerHeader)
        writer.text(answerOrigin.text)
        bytes = writer.bytes
    }
}
