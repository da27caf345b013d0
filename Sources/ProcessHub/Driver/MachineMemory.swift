// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// The memory available to this OS process: physical memory, or the cgroup (container) limit if that is lower.
enum MachineMemory {
    #if os(Linux)
        /// In bytes. Each call reads the files again, because a container can be resized while it runs.
        ///
        /// - Parameter root: the folder that contains `proc` and `sys`.
        static func available(under root: String = "") -> UInt64 {
            let groups = read(root + "/proc/self/cgroup") ?? ""
            let limits = files(of: groups).compactMap { read(root + $0) }.compactMap(bytes)
            return limits.reduce(ProcessInfo.processInfo.physicalMemory, min)
        }

        /// The resident set size in bytes; 0 if unavailable.
        static var used: UInt64 {
            let lines = read("/proc/self/status")?.split(separator: "\n") ?? []
            let held = lines.first { $0.hasPrefix("VmRSS:") }?.split(whereSeparator: \.isWhitespace)
            return (held?.dropFirst().first.flatMap { UInt64($0) } ?? 0) * 1_024
        }

        /// The paths of the memory limit files for the contents of `/proc/self/cgroup`. Includes ancestor groups, whose
        /// limits also apply. Inside a container, only the last paths may exist.
        static func files(of groups: String) -> [String] {
            var files: [String] = []
            for line in groups.split(separator: "\n") {
                let parts = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
                guard parts.count == 3 else { continue }
                let isMemory = parts[1].split(separator: ",").contains("memory")
                guard isMemory || (parts[0] == "0" && parts[1].isEmpty) else { continue }
                let root = isMemory ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup"
                var names = parts[2].split(separator: "/")
                while true {
                    let folder = ([root] + names.map(String.init)).joined(separator: "/")
                    files.append(folder + (isMemory ? "/memory.limit_in_bytes" : "/memory.max"))
                    if names.popLast() == nil { break }
                }
            }
            return files
        }

        /// Parses a limit file; `nil` means no limit.
        static func bytes(of text: String) -> UInt64? {
            UInt64(text.trimmingCharacters(in: .whitespacesAndNewlines))
        }

        static func read(_ path: String) -> String? {
            FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) }
        }
    #else
        static func available(under root: String = "") -> UInt64 { ProcessInfo.processInfo.physicalMemory }

        /// The resident set size in bytes; 0 if unavailable.
        static var used: UInt64 {
            var task = proc_taskinfo()
            let size = Int32(MemoryLayout<proc_taskinfo>.size)
            return proc_pidinfo(getpid(), PROC_PIDTASKINFO, 0, &task, size) == size ? task.pti_resident_size : 0
        }
    #endif
}
