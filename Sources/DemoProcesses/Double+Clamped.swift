// SPDX-License-Identifier: Apache-2.0

extension Double {
    /// Clamps to a range, mapping NaN to the lower bound because `Duration` would trap on it.
    func clamped(to range: ClosedRange<Double>) -> Double {
        isNaN ? range.lowerBound : min(max(self, range.lowerBound), range.upperBound)
    }
}
