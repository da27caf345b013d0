// SPDX-License-Identifier: Apache-2.0

// The SQL that makes PostgreSQL enforce fencing. Each instance writes its epoch to the process's fence row when it
// starts. A state from a lower epoch is refused, so a replaced instance cannot save.
//
// Only writes that read their fence, or pass `_bounds`, are checked: those are the saves that a reply may wait for. A
// copy of a store, and the last save of a kind that saves at intervals, may rightly be older than the fence.
//
// In the SQL, `_first` is the position of the first state, and `_bounded` names the processes that have `_bounds`.
extension Schema {
    /// No node calls this function. Its source shows that the write functions enforce fences, and 1.6 reads it too.
    static let save = saving(
        "process_hub_save", "\(readParameters), _layouts bytea[], _entries bytea[], _fields bytea[]",
        constants: "_home bytea := ''; _witnesses bytea[] := '{}'; _bounded bytea[] := '{}'; _bounds bytea[] := '{}';")

    /// An SQL condition: the write functions are recent enough to enforce fences.
    static let heedsFences = """
        exists (select from pg_proc where oid = to_regproc('process_hub_save') and position('_fenced' in prosrc) > 0)
        """

    /// Wraps `write` in the check of the fences. It writes first, and then locks the fences until the commit. So a new
    /// instance either reads the state, or has set its fence in time to refuse it.
    ///
    /// Locking the fences first, or waiting for one, would break the lock order. A state whose fence is being written
    /// is therefore refused too. The exception rolls the write back, and the loop repeats it without the states in
    /// `_fenced`.
    static func unlessFenced(_ write: String) -> String {
        """
        if _first is null or (cardinality(_bounded) = 0 and 'hub' <> all (_read_parts)) then
            \(write)
        else
            loop
                begin
                    \(write)
                    _late := array (\(lateStates));
                    exit when cardinality(_late) = 0;
                    raise sqlstate 'PH002';
                exception when sqlstate 'PH002' then
                    _fenced := _fenced || _late;
                end;
            end loop;
        end if;
        """
    }

    /// The children whose given state has a lower epoch than its fence, or whose fence is locked by a writer. The epoch
    /// is the first 16 bytes of a state's version.
    private static let lateStates = """
        select child
        from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions)) given (hub, part, child, version)
        where part = 'state' and child <> all (_fenced) and case
            when child = any (_bounded) or (child, 'hub') in (select unnest(_read_children), unnest(_read_parts))
            then coalesce(
                (select version > substring(given.version for 16) \(givenFence) for share skip locked),
                exists (select \(givenFence)))
            end
        """

    private static let givenFence = """
        from process_hub_records
        where (cluster, hub, part, child) = (_cluster, given.hub || convert_to(chr(9) || 'fences', 'UTF8'), 'hub', given.child)
        """
}
