// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

// Starts the *declared* children, which are those in ``HubConfiguration/children``. Every member asks for them when its
// hub begins, and leaves alone those that exist already. If one exists with other arguments at the same revision, the
// node refuses to start.

extension HubRuntime {
    /// Starts the declared children, retrying until each is in the registry or has failed permanently.
    func ensureDeclared() {
        guard !declared.isEmpty else { return }
        var options = StartOptions(existing: .keep)
        options.isDeclared = true
        // The task ends with the hub, which fails its operations and ends the retry loop.
        Task.detached {
            var missing = self.declared
            defer { self.endDeclaring(self.declared.map(\.id)) }
            defer { self.state.withLock { $0.hasStartedDeclared = true } }
            // Check first, so that a release which is refused revises no other child.
            guard (try? await self.whenInformed()) != nil, (try? self.checkDeclared(warns: true)) != nil else { return }
            while !missing.isEmpty, !self.isOver {
                do throws(HubError) {
                    let start = self.start(missing, options) { [weak self] in
                        self?.endDeclaring($0.filter(Self.isFinal).map(\.child))
                    }
                    let retried = self.childrenToRetry(of: missing, after: try await start.outcome())
                    // Another node may have declared the child at the same time.
                    guard (try? self.checkDeclared()) != nil else { return }
                    self.endDeclaring(Set(missing.map(\.id)).subtracting(retried.map(\.id)))
                    missing = retried
                } catch {
                    if self.isOver { return }
                    guard error.code == .notStored || error.code == .deadlineExceeded else {
                        return self.logger.error(
                            "the declared children could not be started", metadata: ["why": "\(error)"])
                    }
                }
                if !missing.isEmpty { try? await Task.sleep(for: Limits.declaredRetry, clock: .continuous) }
            }
        }
    }

    /// Ends the node if a declaration would be ignored. Once its declared children have started, it stays.
    ///
    /// - Parameter warns: whether to log the declarations that give way to a user's arguments.
    func checkDeclared(warns: Bool = false) throws(HubError) {
        for child in state.withLock({ $0.hasStartedDeclared }) ? [] : declared {
            // Other bytes may be the same value, which only a node that has the kind can tell.
            guard let entry = desiredEntry(of: child.id), let running = entry.child(ignoring: child),
                kinds.contains(child.kind), withCurrentBytesIfEqual(child).arguments != running.arguments
            else { continue }
            let why =
                "hub \(id) declares \(child.id) with other arguments than it has at revision \(child.revision): "
                + "to change them, declare it with `revision: \(child.revision &+ 1)`"
            if !entry.mayOverrideDeclaration {
                calls.home?.refuseToRun(because: why)
            } else if warns {
                logger.warning("a declared child keeps its arguments", metadata: ["why": "\(why)"])
            }
        }
        if let refusal = calls.home?.refusalToRun { throw refusal }
    }

    private func desiredEntry(of child: ChildID) -> DesiredChild? {
        driver.inspect { machine -> DesiredChild? in
            guard let slot = machine.registry.peek(child) else { return nil }
            return machine.registry.desiredEntry(of: slot)
        }
    }

    /// Whether this node has yet to start a declared child. Calls and operations wait for it meanwhile.
    func isDeclaring(_ child: ChildID) -> Bool {
        !declared.isEmpty && declaring.withLock { $0.contains(child) } && !isOver
    }

    func untilDeclared(_ children: [ChildID], atMost time: Duration) async throws {
        // Time in which this task could not run does not count: the start could not run either.
        var left = time
        for child in children {
            while isDeclaring(child), calls.table.registryEntry(ProcessID(hub: id, child: child)) == nil, left > .zero {
                try await Task.sleep(for: Limits.declaredPollInterval)
                left -= Limits.declaredPollInterval
            }
        }
    }

    /// Marks these children's first starts as decided, and re-routes the calls that wait for them.
    private func endDeclaring(_ children: some Sequence<ChildID>) {
        for child in children where declaring.withLock({ $0.remove(child) != nil }) {
            calls.sender.changed(ProcessID(hub: id, child: child))
        }
    }

    private static func isFinal(_ answer: ChildAnswer) -> Bool {
        guard case .failed(let fault) = answer.outcome else { return true }
        return !HubError(fault, of: answer.child).code.isTransient
    }

    private func childrenToRetry(of children: [Child], after outcome: OperationOutcome) -> [Child] {
        zip(children, outcome.children).compactMap { child, decision in
            guard let error = decision.1.error(of: child.id) else { return nil }
            if error.code.isTransient { return child }
            if Self.harmlessErrors.contains(error.code) { return nil }
            logger.error(
                "a declared child could not be started",
                metadata: ["child": "\(Escaped(child.id.rawValue))", "why": "\(error)"])
            return nil
        }
    }

    /// Errors that are neither retried nor logged: the child was stopped explicitly, or a member with an older version
    /// of the library reports it as running.
    private static let harmlessErrors: Set<HubError.Code> = [.unknownProcess, .alreadyStarted]
}
