// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The SQL that indexes the fields of entities for queries. `FieldRow` in HubCore defines the bytes, and no
// statement here knows a field's name or type.
//
// A state's row has three unindexed columns for its fields: `entries` has the values, as bytes that sort like them;
// `layout` has a short *tag* for each field that was saved; `fields` has JSON for the view `process_hub_entities`. A
// trigger keeps one row of `process_hub_entries` for each value, and the key of that table serves all fields of all
// kinds. An index for each field would slow every save.
//
// A state that was saved without a field that a query needs is a *gap*, which the index cannot answer for.
// `process_hub_lock` hashes a cluster and a hub into the `scope` of their entries, and takes no lock.
extension Schema {
    static let fields = [columns, triggers, view].joined(separator: "\n")
    static let queries = [gaps, find, fill].joined(separator: "\n")

    /// Adds the columns and the table. Roles get the same privileges on the entries as on the records.
    private static let columns = """
        alter table process_hub_records
            add layout bytea not null default '', add entries bytea not null default '',
            add fields bytea not null default '', add flip boolean not null default false;
        drop table if exists process_hub_entries;
        create table process_hub_entries (scope bigint, entry bytea, primary key (scope, entry));
        \(copiedGrants)
        """

    /// Gives each role the privileges on `process_hub_entries` that it has on `process_hub_records`.
    static let copiedGrants = """
        declare _role text; _right text; begin
            for _role, _right in
                select case when grantee = 0 then 'public' else grantee::regrole::text end, privilege_type
                from pg_class, aclexplode(relacl) where oid = 'process_hub_records'::regclass
                union select relowner::regrole::text, 'all' from pg_class where oid = 'process_hub_records'::regclass
            loop
                execute format('grant %s on process_hub_entries to %s', _right, _role);
            end loop;
        end;
        """

    /// SQL that splits a column in which each item is preceded by a space into an array.
    static func items(_ list: String) -> String {
        "string_to_array(convert_from(substring(\(list) from 2), 'UTF8'), ' ')"
    }

    /// SQL for the index key of the value `_item` in a state's row: the value, a space and the process id.
    static func entry(of row: String) -> String { "convert_to(_item || ' ', 'UTF8') || \(row).child" }

    /// The triggers that keep `process_hub_entries` current. Only a save with fields and `process_hub_fill` toggle the
    /// column `flip`. Any other change of a state, as by an earlier release, clears its fields.
    private static let triggers = """
        create trigger process_hub_changed before update of cluster, hub, child, value, entries on process_hub_records
        for each row when (case when new.flip = old.flip then old.layout <> '' else new.entries <> old.entries end)
        execute function process_hub_index();
        create trigger process_hub_added after insert on process_hub_records for each row
        when (new.entries <> '') execute function process_hub_index();
        create trigger process_hub_deleted after delete on process_hub_records for each row
        when (old.entries <> '') execute function process_hub_index();
        create trigger process_hub_emptied after truncate on process_hub_records execute function process_hub_index();
        """

    /// Applies the difference between a row's old and new entries. The nested search is quadratic, so more than 50 old
    /// entries are compared with `except` instead.
    static let entryChanges = """
        if tg_op <> 'INSERT' then _old := \(items("old.entries")); end if;
        if tg_op <> 'DELETE' then _new := \(items("new.entries")); end if;
        if cardinality(_old) > 50 then
            for _item in select unnest(_old) except select unnest(_new) loop
                delete from process_hub_entries where scope = _scope and entry = \(entry(of: "old"));
            end loop;
            _new := array (select unnest(_new) except select unnest(_old));
            _old := '{}';
        end if;
        foreach _item in array _old loop
            continue when _item = any (_new);
            delete from process_hub_entries where scope = _scope and entry = \(entry(of: "old"));
        end loop;
        foreach _item in array _new loop
            continue when _item = any (_old);
            insert into process_hub_entries values (_scope, \(entry(of: "new"))) on conflict do nothing;
        end loop;
        return new;
        """

    /// A state's sort key, by layout and then by id. It is one value, so that the planner cannot prefer the primary
    /// key.
    static let place = "(layout || '\\x00'::bytea || child)"
    static let isState = "part = 'state' and removed is null"

    /// Lists the sort keys of a kind's states whose layout lacks one of `_tags`. It visits each layout once.
    private static let gaps = """
        create or replace function process_hub_gaps(
            _cluster bytea, _hub bytea, _start bytea, _kind bytea, _tags bytea[], _after bytea, _count bigint)
        returns setof bytea language plpgsql stable \(readSettings) as $$
        declare _layout bytea := ''; _tag bytea; _found bigint; _first bytea;
        begin
            loop
                foreach _tag in array _tags loop
                    continue when position(_tag in _layout) > 0;
                    _first := _layout || '\\x00'::bytea || _start;
                    return query select \(place) from process_hub_records
                    where (cluster, hub) = (_cluster, _hub) and \(isState)
                        and \(place) >= greatest(_first, _after) and \(place) < _first || '\\xff'::bytea
                    order by 1 limit _count;
                    get diagnostics _found = row_count;
                    _count := _count - _found;
                    exit;
                end loop;
                select layout into _layout from process_hub_records
                where (cluster, hub) = (_cluster, _hub) and \(isState)
                    and \(place) > greatest(_layout || '\\x01'::bytea, _kind) and \(place) < _kind || '\\x7f'::bytea
                order by \(place) limit 1;
                exit when not found or _count = 0;
            end loop;
        end $$;
        """

    static let readSettings = "set lock_timeout = '10s' set enable_bitmapscan = off \(keptPlans)"

    /// The entries in the range whose states pass all tests. A state's row is read only if `_joins`.
    private static let matches = """
        from process_hub_entries left join lateral (
            select entries, case when length(value) <= _bytes then value end as value from process_hub_records
            where _joins and (cluster, hub, part, child)
                = (_cluster, _hub, 'state', substring(entry from position(' '::bytea in entry) + 1))
            limit 1) stored on true
        where scope = _scope and entry >= _low and entry < _high and (cardinality(_needles) = 0 or not exists (
            select from unnest(_needles, _lows, _highs, _signs) test (needle, low, high, sign),
                substring(entries, nullif(position(needle in entries), 0), 1024) tail
            where ((tail >= low and tail < high) = (sign = 'y')) is not true))
        """

    /// SQL that returns one page of matches. If `_cut` is positive, the index has them in order, and the sort key is an
    /// entry without its first `_cut` bytes. Otherwise they are sorted by the field `_sort`, and then by id.
    private static func page(_ direction: String, _ beyond: String) -> String {
        """
        if _cut > 0 then
            return query select 'match'::bytea, substring(entry from _cut::integer + 1), coalesce(value, '')
            \(matches) order by entry \(direction) limit _count;
        else
            return query select 'match'::bytea, place, coalesce(value, '') from (
                select value, substring(tail for position(' '::bytea in tail) - 1) || rest as place from (
                    select value, substring(entry from position(' '::bytea in entry)) as rest,
                        case when _sort = '' then '' else substring(
                            entries, nullif(position(_sort in entries), 0) + length(_sort), 1024) end || ' ' as tail
                    \(matches) offset 0) found offset 0) placed
            where place is not null and (_after = '' or place \(beyond) _after)
            order by place \(direction) limit _count;
        end if;
        """
    }

    /// The parameters of `process_hub_find`, in their order. A statement has all of them for each of its searches.
    enum FindParameter: Int, CaseIterable {
        case cluster, hub, start, kind, tags, gaps, low, high, needles, lows, highs, signs
        case how, cut, sort, after, count, bytes

        func placeholder(ofSearch search: Int = 0) -> String { "$\(search * Self.allCases.count + rawValue + 1)" }
    }

    /// Answers an `IndexSearch`. A stable function has one snapshot, so no state is missed between gaps and matches.
    private static let find = """
        create or replace function process_hub_find(
            _cluster bytea, _hub bytea, _start bytea, _kind bytea, _tags bytea[], _gaps bigint,
            _low bytea, _high bytea, _needles bytea[], _lows bytea[], _highs bytea[], _signs bytea[],
            _how bytea, _cut bigint, _sort bytea, _after bytea, _count bigint, _bytes bigint)
        returns table (_what bytea, _place bytea, _value bytea) language plpgsql stable \(readSettings) as $$
        declare
            _scope bigint := process_hub_lock(_cluster, _hub);
            _joins boolean := cardinality(_needles) > 0 or _bytes > 0 or _sort <> '';
        begin
            return query select 'gap'::bytea, place, ''::bytea
            from process_hub_gaps(_cluster, _hub, _start, _kind, _tags, '', _gaps) place;
            if _how = 'count' then
                return query select 'count'::bytea, int8send(count(*)), ''::bytea \(matches);
            elsif _how = 'down' then
                \(page("desc", "<"))
            else
                \(page("asc", ">"))
            end if;
        end $$;
        """

    /// One statement, so that searches and listings share a snapshot. Its rows are `FoundRow`s. The last parameters are
    /// the prefixes to list.
    static func finding(searches: Int, listings: Int) -> String {
        let calls = (0..<searches).map { "select *, int8send(\($0)) from \(findCall(ofSearch: $0))" }
        return union(of: calls, searches: searches, listings: listings)
    }

    /// Adds a last column to a statement of ``finding(searches:listings:)``, with the entries of a `FieldSelection` for
    /// each match. They are of the search's snapshot, and no state is read for them. Each is a space, `y` if the row
    /// vouches for it or else `n`, and its value. Two more parameters have the selection's tags and vouchers.
    static func selecting(from finding: String, parameters count: Int) -> String {
        """
        select searched.*, coalesce((
            select string_agg(
                case when position(voucher in fields) > 0 then ' y'::bytea else ' n'::bytea end
                    || coalesce(substring(tail for position(' '::bytea in tail) - 1), ''), '' order by number)
            from process_hub_records,
                unnest($\(count + 1)::bytea[], $\(count + 2)::bytea[]) with ordinality wanted (tag, voucher, number),
                substring(entries || ' '::bytea, nullif(position(tag in entries), 0) + length(tag), 1024) tail
            where _what = 'match' and (cluster, hub, part, child)
                = ($1, $2, 'state', substring(_place from position(' '::bytea in _place) + 1))), '')
        from (\(finding)) searched (_what, _place)
        """
    }

    static func findCall(ofSearch search: Int) -> String {
        "process_hub_find(\(FindParameter.allCases.map { $0.placeholder(ofSearch: search) }.joined(separator: ", ")))"
    }

    /// Joins selections of four columns and the listings, whose prefixes follow the parameters of the searches.
    static func union(of selections: [String], searches: Int, listings: Int) -> String {
        let lists = (0..<listings).map { listing in
            let prefix = "$\(FindParameter.allCases.count * searches + listing + 1)::bytea"
            let values = listingValues(after: prefix, limit: FindParameter.gaps.placeholder())
            return "select 'value'::bytea, value, \(prefix), ''::bytea from (\(values)) listing"
        }
        return "select * from (\((selections + lists).joined(separator: " union all "))) found" + earlyLocks
    }

    /// Makes a statement lock both tables before it takes its snapshot, which happens only for tables that it names
    /// outside its functions. Otherwise a concurrent `truncate` would make a table look empty.
    static let earlyLocks =
        " left join (select from process_hub_records, process_hub_entries limit 0) locked on true"

    /// Lists the distinct values after a prefix with a loose index scan, which reads one entry for each value.
    static func listingValues(after prefix: String, limit: String) -> String {
        """
        select value from (
            with recursive listed (value) as (
                select \(firstValue(after: prefix, from: prefix))
                union all select \(firstValue(after: prefix, from: "value || '!'::bytea"))
                from listed where value is not null)
            select value from listed where value is not null limit \(limit)) found
        """
    }

    private static func firstValue(after prefix: String, from start: String) -> String {
        """
        (select substring(entry for position(' '::bytea in entry) - 1) from process_hub_entries
        where scope = process_hub_lock($1, $2) and entry >= \(start) and entry < \(prefix) || '\\x7f'::bytea
        order by entry limit 1)
        """
    }

    /// Backfills the fields of states that have not changed since they were read, and returns their ids. It keeps
    /// stored fields that the caller's release does not know, or else two releases would undo each other's work. It
    /// skips locked rows.
    private static let fill = """
        create or replace function process_hub_merge(_new bytea, _layout bytea, _old bytea)
        returns bytea language sql stable as $$
            select _new || coalesce(string_agg(convert_to(' ' || item, 'UTF8'), ''), '')
            from unnest(\(items("_old"))) item
            where position(convert_to(left(item, \(FieldSet.tagBytes - 1)), 'UTF8') in _layout) = 0
        $$;
        create or replace function process_hub_fill(
            _cluster bytea, _hub bytea, _children bytea[], _versions bytea[],
            _layouts bytea[], _entries bytea[], _fields bytea[])
        returns setof bytea language plpgsql set enable_seqscan = off set jit = off as $$
        declare given record; stored record;
        begin
            perform process_hub_begin();
            for given in select * from unnest(_children, _versions, _layouts, _entries, _fields)
                list (child, version, layout, entries, fields)
            loop
                select ctid, layout into stored from process_hub_records
                where (cluster, hub, part, child) = (_cluster, _hub, 'state', given.child) and version = given.version
                    and value <> '' for update skip locked;
                continue when not found or position(given.layout in stored.layout) > 0;
                if length(stored.layout) between 1 and 1200 then
                    select process_hub_merge(given.layout, given.layout, layout),
                        process_hub_merge(given.entries, given.layout, entries) into given.layout, given.entries
                    from process_hub_records where ctid = stored.ctid;
                end if;
                update process_hub_records
                set layout = given.layout, entries = given.entries, fields = given.fields, flip = not flip
                where ctid = stored.ctid;
                return next given.child;
            end loop;
        end $$;
        """

    /// A view for reports in SQL, with one row for each entity and its fields as JSON.
    private static let view = """
        create or replace view process_hub_entities as
        select convert_from(cluster, 'UTF8') as cluster, convert_from(hub, 'UTF8') as hub,
            convert_from(substring(child for greatest(position(':'::bytea in child) - 1, 0)), 'UTF8') as kind,
            convert_from(substring(child from position(':'::bytea in child) + 1), 'UTF8') as key,
            convert_from(nullif(fields, ''), 'UTF8')::jsonb as fields
        from process_hub_records
        where \(isState) and position(':'::bytea in child) > 1 and position('$hub.'::bytea in child) <> 1
            and (layout = '' or entries <> '');
        """
}
