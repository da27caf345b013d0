// SPDX-License-Identifier: Apache-2.0

import Distributed
import TestSupport
import Testing

@testable import ProcessHub

private distributed actor Drawer: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func put(_ n: Int, on top: Drawer?) -> Int { n + 1 }
    distributed var isOpen: Bool { true }

    distributed actor Compartment: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func put(_ n: Int, into drawer: Drawer?) -> Int { n + 2 }
    }
}

extension Drawer {
    distributed func label(_ text: String) -> String { "drawer \(text)" }
}

fileprivate distributed actor Cabinet: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func take(from drawer: Drawer) async throws -> Int { try await drawer.put(10, on: nil) }
    distributed func drawer(_ drawer: Drawer, _ signature: Signature) -> Drawer { drawer }
}

private enum Office {
    private distributed actor Desk: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func tidy() -> String { "tidy" }
    }

    static var desk: any HubProcess.Type { Desk.self }
}

private struct Room<Element> {
    distributed actor Chair: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func sit() {}
    }
}

@Suite("Kinds that are private to a file or a function", .live)
struct PrivateKindTests {
    @Test("a private kind has only its own methods, even if other kinds' methods mention it")
    func names() throws {
        #expect(try names(of: Drawer.self) == ["isOpen()", "label(_:)", "put(_:on:)"])
        #expect(try names(of: Drawer.Compartment.self) == ["put(_:into:)"])
        #expect(try names(of: Cabinet.self) == ["drawer(_:_:)", "take(from:)"])
        #expect(try names(of: Office.desk) == ["tidy()"])
    }

    private func names(of type: any HubProcess.Type) throws -> [String] {
        try MethodNames(of: type).functions.map(\.name.rawValue)
    }

    @Test("private kinds can be called remotely and passed to each other as arguments")
    func calls() async throws {
        try await Pair.run(
            near: [Drawer.self, Cabinet.self, Drawer.Compartment.self],
            far: [Drawer.self, Cabinet.self, Drawer.Compartment.self]
        ) { pair in
            try await pair.placeFar(Drawer.self, id: "d", NoArguments())
            try await pair.placeFar(Drawer.Compartment.self, id: "k", NoArguments())
            try await pair.placeFar(Cabinet.self, id: "c", NoArguments())
            let drawer = try pair.near.process("d", as: Drawer.self)
            #expect(try await drawer.put(1, on: drawer) == 2)
            #expect(try await drawer.isOpen)
            #expect(try await drawer.label("a") == "drawer a")
            #expect(try await pair.near.process("k", as: Drawer.Compartment.self).put(1, into: nil) == 3)
            let cabinet = try pair.near.process("c", as: Cabinet.self)
            #expect(try await cabinet.take(from: drawer) == 11)
            #expect(try await cabinet.drawer(drawer, Signature()).put(2, on: nil) == 3)
        }
    }

    @Test("a kind that is declared in a function works, also beside one of its name in another function")
    func local() async throws {
        struct Order: Codable, Sendable { var number = 4 }
        distributed actor Till: HubProcess {
            init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
            distributed func pay(_ order: Order, local: Int, order second: Order) -> Int { order.number + local }
            distributed func order() -> Order { Order(number: 5) }
        }
        #expect(try names(of: Till.self) == ["order()", "pay(_:local:order:)"])
        #expect(try names(of: otherTill(Signature())) == ["close(at:)"])
        try await Pair.run(near: [Till.self], far: [Till.self]) { pair in
            try await pair.placeFar(Till.self, id: "t", NoArguments())
            let till = try pair.near.process("t", as: Till.self)
            #expect(try await till.pay(Order(), local: 3, order: till.order()) == 7)
        }
    }

    private func otherTill(_ signature: Signature) -> any HubProcess.Type {
        let make = { (signature: Signature, text: [String: Signature?]) -> any HubProcess.Type in
            distributed actor Till: HubProcess {
                init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
                distributed func close(at signature: Signature) {}
            }
            return Till.self
        }
        return make(signature, [:])
    }

    @Test("a kind with unreadable methods is refused, and the error names the type without addresses")
    func refusals() throws {
        let error = #expect(throws: HubError.self) {
            try Hub("h", on: testNode("a")) { $0.processes = [Room<Int>.Chair.self] }
        }
        #expect(error?.code == .unsupportedKind)
        #expect(error?.message.contains("ProcessHubTests.Room<Swift.Int>.Chair") == true, "\(error?.message ?? "")")
        #expect("\(TypeText(Drawer.Compartment.self))" == "ProcessHubTests.Drawer.Compartment")
    }

    @Test("two private kinds of one name are told apart, also where one takes the other")
    func twins() throws {
        #expect(try names(of: Attic.box) == ["stack(on:)"])
        #expect(try names(of: Cellar.Box.self) == ["open()"])
    }
}

private enum Attic {
    private distributed actor Box: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func stack(on other: Cellar.Box) {}
    }

    static var box: any HubProcess.Type { Box.self }
}

private enum Cellar {
    fileprivate distributed actor Box: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func open() {}
    }
}
