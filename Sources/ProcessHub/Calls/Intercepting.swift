// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubStores
internal import Synchronization

// Runs a hub's interceptors (`CallInterceptor`) around calls: on the caller's side around the whole call, and on the
// process's side around the method. The `invoke` functions also time each method and count its errors. A node without
// interceptors pays only one atomic load on each side.
//
// `discard` destroys the method's result if the call fails after the method has returned. A kind that `watchesTurns`
// needs `supervise` around its methods, as for an entity's rollback.
extension CallDriver {
    func makeEnvironment(
        _ dependencies: Dependencies, _ interceptors: [any CallInterceptor], store: (any HubStore)?
    ) -> HubEnvironment {
        let all = (testHooks?.interceptors ?? []) + interceptors
        if !all.isEmpty { server.hasInterceptors.store(true, ordering: .relaxed) }
        return HubEnvironment(dependencies: dependencies, interceptors: all, store: store)
    }

    // MARK: The caller's side

    /// Like `call`, inside the interceptors that the process's hub has on this node.
    func callIntercepted(
        _ id: ProcessID, _ method: MethodPlan, _ arguments: Arguments, _ result: ResultPlace
    ) async throws -> [UInt8]? {
        let frame = CallFrame.current
        // A call that is only recorded, for a timer, a send or a transaction, is not intercepted.
        if frame.purpose?.keepsCall(to: id) == true {
            return try await call(id, method, arguments, result, isIntercepted: true)
        }
        let intercepted = InterceptedCall(
            side: .caller, id: ProcessID(hub: id.hub, child: id.child), node: name, isCast: frame.castTarget?.id == id,
            plan: method, limit: frame.limit ?? Clock.elapsed().advanced(by: callDeadline))
        let interceptors = home?.environment(of: id.hub)?.interceptors ?? testHooks?.interceptors ?? []
        var bytes: [UInt8]?
        // The caller's idempotency key must not apply to the calls that the interceptors make.
        try await CallFrame.with(purpose: nil) {
            try await InterceptorChain(interceptors: interceptors, call: intercepted).run {
                do {
                    try await CallFrame.with(purpose: frame.purpose) {
                        bytes = try await call(id, method, arguments, result, isIntercepted: true)
                    }
                } catch is CastSent {}
            } discard: {
                if bytes == nil, !intercepted.isCast { ResultForms.form(of: result.type)?.destroy(result.address) }
            }
        }
        if intercepted.isCast { throw CastSent() }
        return bytes
    }

}

extension CallServer {
    // MARK: The process's side

    @inline(__always)
    func invoke(
        _ method: MethodPlan, on instance: Instance, _ arguments: Arguments, into result: ResultPlace
    ) async throws {
        let timing = beginTiming(method, of: instance)
        defer { end(timing, in: method, of: instance) }
        do {
            guard intercepts || instance.kind.watchesTurns else {
                return try await method.call(on: instance.actor, arguments, into: result)
            }
            try await invokeSurrounded(method, on: instance, arguments, into: result)
        } catch {
            count(error, in: method, of: instance)
            throw error
        }
    }

    /// Runs the method of a call or a cast from the wire.
    ///
    /// - Returns: its encoded result.
    @inline(__always)
    func invoke(_ call: WireCall) async throws -> [UInt8] {
        let timing = beginTiming(call.method, of: call.instance)
        defer { end(timing, in: call.method, of: call.instance) }
        do {
            if intercepts || call.instance.kind.watchesTurns { return try await invokeSurrounded(call) }
            return try await call.method.call(on: call.instance.actor, bytes: call.arguments, codec: codec)
        } catch {
            count(error, in: call.method, of: call.instance)
            throw error
        }
    }

    func invoke(_ cast: LocalCast, on instance: Instance) async throws {
        let timing = beginTiming(cast.method, of: instance)
        defer { end(timing, in: cast.method, of: instance) }
        do {
            guard intercepts || instance.kind.watchesTurns else {
                return try await cast.method.callForNobody(on: instance.actor, cast.arguments.value)
            }
            try await surround(cast.method, of: instance, isCast: true) {
                try await cast.method.callForNobody(on: instance.actor, cast.arguments.value)
            }
        } catch {
            count(error, in: cast.method, of: instance)
            throw error
        }
    }

    func invoke(_ method: MethodPlan, on instance: Instance, bytes: [UInt8]) async throws {
        if method.name == SavedTimer.expiryMethod { return expire(entity: instance) }
        let timing = beginTiming(method, of: instance)
        defer { end(timing, in: method, of: instance) }
        do {
            try await supervise(method, of: instance, isCall: false) {
                try await chain(around: method, of: instance, isCast: false).run {
                    OnceCall.current?.hasRun.store(true, ordering: .relaxed)
                    _ = try await method.call(on: instance.actor, bytes: bytes, codec: codec)
                }
            }
        } catch {
            count(error, in: method, of: instance)
            throw error
        }
    }

    @inline(never)
    private func invokeSurrounded(
        _ method: MethodPlan, on instance: Instance, _ arguments: Arguments, into result: ResultPlace
    ) async throws {
        try await surround(method, of: instance, isCast: false) {
            try await method.call(on: instance.actor, arguments, into: result)
        } discard: {
            ResultForms.form(of: result.type)?.destroy(result.address)
        }
    }

    @inline(never)
    private func invokeSurrounded(_ call: WireCall) async throws -> [UInt8] {
        // A step carries a transaction's work for this entity, and is not a method of the user's.
        if call.method.isStep {
            if let host = call.instance.owner.transactions { return try await host.takePart(in: call) }
            throw CallRefused(error: HubError(withoutTransactions: call.instance.owner.visibleHub, on: name))
        }
        var bytes: [UInt8] = []
        try await surround(call.method, of: call.instance, isCast: !call.wantsAnswer) {
            OnceCall.current?.hasRun.store(true, ordering: .relaxed)
            bytes = try await call.method.call(on: call.instance.actor, bytes: call.arguments, codec: codec)
        }
        return bytes
    }

    /// Runs `body` inside the interceptors, and both inside `supervise`.
    @inline(__always)
    private func surround(
        _ method: MethodPlan, of instance: Instance, isCast: Bool, _ body: () async throws -> Void,
        discard: () -> Void = {}
    ) async throws {
        guard intercepts else { return try await supervise(method, of: instance, body, discard: discard) }
        try await supervise(method, of: instance) {
            try await chain(around: method, of: instance, isCast: isCast).run(body, discard: discard)
        } discard: {
            discard()
        }
    }

    func chain(around method: MethodPlan, of instance: Instance, isCast: Bool) -> InterceptorChain {
        let call = InterceptedCall(
            side: .process, id: ProcessID(hub: instance.owner.visibleHub, child: instance.child), node: name,
            isCast: isCast, plan: method, limit: CallFrame.current.limit)
        return InterceptorChain(
            interceptors: instance.info.environment?.interceptors ?? [], call: call, errors: instance.kind.errors)
    }
}

extension CallFrame {
    fileprivate static func with(purpose: CallPurpose?, _ body: () async throws -> Void) async rethrows {
        var frame = current
        guard frame.purpose !== purpose else { return try await body() }
        frame.purpose = purpose
        try await $current.withValue(frame, operation: body)
    }
}

extension CallServer {
    /// Counts a turn, and starts timing it if it is sampled. Pass the result to `end(_:in:of:)`.
    @inline(__always)
    func beginTiming(_ method: MethodPlan, of instance: Instance) -> Observatory.Timing? {
        let weight = method.meter.count()
        return weight == 0 ? nil : observatory.begin(instance, weight: weight)
    }

    @inline(__always)
    func end(_ timing: Observatory.Timing?, in method: MethodPlan, of instance: Instance) {
        if let timing { observatory.end(timing, on: method.meter, of: instance) }
    }

    @inline(never)
    private func count(_ error: any Error, in method: MethodPlan, of instance: Instance) {
        method.meter.countError(isDeclared: instance.kind.errors.contains(error))
    }
}
