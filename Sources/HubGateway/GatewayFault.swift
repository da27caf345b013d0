// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import HubClient
internal import HubHTTP
internal import Hummingbird
internal import NIOCore
internal import ProcessHub

/// A gateway's error response: an HTTP status, a code, whether the call ran, and whether to retry. It reveals neither
/// the underlying error's message nor its type to the client.
struct GatewayFault: Error {
    var status: HTTPResponse.Status
    var wire: Wire.Fault
    /// The error that the command declares as its refusal, which the client does receive.
    var value: (any Error & Encodable)?
    /// The underlying error, only for the log.
    var cause: (any Error)?
    var mistake: Mistake?
    var closesConnection = false

    /// What is wrong with a request. The client is told the name and the property, and the log also why.
    struct Mistake {
        let why: String
        var name: String?
        var property: String?
    }

    init(_ status: HTTPResponse.Status, _ code: String, _ outcome: Wire.Outcome = .notExecuted, retry: Bool = false) {
        self.status = status
        wire = Wire.Fault(code, outcome, retry: retry)
    }

    static let bad = Self(.badRequest, "badRequest")
    static let unauthorized = Self(.unauthorized, "unauthorized")
    static let forbidden = Self(.forbidden, "forbidden")
    /// Retryable, because a deploy in progress may be adding the name. A call is told if that is not so.
    static let unknownName = Self(.badRequest, "unknownMethod", retry: true)
        .with(Mistake(why: "nothing with this name is exposed on this route"))
    static let tooMany = Self(.tooManyRequests, "tooManyRequests", retry: true)
    static let tooManyLists = tooMany.with(Mistake(why: "the user follows more lists than `listsPerUser` allows"))
    static let largeListInput = Self(.contentTooLarge, "tooLarge")
        .with(Mistake(why: "the list's input is larger than `listInputBytes` allows"))
    static let behind = Self(.serviceUnavailable, Wire.behind)
        .with(Mistake(why: "a stream is behind: it waits for `bytesPerSecond`, `allow`, a value or its client"))
    static let overloaded = Self(.serviceUnavailable, "overloaded", retry: true)
    static let thrown = Self(.unprocessableContent, "thrown", .executed)

    static func outOfFiles(_ limit: Int) -> Self {
        var fault = overloaded
        fault.closesConnection = true
        fault.cause = HubError(
            .overloaded, "no room for a stream: raise the limit of \(limit) open files", outcome: .notExecuted)
        return fault
    }

    /// How the metrics count this fault. A declared refusal, a missing right and a client's mistake are not server
    /// errors.
    var result: EndpointMeter.Result {
        cause != nil || status.kind == .serverError ? .error : status == .badRequest ? .malformed : .refused
    }

    /// What operators are told of a malformed request or an unknown name; `nil` for any other fault.
    var badRequest: String? {
        guard result == .malformed else { return nil }
        if wire.code == Self.unknownName.wire.code { return "the name is not exposed" }
        return mistake?.property.map { "the property \($0) is missing or wrong" } ?? "the request is malformed"
    }

    private func with(_ mistake: Mistake) -> Self {
        var fault = self
        fault.mistake = mistake
        return fault
    }

    /// A request whose property is missing, or has a value that is not allowed.
    static func wrong(_ property: String, needs: String) -> Self {
        bad.with(Mistake(why: "it needs \(needs)", property: property))
    }

    /// Returns a key or a name that the client has chosen, if it is a valid one.
    static func word(_ text: String?, in property: String) throws(Self) -> String {
        if let text, text.isWord(atMost: GatewayLimits.keyBytes) { return text }
        throw wrong(property, needs: "1 to \(GatewayLimits.keyBytes) ASCII characters without spaces")
    }

    /// Returns the result of `decode`. If that fails, throws this fault, naming the property that is wrong.
    func unless<Value>(_ decode: () throws -> Value) throws(Self) -> Value {
        do {
            return try decode()
        } catch let error as DecodingError {
            throw with(Mistake(why: error.words, property: error.property?.capped(bytes: Limits.shownBytes)))
        } catch {
            throw with(Mistake(why: "\(error)"))
        }
    }

    /// Maps an error from before the call, such as from `authenticate` or `allow`. The command has not run, even if
    /// that code made a call of its own whose outcome is unknown.
    init(preparing error: any Error) {
        switch error {
        case let fault as Self: self = fault
        case let error as any HTTPResponseError where error.status.kind == .clientError:
            // 401 and 429 are passed on, and any other client error becomes 403.
            self = [.unauthorized, .tooMany].first { $0.status == error.status } ?? .forbidden
        case let error as HubError where error.code == .invalidName || error.code == .wrongKind: self.init(error)
        case let error as HubError where error.code == .overloaded: self = .overloaded
        default:
            self.init(.internalServerError, "internalFault", retry: true)
            cause = error
        }
    }

    /// Maps an error from the closure that calls the process.
    init(calling error: any Error) {
        switch error {
        case let fault as Self:
            self = fault
            return
        case let error as HubError:
            self.init(error)
            // No `cause`, so nothing is logged here: the host logs an overload or a process's failures once.
            if [.overloaded, .backingOff, .gaveUp].contains(error.code), error.outcome == .notExecuted { return }
        case is RemoteError: self = .thrown
        case is CancellationError: self.init(.serviceUnavailable, "cancelled", .unknown, retry: true)
        default: self.init(.internalServerError, "internalFault", .unknown)
        }
        cause = error
    }

    /// Maps a hub's error to a status, to what the client may assume about the call, and to whether it should retry.
    private init(_ error: HubError) {
        // Do not reveal that a process of another kind has this id.
        var code = error.code == .wrongKind ? .unknownProcess : error.code
        // A start that ran out of time may succeed later, unlike one whose initializer threw.
        if code == .startFailed, let cause = error.cause as? HubError { code = cause.code }
        self.init(code.status, "\(code)")
        switch (code, error.outcome) {
        case (_, .executed), (.keyReused, _): wire.outcome = .executed
        case (.expired, _), (.trapped, .unknown), (.unsavableState, .unknown): wire.outcome = .unknown
        case (_, .unknown): wire.outcome = .unknown; wire.retry = true
        case (.quarantined, _), (.gaveUp, _): break
        case (.unknownMethod, _), (.unknownKind, _), (.stale, _), (.processStopped, _): wire.retry = true
        case (.rolledBack, _), (.deadlock, _): wire.retry = true
        default: wire.retry = status.kind == .serverError
        }
    }

    /// Cached, because an overloaded node sends this response very often.
    private static let overloadedJSON = overloaded.json

    var json: Data {
        var fields: [String: any Encodable] = ["code": wire.code, "outcome": wire.outcome, "retry": wire.retry]
        fields["name"] = mistake?.name
        fields["property"] = mistake?.property
        let plain = (try? JSONObject(["error": JSONObject(fields)]).encoded()) ?? Data()
        fields["value"] = value
        return value == nil ? plain : (try? JSONObject(["error": JSONObject(fields)]).encoded()) ?? plain
    }

    var response: Response {
        var response = Response(status, json: wire == Self.overloaded.wire ? Self.overloadedJSON : json)
        if status == .tooManyRequests || wire.code == Self.overloaded.wire.code { response.headers[.retryAfter] = "1" }
        if status == .unauthorized { response.headers[.wwwAuthenticate] = "Bearer" }
        guard closesConnection else { return response }
        response.headers[.connection] = "close"
        // The server ignores that header, but closes the connection after an error.
        response.body = ResponseBody(contentLength: response.body.contentLength) { [body = response.body] writer in
            try await body.write(writer)
            throw CancellationError()
        }
        return response
    }
}

extension Wire {
    /// Decodes a client's input, filling in the defaults of `Growing` types for missing properties. The decoder has no
    /// actor system, so an input cannot name a process.
    static func input<Input: Decodable>(_: Input.Type, at key: String = "input", in json: Data) throws(GatewayFault)
        -> Input
    {
        try GatewayFault(.badRequest, "undecodableArguments").unless {
            try decode(Grown<Input>.self, at: key, in: json).value
        }
    }
}

struct JSONObject: Encodable {
    private let fields: [String: any Encodable]

    init(_ fields: [String: any Encodable]) { self.fields = fields }

    func encode(to encoder: any Encoder) throws {
        var object = encoder.container(keyedBy: Wire.Key.self)
        for (name, value) in fields { try object.encode(value, forKey: Wire.Key(stringValue: name)) }
    }

    /// One line, since JSON escapes the line breaks in texts.
    func encoded() throws(HubError) -> Data {
        guard let json = try? Wire.encode(answer: self) else {
            throw HubError(.unencodableResult, "the value has no JSON form", outcome: .executed)
        }
        return try Self.limited(json)
    }

    /// The body of a successful response. It is concatenated by hand, because encoding the outer object takes
    /// Foundation longer than most results do.
    static func answer(with result: some Encodable) throws(HubError) -> Data {
        // A value that encodes nothing has a JSON form only inside another.
        guard let json = try? Wire.encode(answer: result) else {
            return try JSONObject(["outcome": Wire.Outcome.executed, "result": result]).encoded()
        }
        var answer = Array(#"{"outcome":"executed","result":"#.utf8)
        json.withUnsafeBytes { answer += $0 }
        answer.append(UInt8(ascii: "}"))
        return try limited(Data(answer))
    }

    private static func limited(_ json: Data) throws(HubError) -> Data {
        guard json.count <= ClientLimits.answerBytes else {
            throw HubError(.tooLarge, "the JSON has \(json.count) bytes", outcome: .executed)
        }
        return json
    }
}

extension Response {
    init(_ status: HTTPResponse.Status = .ok, type: String, body: ResponseBody) {
        self.init(status: status, headers: Self.headers(type: type), body: body)
    }

    init(_ status: HTTPResponse.Status = .ok, json: Data) {
        let body = json.withUnsafeBytes { ByteBuffer(bytes: $0) }
        self.init(status: status, headers: Self.jsonHeaders, body: ResponseBody(byteBuffer: body))
    }

    private static let jsonHeaders = headers(type: "application/json")

    private static func headers(type: String) -> HTTPFields {
        [
            .contentType: "\(type); charset=utf-8", .cacheControl: "no-store, no-transform",
            .xContentTypeOptions: "nosniff",
        ]
    }
}
