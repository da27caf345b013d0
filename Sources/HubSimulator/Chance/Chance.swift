// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// Independent random streams, one per purpose, so that an extra draw from one does not affect the others.
package enum Chance: UInt64 {
    /// The configuration of the *world*, which is one simulation run.
    case conditions = 1
    /// Which faults happen, and when.
    case faults = 2
    /// Network delays.
    case delays = 3
    /// Faults of unreliable messages.
    case losses = 4
    /// Scheduling delays of nodes.
    case drivers = 5
    /// What callers do.
    case callers = 6
    /// The seeds that machines are given.
    case machines = 7
    /// What sort of hubs a world has, and what their callers, instances and authorities do.
    case hubs = 8
    /// Extra faults in a few worlds.
    case extras = 9
    /// Partition strategies.
    case sides = 10
    /// Gossip settings.
    case gossip = 11
    /// Whether hubs have a store.
    case stores = 12
    /// The replication factor.
    case copies = 13
    /// Delays and faults of stores.
    case disks = 14
    /// Watches and their targets.
    case watches = 16

    package func stream(of seed: UInt64) -> SeededGenerator {
        var mixer = SeededGenerator(seed: seed ^ rawValue &* 0xD6E8_FEB8_6659_FD93)
        _ = mixer.next()
        return SeededGenerator(seed: mixer.next())
    }
}

extension SeededGenerator {
    /// A number from 0 up to, and without, `bound`; 0 for a bound of 0. Lemire's multiplication, whose bias is below
    /// one in 2⁶⁴ / bound.
    package mutating func below(_ bound: UInt64) -> UInt64 {
        next().multipliedFullWidth(by: bound).high
    }

    package mutating func index(below count: Int) -> Int { Int(below(UInt64(count))) }

    /// A number of the range, both ends included.
    package mutating func within(_ range: ClosedRange<Int64>) -> Int64 {
        range.lowerBound + Int64(below(UInt64(range.upperBound - range.lowerBound) + 1))
    }

    package mutating func happens(perMillion: UInt64) -> Bool {
        perMillion > 0 && below(1_000_000) < perMillion
    }

    package mutating func pick<Element>(_ elements: [Element]) -> Element { elements[index(below: elements.count)] }

    /// The Fisher-Yates shuffle.
    package mutating func shuffle<Element>(_ elements: inout [Element]) {
        for last in stride(from: elements.count - 1, to: 0, by: -1) {
            elements.swapAt(last, index(below: last + 1))
        }
    }
}
