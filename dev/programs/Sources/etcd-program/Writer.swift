// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import ProcessHub
internal import Synchronization

/// Writes into the store whenever it is called.
distributed actor Writer: HubProcess {
    struct Written: Codable, Sendable {
        var number: Int
        var epoch: Epoch
    }

    private static let slot = Mutex(Store(folder: "/nowhere"))
    static var store: Store {
        get { slot.withLock { $0 } }
        set { slot.withLock { $0 = newValue } }
    }
    static var errors: [any (Error & Codable & Sendable).Type] { [Store.Fenced.self] }

    private var last: Written?

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func write(after seen: Epoch?) async throws -> Written {
        let written = try await Self.write(context.id.child, under: context.epoch, after: seen, last)
        last = written
        return written
    }

    distributed func nothing() {}

    /// - Parameters:
    ///   - seen: the epoch that the caller found in the store before the call.
    ///   - last: what this instance wrote before.
    static func write(_ child: ChildID, under epoch: Epoch, after seen: Epoch?, _ last: Written?) async throws
        -> Written
    {
        if let seen, seen > epoch { store.note("wrong", "\(child): \(epoch) took a call after \(seen) had written") }
        // So that a node that is stopped has calls under way.
        try await Task.sleep(for: .milliseconds(30))
        let number = try store.write("\(child)", under: epoch, after: last?.number ?? 0)
        if last?.epoch != epoch, !store.isFirst(under: epoch, of: "\(child)") {
            store.note("wrong", "\(child): two instances wrote under \(epoch)")
        }
        return Written(number: number, epoch: epoch)
    }
}

/// A writer that replies with its own count, which moves with it and is saved to etcd before each reply.
distributed actor CountingWriter: Handover {
    static var saving: CopyPace { .synchronous }
    static var errors: [any (Error & Codable & Sendable).Type] { Writer.errors }

    private var last: Writer.Written?
    private var count = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) {
        EtcdProgram.log("\(context.id.child) gets count \(received) under \(context.epoch): \(context.activation)")
        count = received
    }

    distributed func write(after seen: Epoch?) async throws -> Writer.Written {
        let epoch = context.epoch
        last = try await Writer.write(context.id.child, under: epoch, after: seen, last)
        count += 1
        return Writer.Written(number: count, epoch: epoch)
    }
}

extension Hub {
    static let writers =
        (0..<48).map { Child(Writer.self, id: "w-\($0)") } + (0..<12).map { Child(CountingWriter.self, id: "c-\($0)") }

    /// Calls one of ``writers``.
    func write(to child: ChildID) async throws -> Writer.Written {
        let seen = Writer.store.epoch(of: "\(child)")
        return try await withCallDeadline(.seconds(2)) {
            if child.rawValue.hasPrefix("w") { return try await process(child, as: Writer.self).write(after: seen) }
            return try await process(child, as: CountingWriter.self).write(after: seen)
        }
    }
}
