// SPDX-License-Identifier: Apache-2.0

extension Double {
    /// The nearest number of a range; its lowest for NaN, on which a `Duration` would trap.
    func clamped(to range: ClosedRange<Double>) -> Double {
        isNaN ? range.lowerBound : min(max(self, range.lowerBound), range.upperBound)
    }
}
