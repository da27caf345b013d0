// SPDX-License-Identifier: Apache-2.0

/// Reads the bytes as the rules of a time zone.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzZone(_ start: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    guard let file = ZoneFile(Array(UnsafeBufferPointer(start: start, count: count))) else { return 0 }
    for time: Int64 in [0, 1_800_000_000, 1_815_000_000, 8_800_000_000] {
        precondition(abs(file.offset(at: time)) <= 90_000, "an offset is far more than a day")
    }
    return 0
}
