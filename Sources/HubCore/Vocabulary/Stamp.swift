// SPDX-License-Identifier: Apache-2.0

/// Identifies one run of a node. It changes at every boot, and when a running node is declared dead.
package struct Incarnation: RawRepresentable, Hashable, Comparable, Codable, Sendable, CustomStringConvertible {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
    package var description: String { String(rawValue, radix: 16) }
}

/// A totally ordered timestamp: hybrid clock time, with ties broken by the incarnation that created it.
///
/// Compare stamps only with other stamps, never with a clock. A node never reuses a time or an incarnation, so stamps
/// are unique without coordination. After Kulkarni et al., *Logical Physical Clocks* (2014).
package struct Stamp: Hashable, Comparable, Codable, Sendable, CustomStringConvertible {
    /// Wall-clock milliseconds × 65 536, or one more than the highest time the minting node had seen.
    package let time: UInt64
    /// The incarnation of the node that created the stamp, which orders stamps of the same time.
    package let incarnation: Incarnation

    package init(time: UInt64, incarnation: Incarnation) {
        self.time = time
        self.incarnation = incarnation
    }

    /// The lowest stamp, below any that a node creates.
    package static let zero = Stamp(time: 0, incarnation: Incarnation(rawValue: 0))

    package static func < (left: Self, right: Self) -> Bool {
        left.time == right.time ? left.incarnation < right.incarnation : left.time < right.time
    }

    package var description: String { "\(time).\(incarnation)" }
}

/// Mints stamps: each later than every stamp this node minted or saw.
package struct StampClock: Equatable, Sendable {
    package private(set) var incarnation: Incarnation
    package private(set) var highest: UInt64 = 0

    package init(incarnation: Incarnation) { self.incarnation = incarnation }

    /// Switches to a new incarnation. New stamps stay above all earlier ones.
    package mutating func become(_ incarnation: Incarnation) { self.incarnation = incarnation }

    /// A stamp above everything seen, and not below the wall clock.
    package mutating func mint(at now: Instant) -> Stamp {
        let wall = now.wallMilliseconds.multipliedReportingOverflow(by: Self.ticksPerMillisecond)
        highest = max(highest &+ 1, wall.overflow ? 0 : wall.partialValue)
        return Stamp(time: highest, incarnation: incarnation)
    }

    /// Whether a stamp minted now would be more than ``Limits/lateRequest`` after `request`, or may be. Stamps that
    /// another node's clock has put far ahead only count up, and so show no delay.
    package func isLate(for request: Stamp, at now: Instant) -> Bool {
        let product = now.wallMilliseconds.multipliedReportingOverflow(by: Self.ticksPerMillisecond)
        let wall = Stamp(time: product.overflow ? 0 : product.partialValue, incarnation: incarnation)
        let present = Stamp(time: max(highest, wall.time), incarnation: incarnation)
        return present.isLate(for: request) || request.isLate(for: wall)
    }

    /// Advances the clock to another node's stamp. Refuses a stamp more than a year ahead.
    ///
    /// - Returns: `false` if the stamp was refused, which the caller counts.
    package mutating func observe(_ stamp: Stamp, at now: Instant) -> Bool {
        let year = Self.millisecondsPerYear * Self.ticksPerMillisecond
        let wall = now.wallMilliseconds &* Self.ticksPerMillisecond
        guard stamp.time <= max(wall, highest).addingReportingOverflow(year).partialValue else { return false }
        highest = max(highest, stamp.time)
        return true
    }

    fileprivate static let ticksPerMillisecond: UInt64 = 65_536
    private static let millisecondsPerYear: UInt64 = 366 * 24 * 3600 * 1000
}

extension Stamp {
    /// Returns whether this stamp is more than `limit` after `request`. A start or stop that is decided so late is
    /// ordered by the time of its request instead.
    package func isLate(for request: Stamp, by limit: Duration = Limits.lateRequest) -> Bool {
        guard time > request.time else { return false }
        let lag = (time - request.time) / StampClock.ticksPerMillisecond
        return Duration.milliseconds(Int64(lag)) > limit
    }
}

/// The stamp of one activation of a child, unique even across splits and restarts. The higher epoch always wins.
///
/// A process can read its epoch from ``ProcessContext`` and use it as a fencing token: a store that has seen a higher
/// epoch rejects writes with a lower one.
public struct Epoch: Hashable, Comparable, Codable, Sendable, CustomStringConvertible {
    /// The time and the incarnation by which epochs are ordered.
    package let stamp: Stamp

    package init(_ stamp: Stamp) { self.stamp = stamp }

    /// An epoch lower than that of any activation.
    public static let none = Epoch(.zero)

    public static func < (left: Self, right: Self) -> Bool { left.stamp < right.stamp }

    /// Sixteen bytes whose lexicographic order is the order of epochs.
    public var bytes: [UInt8] {
        [stamp.time, stamp.incarnation.rawValue].flatMap { word in
            stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: word >> UInt64($0)) }
        }
    }

    /// Creates an epoch from its ``bytes``. Returns `nil` unless there are exactly sixteen bytes.
    public init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 16 else { return nil }
        func word(_ part: some Sequence<UInt8>) -> UInt64 { part.reduce(0) { $0 << 8 | UInt64($1) } }
        self.init(
            Stamp(time: word(bytes.prefix(8)), incarnation: Incarnation(rawValue: word(bytes.dropFirst(8)))))
    }

    public var description: String { stamp.description }
}
