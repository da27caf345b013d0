// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Writes this node's copies, its records of the instances that it hosts, and maintains the linked list behind each
// slice. Every change to a slice gets the next number, and moves its row to the end of the list. So a peer needs only
// the rows after the last number that it has.
//
// A *loose* copy is in a second, unordered list. In the local slice it belongs to an unregistered child, and is not
// replicated. A *cursor* points at the last row that was sent to a peer.

extension Registry {
    package mutating func set(_ copy: Copy, of slot: Slot) {
        release(slot)  // its desired entry may have been held back from the peers until now
        let index = copyIndex(of: slot, in: Slice.own)
        if let index, self.copy(index) == copy { return }
        // `announced` is a speculative start whose copy the peers get, but not its desired entry.
        let isReplicated =
            isRegistered(slot) || exposure(of: slot) == .announced || index.map { !copies[$0].isLoose } == true
        if isReplicated { return putRegistered(copy, of: slot) }
        put(copy, of: slot, number: 0, in: Slice.own, isLoose: true)
        touch(slot)
    }

    /// Records whether this node's starting copy still waits for its instance to be ordered.
    package mutating func noteQueued(_ isQueued: Bool, _ slot: Slot) {
        if let index = copyIndex(of: slot, in: Slice.own) { copies[index].isQueued = isQueued }
    }

    /// Writes this node's copy under the slice's next number, so that it is replicated.
    mutating func putRegistered(_ copy: Copy, of slot: Slot) {
        slices[Int(Slice.own)].number += 1
        put(copy, of: slot, number: slices[Int(Slice.own)].number, in: Slice.own)
        touch(slot)
        hasNews = true
    }

    /// Removes this node's copy of the child, and replicates the removal unless the copy was loose.
    package mutating func removeCopy(of slot: Slot) {
        release(slot)
        guard let index = copyIndex(of: slot, in: Slice.own) else { return }
        touch(slot)
        if copies[index].isLoose { return erase(copyAt: index) }
        slices[Int(Slice.own)].number += 1
        remove(index, number: slices[Int(Slice.own)].number)
        hasNews = true
    }
}

// MARK: - Rows of a slice

extension Registry {
    /// Writes a copy and puts it at the end of its slice's list.
    mutating func put(_ copy: Copy, of slot: Slot, number: UInt64, in slice: UInt16, isLoose: Bool = false) {
        let index: UInt32
        if let known = self.copyIndex(of: slot, in: slice) {
            index = known
            unlink(index)
            clearTarget(of: index)
        } else {
            index = copies.insert(
                CopyRow(child: slot.index, nextOfChild: desiredEntries[slot.index].firstCopy, slice: slice))
            desiredEntries[slot.index].firstCopy = index
            desiredEntries[slot.index].awaitsFirstCopy = false
            slices[Int(slice)].count += 1
        }
        copies[index].number = number
        copies[index].epoch = copy.epoch.stamp
        copies[index].start = copy.start
        copies[index].goesOn = copy.goesOn
        copies[index].isLoose = isLoose
        setStatus(copy.status, version: copy.version, of: index)
        link(index)
    }

    private mutating func setStatus(_ status: Copy.Status, version: UInt64, of index: UInt32) {
        var target: CopyTarget?
        switch status {
        case .active: copies[index].status = .active; target = nil
        case .passive: copies[index].status = .passive; target = nil
        case .starting: copies[index].status = .starting; target = nil
        case .idle: copies[index].status = .idle; target = nil
        case .moving(let node, let epoch):
            copies[index].status = .moving
            target = CopyTarget(node: node, epoch: epoch)
        case .moved(let node, let epoch):
            copies[index].status = .moved
            target = CopyTarget(node: node, epoch: epoch)
        case .prepared(let epoch): copies[index].status = .prepared; target = CopyTarget(epoch: epoch)
        }
        if version != 0 { target = target ?? CopyTarget() }
        target?.version = version
        if let target { copies[index].target = targets.insert(target) }
    }

    /// Frees the row's rarely used fields: the target of a move, and the state's version.
    private mutating func clearTarget(of index: UInt32) {
        guard copies[index].target != .none else { return }
        _ = targets.remove(copies[index].target)
        copies[index].target = .none
    }

    /// Removes a copy and records the removal for peers that still have it.
    mutating func remove(_ index: UInt32, number: UInt64) {
        let slice = Int(copies[index].slice)
        let child = Slot(copies[index].child)
        erase(copyAt: index)
        slices[slice].removals.append(Slice.Removal(number: number, child: id(of: child)))
        trimRemovals(of: slice)
    }

    /// Trims old removals; a peer that still needs them must resync. A resync restarts if trimming overtakes it, so at
    /// least as many removals are kept as there are copies, which gives it time in proportion to the slice's size.
    mutating func trimRemovals(of slice: Int) {
        let most = max(settings.removals, slices[slice].count)
        // One event can lower the count by one and add one removal, so three steps are enough to catch up.
        for _ in 0..<3 where slices[slice].removals.count > most {
            slices[slice].trimmed = max(slices[slice].trimmed, slices[slice].removals.removeFirst().number)
        }
    }

    /// Takes a copy out of its slice and of its child's chain.
    mutating func erase(copyAt index: UInt32) {
        unlink(index)
        clearTarget(of: index)
        let row = copies.remove(index)
        slices[Int(row.slice)].count -= 1
        if desiredEntries[row.child].firstCopy == index {
            desiredEntries[row.child].firstCopy = row.nextOfChild
            return
        }
        var before = desiredEntries[row.child].firstCopy
        while copies[before].nextOfChild != index { before = copies[before].nextOfChild }
        copies[before].nextOfChild = row.nextOfChild
    }

    /// Appends a row to its slice's ordered list, or to the loose list.
    private mutating func link(_ index: UInt32) {
        work.count()
        let tail: UInt32
        if copies[index].isLoose {
            tail = slices[Int(copies[index].slice)].loose.append(index)
        } else {
            let linked = slices[Int(copies[index].slice)].link(index, digest(index))
            tail = linked.tail
            if linked.isFirst { copies[index].mayHaveCursor = true }
        }
        copies[index].previous = tail
        copies[index].next = .none
        if tail != .none { copies[tail].next = index }
    }

    private mutating func unlink(_ index: UInt32) {
        work.count()
        let row = copies[index]
        let slice = Int(row.slice)
        if row.mayHaveCursor { moveCursors(index, row) }
        if row.previous == .none {
            if row.isLoose { slices[slice].loose.head = row.next } else { slices[slice].list.head = row.next }
        } else {
            copies[row.previous].next = row.next
        }
        if row.next == .none {
            if row.isLoose { slices[slice].loose.tail = row.previous } else { slices[slice].list.tail = row.previous }
        } else {
            copies[row.next].previous = row.previous
        }
        if !row.isLoose { slices[slice].hash ^= digest(index) }
    }

    private func digest(_ index: UInt32) -> UInt64 { copies[index].digest(table.hash(of: Slot(copies[index].child))) }

    private mutating func moveCursors(_ index: UInt32, _ row: CopyRow) {
        copies[index].mayHaveCursor = false
        if slices[Int(row.slice)].resync?.first == index {
            slices[Int(row.slice)].resync?.first = row.next
            if row.next != .none { copies[row.next].mayHaveCursor = true }
        }
        for peer in peers.indices { peers[peer].leave(index, for: row.previous, in: row.slice) }
        if row.previous != .none { copies[row.previous].mayHaveCursor = true }
    }
}
