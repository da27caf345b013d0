// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Deduplicates calls that must run only once: calls with an idempotency key, and incoming sends. A key is kept with its
// answer, and later only as a *digest*. A send leaves a *receipt*: the number of the last send that ran, for each
// sending instance.
//
// A send's *producer* is the instance that made it. A key is *born* when its client creates it. The *horizon* is the
// latest birth among the keys that are forgotten altogether: an unknown key that is no newer is refused. A key that does
// not say when it was born is *undated*, and is never forgotten before its time. After a stop, the outbox drainer keeps
// all this.
//
// `record` applies a change and has it saved. `wantsCommit` asks for a save at the end of the turn.
extension Scheduler {
    /// Decides whether a call runs, or is a duplicate. Call this as its turn begins, and ``finish(_:keeping:at:)``
    /// before the turn ends if the verdict is `run`.
    ///
    /// - Parameter allowsPipelined: see ``CallPriority/allowsPipelinedSend(at:)``.
    package mutating func admit(_ once: Once, allowsPipelined: Bool = true, at wall: WallTime) -> Verdict {
        if once.awaitsCommit { wantsCommit = true }
        if let verdict = state.verdict(on: once, at: wall) { return verdict }
        switch once {
        case .cursor, .activity: return .run
        case .send(let id, _, _, let previous?):
            guard allowsPipelined, state.hasJustRun(SendID(id.producer, previous)) else { return .notNext }
        case .send: break
        case .key(_, _, let terms):
            let horizon = max(state.digests.horizon, wall.later(by: .zero - settings.keys.time))
            if terms.born > 0, terms.born <= horizon { return .expired }
            if terms.born <= 0, state.digests.undatedCount >= Limits.keys {
                forgetKeys(at: wall)
                if state.digests.undatedCount >= Limits.keys { return .full }
            }
        case .forget(let id):
            if state.received[id.producer]?.number ?? .max <= id.number { record(.senderForgotten(id.producer)) }
            return .answer(.whole(.empty))
        }
        return running.insert(once.subject).inserted ? .run : .busy
    }

    /// Records that a call has run, with its reply, so that duplicates get the same answer.
    ///
    /// - Parameter reply: `nil` if the call has failed in a way that lets it run again.
    package mutating func finish(_ once: Once, keeping reply: StoredReply?, at wall: WallTime) {
        running.remove(once.subject)
        guard let reply else { return }
        let fits = reply.bytes.count <= Limits.keptReplyBytes
        switch once {
        case .cursor, .forget, .activity: return
        case .key(let key, let fingerprint, let terms):
            let expires = expiry(ofKeyBorn: terms.born, at: wall)
            var answer = SavedAnswer(fits ? .whole(reply) : .gone, to: fingerprint, expires: expires)
            answer.terms = KeyTerms(owner: terms.owner, born: terms.born)
            answer.request = terms.request
            record(.key(state.name(of: key, terms, at: wall), answer))
            forgetKeys(at: wall)
        case .send(let id, let wantsAnswer, _, _):
            guard !reply.isFailure || (wantsAnswer && fits) else { return }
            // An outbox drainer keeps no receipt: what it is sent is idempotent, and a receipt would only prolong its
            // life.
            if state.received[id.producer]?.number ?? 0 < id.number, !settings.isDrainer {
                record(.received(id, at: wall, answer: wantsAnswer && fits ? reply : nil))
            }
            wantsCommit = true
            sweepReceipts(at: wall)
        }
    }

    /// Returns when a new key expires. A stopped process's keys, digests and horizon are all dropped when its last key
    /// expires, by any node's clock. So a key stays until every clock would refuse it, and all earlier keys, as too
    /// old.
    private func expiry(ofKeyBorn born: WallTime, at wall: WallTime) -> WallTime {
        let own = max(wall, born.later(by: born > 0 ? Limits.clockSkewWarning : .zero)).later(by: settings.keys.time)
        var last: WallTime = 0
        for name in state.keyOrder.reversed() {
            last = state.keys[name]?.expires ?? 0
            // A key that was revoked has no expiry.
            if last != 0 { break }
        }
        // Bounded, so that new keys do not inherit the longer retention of an earlier release.
        return max(own, min(last, own.later(by: Limits.birthAhead + Limits.clockSkewWarning * 2)))
    }

    /// Lets a key be used again, because its call was undone.
    package mutating func revoke(_ once: Once, at wall: WallTime) {
        guard case .key(let key, let fingerprint, let terms) = once else { return }
        record(.key(state.name(of: key, terms, at: wall), SavedAnswer(.gone, to: fingerprint, expires: 0)))
    }

    /// Drops what has expired, and what exceeds the retention: first answers, and then digests.
    mutating func forgetKeys(at wall: WallTime) {
        var count = 0
        var bytes = state.keyBytes
        var added = [KeyDigest]()
        var horizon = state.digests.horizon
        // 1. Reduce the oldest keys to digests while they have expired, or exceed the count or the bytes allowed.
        while count < state.keyOrder.count, let kept = state.keys[state.keyOrder[count]],
            kept.expires <= wall || state.keys.count - count > settings.keys.count || bytes > Limits.keyBytes
        {
            added.append(sharingTimes(KeyDigest(state.keyOrder[count], kept), after: added.last, at: wall))
            count = count + 1
            bytes = bytes - kept.byteCount
        }
        if count > 0 { record(.keysForgotten(count)) }
        var dropped = 0
        let known = state.digests.count
        let total = state.digests.count + added.count
        var dated = known - state.digests.undatedCount + added.count(where: \.isDated)
        // 2. Drop the oldest digests, old and new alike, while they have expired, or are dated and exceed their count.
        while dropped < total,
            let digest = dropped < known ? state.digests.byName[state.digests.order[dropped]] : added[dropped - known],
            digest.expires <= wall || (digest.isDated && dated > settings.keys.digests)
        {
            if digest.isDated { dated -= 1 }
            dropped = dropped + 1
            horizon = max(horizon, digest.terms.born)
        }
        added.removeFirst(max(0, dropped - known))
        guard !added.isEmpty || min(dropped, known) > 0 || horizon > state.digests.horizon else { return }
        record(.digests(added, dropped: min(dropped, known), horizon: horizon))
    }

    /// Drops the surplus of dated digests that lie behind an undated one. A change can drop only the oldest digests, so
    /// this records all that stay, and therefore waits until a quarter can go.
    mutating func thinDigests() {
        var surplus = state.digests.count - state.digests.undatedCount - settings.keys.digests
        guard state.digests.undatedCount > 0, surplus > state.digests.count / 4 else { return }
        var horizon = state.digests.horizon
        let kept = state.digests.all.filter { digest in
            guard digest.isDated, surplus > 0 else { return true }
            surplus -= 1
            horizon = max(horizon, digest.terms.born)
            return false
        }
        record(.digests(kept, dropped: state.digests.count, horizon: horizon))
    }

    /// Rounds a digest's two times up, if possible to those of the previous digest. The times are most of a stored
    /// digest, and equal ones compress well.
    ///
    /// Rounding up is safe: a later expiry remembers the key for longer, and a later birth raises the horizon further.
    private func sharingTimes(_ exact: KeyDigest, after added: KeyDigest?, at wall: WallTime) -> KeyDigest {
        guard state.digests.count >= Limits.sharedTimes.digests, exact.expires > wall,
            let previous = added ?? state.digests.order.last.flatMap({ state.digests.byName[$0] }),
            let lastKey = state.keyOrder.last.flatMap({ state.keys[$0] })
        else { return exact }
        var digest = exact
        let margin = settings.keys.time / Limits.sharedTimes.retentionParts
        // Nothing would drop a digest that outlasts all keys.
        let latest = max(exact.expires, min(exact.expires.later(by: margin), lastKey.expires))
        digest.expires = (exact.expires...latest).contains(previous.expires) ? previous.expires : latest
        let born = exact.terms.born
        if born <= previous.terms.born, born > 0 {
            // That digest is dropped first, so the horizon gets there anyway.
            digest.terms.born = previous.terms.born
        } else if born < wall, born > 0 {
            let age = Duration.nanoseconds(wall - born)
            digest.terms.born = born.later(by: min(margin, age / Limits.sharedTimes.ageParts))
        }
        return digest
    }

    /// Drops old receipts. Senders normally say when a receipt may go, but not if they have lost their state, or if the
    /// receiver slept.
    mutating func sweepReceipts(at wall: WallTime) {
        guard state.received.count >= receiptsToSweep else { return }
        let time = settings.isDrainer ? Limits.drainerReceiptTime : Limits.receiptTime
        let horizon = state.receiptHorizon(keeping: time, at: wall)
        for producer in state.received.filter({ $0.value.at < horizon }).keys.sorted() {
            record(.senderForgotten(producer))
        }
        receiptsToSweep = max(Limits.sweptReceipts, state.received.count * 2)
    }
}

extension SystemState {
    /// Returns the time before which receipts may be dropped.
    ///
    /// The clock alone cannot tell. It also advances while the cluster is down or lies in a backup, and no sender can then
    /// repeat a send. A later receipt shows that the cluster has run, so age is counted up to the newest one that has had
    /// its ``Limits/receiptGrace``.
    func receiptHorizon(keeping time: Duration, at wall: WallTime) -> WallTime {
        let newestPastGrace = received.values.lazy.map(\.at).filter { $0.later(by: Limits.receiptGrace) <= wall }.max()
        return newestPastGrace?.later(by: Limits.receiptGrace - time) ?? .min
    }

    /// Returns the verdict on a call that has been seen before.
    ///
    /// - Returns: `nil` unless the call is known.
    package func verdict(on once: Once, at wall: WallTime) -> Scheduler.Verdict? {
        switch once {
        case .cursor, .forget, .activity: return nil
        case .key(let key, let fingerprint, let terms):
            let name = name(of: key, terms, at: wall)
            if let kept = keys[name], kept.expires > wall {
                let isRepeat = kept.fingerprint == fingerprint || (terms.request != 0 && kept.request == terms.request)
                return isRepeat ? .answer(kept.reply) : .mismatch
            }
            guard let digest = digest(of: name, at: wall) else { return nil }
            return digest.fingerprint == UInt32(truncatingIfNeeded: fingerprint) ? .answer(.gone) : .mismatch
        case .send(let id, _, _, _):
            guard let receipt = received[id.producer], receipt.number >= id.number else { return nil }
            return .answer(.whole(receipt.number == id.number ? receipt.answer ?? .empty : .empty))
        }
    }

    /// Returns the name under which a key is saved. The first client to use a key gets the plain name, where a release
    /// without owners finds it too. Other clients get the name with their owner appended.
    fileprivate func name(of key: String, _ terms: KeyTerms, at wall: WallTime) -> String {
        guard terms.owner != 0 else { return key }
        let own = "\(key)\t\(String(terms.owner, radix: 36))"
        if digest(of: own, at: wall) != nil { return own }
        return digest(of: key, at: wall)?.terms.sharesKeys(with: terms) == false ? own : key
    }

    private func digest(of name: String, at wall: WallTime) -> KeyDigest? {
        let digest = keys[name].map { KeyDigest(name, $0) } ?? digests.byName[XXHash64.hash(name)]
        return digest.flatMap { $0.expires > wall ? $0 : nil }
    }
}

extension Once {
    /// What identifies the call while it runs. Two calls with the same subject must not run concurrently.
    fileprivate var subject: Once {
        switch self {
        case .key(let key, _, _): .key(key, fingerprint: 0)
        case .send(let id, _, _, _): .send(id)
        case .forget, .cursor, .activity: self
        }
    }
}

extension StoredReply {
    package static var empty: StoredReply { StoredReply(bytes: [], isFailure: false) }
}
