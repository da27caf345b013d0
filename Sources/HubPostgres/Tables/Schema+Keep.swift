// SPDX-License-Identifier: Apache-2.0

// `process_hub_keep`, the fast path of a save. It handles only the usual case, and otherwise writes nothing, so that
// the store falls back to the general `process_hub_put`. In the usual case no record is stale, the store still has the
// *sentinels* (`_witnesses`) that the node wrote to detect lost writes, and no newer instance of the process has locked
// this one out by writing a higher epoch to its fence row.
//
// A plain statement is no quicker than this function. After waiting for a lock, it could not see a change of owner that
// was committed meanwhile, and it would keep a plan that was made while the table was small.
//
// `_layouts`, `_entries` and `_fields` are the states' fields for queries, and a save with fields toggles `flip` so
// that the trigger keeps them. A state's version begins with the 16 bytes of its epoch. `PH003` only undoes the write.
extension Schema {
    /// Takes the locks of ``put`` in the same order. If anything is unusual, it undoes its write and returns no bytes.
    static let keep = """
        create or replace function process_hub_keep(
            _cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[], _versions bytea[], _values bytea[],
            _layouts bytea[], _entries bytea[], _fields bytea[], _home bytea,
            _fences bytea, _checked bytea[], _epochs bytea[], _witnesses bytea[])
        returns bytea language plpgsql \(keptPlans) as $$
        declare _first integer := array_position(_parts, 'state'); _count bigint; _unused text;
        begin
            _unused := process_hub_begin();
            _unused := set_config('client_min_messages', 'warning', true);
            \(grantLocks)
            if cardinality(_layouts) = 0 then
                \(plainInsert)
            else
                \(fullInsert())
            end if;
            get diagnostics _count = row_count;
            if _count < cardinality(_hubs) then raise sqlstate 'PH003'; end if;
            perform \(checkedFences("and version <= checked.epoch limit 1 for share skip locked"));
            get diagnostics _count = row_count;
            if _count < cardinality(_checked) then
                if _count < (select count(*) \(checkedFences("limit 1"))) then raise sqlstate 'PH003'; end if;
            end if;
            \(unlessWritesWereLost)
            return 'y';
        exception when sqlstate 'PH003' then
            return '';
        end $$;
        """

    /// Like ``keep``, for one state under its fence and the new sentinel that each write carries. It has the same
    /// settings, locks and checks, and is quicker because it unpacks and sorts no arrays. The sentinel's hub must sort
    /// after the state's, so that the rows are locked in key order.
    static let keepOne = """
        create or replace function process_hub_keep_one(
            _cluster bytea, _hub bytea, _child bytea, _version bytea, _value bytea,
            _layout bytea, _entries bytea, _fields bytea,
            _sentinels bytea, _sentinel bytea, _sentinel_version bytea, _sentinel_value bytea,
            _fences bytea, _witnesses bytea[])
        returns bytea language plpgsql \(keptPlans) as $$
        declare _count bigint; _unused text;
        begin
            _unused := process_hub_begin();
            _unused := set_config('client_min_messages', 'warning', true);
            perform from process_hub_owners where (cluster, hub, child) = (_cluster, _hub, _child) for share skip locked;
            if not found then _unused := pg_advisory_xact_lock_shared(process_hub_lock(_cluster, _hub)); end if;
            if _layout = '' then
                insert into process_hub_records as stored
                select _cluster, hub, part, child, version, value \(stateAndSentinel)
                on conflict (cluster, hub, part, child) do update
                set version = excluded.version, value = excluded.value, removed = null
                where excluded.version >= stored.version;
            else
                insert into process_hub_records as stored
                    (cluster, hub, part, child, version, value, layout, entries, fields)
                select _cluster, given.* \(stateAndSentinel)
                on conflict (cluster, hub, part, child) do update
                set version = excluded.version, value = excluded.value, removed = null,
                    layout = excluded.layout, entries = excluded.entries, fields = excluded.fields, flip = not stored.flip
                where excluded.version >= stored.version;
            end if;
            get diagnostics _count = row_count;
            if _count < 2 then raise sqlstate 'PH003'; end if;
            perform \(ownFence) and version <= substring(_version for 16) for share skip locked;
            if not found then
                if exists (select \(ownFence)) then raise sqlstate 'PH003'; end if;
            end if;
            \(unlessWritesWereLost)
            return 'y';
        exception when sqlstate 'PH003' then
            return '';
        end $$;
        """

    private static let stateAndSentinel = """
        from (values
            (_hub, 'state'::bytea, _child, _version, _value, _layout, _entries, _fields),
            (_sentinels, 'hub', _sentinel, _sentinel_version, _sentinel_value, '', '', '')
        ) given (hub, part, child, version, value, layout, entries, fields)
        \(unlessGranted)
        """

    private static let ownFence =
        "from process_hub_records where (cluster, hub, part, child) = (_cluster, _fences, 'hub', _child)"

    /// Gives up unless the store has a later version of each sentinel in `_witnesses`.
    private static let unlessWritesWereLost = """
        for _place in 1..cardinality(_witnesses) by 4 loop
            perform from process_hub_records
            where (cluster, hub, part, child)
                    = (_cluster, _witnesses[_place], _witnesses[_place + 1], _witnesses[_place + 2])
                and version > _witnesses[_place + 3]
            limit 1;
            if not found then raise sqlstate 'PH003'; end if;
        end loop;
        """

    /// A `from` clause that joins each process in `_checked` with its fence row. `rest` continues the lookup's `where`.
    private static func checkedFences(_ rest: String) -> String {
        """
        from (select unnest(_checked), unnest(_epochs)) checked (child, epoch), lateral (
            select from process_hub_records
            where (cluster, hub, part, child) = (_cluster, _fences, 'hub', checked.child) \(rest)) fence
        """
    }
}
