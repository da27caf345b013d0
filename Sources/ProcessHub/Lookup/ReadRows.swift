// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// One shard of the ``ReadTable``, which says where each process runs. It keeps compact rows in an array, with an
/// open-addressed hash index and indexes by tag and by metadata.
///
/// A dictionary of such rows would hold two to three times the memory and copy all of it when it grows.
///
/// A *slot* is a row's position in the array, and a *bucket* is a position in the hash index. A route is the node and
/// the epoch of an instance.
struct ReadRows {
    private struct Row {
        var child: ChildID
        /// The epoch of the activation that receives calls, if any.
        var epoch = Epoch.none
        var instance: Instance?
        /// The number of that activation's node, in `nodes`.
        var node = Row.nowhere
        var kind: UInt16
        var hub: UInt16
        private var flags: Flags = []

        init(child: ChildID, kind: UInt16, hub: UInt16) {
            self.child = child
            self.kind = kind
            self.hub = hub
        }

        static let nowhere = UInt16.max

        /// The hub's machine published the child. Otherwise the row only holds a local instance.
        var isDesired: Bool {
            get { flags.contains(.desired) }
            set { flags.set(.desired, newValue) }
        }

        var isUnregistered: Bool {
            get { flags.contains(.unregistered) }
            set { flags.set(.unregistered, newValue) }
        }

        var hasMore: Bool {
            get { flags.contains(.more) }
            set { flags.set(.more, newValue) }
        }

        /// The child is on its way to its node.
        var isComing: Bool {
            get { flags.contains(.coming) }
            set { flags.set(.coming, newValue) }
        }

        /// The hub's machine published this activation. Otherwise a call or an instance reported it first.
        var isPublished: Bool {
            get { flags.contains(.published) }
            set { flags.set(.published, newValue) }
        }
    }

    /// Packed into one byte, because every row has these flags.
    private struct Flags: OptionSet {
        let rawValue: UInt8
        static let desired = Flags(rawValue: 1)
        static let more = Flags(rawValue: 2)
        static let coming = Flags(rawValue: 4)
        static let published = Flags(rawValue: 8)
        static let unregistered = Flags(rawValue: 16)

        mutating func set(_ flag: Flags, _ isSet: Bool) {
            if isSet { insert(flag) } else { remove(flag) }
        }
    }

    /// The routes published by a hub's machine.
    struct Whereabouts {
        var hosts: [Route]
        var isComing: Bool
        var isUnregistered = false
    }

    /// Rarely used fields, stored outside the row.
    private struct More {
        var about: About
        /// Hosts after the first.
        var others: [Route]
    }

    struct About: Equatable {
        var metadata: [String: MetadataValue] = [:]
        var tags: Set<String> = []
        var failures = 0
        var failedOn: FailedHost?
        var parent: ChildID?
        static let nothing = About()
    }

    /// A tag, or the id of a parent, whose children are indexed in the same way.
    private struct TagKey: Hashable {
        var hub: UInt16
        var tag: String
        var isParent = false
    }

    /// The buckets. Each holds a slot, with 8 bits of its hash to skip most row comparisons. It uses linear probing,
    /// and its size is a power of two.
    private var index: [UInt32] = []
    private var rows: [Row] = []
    private var free: [UInt32] = []
    private var more: [UInt32: More] = [:]
    private var tagged: [TagKey: Set<UInt32>] = [:]
    /// The rows with an item of metadata, by ``hash(of:)``. Items can share a hash, so a lookup checks each row.
    private var described: [Int: Set<UInt32>] = [:]
    private var kinds = NameNumbers<ProcessKind>()
    private var hubs = NameNumbers<HubID>()
    private var nodes = NameNumbers<NodeName>()

    var count: Int { rows.count - free.count }

    private static var emptyBucket: UInt32 { .max }
    private static var slotMask: UInt32 { 0xFF_FFFF }
    /// Slot numbers have 24 bits, and the highest value is reserved.
    private static var capacityLimit: Int { Int(slotMask) }

    @inline(__always)
    private static func tag(_ hash: UInt32) -> UInt32 { hash & ~slotMask }
}

// MARK: - Reading

extension ReadRows {
    func slot(of id: ProcessID, hash: UInt32) -> UInt32? {
        guard !index.isEmpty else { return nil }
        let mask = UInt32(index.count - 1)
        var bucket = hash & mask
        let tag = Self.tag(hash)
        while case let found = index[Int(bucket)], found != Self.emptyBucket {
            if Self.tag(found) == tag {
                let slot = found & Self.slotMask
                if rows[Int(slot)].child == id.child, hubs[rows[Int(slot)].hub] == id.hub { return slot }
            }
            bucket = (bucket + 1) & mask
        }
        return nil
    }

    func entry(_ slot: UInt32) -> ReadEntry {
        ReadEntry(
            kind: kinds[rows[Int(slot)].kind], route: route(slot), isComing: rows[Int(slot)].isComing,
            instance: rows[Int(slot)].instance)
    }

    /// Reads one field at a time, because copying the row would retain its instance.
    private func route(_ slot: UInt32) -> Route? {
        let node = rows[Int(slot)].node
        return node == Row.nowhere ? nil : Route(node: nodes[node], epoch: rows[Int(slot)].epoch)
    }

    private mutating func setRoute(_ route: Route?, isComing: Bool = false, _ slot: UInt32) {
        rows[Int(slot)].isComing = isComing && route != nil
        if route?.epoch != rows[Int(slot)].epoch { rows[Int(slot)].isPublished = false }
        guard let route, let number = nodes.number(of: route.node) ?? number(route.node) else {
            rows[Int(slot)].node = Row.nowhere
            rows[Int(slot)].epoch = .none
            return
        }
        rows[Int(slot)].node = number
        rows[Int(slot)].epoch = route.epoch
    }

    /// Assigns a number to a new node. When numbers run out, reclaims those of nodes that host no child.
    private mutating func number(_ node: NodeName) -> UInt16? {
        if nodes.count >= Int(Row.nowhere) - 1 {
            let old = nodes
            nodes = NameNumbers()
            for slot in rows.indices where rows[slot].node != Row.nowhere {
                let name = old[rows[slot].node]
                rows[slot].node = nodes.number(of: name) ?? nodes.add(name) ?? Row.nowhere
            }
        }
        return nodes.count < Int(Row.nowhere) - 1 ? nodes.add(node) : nil
    }

    func instance(_ slot: UInt32) -> Instance? { rows[Int(slot)].instance }

    var instances: [Instance] { rows.compactMap(\.instance) }

    func registryEntry(_ slot: UInt32) -> RegistryEntry? {
        guard rows[Int(slot)].isDesired else { return nil }
        var entry = RegistryEntry(
            id: rows[Int(slot)].child, kind: kinds[rows[Int(slot)].kind], host: route(slot).map(ChildHost.init))
        entry.isUnregistered = rows[Int(slot)].isUnregistered
        if rows[Int(slot)].hasMore, let more = more[slot] {
            entry.metadata = more.about.metadata
            entry.tags = more.about.tags
            entry.failures = more.about.failures
            entry.rare = RegistryEntry.Rare(more.about.parent, nil, more.about.failedOn)
            entry.others = more.others.map(ChildHost.init)
        }
        return entry
    }

    /// A cheap estimate of a hub's child count, for reserving capacity; 0 if the shard has several hubs.
    func least(of hub: HubID) -> Int { hubs.count == 1 && hubs.number(of: hub) != nil ? count : 0 }

    func list(_ hub: HubID, on node: NodeName?, into entries: inout [RegistryEntry]) {
        guard let hub = hubs.number(of: hub) else { return }
        for slot in rows.indices where rows[slot].isDesired && rows[slot].hub == hub {
            guard let entry = registryEntry(UInt32(slot)), node.map(entry.runs(on:)) ?? true else { continue }
            entries.append(entry)
        }
    }

    func listUnregistered(_ hub: HubID, into entries: inout [RegistryEntry]) {
        guard let hub = hubs.number(of: hub) else { return }
        for slot in rows.indices where rows[slot].isUnregistered && rows[slot].hub == hub {
            if let entry = registryEntry(UInt32(slot)) { entries.append(entry) }
        }
    }

    /// Counts a hub's running and failing children. It reads only each row's node and kind, plus the few entries in
    /// `more`.
    func tally(_ hub: HubID, into counts: inout ChildCounts) {
        guard let hub = hubs.number(of: hub) else { return }
        // The key packs a node's number and a kind's number.
        var countsByKey: [UInt32: Int] = [:]
        for slot in rows.indices where rows[slot].isDesired && rows[slot].hub == hub && rows[slot].node != Row.nowhere {
            countsByKey[UInt32(rows[slot].node) << 16 | UInt32(rows[slot].kind), default: 0] += 1
        }
        for (key, count) in countsByKey where !kinds[UInt16(truncatingIfNeeded: key)].isSystem {
            counts.add(count, of: kinds[UInt16(truncatingIfNeeded: key)], on: nodes[UInt16(key >> 16)])
        }
        for (slot, more) in more where rows[Int(slot)].isDesired && rows[Int(slot)].hub == hub {
            for other in more.others { counts.add(1, of: kinds[rows[Int(slot)].kind], on: other.node) }
            if more.about.failures > 0, rows[Int(slot)].node == Row.nowhere { counts.failing += 1 }
        }
    }

    func listFailing(_ hub: HubID, into entries: inout [RegistryEntry]) {
        guard let hub = hubs.number(of: hub) else { return }
        for (slot, more) in more where more.about.failures > 0 && rows[Int(slot)].hub == hub {
            if let entry = registryEntry(slot), entry.host == nil { entries.append(entry) }
        }
    }

    func list(_ hub: HubID, tagged tag: String, isParent: Bool = false, into entries: inout [RegistryEntry]) {
        guard !tagged.isEmpty, let hub = hubs.number(of: hub) else { return }
        for slot in tagged[TagKey(hub: hub, tag: tag, isParent: isParent)] ?? [] {
            if let entry = registryEntry(slot) { entries.append(entry) }
        }
    }

    /// - Parameter hashes: those of the items in `metadata`.
    func list(
        _ hub: HubID, with metadata: [String: MetadataValue], _ hashes: [Int], into entries: inout [RegistryEntry]
    ) {
        var fewest: Set<UInt32>?
        for hash in hashes {
            guard let slots = described[hash] else { return }
            if slots.count < fewest?.count ?? .max { fewest = slots }
        }
        let hub = hubs.number(of: hub)
        for slot in fewest ?? [] where rows[Int(slot)].hub == hub {
            guard let entry = registryEntry(slot), metadata.allSatisfy({ entry.metadata[$0.key] == $0.value }) else {
                continue
            }
            entries.append(entry)
        }
    }

    static func hash(of item: (key: String, value: MetadataValue)) -> Int {
        var hasher = Hasher()
        hasher.combine(item.key)
        hasher.combine(item.value)
        return hasher.finalize()
    }
}

// MARK: - Writing

extension ReadRows {
    /// Stores what the hub's machine has published for a child.
    mutating func setDesired(
        _ id: ProcessID, _ hash: UInt32, _ kind: ProcessKind, _ whereabouts: Whereabouts, _ about: About
    ) {
        guard let slot = slot(of: id, hash: hash) ?? insert(id, hash, kind),
            let number = kinds.number(of: kind) ?? kinds.add(kind)
        else { return }
        rows[Int(slot)].kind = number
        rows[Int(slot)].isDesired = true
        rows[Int(slot)].isUnregistered = whereabouts.isUnregistered
        if !isKnownBetter(than: whereabouts, slot) {
            setRoute(whereabouts.hosts.first, isComing: whereabouts.isComing, slot)
        }
        if whereabouts.hosts.first?.epoch == rows[Int(slot)].epoch { rows[Int(slot)].isPublished = true }
        keep(about, others: Array(whereabouts.hosts.dropFirst()), of: slot)
    }

    /// Whether to keep the current route instead of the published one: this node knows a newer activation, knows that
    /// this one is already running, or has a local instance. The hub may retract a route that it published itself,
    /// because after a partition the duplicate with the lower epoch may survive.
    private func isKnownBetter(than reported: Whereabouts, _ slot: UInt32) -> Bool {
        guard let known = route(slot) else { return false }
        guard let reported = reported.hosts.first.map({ ($0.epoch, reported.isComing) }) else {
            return rows[Int(slot)].instance != nil
        }
        if reported.0 < known.epoch {
            return !rows[Int(slot)].isPublished || rows[Int(slot)].instance?.epoch == known.epoch
        }
        return reported.0 == known.epoch && reported.1 && !rows[Int(slot)].isComing
    }

    /// Marks a child as no longer desired. Its row stays while it has a local instance.
    mutating func forget(_ id: ProcessID, _ hash: UInt32) {
        guard let slot = slot(of: id, hash: hash) else { return }
        rows[Int(slot)].isDesired = false
        keep(.nothing, others: [], of: slot)
        if rows[Int(slot)].instance == nil { remove(slot) }
    }

    /// Replaces a child's route by one with a higher epoch, and returns whether it did.
    mutating func raise(_ id: ProcessID, _ hash: UInt32, to route: Route, _ isComing: Bool) -> Bool {
        guard let slot = slot(of: id, hash: hash), let known = self.route(slot), known.epoch < route.epoch
        else { return false }
        setRoute(route, isComing: isComing, slot)
        return true
    }

    /// Stores a local instance. Returns the one that it displaces, or `instance` itself if a later one is there.
    mutating func open(_ instance: Instance, at route: Route, _ hash: UInt32) -> Instance? {
        guard let slot = slot(of: instance.id, hash: hash) ?? insert(instance.id, hash, instance.kind.kind)
        else { return instance }
        let before = rows[Int(slot)].instance
        if let before, before.epoch > route.epoch { return instance }
        rows[Int(slot)].instance = instance
        if self.route(slot).map({ $0.epoch <= route.epoch }) ?? true { setRoute(route, slot) }
        return before
    }

    mutating func close(_ instance: Instance, _ hash: UInt32, successor: Route?) {
        guard let slot = slot(of: instance.id, hash: hash), rows[Int(slot)].instance === instance else { return }
        rows[Int(slot)].instance = nil
        if route(slot)?.epoch == instance.epoch { setRoute(successor, isComing: true, slot) }
        if !rows[Int(slot)].isDesired { remove(slot) }
    }

    /// Stores a row's rarely used fields, and updates the indexes and the local instance.
    private mutating func keep(_ about: About, others: [Route], of slot: UInt32) {
        if !rows[Int(slot)].hasMore, others.isEmpty, about.metadata.isEmpty, about.tags.isEmpty, about.failures == 0,
            about.parent == nil
        {
            return
        }
        let old = rows[Int(slot)].hasMore ? more[slot] : nil
        let hub = rows[Int(slot)].hub
        // The instance of a stopped child keeps its last metadata and tags while it ends.
        if rows[Int(slot)].isDesired, let instance = rows[Int(slot)].instance, old?.about ?? .nothing != about {
            instance.info.applyRegistry(metadata: about.metadata, tags: about.tags)
        }
        if old?.about.tags ?? [] != about.tags {
            for tag in old?.about.tags ?? [] { untag(slot, TagKey(hub: hub, tag: tag)) }
            for tag in about.tags { tagged[TagKey(hub: hub, tag: tag), default: []].insert(slot) }
        }
        if old?.about.metadata ?? [:] != about.metadata {
            for hash in (old?.about.metadata ?? [:]).map(Self.hash(of:)) {
                described[hash]?.remove(slot)
                if described[hash]?.isEmpty == true { described[hash] = nil }
            }
            for item in about.metadata { described[Self.hash(of: item), default: []].insert(slot) }
        }
        if old?.about.parent != about.parent {
            func key(_ parent: ChildID) -> TagKey { TagKey(hub: hub, tag: parent.rawValue, isParent: true) }
            if let parent = old?.about.parent { untag(slot, key(parent)) }
            if let parent = about.parent { tagged[key(parent), default: []].insert(slot) }
        }
        let isMore = about != .nothing || !others.isEmpty
        rows[Int(slot)].hasMore = isMore
        if isMore { more[slot] = More(about: about, others: others) } else if old != nil { more[slot] = nil }
    }

    private mutating func untag(_ slot: UInt32, _ key: TagKey) {
        tagged[key]?.remove(slot)
        if tagged[key]?.isEmpty == true { tagged[key] = nil }
    }
}

// MARK: - Slots

extension ReadRows {
    /// Adds a row and returns its slot; `nil` if the shard is full, or has more kinds or hubs than it can number.
    private mutating func insert(_ id: ProcessID, _ hash: UInt32, _ kind: ProcessKind) -> UInt32? {
        guard count < Self.capacityLimit, let kind = kinds.number(of: kind) ?? kinds.add(kind),
            let hub = hubs.number(of: id.hub) ?? hubs.add(id.hub)
        else { return nil }
        let row = Row(child: id.child, kind: kind, hub: hub)
        let slot: UInt32
        if let reused = free.popLast() {
            slot = reused
            rows[Int(slot)] = row
        } else {
            slot = UInt32(rows.count)
            // Grow by an eighth; doubling would waste memory.
            if rows.count == rows.capacity { rows.reserveCapacity(rows.count + max(4, rows.count / 8)) }
            rows.append(row)
        }
        if count * 4 > index.count * 3 { grow() } else { place(slot, hash) }
        return slot
    }

    /// A row's hash. It is not stored, because it is needed only when the index grows or a row is removed.
    private func hash(_ slot: UInt32) -> UInt32 { ReadTable.bucketHash(ReadTable.hash(rows[Int(slot)].child)) }

    /// Enters a slot into the first empty bucket for its hash.
    private mutating func place(_ slot: UInt32, _ hash: UInt32) {
        let mask = UInt32(index.count - 1)
        var bucket = hash & mask
        while index[Int(bucket)] != Self.emptyBucket { bucket = (bucket + 1) & mask }
        index[Int(bucket)] = slot | Self.tag(hash)
    }

    private mutating func grow() {
        index = Array(repeating: Self.emptyBucket, count: max(8, index.count * 2))
        let unused = Set(free)
        for slot in 0..<UInt32(rows.count) where unused.isEmpty || !unused.contains(slot) { place(slot, hash(slot)) }
    }

    private mutating func remove(_ slot: UInt32) {
        let mask = UInt32(index.count - 1)
        var hole = hash(slot) & mask
        while index[Int(hole)] & Self.slotMask != slot { hole = (hole + 1) & mask }
        // Backward-shift deletion: move later entries up, so that the hole breaks no probe sequence.
        var next = (hole + 1) & mask
        while case let found = index[Int(next)], found != Self.emptyBucket {
            let idealBucket = hash(found & Self.slotMask) & mask
            if (next &- idealBucket) & mask >= (next &- hole) & mask {
                index[Int(hole)] = found
                hole = next
            }
            next = (next + 1) & mask
        }
        index[Int(hole)] = Self.emptyBucket
        rows[Int(slot)].child = ""
        setRoute(nil, slot)
        free.append(slot)
    }
}

/// Interns names that many rows share.
private struct NameNumbers<Text: TextName> {
    private var names: [Text] = []
    private var numbers: [Text: UInt16] = [:]

    var count: Int { names.count }

    subscript(number: UInt16) -> Text { names[Int(number)] }

    func number(of name: Text) -> UInt16? {
        // Fast path: there is usually only one name.
        names.first == name ? 0 : numbers[name]
    }

    /// - Returns: the new name's number; `nil` if the numbers are exhausted.
    mutating func add(_ name: Text) -> UInt16? {
        guard names.count <= Int(UInt16.max) else { return nil }
        names.append(name)
        numbers[name] = UInt16(names.count - 1)
        return UInt16(names.count - 1)
    }
}
