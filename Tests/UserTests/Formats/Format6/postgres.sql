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
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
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
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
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
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
    _claim record;
begin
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
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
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
CREATE FUNCTION public.process_hub_write(_cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[], _versions bytea[], _values bytea[]) RETURNS TABLE(refused_hub bytea, refused_part bytea, refused_child bytea)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ begin
    perform process_hub_begin();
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
    return query with written as (
        insert into process_hub_records as stored
        select _cluster, given.*, case when given.value = '' then now() end
        from unnest(_hubs, _parts, _children, _versions, _values) given (hub, part, child, version, value)
        where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
        order by given.hub, given.part, given.child
        on conflict (cluster, hub, part, child) do update
        set version = excluded.version, value = excluded.value, removed = case when excluded.removed < stored.removed + interval '12 hours' then stored.removed else excluded.removed end
        where excluded.version >= stored.version
        returning hub, part, child)
    select * from unnest(_hubs, _parts, _children) except select * from written;
    if ''::bytea = any (_values) then
    delete from process_hub_records where ctid = any (array (
        select ctid from process_hub_records where removed < now() - interval '31 days'
        limit 2 * cardinality(_values) for update skip locked));
end if;
end $$;
CREATE FUNCTION public.process_hub_write_and_read(_cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[], _versions bytea[], _values bytea[], _read_hubs bytea[], _read_parts bytea[], _read_children bytea[], _bytes bigint) RETURNS TABLE(_hub bytea, _part bytea, _child bytea, _version bytea, _value bytea, _refused bytea)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
    _first integer := array_position(_parts, 'state'); _count bigint; _unused text;
    _fenced bytea[] := '{}'; _late bytea[]; _layouts bytea[] := '{}'; _entries bytea[] := '{}'; _fields bytea[] := '{}';_home bytea := ''; _witnesses bytea[] := '{}'; _bounded bytea[] := '{}'; _bounds bytea[] := '{}';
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
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x61', '\x01a2d663b80c0000cc47f5665ca7b78f', '\x0115000000000000000000000000000000000103000161', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309766f746573', '\x6368696c64', '\x7e', '\x01', '\x00', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x09736c656570657273', '\x01', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626435376530343462663663353330633264696172793a6164610965373039306332636535373433653436', '\x01a2d663b8200002cc47f5665ca7b78f0000000000000002', '\x010964696172793a61646118f6f3d31a8bc1b9000000000000000000000000000000000000000000000000000000010180', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6364696172793a6164610965373039306332636535373433653436', '\x01a2d663b8200002cc47f5665ca7b78f0000000000000002', '\x010964696172793a61646118f6f3d31a8bc1b905747269616c8080b09dddcff5e12b818002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6564696172793a616461096537303930633263653537343365343665373039306332636535373433653435', '\x01a2d663b8200002cc47f5665ca7b78f0000000000000002', '\x0118f6f3d31a8bc1b90118f6f3d31a8bc1ba05747269616c00000000000000004d8fbaa1e5be940d010b0881664d6f6e64617900000107616464285f3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x64696172793a616461', '\x01a2d663d8210003ffffffffffffffffffffffffffffffff', '\x', '2027-01-02 12:33:17.37172+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x64696172793a616461', '\x01a2d663d8210003ffffffffffffffff', '\x', '2027-01-02 12:33:09.16873+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6564696172793a616461096537303930633263653537343365343665373039306332636533353339383365', '\x01a2d663b8200002cc47f5665ca7b78f0000000000000006', '\x0118f6f3d31a8bc1b90218f6f3d31cac67c105747269616c4d8fbaa1e5be940de68b389798775f7d01100d82664d6f6e646179647261696e00000107736565285f3a2908616374697669747907776561746865720001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x64696172790962643238366661633864636434363639', '\x01a2d663d80c0000ebffdb52d6ca5ea3', '\xa1646b696e64656469617279', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x7368656c660934386366346261353032306636623666', '\x01a2d663d80c0000ebffdb52d6ca5ea3', '\xa1646b696e64657368656c66', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6564696172793a616461096537303930633263653537343365343665373039306332636530396233343433', '\x01a2d663b8200002cc47f5665ca7b78f0000000000000008', '\x0118f6f3d31a8bc1b90318f6f3d31f64cbbc05747269616ce68b389798775f7d7cac92c9a23a9f4b01181583664d6f6e646179647261696e675475657364617900000107616464285f3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309766f746573', '\x6368696c64', '\x30306630303435656536356232313364', '\x0000000000000002', '\x011500f0045ee65b213d0161ebffdb52d6ca5ea3020102', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300964696172793a616461', '\x01a2d663d8210003ebffdb52d6ca5ea30000000000000001', '\x64696172793a616461', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626363393832353766653462653866356164696172793a6164610965373039306332616665393164623432', '\x01a2d663d8210003ebffdb52d6ca5ea30000000000000001', '\x010964696172793a61646118f6f3d5016e24bd18f6f3d31f64cbbc7cac92c9a23a9f4b05747269616c18f6f3d31a8bc1b903f1fb018080808080202cff012100020180010801664d6f6e646179010601647261696e0109016754756573646179783acb50390a3a77', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6364696172793a6164610965373039306332616665393164623432', '\x01a2d663d8210003ebffdb52d6ca5ea30000000000000001', '\x010964696172793a61646118f6f3d5016e24bd0566697273748080b09dddcff5e12bac8002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6564696172793a616461096537303930633261666539316462343265373039306332616665393164623431', '\x01a2d663d8210003ebffdb52d6ca5ea30000000000000001', '\x0118f6f3d5016e24bd0118f6f3d5016e24be0566697273747cac92c9a23a9f4b0000000000000000000001062873746f702904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x30303030303030303030303030303030097368656c663a676f6e65', '\x01a2d663d8540002ebffdb52d6ca5ea30000000000000004', '\x7368656c663a676f6e65', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x62636339383235376665346265386635617368656c663a746f700965373039306332616663626666376333', '\x01a2d663d8450002ebffdb52d6ca5ea30000000000000002', '\x01097368656c663a746f7018f6f3d50340083c0000000000000000000000000000000000000000000000000000000101a0', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x637368656c663a746f700965373039306332616663626666376333', '\x01a2d663d8450002ebffdb52d6ca5ea30000000000000002', '\x01097368656c663a746f7018f6f3d50340083c0566697273748080b09dddcff5e12b818002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x657368656c663a746f70096537303930633261666362666637633365373039306332616663626666376332', '\x01a2d663d8450002ebffdb52d6ca5ea30000000000000002', '\x0118f6f3d50340083c0118f6f3d50340083d056669727374000000000000000054cc25354377fde9012522a1781e6120726174686572206c6f6e67206e616d65206f6620736f6d65207465610100000107616464285f3a290475736572036164610001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x7368656c663a676f6e65', '\x01a2d663d8540002ffffffffffffffffffffffffffffffff', '\x', '2027-01-02 12:33:17.421348+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x7368656c663a746f70', '\x01a2d663d8450002ebffdb52d6ca5ea3', '\x', '2027-01-02 12:33:17.38288+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x7368656c663a676f6e65', '\x01a2d663d8540002ffffffffffffffff', '\x', '2027-01-02 12:33:17.398822+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x62636339383235376665346265386635617368656c663a676f6e650965373039306332616662636430633865', '\x01a2d663d8540002ebffdb52d6ca5ea30000000000000003', '\x010a7368656c663a676f6e6518f6f3d50432f3710000000000000000000000000000000000000000000000000000000101a0', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x637368656c663a676f6e650965373039306332616662636430633865', '\x01a2d663d8540002ebffdb52d6ca5ea30000000000000003', '\x010a7368656c663a676f6e6518f6f3d50432f3710566697273748080b09dddcff5e12b818002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x657368656c663a676f6e65096537303930633261666263643063386565373039306332616662636430633864', '\x01a2d663d8540002ebffdb52d6ca5ea30000000000000003', '\x0118f6f3d50432f3710118f6f3d50432f37205666972737400000000000000003ea7adca35a0895f010a07a16473616c740100000107616464285f3a290b7472616e73616374696f6e00af93dfcbe5bdadeefc0101', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x657368656c663a676f6e65096537303930633261666263643063386565373039306332616662356566633638', '\x01a2d663d8540002ebffdb52d6ca5ea30000000000000004', '\x0118f6f3d50432f3710218f6f3d504a103970566697273743ea7adca35a0895f0000000000000000000001062873746f702904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x383635663564363736613463633835622f30', '\x0000000000000016', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x7368656c663a746f70', '\x01a2d663d8450002ebffdb52d6ca5ea30000000000000005', '\x02ee0200f2b08fb3ad3405a3028080808080200101a2d663d8450002ebffdb52d6ca5ea30101a2d663d8450002ebffdb52d6ca5ea3030001ebffdb52d6ca5ea30101ebffdb52d6ca5ea303010066ff015b002801a2781e6120726174686572206c6f6e67206e616d65206f6620736f6d652074656101636a616d01022f01740b61646454656e616e7428290180dbb5dbfbe2fabcfb1800000000000002000d073d74656e616e740461636d655312f3578bc329b412480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2d663d8450002ebffdb52d6ca5ea3011309dbb5dbfbe2fabcfb181725230118f6f3d50440a263803fc527d197637b05666972737418f6f3d50340083c0286fd0100103f3e010b00097368656c663a746f700a000000000000000000000a000000000000000000000101010700057368656c6601000201a0000000140681e0ba84bf03', NULL, '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x30303030303161326436363365626661097368656c663a746f70', '\x01a2d663d8450002ebffdb52d6ca5ea30000000000000005', '\x7368656c663a746f70', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x657368656c663a746f70096537303930633261666362666637633365373039306332616662626635643963', '\x01a2d663d8450002ebffdb52d6ca5ea30000000000000005', '\x0118f6f3d50340083c0218f6f3d50440a26305666972737454cc25354377fde9803fc527d197637b010c01a2012105636a616d0100000107616464285f3a290b7472616e73616374696f6e00af93dfcbe5bdadeefc0101', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x383635663564363736613463633835622f31', '\x0000000000000018', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_schema VALUES (1);
INSERT INTO public.process_hub_schema VALUES (-1);
INSERT INTO public.process_hub_schema VALUES (-2);
INSERT INTO public.process_hub_schema VALUES (-3);
INSERT INTO public.process_hub_schema VALUES (-4);
INSERT INTO public.process_hub_schema VALUES (-5);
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
