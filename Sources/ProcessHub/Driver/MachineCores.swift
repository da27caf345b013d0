// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// The cores that this OS process may use: those of the machine, or the container's CPU limit if that is lower.
enum MachineCores {
    /// Each call reads the files again, because a container can be resized while it runs.
    ///
    /// - Parameter root: the folder that contains `proc` and `sys`.
    static func available(under root: String = "") -> Double {
        // Foundation knows the limit under cgroup v1.
        var cores = Double(max(1, ProcessInfo.processInfo.activeProcessorCount))
        #if os(Linux)
            let files = MachineMemory.files(of: MachineMemory.read(root + "/proc/self/cgroup") ?? "")
            for file in files where file.hasSuffix("/memory.max") {
                let text = MachineMemory.read(root + file.dropLast("memory.max".count) + "cpu.max")
                cores = min(cores, text.flatMap(limit) ?? cores)
            }
        #endif
        return cores
    }

    /// Reads `cpu.max`: the microseconds that the group may run in each period, or `max`, and the period.
    private static func limit(in text: String) -> Double? {
        let numbers = text.split(whereSeparator: \.isWhitespace).compactMap { UInt64($0) }
        return numbers.count == 2 && !numbers.contains(0) ? Double(numbers[0]) / Double(numbers[1]) : nil
    }
}
