// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// Reads the input as a stored state, and as the changes of a record whose hash is correct.
///
/// What was read must be written and read again unchanged, and an instance must be able to go on from it.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzRecords(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let input = [UInt8](UnsafeRawBufferPointer(start: start, count: count))
    _ = try? StoredHead(input, version: [], at: 0)?.joined(to: input)
    _ = EventCursor(String(decoding: input, as: UTF8.self))

    var writer = ByteWriter()
    guard (try? writer.lengthPrefixed({ $0.raw(input) })) != nil else { return 0 }
    writer.u64(writer.bytes.withUnsafeBytes { XXHash64.hash($0, seed: 0) })
    let gate = GateCopy(epoch: .none, version: 0, since: .none)
    let state = HandedState(bytes: [0xFF, 1] + writer.bytes, stateVersion: HandedState.recordVersion, gate: gate)
    guard let contents = try? RecordContents(state) else { return 0 }
    do {
        let again = try RecordForm.record(of: [.state(version: 1, [])] + contents.library.asChanges, gate: gate)
        let library = try RecordContents(again).library
        precondition(library == contents.library)
    } catch {
        fatalError("a record was read but cannot be written: \(error)")
    }
    var agenda = Agenda(origin: .zero, AgendaSettings(kind: nil))
    agenda.adopt(contents.library, initialTimers: [])
    for timer in agenda.next(at: .zero, wall: 1 << 60, isInTurn: false).timers { _ = timer.missedTicks(at: 1 << 60) }
    agenda.publish([1])
    return 0
}
