// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// What `dev/before-push.sh` and CI run beyond a plain `swift test`, which is to take five minutes on two cores.
///
/// `PHUB_FULL=1` asks for it. A slow test says `.needs(.fullRun)`, and is listed as skipped otherwise.
public enum FullRun {
    public static let isOn = ProcessInfo.processInfo.environment["PHUB_FULL"] == "1" || Thorough.isOn

    /// The arguments of a test whose cases are slow: all in a full run, and otherwise the first.
    public static func cases<Value>(_ all: [Value]) -> [Value] { isOn ? all : Array(all.prefix(1)) }
}
