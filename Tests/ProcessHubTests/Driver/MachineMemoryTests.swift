// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite struct MachineMemoryTests {
    #if os(Linux)
        @Test("memory limits are looked up in the process's cgroups and their parents, for v1 and v2")
        func groups() {
            let new = "0::/system.slice/hub.service\n"
            #expect(
                MachineMemory.files(of: new) == [
                    "/sys/fs/cgroup/system.slice/hub.service/memory.max", "/sys/fs/cgroup/system.slice/memory.max",
                    "/sys/fs/cgroup/memory.max",
                ])
            let old = "12:cpu,cpuacct:/x\n9:memory:/docker/1f\n1:name=systemd:/docker/1f\n"
            #expect(
                MachineMemory.files(of: old) == [
                    "/sys/fs/cgroup/memory/docker/1f/memory.limit_in_bytes",
                    "/sys/fs/cgroup/memory/docker/memory.limit_in_bytes", "/sys/fs/cgroup/memory/memory.limit_in_bytes",
                ])
            #expect(MachineMemory.files(of: "nonsense\n::") == [])
        }

        @Test(
            "a limit is a number of bytes, or none",
            arguments: [("536870912\n", 536_870_912), ("max\n", nil), ("", nil)])
        func limits(text: String, bytes: UInt64?) {
            #expect(MachineMemory.bytes(of: text) == bytes)
        }

        @Test(
            "the cores are those of the strictest cgroup, if that has fewer than the machine",
            arguments: [
                ("25000 100000\n", 0.25), ("max 100000\n", 0.5), ("900000 100000", 0.5), ("1 0", 0.5), ("", 0.5),
            ])
        func cores(limit: String, cores: Double) throws {
            let root = FileManager.default.temporaryDirectory.appending(path: "container-\(UUID())")
            defer { try? FileManager.default.removeItem(at: root) }
            #expect(MachineCores.available(under: root.path) == Double(ProcessInfo.processInfo.activeProcessorCount))
            let files = [
                "proc/self/cgroup": "0::/pod\n", "sys/fs/cgroup/cpu.max": "50000 100000\n",
                "sys/fs/cgroup/pod/cpu.max": limit,
            ]
            for (path, text) in files {
                let file = root.appending(path: path)
                try FileManager.default.createDirectory(
                    at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
                try Data(text.utf8).write(to: file)
            }
            #expect(MachineCores.available(under: root.path) == cores)
        }

        distributed actor Shelf: Entity {
            var state = 0

            distributed var count: Int { state }
        }

        @Test("a running node follows its container's memory limit down and up", .live)
        func resized() async throws {
            let root = FileManager.default.temporaryDirectory.appending(path: "container-\(UUID())")
            defer { try? FileManager.default.removeItem(at: root) }
            for folder in ["proc/self", "sys/fs/cgroup"] {
                try FileManager.default.createDirectory(
                    at: root.appending(path: folder), withIntermediateDirectories: true)
            }
            try Data("0::/\n".utf8).write(to: root.appending(path: "proc/self/cgroup"))
            let node = testNode("a")
            node.sampler.state.withLock { $0.systemRoot = root.path }
            let hub = try Hub("test", on: node) { ($0.processes, $0.store) = ([Shelf.self], .memory) }
            @Sendable func resize(to limit: String, refusesWakes: Bool) async throws {
                try Data(limit.utf8).write(to: root.appending(path: "sys/fs/cgroup/memory.max"), options: .atomic)
                node.takeSample()
                try await eventually { hub.runtime.durability.memory.refusesWakes == refusesWakes }
            }
            try await running(node) {
                #expect(try await hub[Shelf.self, "before"].count == 0)
                try await resize(to: "1048576\n", refusesWakes: true)
                #expect(await failure { try await hub[Shelf.self, "during"].count }?.code == .overloaded)
                #expect(node.calls.waitingBytes.free == 4 << 20)
                try await resize(to: "max\n", refusesWakes: false)
                #expect(try await hub[Shelf.self, "after"].count == 0)
                #expect(node.calls.waitingBytes.free > 4 << 20)
            }
        }
    #endif

    @Test("the machine's memory is positive, and the process's limit does not exceed it")
    func here() {
        #expect((1...ProcessInfo.processInfo.physicalMemory).contains(MachineMemory.available()))
        #expect(MachineMemory.used > 0)
    }
}
