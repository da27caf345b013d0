// SPDX-License-Identifier: Apache-2.0

import Distributed
import Testing

@testable import ProcessHub

@Suite("Types of distributed functions")
struct FunctionTypeTests {
    /// Of the runtime, which finds no private types.
    @_silgen_name("swift_func_getParameterTypeInfo")
    private static func parameterTypes(
        _ name: UnsafePointer<UInt8>, _ length: UInt, _ environment: UnsafeRawPointer?, _ arguments: UnsafeRawPointer?,
        _ types: UnsafeMutableRawPointer, _ count: Int
    ) -> Int32

    @Test("the parameter and result types of each method in this program match the runtime's")
    func sameAsRuntime() throws {
        var compared = 0
        for function in try #require(DistributedFunction.all) {
            guard let count = function.parameterCount, let theirs = Self.runtimeTypes(of: function, count) else {
                continue
            }
            let ours = try #require(function.signature, "\(function.demangled)")
            #expect((ours.parameters + [ours.result]).map(ObjectIdentifier.init) == theirs.map(ObjectIdentifier.init))
            compared += 1
        }
        #expect(compared > 100)
    }

    /// The parameters and the result; `nil` if the method is generic or the runtime does not find a type.
    private static func runtimeTypes(of function: DistributedFunction, _ count: Int) -> [any Any.Type]? {
        let name = Array(function.identifier.utf8)
        let length = UInt(name.count)
        guard _getGenericEnvironmentOfDistributedTarget(name, length) == nil,
            let result = __getReturnTypeInfo(name, length, nil, nil)
        else { return nil }
        let types = UnsafeMutablePointer<any Any.Type>.allocate(capacity: max(count, 1))
        defer { types.deallocate() }
        guard Int(parameterTypes(name, length, nil, nil, types, count)) == count else { return nil }
        return (0..<count).map { types[$0] } + [result]
    }

    @Test("the actor of each method is the kind that it was found for")
    func actors() throws {
        for kind in [Signatures.self, Bench.self, Shapes.self, Outer.Inner.self] as [any HubProcess.Type] {
            for (_, function) in try MethodNames(of: kind).functions {
                if function.identifier.contains("generic") { continue }
                #expect(function.signature?.actor == kind, "\(function.demangled)")
            }
        }
    }
}
