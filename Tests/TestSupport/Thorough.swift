// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// How far tests search. The suite uses a few seeds and small worlds, to finish in minutes. `PHUB_THOROUGH=1` uses all.
public enum Thorough {
    public static let isOn = ProcessInfo.processInfo.environment["PHUB_THOROUGH"] == "1"
    /// The state count that `dev/long/search.sh` asks for.
    public static let searchStates = ProcessInfo.processInfo.environment["PHUB_SEARCH_STATES"].flatMap { Int($0) }

    public static func extent<Value>(_ all: Value, otherwise few: Value) -> Value { isOn ? all : few }
}
