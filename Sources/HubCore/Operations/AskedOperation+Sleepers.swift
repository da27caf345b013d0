// SPDX-License-Identifier: Apache-2.0

// How the result of a ``SleeperLookup`` changes an operation.

extension AskedOperation {
    func lookup(of children: [ChildID], chunk: UInt32?, at now: Instant) -> SleeperLookup {
        let purpose: SleeperLookup.Purpose =
            switch work {
            case .start(_, let options): options.existing == .update ? .update : .start
            case .stop, .undo: .stop
            case .change: .wake
            }
        return SleeperLookup(
            operation: OperationID(key.sequence), chunk: chunk, purpose: purpose, children: children,
            time: max(.zero, now.duration(to: deadline)))
    }

    /// A stop tells the owners of the sleepers that they have states. For a start, a sleeper is an existing child: it
    /// is refused, or woken with its stored specification, unless a declaration or an update changes that.
    mutating func take(_ sleepers: [ChildID: Sleeper]) {
        if sleepers.isEmpty { return }
        switch work {
        case .stop(let children, let asleep, let leavesKeys, let origin):
            work = .stop(children, asleep: asleep.union(sleepers.keys), leavesKeys: leavesKeys, origin: origin)
        case .start(var children, var options):
            for (index, child) in children.enumerated() {
                guard let sleeper = sleepers[child.id], let stored = sleeper.spec else { continue }
                let isRevised = options.isDeclared && child.revision >= stored.revision
                if options.existing == .refuse || stored.kind != child.kind {
                    refused[index] = .alreadyStarted(sleeper.route)
                } else if child.idle == nil || !isRevised {
                    children[index] = options.existing == .update ? stored.updated(to: child) : stored
                    options.sleepers[child.id] = Epoch.none
                }
            }
            work = .start(children, options)
        case .change, .undo: break
        }
    }

    /// Refuses the children of a start that a restore has closed while the start waited.
    mutating func refuseStarts(during restore: RestoreStatus, on node: NodeName) {
        guard restore.phase != .open, case .start(let children, _) = work else { return }
        let why = "its hub is being restored; if that was interrupted, repeat or cancel the restore"
        for index in children.indices where restore.phase(of: children[index].id) != .open {
            refused[index] = .startFailed(StartFault(.startFailed, why), on: node)
        }
    }

    /// Whether an owner's answer may only mean that the child has fallen asleep.
    func mayHideSleeper(_ outcome: ChildOutcome) -> Bool {
        switch work {
        case .stop, .change: outcome == .failed(.unknown)
        case .start, .undo: false
        }
    }
}
