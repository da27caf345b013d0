SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE FUNCTION public.process_hub_begin() RETURNS void
    LANGUAGE plpgsql
    AS $$ begin
    if current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
        raise exception 'the hub needs default_transaction_isolation = ''read committed'' for its role';
    end if;
    if current_setting('synchronous_commit') in ('off', 'local') then
        perform set_config('synchronous_commit', 'on', true);
    end if;
    perform set_config('lock_timeout', '10s', true);
end $$;
CREATE FUNCTION public.process_hub_claim(_cluster bytea, _hub bytea, _lease bytea, _children bytea[], _epochs bytea[], _predecessors bytea[]) RETURNS TABLE(verdict bytea, detail bytea)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
    _floor bytea; _claim record; _last record; _expires timestamptz;
begin
    perform process_hub_begin();
    perform pg_advisory_xact_lock(process_hub_lock(_cluster, _hub));
    delete from process_hub_leases where (cluster, hub) = (_cluster, _hub) and expires <= clock_timestamp();
    if not exists (select from process_hub_leases where (cluster, hub, lease) = (_cluster, _hub, _lease)) then
        raise exception 'the lease has ended';
    end if;
    select epoch into _floor from process_hub_floors where (cluster, hub) = (_cluster, _hub);
    declare _count bigint; begin
    insert into process_hub_owners
    select _cluster, _hub, given.*, _lease from unnest(_children, _epochs) given (child, epoch)
    where (_floor >= given.epoch) is not true on conflict do nothing;
    get diagnostics _count = row_count;
    if _count = cardinality(_children) then
        return query select 'granted'::bytea, ''::bytea from unnest(_children);
        return;
    end if;
end;
    for _claim in select * from unnest(_children, _epochs, _predecessors) given (child, epoch, predecessor) loop
        select epoch, lease into _last from process_hub_owners
        where (cluster, hub, child) = (_cluster, _hub, _claim.child);
        _expires := null;
        if _last.lease <> _lease and _last.epoch <> _claim.predecessor then
            select expires into _expires from process_hub_leases
            where (cluster, hub, lease) = (_cluster, _hub, _last.lease);
        end if;
        verdict := 'granted'; detail := '';
        if _last.epoch = _claim.epoch then
            null;
        elsif _last.epoch > _claim.epoch then
            verdict := 'outdated'; detail := _last.epoch;
        elsif _expires is not null then
            verdict := 'taken';
            detail := int8send(greatest(1, ceil(1000 * extract(epoch from _expires - clock_timestamp())))::bigint);
        elsif _floor >= _claim.epoch then
            verdict := 'outdated'; detail := _floor;
        end if;
        if verdict = 'granted' then
            insert into process_hub_owners values (_cluster, _hub, _claim.child, _claim.epoch, _lease)
            on conflict (cluster, hub, child) do update set epoch = excluded.epoch, lease = excluded.lease;
        end if;
        return next;
    end loop;
end $$;
CREATE FUNCTION public.process_hub_commit(_cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[], _versions bytea[], _values bytea[], _layouts bytea[], _entries bytea[], _fields bytea[], _home bytea, _groups bytea[]) RETURNS SETOF bytea
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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
CREATE FUNCTION public.process_hub_fill(_cluster bytea, _hub bytea, _children bytea[], _versions bytea[], _layouts bytea[], _entries bytea[], _fields bytea[]) RETURNS SETOF bytea
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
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
CREATE FUNCTION public.process_hub_find(_cluster bytea, _hub bytea, _start bytea, _kind bytea, _tags bytea[], _gaps bigint, _low bytea, _high bytea, _needles bytea[], _lows bytea[], _highs bytea[], _signs bytea[], _how bytea, _cut bigint, _sort bytea, _after bytea, _count bigint, _bytes bigint) RETURNS TABLE(_what bytea, _place bytea, _value bytea)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '10s'
    SET enable_bitmapscan TO 'off'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
    _scope bigint := process_hub_lock(_cluster, _hub);
    _joins boolean := cardinality(_needles) > 0 or _bytes > 0 or _sort <> '';
begin
    return query select 'gap'::bytea, place, ''::bytea
    from process_hub_gaps(_cluster, _hub, _start, _kind, _tags, '', _gaps) place;
    if _how = 'count' then
        return query select 'count'::bytea, int8send(count(*)), ''::bytea from process_hub_entries left join lateral (
    select entries, case when length(value) <= _bytes then value end as value from process_hub_records
    where _joins and (cluster, hub, part, child)
        = (_cluster, _hub, 'state', substring(entry from position(' '::bytea in entry) + 1))
    limit 1) stored on true
where scope = _scope and entry >= _low and entry < _high and (cardinality(_needles) = 0 or not exists (
    select from unnest(_needles, _lows, _highs, _signs) test (needle, low, high, sign),
        substring(entries, nullif(position(needle in entries), 0), 1024) tail
    where ((tail >= low and tail < high) = (sign = 'y')) is not true));
    elsif _how = 'down' then
        if _cut > 0 then
    return query select 'match'::bytea, substring(entry from _cut::integer + 1), coalesce(value, '')
    from process_hub_entries left join lateral (
    select entries, case when length(value) <= _bytes then value end as value from process_hub_records
    where _joins and (cluster, hub, part, child)
        = (_cluster, _hub, 'state', substring(entry from position(' '::bytea in entry) + 1))
    limit 1) stored on true
where scope = _scope and entry >= _low and entry < _high and (cardinality(_needles) = 0 or not exists (
    select from unnest(_needles, _lows, _highs, _signs) test (needle, low, high, sign),
        substring(entries, nullif(position(needle in entries), 0), 1024) tail
    where ((tail >= low and tail < high) = (sign = 'y')) is not true)) order by entry desc limit _count;
else
    return query select 'match'::bytea, place, coalesce(value, '') from (
        select value, substring(tail for position(' '::bytea in tail) - 1) || rest as place from (
            select value, substring(entry from position(' '::bytea in entry)) as rest,
                case when _sort = '' then '' else substring(
                    entries, nullif(position(_sort in entries), 0) + length(_sort), 1024) end || ' ' as tail
            from process_hub_entries left join lateral (
    select entries, case when length(value) <= _bytes then value end as value from process_hub_records
    where _joins and (cluster, hub, part, child)
        = (_cluster, _hub, 'state', substring(entry from position(' '::bytea in entry) + 1))
    limit 1) stored on true
where scope = _scope and entry >= _low and entry < _high and (cardinality(_needles) = 0 or not exists (
    select from unnest(_needles, _lows, _highs, _signs) test (needle, low, high, sign),
        substring(entries, nullif(position(needle in entries), 0), 1024) tail
    where ((tail >= low and tail < high) = (sign = 'y')) is not true)) offset 0) found offset 0) placed
    where place is not null and (_after = '' or place < _after)
    order by place desc limit _count;
end if;
    else
        if _cut > 0 then
    return query select 'match'::bytea, substring(entry from _cut::integer + 1), coalesce(value, '')
    from process_hub_entries left join lateral (
    select entries, case when length(value) <= _bytes then value end as value from process_hub_records
    where _joins and (cluster, hub, part, child)
        = (_cluster, _hub, 'state', substring(entry from position(' '::bytea in entry) + 1))
    limit 1) stored on true
where scope = _scope and entry >= _low and entry < _high and (cardinality(_needles) = 0 or not exists (
    select from unnest(_needles, _lows, _highs, _signs) test (needle, low, high, sign),
        substring(entries, nullif(position(needle in entries), 0), 1024) tail
    where ((tail >= low and tail < high) = (sign = 'y')) is not true)) order by entry asc limit _count;
else
    return query select 'match'::bytea, place, coalesce(value, '') from (
        select value, substring(tail for position(' '::bytea in tail) - 1) || rest as place from (
            select value, substring(entry from position(' '::bytea in entry)) as rest,
                case when _sort = '' then '' else substring(
                    entries, nullif(position(_sort in entries), 0) + length(_sort), 1024) end || ' ' as tail
            from process_hub_entries left join lateral (
    select entries, case when length(value) <= _bytes then value end as value from process_hub_records
    where _joins and (cluster, hub, part, child)
        = (_cluster, _hub, 'state', substring(entry from position(' '::bytea in entry) + 1))
    limit 1) stored on true
where scope = _scope and entry >= _low and entry < _high and (cardinality(_needles) = 0 or not exists (
    select from unnest(_needles, _lows, _highs, _signs) test (needle, low, high, sign),
        substring(entries, nullif(position(needle in entries), 0), 1024) tail
    where ((tail >= low and tail < high) = (sign = 'y')) is not true)) offset 0) found offset 0) placed
    where place is not null and (_after = '' or place > _after)
    order by place asc limit _count;
end if;
    end if;
end $$;
CREATE FUNCTION public.process_hub_gaps(_cluster bytea, _hub bytea, _start bytea, _kind bytea, _tags bytea[], _after bytea, _count bigint) RETURNS SETOF bytea
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '10s'
    SET enable_bitmapscan TO 'off'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare _layout bytea := ''; _tag bytea; _found bigint; _first bytea;
begin
    loop
        foreach _tag in array _tags loop
            continue when position(_tag in _layout) > 0;
            _first := _layout || '\x00'::bytea || _start;
            return query select (layout || '\x00'::bytea || child) from process_hub_records
            where (cluster, hub) = (_cluster, _hub) and part = 'state' and removed is null
                and (layout || '\x00'::bytea || child) >= greatest(_first, _after) and (layout || '\x00'::bytea || child) < _first || '\xff'::bytea
            order by 1 limit _count;
            get diagnostics _found = row_count;
            _count := _count - _found;
            exit;
        end loop;
        select layout into _layout from process_hub_records
        where (cluster, hub) = (_cluster, _hub) and part = 'state' and removed is null
            and (layout || '\x00'::bytea || child) > greatest(_layout || '\x01'::bytea, _kind) and (layout || '\x00'::bytea || child) < _kind || '\x7f'::bytea
        order by (layout || '\x00'::bytea || child) limit 1;
        exit when not found or _count = 0;
    end loop;
end $$;
CREATE FUNCTION public.process_hub_index() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'public'
    SET enable_seqscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
    _old text[] := '{}'; _new text[] := '{}'; _item text; _scope bigint;
begin
    if current_schema() is distinct from tg_table_schema then
    perform set_config('search_path', quote_ident(tg_table_schema), true);
end if;
    if tg_op = 'TRUNCATE' then
        begin
            truncate process_hub_entries;
        exception when object_in_use then
            delete from process_hub_entries;
        end;
        return null;
    elsif tg_op = 'UPDATE' and new.flip = old.flip then
        new.layout := ''; new.entries := ''; new.fields := '';
    end if;
    _scope := process_hub_lock(coalesce(old.cluster, new.cluster), coalesce(old.hub, new.hub));
    if tg_op <> 'INSERT' then _old := string_to_array(convert_from(substring(old.entries from 2), 'UTF8'), ' '); end if;
if tg_op <> 'DELETE' then _new := string_to_array(convert_from(substring(new.entries from 2), 'UTF8'), ' '); end if;
if cardinality(_old) > 50 then
    for _item in select unnest(_old) except select unnest(_new) loop
        delete from process_hub_entries where scope = _scope and entry = convert_to(_item || ' ', 'UTF8') || old.child;
    end loop;
    _new := array (select unnest(_new) except select unnest(_old));
    _old := '{}';
end if;
foreach _item in array _old loop
    continue when _item = any (_new);
    delete from process_hub_entries where scope = _scope and entry = convert_to(_item || ' ', 'UTF8') || old.child;
end loop;
foreach _item in array _new loop
    continue when _item = any (_old);
    insert into process_hub_entries values (_scope, convert_to(_item || ' ', 'UTF8') || new.child) on conflict do nothing;
end loop;
return new;
end $$;
CREATE FUNCTION public.process_hub_keep(_cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[], _versions bytea[], _values bytea[], _layouts bytea[], _entries bytea[], _fields bytea[], _home bytea, _fences bytea, _checked bytea[], _epochs bytea[], _witnesses bytea[]) RETURNS bytea
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare _first integer := array_position(_parts, 'state'); _count bigint; _unused text;
begin
    _unused := process_hub_begin();
    _unused := set_config('client_min_messages', 'warning', true);
    if _first is not null then
    perform from process_hub_owners where (cluster, hub, child) = (_cluster, _home, _children[_first]);
    if found or _home = '' or _values[_first] = '' then
        begin
    if exists (
        select from unnest(_hubs, _parts, _children, _values) given (hub, part, child, value)
        where given.part = 'state' and given.value <> '' and (
            select true from process_hub_owners granted
            where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
            for share skip locked) is null
    ) then
        raise no_data_found;
    end if;
exception when no_data_found then
    perform pg_advisory_xact_lock_shared(process_hub_lock(_cluster, hub)) from (
    select distinct hub from unnest(_hubs, _parts) given (hub, part) where part = 'state' order by hub) hubs;
end;
    else
        _unused := pg_advisory_xact_lock_shared(process_hub_lock(_cluster, _home));
    end if;
end if;
    if cardinality(_layouts) = 0 then
        insert into process_hub_records as stored
select _cluster, given.*
from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values)
) given (hub, part, child, version, value)
where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = null
where excluded.version >= stored.version;
    else
        insert into process_hub_records as stored
    (cluster, hub, part, child, version, value, layout, entries, fields, removed)
select _cluster, hub, part, child, version, value,
    coalesce(layout, ''), coalesce(entries, ''), coalesce(fields, ''), case when value = '' then now() end
from (select * from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values),
    unnest(_layouts), unnest(_entries), unnest(_fields)
) given (hub, part, child, version, value, layout, entries, fields) where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true) given
where true
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = case when excluded.removed < stored.removed + interval '12 hours' then stored.removed else excluded.removed end,
    layout = excluded.layout, entries = excluded.entries, fields = excluded.fields, flip = not stored.flip
where excluded.version >= stored.version and (true);
    end if;
    get diagnostics _count = row_count;
    if _count < cardinality(_hubs) then raise sqlstate 'PH003'; end if;
    perform from (select unnest(_checked), unnest(_epochs)) checked (child, epoch), lateral (
    select from process_hub_records
    where (cluster, hub, part, child) = (_cluster, _fences, 'hub', checked.child) and version <= checked.epoch limit 1 for share skip locked) fence;
    get diagnostics _count = row_count;
    if _count < cardinality(_checked) then
        if _count < (select count(*) from (select unnest(_checked), unnest(_epochs)) checked (child, epoch), lateral (
    select from process_hub_records
    where (cluster, hub, part, child) = (_cluster, _fences, 'hub', checked.child) limit 1) fence) then raise sqlstate 'PH003'; end if;
    end if;
    for _place in 1..cardinality(_witnesses) by 4 loop
    perform from process_hub_records
    where (cluster, hub, part, child)
            = (_cluster, _witnesses[_place], _witnesses[_place + 1], _witnesses[_place + 2])
        and version > _witnesses[_place + 3]
    limit 1;
    if not found then raise sqlstate 'PH003'; end if;
end loop;
    return 'y';
exception when sqlstate 'PH003' then
    return '';
end $$;
CREATE FUNCTION public.process_hub_keep_one(_cluster bytea, _hub bytea, _child bytea, _version bytea, _value bytea, _layout bytea, _entries bytea, _fields bytea, _sentinels bytea, _sentinel bytea, _sentinel_version bytea, _sentinel_value bytea, _fences bytea, _witnesses bytea[]) RETURNS bytea
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare _count bigint; _unused text;
begin
    _unused := process_hub_begin();
    _unused := set_config('client_min_messages', 'warning', true);
    perform from process_hub_owners where (cluster, hub, child) = (_cluster, _hub, _child) for share skip locked;
    if not found then _unused := pg_advisory_xact_lock_shared(process_hub_lock(_cluster, _hub)); end if;
    if _layout = '' then
        insert into process_hub_records as stored
        select _cluster, hub, part, child, version, value from (values
    (_hub, 'state'::bytea, _child, _version, _value, _layout, _entries, _fields),
    (_sentinels, 'hub', _sentinel, _sentinel_version, _sentinel_value, '', '', '')
) given (hub, part, child, version, value, layout, entries, fields)
where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
        on conflict (cluster, hub, part, child) do update
        set version = excluded.version, value = excluded.value, removed = null
        where excluded.version >= stored.version;
    else
        insert into process_hub_records as stored
            (cluster, hub, part, child, version, value, layout, entries, fields)
        select _cluster, given.* from (values
    (_hub, 'state'::bytea, _child, _version, _value, _layout, _entries, _fields),
    (_sentinels, 'hub', _sentinel, _sentinel_version, _sentinel_value, '', '', '')
) given (hub, part, child, version, value, layout, entries, fields)
where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
        on conflict (cluster, hub, part, child) do update
        set version = excluded.version, value = excluded.value, removed = null,
            layout = excluded.layout, entries = excluded.entries, fields = excluded.fields, flip = not stored.flip
        where excluded.version >= stored.version;
    end if;
    get diagnostics _count = row_count;
    if _count < 2 then raise sqlstate 'PH003'; end if;
    perform from process_hub_records where (cluster, hub, part, child) = (_cluster, _fences, 'hub', _child) and version <= substring(_version for 16) for share skip locked;
    if not found then
        if exists (select from process_hub_records where (cluster, hub, part, child) = (_cluster, _fences, 'hub', _child)) then raise sqlstate 'PH003'; end if;
    end if;
    for _place in 1..cardinality(_witnesses) by 4 loop
    perform from process_hub_records
    where (cluster, hub, part, child)
            = (_cluster, _witnesses[_place], _witnesses[_place + 1], _witnesses[_place + 2])
        and version > _witnesses[_place + 3]
    limit 1;
    if not found then raise sqlstate 'PH003'; end if;
end loop;
    return 'y';
exception when sqlstate 'PH003' then
    return '';
end $$;
CREATE FUNCTION public.process_hub_lease(_cluster bytea, _hub bytea, _lease bytea, _node bytea, _milliseconds bigint) RETURNS SETOF bytea
    LANGUAGE plpgsql
    AS $$ begin
    perform process_hub_begin();
    delete from process_hub_leases where ctid = any (array (
        select ctid from process_hub_leases
        where (cluster, hub) = (_cluster, _hub) and expires <= clock_timestamp() for update skip locked));
    insert into process_hub_leases
    values (_cluster, _hub, _lease, _node, clock_timestamp() + _milliseconds * interval '1 millisecond')
    on conflict do nothing;
end $$;
CREATE FUNCTION public.process_hub_list(_cluster bytea, _hub bytea, _part bytea, _last bytea, _count bigint, _bytes bigint) RETURNS TABLE(_child bytea, _version bytea, _value bytea)
    LANGUAGE plpgsql
    SET lock_timeout TO '10s'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$ begin
    return query select child, version, value from (
        select *, sum(length(value)) over (order by child rows unbounded preceding) - length(value) as earlier
        from (
            select child, version, value from process_hub_records
            where (cluster, hub, part) = (_cluster, _hub, _part) and child > _last
            order by child limit _count) page
    ) counted where earlier < _bytes order by child;
end $$;
CREATE FUNCTION public.process_hub_lock(_cluster bytea, _hub bytea) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    select hashtextextended(encode(_cluster, 'hex') || '/' || encode(_hub, 'hex'), 0)
$$;
CREATE FUNCTION public.process_hub_merge(_new bytea, _layout bytea, _old bytea) RETURNS bytea
    LANGUAGE sql STABLE
    AS $$
    select _new || coalesce(string_agg(convert_to(' ' || item, 'UTF8'), ''), '')
    from unnest(string_to_array(convert_from(substring(_old from 2), 'UTF8'), ' ')) item
    where position(convert_to(left(item, 11), 'UTF8') in _layout) = 0
$$;
CREATE FUNCTION public.process_hub_put(_cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[], _versions bytea[], _values bytea[], _layouts bytea[], _entries bytea[], _fields bytea[], _home bytea, _read_hubs bytea[], _read_parts bytea[], _read_children bytea[], _bytes bigint, _witnesses bytea[], _bounded bytea[], _bounds bytea[]) RETURNS TABLE(_hub bytea, _part bytea, _child bytea, _version bytea, _value bytea, _refused bytea)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
    _first integer := array_position(_parts, 'state'); _count bigint; _unused text;
    _fenced bytea[] := '{}'; _late bytea[]; 
begin
    _unused := process_hub_begin();
    _unused := set_config('client_min_messages', 'warning', true);
    if _first is not null then
    perform from process_hub_owners where (cluster, hub, child) = (_cluster, _home, _children[_first]);
    if found or _home = '' or _values[_first] = '' then
        begin
    if exists (
        select from unnest(_hubs, _parts, _children, _values) given (hub, part, child, value)
        where given.part = 'state' and given.value <> '' and (
            select true from process_hub_owners granted
            where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
            for share skip locked) is null
    ) then
        raise no_data_found;
    end if;
exception when no_data_found then
    perform pg_advisory_xact_lock_shared(process_hub_lock(_cluster, hub)) from (
    select distinct hub from unnest(_hubs, _parts) given (hub, part) where part = 'state' order by hub) hubs;
end;
    else
        _unused := pg_advisory_xact_lock_shared(process_hub_lock(_cluster, _home));
    end if;
end if;
    if _first is null or (cardinality(_bounded) = 0 and 'hub' <> all (_read_parts)) then
    if cardinality(_layouts) + cardinality(_bounded) + cardinality(_fenced) = 0 and ''::bytea <> all (_values) then
    insert into process_hub_records as stored
select _cluster, given.*
from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values)
) given (hub, part, child, version, value)
where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = null
where excluded.version >= stored.version;
else
    insert into process_hub_records as stored
    (cluster, hub, part, child, version, value, layout, entries, fields, removed)
select _cluster, hub, part, child, version, value,
    coalesce(layout, ''), coalesce(entries, ''), coalesce(fields, ''), case when value = '' then now() end
from (select * from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values),
    unnest(_layouts), unnest(_entries), unnest(_fields)
) given (hub, part, child, version, value, layout, entries, fields) where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true) given
where part <> 'state' or child <> all (_fenced)
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = case when excluded.removed < stored.removed + interval '12 hours' then stored.removed else excluded.removed end,
    layout = excluded.layout, entries = excluded.entries, fields = excluded.fields, flip = not stored.flip
where excluded.version >= stored.version and (excluded.version = stored.version or stored.part <> 'state'
    or (stored.version > _bounds[array_position(_bounded, stored.child)]) is not true);
end if;
get diagnostics _count = row_count;
else
    loop
        begin
            if cardinality(_layouts) + cardinality(_bounded) + cardinality(_fenced) = 0 and ''::bytea <> all (_values) then
    insert into process_hub_records as stored
select _cluster, given.*
from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values)
) given (hub, part, child, version, value)
where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = null
where excluded.version >= stored.version;
else
    insert into process_hub_records as stored
    (cluster, hub, part, child, version, value, layout, entries, fields, removed)
select _cluster, hub, part, child, version, value,
    coalesce(layout, ''), coalesce(entries, ''), coalesce(fields, ''), case when value = '' then now() end
from (select * from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values),
    unnest(_layouts), unnest(_entries), unnest(_fields)
) given (hub, part, child, version, value, layout, entries, fields) where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true) given
where part <> 'state' or child <> all (_fenced)
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = case when excluded.removed < stored.removed + interval '12 hours' then stored.removed else excluded.removed end,
    layout = excluded.layout, entries = excluded.entries, fields = excluded.fields, flip = not stored.flip
where excluded.version >= stored.version and (excluded.version = stored.version or stored.part <> 'state'
    or (stored.version > _bounds[array_position(_bounded, stored.child)]) is not true);
end if;
get diagnostics _count = row_count;
            _late := array (select child
from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions)) given (hub, part, child, version)
where part = 'state' and child <> all (_fenced) and case
    when child = any (_bounded) or (child, 'hub') in (select unnest(_read_children), unnest(_read_parts))
    then coalesce(
        (select version > substring(given.version for 16) from process_hub_records
where (cluster, hub, part, child) = (_cluster, given.hub || convert_to(chr(9) || 'fences', 'UTF8'), 'hub', given.child) for share skip locked),
        exists (select from process_hub_records
where (cluster, hub, part, child) = (_cluster, given.hub || convert_to(chr(9) || 'fences', 'UTF8'), 'hub', given.child)))
    end);
            exit when cardinality(_late) = 0;
            raise sqlstate 'PH002';
        exception when sqlstate 'PH002' then
            _fenced := _fenced || _late;
        end;
    end loop;
end if;
    if _count < cardinality(_hubs) then
        return query select hub, part, child, ''::bytea, ''::bytea, 'y'::bytea from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values),
    unnest(_layouts), unnest(_entries), unnest(_fields)
) given (hub, part, child, version, value, layout, entries, fields)
        where not exists (select where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true) or given.version is distinct from (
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
    if ''::bytea = any (_values) then
    delete from process_hub_records where ctid = any (array (
        select ctid from process_hub_records where removed < now() - interval '31 days'
        limit 2 * cardinality(_values) for update skip locked));
end if;
    if cardinality(_read_hubs) = 1 then
        return query select hub, part, child, version, value, ''::bytea from process_hub_records
        where (cluster, hub, part, child) = (_cluster, _read_hubs[1], _read_parts[1], _read_children[1])
            and length(value) <= _bytes
        for share skip locked;
    elsif cardinality(_read_hubs) > 1 then
        return query select wanted.*, stored.*, ''::bytea
from unnest(_read_hubs, _read_parts, _read_children) wanted (hub, part, child), lateral (
    select version, value from process_hub_records
    where (cluster, hub, part, child) = (_cluster, wanted.hub, wanted.part, wanted.child)
        and length(value) <= _bytes
    limit 1 for share skip locked) stored;
    end if;
end $$;
CREATE FUNCTION public.process_hub_read(_cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[]) RETURNS TABLE(_hub bytea, _part bytea, _child bytea, _version bytea, _value bytea)
    LANGUAGE plpgsql
    SET lock_timeout TO '10s'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ begin
    return query select wanted.*, stored.*
    from unnest(_hubs, _parts, _children) wanted (hub, part, child), lateral (
        select version, value from process_hub_records
        where (cluster, hub, part, child) = (_cluster, wanted.hub, wanted.part, wanted.child) limit 1) stored;
end $$;
CREATE FUNCTION public.process_hub_refill() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'public'
    SET row_security TO 'off'
    SET jit TO 'off'
    AS $$ begin
    if current_schema() is distinct from tg_table_schema then
    perform set_config('search_path', quote_ident(tg_table_schema), true);
end if;
    if exists (select from process_hub_records) then
        perform process_hub_begin();
        insert into process_hub_entries
        select process_hub_lock(cluster, hub), convert_to(_item || ' ', 'UTF8') || stored.child
        from process_hub_records stored, unnest(string_to_array(convert_from(substring(entries from 2), 'UTF8'), ' ')) _item
        on conflict do nothing;
    end if;
    return null;
end $$;
CREATE FUNCTION public.process_hub_refuse() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    raise feature_not_supported using message = 'process_hub_entities is read-only';
end $$;
CREATE FUNCTION public.process_hub_release(_cluster bytea, _hub bytea, _lease bytea, _children bytea[], _epochs bytea[]) RETURNS SETOF bytea
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ begin
    perform process_hub_begin();
    perform pg_advisory_xact_lock(process_hub_lock(_cluster, _hub));
    delete from process_hub_owners where ctid = any (array (
        select found.ctid from unnest(_children, _epochs) given (child, epoch), lateral (
            select ctid from process_hub_owners
            where (cluster, hub, child) = (_cluster, _hub, given.child) and lease = _lease and epoch <= given.epoch
            limit 1) found));
    insert into process_hub_floors as stored
    select _cluster, _hub, epoch from unnest(_epochs) epoch order by epoch desc limit 1
    on conflict (cluster, hub) do update set epoch = excluded.epoch where excluded.epoch > stored.epoch;
end $$;
CREATE FUNCTION public.process_hub_renew(_cluster bytea, _hub bytea, _lease bytea, _milliseconds bigint) RETURNS SETOF bytea
    LANGUAGE plpgsql
    AS $$ begin
    perform process_hub_begin();
    return query update process_hub_leases
    set expires = greatest(expires, clock_timestamp() + _milliseconds * interval '1 millisecond')
    where (cluster, hub, lease) = (_cluster, _hub, _lease) and expires > clock_timestamp() and not revoked
    returning lease;
end $$;
CREATE FUNCTION public.process_hub_revoke() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'public'
    AS $$ begin
    if current_schema() is distinct from tg_table_schema then
    perform set_config('search_path', quote_ident(tg_table_schema), true);
end if;
    update process_hub_leases set revoked = true where (cluster, hub, lease) = (old.cluster, old.hub, old.lease);
    return null;
end $$;
CREATE FUNCTION public.process_hub_save(_cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[], _versions bytea[], _values bytea[], _read_hubs bytea[], _read_parts bytea[], _read_children bytea[], _bytes bigint, _layouts bytea[], _entries bytea[], _fields bytea[]) RETURNS TABLE(_hub bytea, _part bytea, _child bytea, _version bytea, _value bytea, _refused bytea)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
    _first integer := array_position(_parts, 'state'); _count bigint; _unused text;
    _fenced bytea[] := '{}'; _late bytea[]; _home bytea := ''; _witnesses bytea[] := '{}'; _bounded bytea[] := '{}'; _bounds bytea[] := '{}';
begin
    _unused := process_hub_begin();
    _unused := set_config('client_min_messages', 'warning', true);
    if _first is not null then
    perform from process_hub_owners where (cluster, hub, child) = (_cluster, _home, _children[_first]);
    if found or _home = '' or _values[_first] = '' then
        begin
    if exists (
        select from unnest(_hubs, _parts, _children, _values) given (hub, part, child, value)
        where given.part = 'state' and given.value <> '' and (
            select true from process_hub_owners granted
            where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
            for share skip locked) is null
    ) then
        raise no_data_found;
    end if;
exception when no_data_found then
    perform pg_advisory_xact_lock_shared(process_hub_lock(_cluster, hub)) from (
    select distinct hub from unnest(_hubs, _parts) given (hub, part) where part = 'state' order by hub) hubs;
end;
    else
        _unused := pg_advisory_xact_lock_shared(process_hub_lock(_cluster, _home));
    end if;
end if;
    if _first is null or (cardinality(_bounded) = 0 and 'hub' <> all (_read_parts)) then
    if cardinality(_layouts) + cardinality(_bounded) + cardinality(_fenced) = 0 and ''::bytea <> all (_values) then
    insert into process_hub_records as stored
select _cluster, given.*
from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values)
) given (hub, part, child, version, value)
where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = null
where excluded.version >= stored.version;
else
    insert into process_hub_records as stored
    (cluster, hub, part, child, version, value, layout, entries, fields, removed)
select _cluster, hub, part, child, version, value,
    coalesce(layout, ''), coalesce(entries, ''), coalesce(fields, ''), case when value = '' then now() end
from (select * from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values),
    unnest(_layouts), unnest(_entries), unnest(_fields)
) given (hub, part, child, version, value, layout, entries, fields) where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true) given
where part <> 'state' or child <> all (_fenced)
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = case when excluded.removed < stored.removed + interval '12 hours' then stored.removed else excluded.removed end,
    layout = excluded.layout, entries = excluded.entries, fields = excluded.fields, flip = not stored.flip
where excluded.version >= stored.version and (excluded.version = stored.version or stored.part <> 'state'
    or (stored.version > _bounds[array_position(_bounded, stored.child)]) is not true);
end if;
get diagnostics _count = row_count;
else
    loop
        begin
            if cardinality(_layouts) + cardinality(_bounded) + cardinality(_fenced) = 0 and ''::bytea <> all (_values) then
    insert into process_hub_records as stored
select _cluster, given.*
from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values)
) given (hub, part, child, version, value)
where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = null
where excluded.version >= stored.version;
else
    insert into process_hub_records as stored
    (cluster, hub, part, child, version, value, layout, entries, fields, removed)
select _cluster, hub, part, child, version, value,
    coalesce(layout, ''), coalesce(entries, ''), coalesce(fields, ''), case when value = '' then now() end
from (select * from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values),
    unnest(_layouts), unnest(_entries), unnest(_fields)
) given (hub, part, child, version, value, layout, entries, fields) where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true) given
where part <> 'state' or child <> all (_fenced)
order by given.hub, given.part, given.child
on conflict (cluster, hub, part, child) do update
set version = excluded.version, value = excluded.value, removed = case when excluded.removed < stored.removed + interval '12 hours' then stored.removed else excluded.removed end,
    layout = excluded.layout, entries = excluded.entries, fields = excluded.fields, flip = not stored.flip
where excluded.version >= stored.version and (excluded.version = stored.version or stored.part <> 'state'
    or (stored.version > _bounds[array_position(_bounded, stored.child)]) is not true);
end if;
get diagnostics _count = row_count;
            _late := array (select child
from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions)) given (hub, part, child, version)
where part = 'state' and child <> all (_fenced) and case
    when child = any (_bounded) or (child, 'hub') in (select unnest(_read_children), unnest(_read_parts))
    then coalesce(
        (select version > substring(given.version for 16) from process_hub_records
where (cluster, hub, part, child) = (_cluster, given.hub || convert_to(chr(9) || 'fences', 'UTF8'), 'hub', given.child) for share skip locked),
        exists (select from process_hub_records
where (cluster, hub, part, child) = (_cluster, given.hub || convert_to(chr(9) || 'fences', 'UTF8'), 'hub', given.child)))
    end);
            exit when cardinality(_late) = 0;
            raise sqlstate 'PH002';
        exception when sqlstate 'PH002' then
            _fenced := _fenced || _late;
        end;
    end loop;
end if;
    if _count < cardinality(_hubs) then
        return query select hub, part, child, ''::bytea, ''::bytea, 'y'::bytea from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values),
    unnest(_layouts), unnest(_entries), unnest(_fields)
) given (hub, part, child, version, value, layout, entries, fields)
        where not exists (select where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true) or given.version is distinct from (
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
    if ''::bytea = any (_values) then
    delete from process_hub_records where ctid = any (array (
        select ctid from process_hub_records where removed < now() - interval '31 days'
        limit 2 * cardinality(_values) for update skip locked));
end if;
    if cardinality(_read_hubs) = 1 then
        return query select hub, part, child, version, value, ''::bytea from process_hub_records
        where (cluster, hub, part, child) = (_cluster, _read_hubs[1], _read_parts[1], _read_children[1])
            and length(value) <= _bytes
        for share skip locked;
    elsif cardinality(_read_hubs) > 1 then
        return query select wanted.*, stored.*, ''::bytea
from unnest(_read_hubs, _read_parts, _read_children) wanted (hub, part, child), lateral (
    select version, value from process_hub_records
    where (cluster, hub, part, child) = (_cluster, wanted.hub, wanted.part, wanted.child)
        and length(value) <= _bytes
    limit 1 for share skip locked) stored;
    end if;
end $$;
CREATE FUNCTION public.process_hub_sizes(_cluster bytea, _hub bytea, _lows bytea[], _highs bytea[], _how bytea, _count bigint) RETURNS TABLE(_size bytea, _edge bytea)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '10s'
    SET enable_bitmapscan TO 'off'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare _scope bigint := process_hub_lock(_cluster, _hub);
begin
    for _place in 1..cardinality(_lows) loop
        if _how = 'down' then
            select int8send(_count), entry into _size, _edge from process_hub_entries where scope = _scope and entry >= _lows[_place] and entry < _highs[_place]
            order by entry desc offset _count - 1 limit 1;
        else
            select int8send(_count), entry into _size, _edge from process_hub_entries where scope = _scope and entry >= _lows[_place] and entry < _highs[_place]
            order by entry offset _count - 1 limit 1;
        end if;
        if not found then
            select int8send(count(*)), ''::bytea into _size, _edge from process_hub_entries where scope = _scope and entry >= _lows[_place] and entry < _highs[_place];
        end if;
        return next;
    end loop;
end $$;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE public.process_hub_records (
    cluster bytea NOT NULL,
    hub bytea NOT NULL,
    part bytea NOT NULL,
    child bytea NOT NULL,
    version bytea NOT NULL,
    value bytea NOT NULL,
    removed timestamp with time zone,
    layout bytea DEFAULT '\x'::bytea NOT NULL,
    entries bytea DEFAULT '\x'::bytea NOT NULL,
    fields bytea DEFAULT '\x'::bytea NOT NULL,
    flip boolean DEFAULT false NOT NULL
)
WITH (fillfactor='70');
ALTER TABLE ONLY public.process_hub_records ALTER COLUMN value SET COMPRESSION lz4;
CREATE VIEW public.process_hub_entities AS
 SELECT convert_from(process_hub_records.cluster, 'UTF8'::name) AS cluster,
    convert_from(process_hub_records.hub, 'UTF8'::name) AS hub,
    convert_from(SUBSTRING(process_hub_records.child FROM 1 FOR GREATEST((POSITION(('\x3a'::bytea) IN (process_hub_records.child)) - 1), 0)), 'UTF8'::name) AS kind,
    convert_from(SUBSTRING(process_hub_records.child FROM (POSITION(('\x3a'::bytea) IN (process_hub_records.child)) + 1)), 'UTF8'::name) AS key,
    (convert_from(NULLIF(process_hub_records.fields, '\x'::bytea), 'UTF8'::name))::jsonb AS fields
   FROM public.process_hub_records
  WHERE ((process_hub_records.part = '\x7374617465'::bytea) AND (process_hub_records.removed IS NULL) AND (POSITION(('\x3a'::bytea) IN (process_hub_records.child)) > 1) AND (POSITION(('\x246875622e'::bytea) IN (process_hub_records.child)) <> 1) AND ((process_hub_records.layout = '\x'::bytea) OR (process_hub_records.entries <> '\x'::bytea)));
CREATE TABLE public.process_hub_entries (
    scope bigint NOT NULL,
    entry bytea NOT NULL
);
CREATE TABLE public.process_hub_floors (
    cluster bytea NOT NULL,
    hub bytea NOT NULL,
    epoch bytea NOT NULL
);
CREATE TABLE public.process_hub_leases (
    cluster bytea NOT NULL,
    hub bytea NOT NULL,
    lease bytea NOT NULL,
    node bytea NOT NULL,
    expires timestamp with time zone NOT NULL,
    note bytea DEFAULT '\x'::bytea NOT NULL,
    revoked boolean DEFAULT false NOT NULL
);
CREATE TABLE public.process_hub_owners (
    cluster bytea NOT NULL,
    hub bytea NOT NULL,
    child bytea NOT NULL,
    epoch bytea NOT NULL,
    lease bytea NOT NULL
);
CREATE TABLE public.process_hub_schema (
    version integer NOT NULL
);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x61', '\x01a2f57524210000f6489af2712c4842', '\x0115000000000000000000000000000000000103000161', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x77617264656e0962636664363334333465643763396563', '\x01a2f57524200000f6489af2712c4842', '\xa2646b696e646677617264656e65696e6e657280', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x77617264656e0962636664363334333465643763396563096669727374', '\xfe5d0a8adbdfffff09b7650d8ed3b7bd', '\x81a2646b696e646677617264656e65696e6e657280', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x6368696c64', '\x6f616b', '\x01a2f57524290001f6489af2712c484201a2f57524290001f6489af2712c4842', '\x015c5b010500036f616b128280c8c2a4ddfaa20300f6489af2712c48420a0200f6489af2712c48420109010800066272616e636801000201a022210209246875622e636f73740200000000000000050361676502000000000000005a0000', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x6368696c64', '\x77696c6c6f77', '\x01a2f57524290003f6489af2712c484201a2f57524290003f6489af2712c4842', '\x015a590108000677696c6c6f77128680c8c2a4ddfaa20300f6489af2712c48420a0200f6489af2712c48420109010800066272616e636801000201a01d1c010d246875622e7265717569726573060104736f696c0404636c61790000', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x09736561726368', '\x3138663863646533643839303733363130303030303030303030303030303031', '\x0277696c6c6f77', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309766f746573', '\x6368696c64', '\x7e', '\x01', '\x00', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x6368696c64', '\x6f616b2f74776967', '\x01a2f575242d0000f6489af2712c484201a2f575242d0000f6489af2712c4842', '\x016665010a00086f616b2f74776967128080e8c2a4ddfaa20300f6489af2712c48420a0200f6489af2712c48420109010800066272616e636801000201a02726010b246875622e706172656e74050304036f616b0201a2f5752429000102f6489af2712c48420000', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x6f616b', '\x01a2f57524290002f6489af2712c4842', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x6f616b2f74776967', '\x01a2f575242d0001f6489af2712c4842', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x77696c6c6f77', '\x01a2f57524290004f6489af2712c4842', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x356439666365656561346238346666622f31', '\x0000000000000020', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x6f616b', '\x01a2f57524290002f6489af2712c48420000000000000001', '\x0157b9c8d4abaf34014f010101a2f57524290002f6489af2712c48420101a2f57524290002f6489af2712c48420100000001011224000000000000000000000000000000000001000000000000000000000000000000000000', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x77617264656e3a737572766579696e67', '\x01a2f57524570002f6489af2712c48420000000000000007', '\x02bf0300f5c8d4abaf3407ec028080808080200101a2f57524570002f6489af2712c48420101a2f57524570002f6489af2712c4842070001f6489af2712c48420401f6489af2712c484205010101d201ff01c6010002018006bf0101a2f575245b0000f6489af2712c4842012432343531313833372d306635382d346162332d623531362d3766326639316562333836340a6368726f6e69636c65730d246875622e4163746976697479065375727665790281a00004257772697465722e4b65707457617264656e2e5375727665792e5261696e3a205261696e282986d691ae9dbeb3fc1800a10c7375727665796564285f3a2901810101a2f57524730000f6489af2712c4842010f0c4020636865636b706f696e7401070802084f184f52a383c512480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2f57524570002f6489af2712c484205130100180805e2fe4d2c12467a1047460112001077617264656e3a737572766579696e670a000000000000000000000a0000000000000000000001010108000677617264656e01000201a0000000140681e0ba84bf03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x6f616b2f74776967', '\x01a2f575242d0001f6489af2712c48420000000000000002', '\x017bbcc8d4abaf340273010101a2f575242d0001f6489af2712c48420101a2f575242d0001f6489af2712c484201000000010212480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2f575242d0001f6489af2712c484200', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300977617264656e3a737572766579696e67', '\x01a2f57524570002f6489af2712c48420000000000000007', '\x77617264656e3a737572766579696e67', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x77696c6c6f77', '\x01a2f57524290004f6489af2712c48420000000000000002', '\x017bc2c8d4abaf340273010101a2f57524290004f6489af2712c48420101a2f57524290004f6489af2712c484201000000010312480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2f57524290004f6489af2712c484200', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x356439666365656561346238346666622f30', '\x0000000000000022', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x09736c656570657273', '\x01', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x343366393132643939643231313361342f323535', '\x0000000000000002', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x77617264656e3a7761746368696e67', '\x01a2f57524450002f6489af2712c4842', '\x', '2027-01-08 13:20:24.648204+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x77617264656e3a7761746368696e67', '\x01a2f57524450002f6489af2712c48420000000000000001', '\x02c10200d0c8d4abaf3401ef018080808080200101a2f57524450002f6489af2712c48420101a2f57524450002f6489af2712c484201000001f6489af2712c4842010101f68201ff01770002018002713a2877617463682920773935666636377a376b302d33717477366331346d6a6577792d33717477366331346d6a6577792d31206f616b2f74776967086c6f7374285f3a291d81a2626964686f616b2f7477696766726561736f6e67756e6b6e6f776e958090948e8a9bf37c000000000000bffc69c65021d1c5122400000000000000000000000000000000000100000000000000000000000000000000000013010018085c1c74c1de000be21046450111000f77617264656e3a7761746368696e670a000000000000000000000a0000000000000000000001010108000677617264656e01000201a0000000140681e0ba84bf03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300977617264656e3a7761746368696e67', '\x01a2f57524450002f6489af2712c48420000000000000001', '\x77617264656e3a7761746368696e67', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x097369676e696e672d6b6579', '\xfffffe5d0a8adbab8fade9e71d0c899e', '\x8e24e8c28ca82be596fa888d8250f7f043f8306a7bfa7540dd3c78b5fc911a3d', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x77617264656e3a737572766579696e67', '\x01a2f57524570002f6489af2712c4842', '\x', '2027-01-08 13:20:24.664302+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309766f746573', '\x6368696c64', '\x34336639313264393964323131336134', '\x0000000000000003', '\x011543f912d99d2113a40161f6489af2712c4842020103', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303031613266353735313232300977617264656e3a737572766579696e67', '\x01a2f57524570002f6489af2712c48420000000000000006', '\x77617264656e3a737572766579696e67', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_schema VALUES (-3);
INSERT INTO public.process_hub_schema VALUES (-6);
INSERT INTO public.process_hub_schema VALUES (1);
INSERT INTO public.process_hub_schema VALUES (-1);
INSERT INTO public.process_hub_schema VALUES (-5);
INSERT INTO public.process_hub_schema VALUES (-2);
INSERT INTO public.process_hub_schema VALUES (-4);
ALTER TABLE ONLY public.process_hub_entries
    ADD CONSTRAINT process_hub_entries_pkey PRIMARY KEY (scope, entry);
ALTER TABLE ONLY public.process_hub_floors
    ADD CONSTRAINT process_hub_floors_pkey PRIMARY KEY (cluster, hub);
ALTER TABLE ONLY public.process_hub_leases
    ADD CONSTRAINT process_hub_leases_pkey PRIMARY KEY (cluster, hub, lease);
ALTER TABLE ONLY public.process_hub_owners
    ADD CONSTRAINT process_hub_owners_pkey PRIMARY KEY (cluster, hub, child);
ALTER TABLE ONLY public.process_hub_records
    ADD CONSTRAINT process_hub_records_pkey PRIMARY KEY (cluster, hub, part, child);
ALTER TABLE ONLY public.process_hub_schema
    ADD CONSTRAINT process_hub_schema_pkey PRIMARY KEY (version);
CREATE INDEX process_hub_records_removed ON public.process_hub_records USING btree (removed) WHERE (removed IS NOT NULL);
CREATE TRIGGER process_hub_added AFTER INSERT ON public.process_hub_records FOR EACH ROW WHEN ((new.entries <> '\x'::bytea)) EXECUTE FUNCTION public.process_hub_index();
CREATE TRIGGER process_hub_changed BEFORE UPDATE OF cluster, hub, child, value, entries ON public.process_hub_records FOR EACH ROW WHEN (
        CASE
            WHEN (new.flip = old.flip) THEN (old.layout <> '\x'::bytea)
            ELSE (new.entries <> old.entries)
        END) EXECUTE FUNCTION public.process_hub_index();
CREATE TRIGGER process_hub_deleted AFTER DELETE ON public.process_hub_records FOR EACH ROW WHEN ((old.entries <> '\x'::bytea)) EXECUTE FUNCTION public.process_hub_index();
CREATE TRIGGER process_hub_emptied AFTER TRUNCATE ON public.process_hub_records FOR EACH STATEMENT EXECUTE FUNCTION public.process_hub_index();
CREATE TRIGGER process_hub_refill AFTER TRUNCATE ON public.process_hub_entries FOR EACH STATEMENT EXECUTE FUNCTION public.process_hub_refill();
CREATE TRIGGER process_hub_refuse INSTEAD OF INSERT OR DELETE OR UPDATE ON public.process_hub_entities FOR EACH ROW EXECUTE FUNCTION public.process_hub_refuse();
CREATE TRIGGER process_hub_revoke BEFORE DELETE ON public.process_hub_leases FOR EACH ROW WHEN ((old.expires > clock_timestamp())) EXECUTE FUNCTION public.process_hub_revoke();
