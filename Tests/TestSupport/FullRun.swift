// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// What `dev/before-push.sh` and CI run beyond a plain `swift test`, which is to take five minutes on two cores.
///
/// `PHUB_FULL=1` asks for it. A slow test says `.needs(.fullRun)`, and is listed as skipped otherwise.
public enum FullRun {
    public static let isOn = ProcessInfo.processInfo.environment["PHUB_FULL"] == "1" || Thorough.isOn

    /// The arguments of a test whose cases are slow: all in a full run, and otherwise the first.
    public static func cases<Value>(_ all: [Value]) -> [Value] { isOn ? all : Array(all.prefix(1)) }

    /// The rows of a table that takes minutes. `PHUB_SAMPLE=1` leaves every fourth, so that CI ends in time.
    public static func table<Row>(_ all: [Row]) -> [Row] {
        let isSample = ProcessInfo.processInfo.environment["PHUB_SAMPLE"] == "1"
        return cases(stride(from: 0, to: all.count, by: isSample ? 4 : 1).map { all[$0] })
    }
}
