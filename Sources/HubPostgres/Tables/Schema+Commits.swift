// SPDX-License-Identifier: Apache-2.0

// The SQL functions for writes: `process_hub_put` accepts or refuses each record on its own, and `process_hub_commit`
// writes groups of records atomically.
//
// In the SQL, `_witnesses` has the hub, part, child and version of each *sentinel check*. Such a check is not written:
// it tests that the store still has a higher version of that record, and so has not lost writes.
//
// `_layouts`, `_entries` and `_fields` are the states' fields for queries (`Schema+Fields.swift`). `unlessGranted`
// leaves out the states whose process an authority has granted to a later instance, and `unlessFenced` those below
// their fence.
extension Schema {
    /// The array parameters as rows. The arrays of fields may be empty. Unlike `unnest` in a `from` clause, this form
    /// fills no temporary tables.
    private static let givenRecords = """
        (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values),
            unnest(_layouts), unnest(_entries), unnest(_fields)
        ) given (hub, part, child, version, value, layout, entries, fields)
        """

    /// Takes the locks that keep the authority from granting a written process to another node meanwhile. It takes the
    /// same locks as ``ownerLocks``, but skips that search and its exception block if all states belong to the hub
    /// `_home` and the first has no owner.
    static let grantLocks = """
        if _first is not null then
            perform from process_hub_owners where (cluster, hub, child) = (_cluster, _home, _children[_first]);
            if found or _home = '' or _values[_first] = '' then
                \(ownerLocks)
            else
                _unused := pg_advisory_xact_lock_shared(process_hub_lock(_cluster, _home));
            end if;
        end if;
        """

    /// The upsert for records without fields. The trigger clears any fields that a state had before.
    static let plainInsert = """
        insert into process_hub_records as stored
        select _cluster, given.*
        from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values)
        ) given (hub, part, child, version, value)
        \(unlessGranted)
        order by given.hub, given.part, given.child
        on conflict (cluster, hub, part, child) do update
        set version = excluded.version, value = excluded.value, removed = null
        where excluded.version >= stored.version;
        """

    /// The upsert for records with fields, and for tombstones.
    static func fullInsert(where isWritten: String = "true", replacing mayReplace: String = "true") -> String {
        """
        insert into process_hub_records as stored
            (cluster, hub, part, child, version, value, layout, entries, fields, removed)
        select _cluster, hub, part, child, version, value,
            coalesce(layout, ''), coalesce(entries, ''), coalesce(fields, ''), case when value = '' then now() end
        from (select * from \(givenRecords) \(unlessGranted)) given
        where \(isWritten)
        order by given.hub, given.part, given.child
        on conflict (cluster, hub, part, child) do update
        set version = excluded.version, value = excluded.value, removed = \(lazyRemoval),
            layout = excluded.layout, entries = excluded.entries, fields = excluded.fields, flip = not stored.flip
        where excluded.version >= stored.version and (\(mayReplace));
        """
    }

    /// An optional condition on a save: if `_bounded` names the process, the stored version must not exceed the
    /// matching item of `_bounds`. 1.6 passes both parameters, empty, so they must stay.
    private static let isWithinBounds = """
        excluded.version = stored.version or stored.part <> 'state'
            or (stored.version > _bounds[array_position(_bounded, stored.child)]) is not true
        """

    /// Chooses the cheaper upsert if there are no fields, bounds, tombstones or states that a newer instance locks out.
    private static let insert = """
        if cardinality(_layouts) + cardinality(_bounded) + cardinality(_fenced) = 0 and ''::bytea <> all (_values) then
            \(plainInsert)
        else
            \(fullInsert(where: "part <> 'state' or child <> all (_fenced)", replacing: isWithinBounds))
        end if;
        get diagnostics _count = row_count;
        """

    /// The general write function. It locks rows in key order, so writers cannot deadlock.
    static let put = saving(
        "process_hub_put",
        """
        _layouts bytea[], _entries bytea[], _fields bytea[], _home bytea, \(readParameters), _witnesses bytea[],
        _bounded bytea[], _bounds bytea[]
        """)

    static let readParameters = "_read_hubs bytea[], _read_parts bytea[], _read_children bytea[], _bytes bigint"

    /// Generates a write function, which returns the refused keys and the records that it was asked to read.
    ///
    /// Most of a small write's time goes into setting up its statements, so the usual path has few and plain ones, and
    /// assigns where it could `perform`. The rows stay locked whether or not they are replaced, so the refused ones can
    /// be looked for afterwards.
    ///
    /// - Parameter constants: declares the parameters of ``put`` that the function lacks.
    static func saving(_ name: String, _ parameters: String, constants: String = "") -> String {
        """
        create or replace function \(name)(
            _cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[], _versions bytea[], _values bytea[],
            \(parameters))
        returns table (_hub bytea, _part bytea, _child bytea, _version bytea, _value bytea, _refused bytea)
        language plpgsql \(keptPlans) as $$
        declare
            _first integer := array_position(_parts, 'state'); _count bigint; _unused text;
            _fenced bytea[] := '{}'; _late bytea[]; \(constants)
        begin
            _unused := process_hub_begin();
            _unused := set_config('client_min_messages', 'warning', true);
            \(grantLocks)
            \(unlessFenced(insert))
            if _count < cardinality(_hubs) then
                return query select hub, part, child, ''::bytea, ''::bytea, 'y'::bytea from \(givenRecords)
                where not exists (select \(unlessGranted)) or given.version is distinct from (
                    select version from process_hub_records
                    where (cluster, hub, part, child) = (_cluster, given.hub, given.part, given.child));
            end if;
            for _place in 1..cardinality(_witnesses) by 4 loop
                return query select hub, part, child, ''::bytea, ''::bytea, 'y'::bytea from process_hub_records
                where (cluster, hub, part, child)
                        = (_cluster, _witnesses[_place], _witnesses[_place + 1], _witnesses[_place + 2])
                    and version > _witnesses[_place + 3]
                limit 1;
            end loop;
            \(oldTombstones)
            if cardinality(_read_hubs) = 1 then
                return query select hub, part, child, version, value, ''::bytea from process_hub_records
                where (cluster, hub, part, child) = (_cluster, _read_hubs[1], _read_parts[1], _read_children[1])
                    and length(value) <= _bytes
                for share skip locked;
            elsif cardinality(_read_hubs) > 1 then
                \(lockedRead)
            end if;
        end $$;
        """
    }

    /// Writes each group of records atomically, and returns the names of the refused groups. If a record is stale, the
    /// exception rolls the write back and frees its locks, and the other groups are written again. So rows are always
    /// locked in the same order as in any other write.
    static let commit = """
        create or replace function process_hub_commit(
            _cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[], _versions bytea[], _values bytea[],
            _layouts bytea[], _entries bytea[], _fields bytea[], _home bytea, _groups bytea[])
        returns setof bytea language plpgsql set plan_cache_mode = force_generic_plan as $$
        declare _stale bytea[];
        begin
            while _groups is not null loop
                begin
                    _stale := array (
                        select (
                            select name from unnest(_hubs, _parts, _children, _groups) given (hub, part, child, name)
                            where (hub, part, child) = (_hub, _part, _child))
                        from process_hub_put(
                            _cluster, _hubs, _parts, _children, _versions, _values, _layouts, _entries, _fields, _home,
                            '{}', '{}', '{}', 0, '{}', '{}', '{}'));
                    exit when cardinality(_stale) = 0;
                    raise sqlstate 'PH001';
                exception when sqlstate 'PH001' then
                    return query select distinct unnest(_stale);
                end;
                select array_agg(hub), array_agg(part), array_agg(child), array_agg(version), array_agg(value),
                    array_agg(layout), array_agg(entries), array_agg(fields), array_agg(name)
                into _hubs, _parts, _children, _versions, _values, _layouts, _entries, _fields, _groups
                from unnest(_hubs, _parts, _children, _versions, _values, _layouts, _entries, _fields, _groups)
                    given (hub, part, child, version, value, layout, entries, fields, name)
                where name <> all (_stale);
            end loop;
        end $$;
        """
}
