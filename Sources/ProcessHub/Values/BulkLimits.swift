// SPDX-License-Identifier: Apache-2.0

/// The limits of exporting, importing and erasing many entities.
package enum BulkLimits {
    /// The most lines, and about the most bytes, that one step of an export or an import handles.
    package static let batch = (lines: 500, bytes: 1 << 20)
    /// The lines of an export's first step, when the size of the states is not known yet.
    static let firstLines = 8
    /// An export lets other tasks run after so many bytes of lines.
    static let bytesBetweenYields = 8 << 10
    /// The longest line of an import. JSON can be several times as large as the state that it describes.
    static let lineBytes = 8 << 20
    /// How many bad lines or entities an error names.
    static let namedFaults = 20
    /// How many entities one step of an erasure records and erases. It is over twice as many as are erased at a time,
    /// so that a step notices a fault of the cluster before it has tried them all.
    static let erasedPage = 500
    /// How many entities are imported or erased at a time. They share the store's statements, and other calls wait
    /// behind no more than these.
    static let concurrency = (imports: 128, erasures: 200)
    /// How long the work on one entity is repeated while the cluster is overloaded or loses a node.
    static let patience: Duration = .seconds(30)
    /// How long one step of an erasure waits for the sends and activities of its entities.
    static let sendsTime: Duration = .seconds(30)
    /// How long one step of an erasure works on the entities that other erasures have left.
    static let othersTime: Duration = .seconds(2)
    static let unreadable = 200
    static let pause = (first: Duration.milliseconds(20), longest: Duration.seconds(1))
    /// After this time, an erasure that has not reached an entity of its recorded page no longer will.
    static let abandonedPage: Duration = .seconds(3_600)
}
