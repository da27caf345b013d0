// SPDX-License-Identifier: Apache-2.0

extension FoundCopy {
    /// The state that a restore saves: the first of a new lineage, which replaces whatever is left of the id.
    package func renewed(under epoch: Epoch, copies: Int, replacing earlier: [FoundCopy]) -> FoundCopy {
        var copy = self
        copy.state.gate = GateCopy(epoch: epoch, version: turns, since: epoch)
        // A process looks for its heir, which the backup may have too, only if its lineage names a stop.
        let stop = FoundCopy.erased(at: .zero).mark
        let marks = Set(earlier.map(\.mark) + [stop]).sorted { $0.epoch > $1.epoch }.prefix(Limits.earlierLineages)
        copy.state.lineage = Lineage(.init(epoch.stamp, number: 0, copies: copies), era: .zero, earlier: Array(marks))
        if child?.idle == nil {
            copy.child = nil
        } else if state.due != nil {
            copy.state.due = nil
            copy.number = 0
        }
        return copy
    }

    /// Whether a restore has saved this state of a sleeper, and has yet to give it its due time. No instance uses its
    /// epoch, and instances number their snapshots from 1.
    package var isDormant: Bool { number == 0 && child != nil && state.lineage != nil && state.due == nil }

    package func released(due: Int64?) -> FoundCopy {
        var copy = self
        (copy.state.due, copy.number) = (due, 1)
        return copy
    }
}
