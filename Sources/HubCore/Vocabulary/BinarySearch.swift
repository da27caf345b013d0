// SPDX-License-Identifier: Apache-2.0

extension RandomAccessCollection where Indices == Range<Int> {
    /// The first index whose element satisfies `isBeyond`, or `endIndex`. No later element may fail to satisfy it.
    @inlinable
    package func partitioningIndex(where isBeyond: (Element) -> Bool) -> Int {
        var low = startIndex
        var high = endIndex
        while low < high {
            let middle = (low + high) / 2
            if isBeyond(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
