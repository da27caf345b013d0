// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// An event in the ``World``'s queue. An `Int` is a node's index, or an index into the plan's or the judge's lists. A
/// ``WireRef`` names one end of a connection.
enum Happening {
    /// A fault of the plan.
    case planned(Int)
    case over(Over)
    case wake(Int)
    /// A dial reaches its target or is retried.
    case reaches(WireRef)
    indirect case dialed(WireRef, DialFault?)
    case arrives(WireRef, StreamItem)
    case message(WireRef, [UInt8])
    /// An endpoint checks its silence timeout.
    case listens(WireRef)
    /// The deadline of a handshake.
    case late(WireRef)
    /// An end notices that the connection is broken.
    case noticed(WireRef)
    case starts(Int)
    /// A failure detection deadline.
    case due(Int)
    /// The deadline for resolving a name clash that began at `since`.
    case twinDue(Int, Int, since: Time)
    /// A *twin*, a node that was given another node's name, is ended.
    case twinEnds(Int, Int)
    case asked(Int)
    case expected(Int)
    /// All views must agree, unless another disturbance followed this one.
    case settled(UInt64)
    /// Every child must also be placed correctly.
    case hubsSettled(UInt64)
    /// No timer, send or expiry may be overdue.
    case audit
    /// The registries are read for the history.
    case looks

    enum Over {
        case pause(Int)
        case link(Int, Int)
        /// A node that was emptied may take children again.
        case emptiness(Int)
    }
}
