// SPDX-License-Identifier: Apache-2.0

public import HubCore

// A *checkpoint* is the progress of an activity, which its next attempt and its answer method can read.
// `AttemptProgress.swift` decides when it is saved.

extension ActivityContext {
    /// Keeps a value that the next attempt can resume from. It never waits.
    ///
    /// The latest value is saved every two seconds, and when the attempt ends without a result. So only the loss of its
    /// node loses one. The checkpoints of an attempt that was taken for lost are ignored. An attempt that has changed the
    /// checkpoint uses up no retry, so keep only progress in it. See <doc:Activities>.
    ///
    /// Backups and dead letters keep the checkpoint. No tool shows it, and erasing removes it.
    ///
    /// - Throws: ``HubError``: ``HubError/Code/unencodableArguments``, or ``HubError/Code/tooLarge`` if the encoded value
    ///   exceeds 256 KiB. The checkpoint before it stays then.
    public func checkpoint(_ value: some Encodable) throws(HubError) {
        let bytes: [UInt8]
        do { bytes = try calls.codec.encodeInOrder(value) } catch {
            throw HubError(.unencodableArguments, "the checkpoint cannot be encoded: \(error)", outcome: .notExecuted)
        }
        guard bytes.count <= Limits.checkpointBytes else {
            let why = "the checkpoint has \(bytes.count) bytes, and may have \(Limits.checkpointBytes)"
            throw HubError(.tooLarge, why, outcome: .notExecuted)
        }
        keepCheckpoint(bytes)
    }

    /// Returns the last checkpoint of the earlier attempts; `nil` if they have left none.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/undecodableArguments`` if the checkpoint has another type, as it may
    ///   after a deploy. Use `try?` to start from the beginning then.
    public func lastCheckpoint<Value: Decodable>(as type: Value.Type) throws(HubError) -> Value? {
        try calls.codec.decode(type, checkpoint: inherited)
    }
}

extension ProcessContext {
    /// In the answer method of an activity that has ended without a value, returns its last checkpoint. Anywhere else,
    /// or if it has made none, returns `nil`.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/undecodableArguments`` if the checkpoint has another type.
    public func lastCheckpoint<Value: Decodable>(as type: Value.Type) throws(HubError) -> Value? {
        try actorSystem.calls.codec.decode(type, checkpoint: onceCall?.checkpoint ?? [])
    }
}

extension Codec {
    fileprivate func decode<Value: Decodable>(_ type: Value.Type, checkpoint: [UInt8]) throws(HubError) -> Value? {
        if checkpoint.isEmpty { return nil }
        do { return try decode(type, from: checkpoint) } catch {
            throw HubError(.undecodableArguments, "the checkpoint is no \(type): \(error)", outcome: .notExecuted)
        }
    }
}
