// SPDX-License-Identifier: Apache-2.0

package import HubCore

extension HandedState {
    /// The last state of a stopped process. A store wakes it at once, so that a successor can finish the stop.
    ///
    /// It takes the record as it is, and so needs none of the process's code.
    package func withStopMark(leavesKeys: Bool) throws(SealFault) -> HandedState {
        // A successor of a blank state has nothing to forget.
        if isBlank { return self }
        var marked = self
        do {
            let mark = try RecordContents(self).library.stopMark(leavesKeys: leavesKeys)
            if let position {
                if !mark.isEmpty { marked.append(try RecordForm.frame(of: mark, after: position.hash)) }
            } else {
                marked = try RecordForm.record(of: [.state(version: stateVersion, bytes)] + mark, gate: gate)
            }
        } catch {
            throw .noState("its record cannot be read: \(error)")
        }
        marked.due = 0
        marked.fields = fields?.withoutEntries
        return marked
    }
}

extension StartingState {
    /// Notes whether the state that was found shows a stop. Call this after ``take(_:)``.
    ///
    /// - Returns: `false` if that stop has to drop a record which cannot be read.
    @discardableResult
    package mutating func lookForStop(_ order: StartOrder) -> Bool {
        if isErased(since: order.since) { isStopped = true }
        guard let state, isStopped || state.due == 0 else { return true }
        guard let record = try? RecordContents(state).library else {
            if isStopped { dropState() }
            return !isStopped
        }
        if record.hasLeftSends { isStopped = true }
        return true
    }
}
