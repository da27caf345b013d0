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
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7430');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7430');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7430');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7431');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7431');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7431');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7432');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7432');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7432');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7433');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7433');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7433');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7434');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7434');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7434');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7435');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7435');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7435');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7436');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7436');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7436');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7437');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7437');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7437');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7438');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7438');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7438');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x3067555a48585d6c50403e2074696c6c3a7439');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4c474d4459375b69536e3c2074696c6c3a7439');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6c3b3161364c3730683038736e6f727468212074696c6c3a7439');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x37345a424743465e614f3620657272616e643a6d696c6b');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x364735455b4e3e505a363520657272616e643a6d696c6b');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x54405350305c4a5a543c31736164612120657272616e643a6d696c6b');
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x61', '\x01a2e025fb1300009770aa85cd7c0f4a', '\x0115000000000000000000000000000000000103000161', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x', '\x097475726e73', '\x687562', '\x696e6465786573', '\xa08791d5c984036410b98d1cd4a25c91', '\x', '2027-01-04 10:01:55.225645+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x096561726c696572', '\x31386637383537353539653662653030', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x09736c656570657273', '\x01', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x657272616e640939666630343466626165333061653636', '\x01a2e0260f540000d6409202bc78d5d8', '\xa2646b696e6466657272616e646a70726f70657274696573836b61637469766974794b6579656f776e657266726573756c74', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309766f746573', '\x6368696c64', '\x7e', '\x01', '\x00', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7431', '\x01a2e02614390002d6409202bc78d5d8', '\x', '2027-01-04 10:01:55.249135+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74300965373038373734343734323265376566', '\x01a2e025fb1d00029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743018f788bb8bdd18100000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74300965373038373734343734323265376566', '\x01a2e025fb1d00029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743018f788bb8bdd1810008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7430096537303837373434373432326537656665373038373734343734323265376565', '\x01a2e025fb1d00029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8bdd18100118f788bb8bdd1811000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7431', '\x01a2e02614390002d6409202bc78d5d80000000000000001', '\x02cd0200bba89881ae340185028080808080200101a2e02614390002d6409202bc78d5d80101a2e025fb3000029770aa85cd7c0f4a0300019770aa85cd7c0f4a02029770aa85cd7c0f4a0c0100d6409202bc78d5d81e01004dff0142002401a4666272616e6368656e6f7274686370696e606573616c65730167626f6e75736573010b1a01a2e026104d0000d6409202bc78d5d802ddbfd7d1d097e2fb185da4a2e214cd303312480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2e025fb3000029770aa85cd7c0f4a0217201e0118f788bd0a3b1126819d6ab6706a5e5b0018f788bb8c3cfd0a03e9fb0100103c3b0109000774696c6c3a74310a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7432', '\x01a2e02618200002d6409202bc78d5d8', '\x', '2027-01-04 10:01:55.252453+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74310965373038373734343733633330326635', '\x01a2e025fb3000029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743118f788bb8c3cfd0a0000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74310965373038373734343733633330326635', '\x01a2e025fb3000029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743118f788bb8c3cfd0a008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7431096537303837373434373363333032663565373038373734343733633330326634', '\x01a2e025fb3000029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8c3cfd0a0118f788bb8c3cfd0b000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7432', '\x01a2e02618200002d6409202bc78d5d80000000000000001', '\x02c90200a2b09881ae340181028080808080200101a2e02618200002d6409202bc78d5d80101a2e025fb3400029770aa85cd7c0f4a030000029770aa85cd7c0f4a030101f6d6409202bc78d5d833010051ff0146002801a4666272616e6368656e6f7274686370696e64343731316573616c65730067626f6e75736573010b1a01a2e026104d0000d6409202bc78d5d803f49798aed497e2fb182476603855e9912212480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2e025fb3400029770aa85cd7c0f4a0217201e0118f788bd45c7b4115473cb9b6f67ac9f0018f788bb8c6a261f03f0fb0100103c3b0109000774696c6c3a74320a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74320965373038373734343733393564396530', '\x01a2e025fb3400029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743218f788bb8c6a261f0000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74320965373038373734343733393564396530', '\x01a2e025fb3400029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743218f788bb8c6a261f008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7432096537303837373434373339356439653065373038373734343733393564396466', '\x01a2e025fb3400029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8c6a261f0118f788bb8c6a2620000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7433', '\x01a2e025fb3800029770aa85cd7c0f4a', '\x', '2027-01-04 10:01:55.256826+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x70617373626f6f6b0939336436613833643534363531373030', '\x01a2e0260f540000d6409202bc78d5d8', '\xa1646b696e646870617373626f6f6b', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x74696c6c0931613533393261643161653361393964', '\x01a2e0260f540000d6409202bc78d5d8', '\xa2646b696e646474696c6c6a70726f706572746965738467626f6e75736573666272616e63686370696e6573616c6573', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x63726174650932666261616232353034313533373036', '\x01a2e0260f540000d6409202bc78d5d8', '\xa1646b696e64656372617465', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7430', '\x01a2e02610540002d6409202bc78d5d8', '\x', '2027-01-04 10:01:55.240215+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7430', '\x01a2e02610540002d6409202bc78d5d80000000000000002', '\x02fc0200d6a09881ae3402b4028080808080200101a2e02610540002d6409202bc78d5d80101a2e025fb1d00029770aa85cd7c0f4a0300019770aa85cd7c0f4a01029770aa85cd7c0f4a0b0108016673616c652031d6409202bc78d5d80a010074ff0169002401a4666272616e6368656e6f7274686370696e606573616c65730167626f6e757365730104250973616c6520287478290108016673616c652031c23a0b4a3237044ad3e88c9796e7d7dd440b1a01a2e026104d0000d6409202bc78d5d801ecaa94f6cc97e2fb18ddd862b3d6e73a4b12480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2e02610540002d6409202bc78d5d80217201e0118f788bccec97f14819d6ab6706a5e5b0018f788bb8bdd181003e9fb0100103c3b0109000774696c6c3a74300a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7433', '\x01a2e025fb3800029770aa85cd7c0f4a0000000000000001', '\x01e601bbf69781ae34019f01010101a2e025fb3800029770aa85cd7c0f4a0101a2e025fb3800029770aa85cd7c0f4a010000019770aa85cd7c0f4a040101f623a4666272616e6368656e6f7274686370696e606573616c65730067626f6e7573657300122400000000000000000000000000000000000100000000000000000000000000000000000017201e0118f788bb8cbaf2dfc8038231ed2d2e070018f788bb8cbaf2de01d7fe0100103c3b0109000774696c6c3a74330a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74330965373038373734343733343530643231', '\x01a2e025fb3800029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743318f788bb8cbaf2de0000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74330965373038373734343733343530643231', '\x01a2e025fb3800029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743318f788bb8cbaf2de008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7433096537303837373434373334353064323165373038373734343733343530643230', '\x01a2e025fb3800029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8cbaf2de0118f788bb8cbaf2df000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7434', '\x01a2e025fb3c00029770aa85cd7c0f4a', '\x', '2027-01-04 10:01:55.260841+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7434', '\x01a2e025fb3c00029770aa85cd7c0f4a0000000000000001', '\x01e601bef69781ae34019f01010101a2e025fb3c00029770aa85cd7c0f4a0101a2e025fb3c00029770aa85cd7c0f4a010000019770aa85cd7c0f4a050101f623a4666272616e6368656e6f7274686370696e606573616c65730067626f6e7573657300122400000000000000000000000000000000000100000000000000000000000000000000000017201e0118f788bb8cea8e71c8038231ed2d2e070018f788bb8cea8e7001d7fe0100103c3b0109000774696c6c3a74340a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74340965373038373734343733313537313866', '\x01a2e025fb3c00029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743418f788bb8cea8e700000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74340965373038373734343733313537313866', '\x01a2e025fb3c00029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743418f788bb8cea8e70008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7434096537303837373434373331353731386665373038373734343733313537313865', '\x01a2e025fb3c00029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8cea8e700118f788bb8cea8e71000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7435', '\x01a2e025fb3f00029770aa85cd7c0f4a', '\x', '2027-01-04 10:01:55.263738+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7435', '\x01a2e025fb3f00029770aa85cd7c0f4a0000000000000001', '\x01e601c1f69781ae34019f01010101a2e025fb3f00029770aa85cd7c0f4a0101a2e025fb3f00029770aa85cd7c0f4a010000019770aa85cd7c0f4a060101f623a4666272616e6368656e6f7274686370696e606573616c65730067626f6e7573657300122400000000000000000000000000000000000100000000000000000000000000000000000017201e0118f788bb8d15e4d4c8038231ed2d2e070018f788bb8d15e4d301d7fe0100103c3b0109000774696c6c3a74350a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74350965373038373734343732656131623263', '\x01a2e025fb3f00029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743518f788bb8d15e4d30000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74350965373038373734343732656131623263', '\x01a2e025fb3f00029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743518f788bb8d15e4d3008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7435096537303837373434373265613162326365373038373734343732656131623262', '\x01a2e025fb3f00029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8d15e4d30118f788bb8d15e4d4000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7436', '\x01a2e025fb4200029770aa85cd7c0f4a', '\x', '2027-01-04 10:01:55.266613+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7436', '\x01a2e025fb4200029770aa85cd7c0f4a0000000000000001', '\x01e601c5f69781ae34019f01010101a2e025fb4200029770aa85cd7c0f4a0101a2e025fb4200029770aa85cd7c0f4a010000019770aa85cd7c0f4a070101f623a4666272616e6368656e6f7274686370696e606573616c65730067626f6e7573657300122400000000000000000000000000000000000100000000000000000000000000000000000017201e0118f788bb8d5950ccc8038231ed2d2e070018f788bb8d5950cb01d7fe0100103c3b0109000774696c6c3a74360a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74360965373038373734343732613661663334', '\x01a2e025fb4200029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743618f788bb8d5950cb0000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74360965373038373734343732613661663334', '\x01a2e025fb4200029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743618f788bb8d5950cb008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7436096537303837373434373261366166333465373038373734343732613661663333', '\x01a2e025fb4200029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8d5950cb0118f788bb8d5950cc000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7437', '\x01a2e025fb4800029770aa85cd7c0f4a', '\x', '2027-01-04 10:01:55.273012+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7437', '\x01a2e025fb4800029770aa85cd7c0f4a0000000000000001', '\x01e601cbf69781ae34019f01010101a2e025fb4800029770aa85cd7c0f4a0101a2e025fb4800029770aa85cd7c0f4a010000019770aa85cd7c0f4a080101f623a4666272616e6368656e6f7274686370696e606573616c65730067626f6e7573657300122400000000000000000000000000000000000100000000000000000000000000000000000017201e0118f788bb8db37f27c8038231ed2d2e070018f788bb8db37f2601d7fe0100103c3b0109000774696c6c3a74370a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74370965373038373734343732346338306439', '\x01a2e025fb4800029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743718f788bb8db37f260000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74370965373038373734343732346338306439', '\x01a2e025fb4800029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743718f788bb8db37f26008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7437096537303837373434373234633830643965373038373734343732346338306438', '\x01a2e025fb4800029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8db37f260118f788bb8db37f27000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7438', '\x01a2e025fb4c00029770aa85cd7c0f4a', '\x', '2027-01-04 10:01:55.280459+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7438', '\x01a2e025fb4c00029770aa85cd7c0f4a0000000000000001', '\x01e601d1f69781ae34019f01010101a2e025fb4c00029770aa85cd7c0f4a0101a2e025fb4c00029770aa85cd7c0f4a010000019770aa85cd7c0f4a090101f623a4666272616e6368656e6f7274686370696e606573616c65730067626f6e7573657300122400000000000000000000000000000000000100000000000000000000000000000000000017201e0118f788bb8e162a55c8038231ed2d2e070018f788bb8e162a5401d7fe0100103c3b0109000774696c6c3a74380a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74380965373038373734343731653964356162', '\x01a2e025fb4c00029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743818f788bb8e162a540000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74380965373038373734343731653964356162', '\x01a2e025fb4c00029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743818f788bb8e162a54008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7438096537303837373434373165396435616265373038373734343731653964356161', '\x01a2e025fb4c00029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8e162a540118f788bb8e162a55000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a7439', '\x01a2e025fb5300029770aa85cd7c0f4a', '\x', '2027-01-04 10:01:55.283487+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a7439', '\x01a2e025fb5300029770aa85cd7c0f4a0000000000000001', '\x01e601ddf69781ae34019f01010101a2e025fb5300029770aa85cd7c0f4a0101a2e025fb5300029770aa85cd7c0f4a010000019770aa85cd7c0f4a0a0101f623a4666272616e6368656e6f7274686370696e606573616c65730067626f6e7573657300122400000000000000000000000000000000000100000000000000000000000000000000000017201e0118f788bb8ec52417c8038231ed2d2e070018f788bb8ec5241601d7fe0100103c3b0109000774696c6c3a74390a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf03', NULL, '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038', '\x203067555a48585d6c50403e204c474d4459375b69536e3c206c3b3161364c3730683038736e6f72746821', '\x7b226272616e6368223a226e6f727468227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a74390965373038373734343731336164626539', '\x01a2e025fb5300029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743918f788bb8ec524160000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a74390965373038373734343731336164626539', '\x01a2e025fb5300029770aa85cd7c0f4a0000000000000001', '\x010774696c6c3a743918f788bb8ec52416008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7439096537303837373434373133616462653965373038373734343731336164626538', '\x01a2e025fb5300029770aa85cd7c0f4a0000000000000001', '\x0118f788bb8ec524160118f788bb8ec52417000000000000000000c8038231ed2d2e0701110ea3666272616e6368656e6f727468091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7430096537303837373434373432326537656665373038373734343731313339396131', '\x01a2e025fb1d00029770aa85cd7c0f4a0000000000000004', '\x0118f788bb8bdd18100218f788bb8eec665e00c8038231ed2d2e075838dc660bf0696101100000140a0167626f6e75736573000000010b73656c6c28776974683a290b7472616e73616374696f6e008aafa8aefa9dd9d70301', NULL, '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7431096537303837373434373363333032663565373038373734343731306436316639', '\x01a2e025fb3000029770aa85cd7c0f4a0000000000000004', '\x0118f788bb8c3cfd0a0218f788bb8ef29e0600c8038231ed2d2e075838dc660bf0696101100000140a0167626f6e75736573000000010b636f756e7453616c6528290b7472616e73616374696f6e008aafa8aefa9dd9d70301', NULL, '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x63726174653a6672756974', '\x01a2e025fb890002a413cadb67e2f556', '\x', '2027-01-04 10:01:55.302831+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x63726174653a6672756974', '\x01a2e025fb890002a413cadb67e2f5560000000000000001', '\x01f1018df79781ae3401a501010101a2e025fb890002a413cadb67e2f5560101a2e025fb6600029770aa85cd7c0f4a020000029770aa85cd7c0f4a0d0101f6a413cadb67e2f556010101f61b81a3626964646669677365636f756e7402646e6f7465647269706512480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2e025fb6600029770aa85cd7c0f4a01104140010d000b63726174653a66727569740a000000000000000000000a00000000000000000000010101070005637261746501000201a0000000140681e0ba84bf03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x09736561726368', '\x3138663738386263626232653938396266666666666666666666666666666666', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x4875624a6f623a6175646974', '\x01a2e0260f580004d6409202bc78d5d8', '\x', '2027-01-04 10:02:00.409443+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x4875624261636b66696c6c3a626f6e7573', '\x01a2e026104a0002d6409202bc78d5d8', '\x', '2027-01-04 10:02:00.651318+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x30303030303161326535346336623564094875624a6f623a6175646974', '\x01a2e0260f580004d6409202bc78d5d80000000000000004', '\x4875624a6f623a6175646974', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x34333064343139626235613037662f30', '\x000000000000003e', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7432096537303837373434373339356439653065373038373734343730633431646532', '\x01a2e025fb3400029770aa85cd7c0f4a0000000000000002', '\x0118f788bb8c6a261f0218f788bb8f3be21d00c8038231ed2d2e07c8038231ed2d2e07010300001e020b6c6f636b28776974683a2904636f64650000010c28736563726574292070696e04636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x4875624a6f623a6175646974', '\x01a2e0260f580004d6409202bc78d5d80000000000000004', '\x02f40200e39e9881ae3404a6028080808080200101a2e0260f580004d6409202bc78d5d80101a2e0260f580004d6409202bc78d5d8030001d6409202bc78d5d80101d6409202bc78d5d8030101018e01ff018201001901776576657279203836343030303030303030303030206e730224046e657874067469636b28290180e39ec08995eaf5fb188080bc8ac9d2130000000000020e3fbea2b0bdb082dc68a465626567616e1b18f788bcc00ab98365656e6465641b18f788bcc00ef4df646e6f6465616166726573756c746973756363656564656481ffac7c071c6b1b12480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2e0260f580004d6409202bc78d5d8021309e39ec08995eaf5fb18104241010e000c4875624a6f623a61756469740a000000000000000000000a000000000000000000000101010800064875624a6f6201000201a0000000140581c8afa025', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7431096537303837373434373363333032663565373038373734326635633465656439', '\x01a2e02614390002d6409202bc78d5d80000000000000001', '\x0118f788bb8c3cfd0a0318f788bd0a3b1126005838dc660bf06961819d6ab6706a5e5b010700001d01010000010c6772616e74426f6e757328290673656e646572114875624261636b66696c6c3a626f6e75730001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x657272616e643a6d696c6b', '\x01a2e02614420002d6409202bc78d5d8', '\x', '2027-01-04 10:02:01.666822+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x70617373626f6f6b3a70617469656e74', '\x01a2e026144d0002d6409202bc78d5d8', '\x', '2027-01-04 10:02:01.679204+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x34333064343139626235613037662f31', '\x0000000000000040', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309766f746573', '\x6368696c64', '\x33363362373733663732646666393135', '\x0000000000000002', '\x0115363b773f72dff9150161d6409202bc78d5d8020102', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x4875624261636b66696c6c0965313438363332643239336565653263', '\x01a2e0260f540000d6409202bc78d5d8', '\xa2646b696e646b4875624261636b66696c6c6a70726f706572746965738766637572736f726b6861734661696c75726573676861734d6f7265666973446f6e65676d6174636865736473656e746a756e7265616461626c65', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x4875624a6f620935343963653439623232636333643431', '\x01a2e0260f540000d6409202bc78d5d8', '\xa1646b696e64664875624a6f62', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x626566343664623337353164386539393974696c6c3a676f6e650965373038373734326634653534343635', '\x01a2e02614470002d6409202bc78d5d80000000000000001', '\x010974696c6c3a676f6e6518f788bd0b1abb9a0000000000000000000000000000000000000000000000000000000119a3666272616e6368606573616c65730067626f6e7573657300', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6374696c6c3a676f6e650965373038373734326634653534343635', '\x01a2e02614470002d6409202bc78d5d80000000000000001', '\x010974696c6c3a676f6e6518f788bd0b1abb9a008080b09dddcff5e12b998002', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a676f6e65096537303837373432663465353434363565373038373734326634653534343634', '\x01a2e02614470002d6409202bc78d5d80000000000000001', '\x0118f788bd0b1abb9a0118f788bd0b1abb9b0000000000000000008885bce80b50249f01120fa3666272616e636866636c6f736564091001096f70656e28696e3a2904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300974696c6c3a676f6e65', '\x01a2e02614470002d6409202bc78d5d80000000000000002', '\x74696c6c3a676f6e65', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a676f6e65096537303837373432663465353434363565373038373734326634366564316161', '\x01a2e02614470002d6409202bc78d5d80000000000000003', '\x0118f788bd0b1abb9a0218f788bd0b912e55008885bce80b50249f0000000000000000000001062873746f702904636f6465000001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x246875622e686569723a74696c6c3a676f6e65', '\x01a2e02614540002d6409202bc78d5d8', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x74696c6c3a676f6e65', '\x01a2e02614470002ffffffffffffffffffffffffffffffff', '\x', '2027-01-04 10:02:01.688417+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x74696c6c3a676f6e65', '\x01a2e02614470002ffffffffffffffff', '\x', '2027-01-04 10:02:01.672+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030316132653032363064633009246875622e686569723a74696c6c3a676f6e65', '\x01a2e02614540002d6409202bc78d5d80000000000000009', '\x246875622e686569723a74696c6c3a676f6e65', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x333633623737336637326466663931352f323535', '\x0000000000000002', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7432096537303837373434373339356439653065373038373734326261333834626565', '\x01a2e02618200002d6409202bc78d5d80000000000000001', '\x0118f788bb8c6a261f0318f788bd45c7b41100c8038231ed2d2e075473cb9b6f67ac9f010700001d01010000010c6772616e74426f6e757328290673656e646572114875624261636b66696c6c3a626f6e75730001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030303030303030303030303009657272616e643a6d696c6b', '\x01a2e02614420002d6409202bc78d5d80000000000000003', '\x657272616e643a6d696c6b', NULL, '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x657272616e643a6d696c6b', '\x01a2e02614420002d6409202bc78d5d80000000000000004', '\x02cd0400b3b09881ae3404ff038080808080200101a2e02614420002d6409202bc78d5d80101a2e02614420002d6409202bc78d5d8040001d6409202bc78d5d82201d6409202bc78d5d834010101dd02ff01d102004601a3656f776e6572636164616b61637469766974794b6579782434333062306236362d663931352d343664382d613438632d33326361333662623462616466726573756c746006860201a2e02614440000d6409202bc78d5d8012434333062306236362d663931352d343664382d613438632d3332636133366262346261640a6368726f6e69636c65730d246875622e41637469766974790566657463680d81a1657468696e67646d696c6b00026b466f756e646174696f6e457373656e7469616c732e504f5349584572726f723a204572726f7220446f6d61696e3d4e53504f5349584572726f72446f6d61696e20436f64653d313120225265736f757263652074656d706f726172696c7920756e617661696c61626c652281edffefdb97e2fb1800010b66657463686564285f3a290181011a084020616e73776572106163746976697479203020666574636892a1412de19d073c12480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2e02614420002d6409202bc78d5d803130981edffefdb97e2fb181808c1591d01e7b7048c104241010d000b657272616e643a6d696c6b0a000000000000000000000a00000000000000000000010101080006657272616e6401000201a0000000140681e0ba84bf03', NULL, '\x2037345a424743465e614f3620364735455b4e3e505a36352054405350305c4a5a543c31', '\x2037345a424743465e614f3620364735455b4e3e505a36352054405350305c4a5a543c317361646121', '\x7b226f776e6572223a22616461227d', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030316132653032363064633009657272616e643a6d696c6b', '\x01a2e02614420002d6409202bc78d5d80000000000000004', '\x657272616e643a6d696c6b', NULL, '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x30303030303161326530323630646330094875624261636b66696c6c3a626f6e7573', '\x01a2e026104a0002d6409202bc78d5d80000000000000001', '\x4875624261636b66696c6c3a626f6e7573', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x4875624261636b66696c6c3a626f6e7573', '\x01a2e026104a0002d6409202bc78d5d80000000000000004', '\x02ed04009fb09881ae340495048080808080200101a2e026104a0002d6409202bc78d5d80101a2e026104a0002d6409202bc78d5d804000001d6409202bc78d5d8090101f68e03ff018203005c01a7676d6174636865730a66637572736f7278186331626639643061323037343639366336633361373433326473656e74036a756e7265616461626c65006b6861734661696c75726573f4676861734d6f7265f5666973446f6e65f4022304737465700673746570282901809e8de288d897e2fb18008084d6d1a7010000000002067901a2e026104d0000d6409202bc78d5d8030774696c6c3a74320a6368726f6e69636c65730474696c6c0c6772616e74426f6e757328290180013b0109000774696c6c3a74320a000000000000000000000a0000000000000000000001010106000474696c6c01000201a0000000140681e0ba84bf0300000000094001a2e026104d0000d6409202bc78d5d8010774696c6c3a74300a6368726f6e69636c65730474696c6c0c6772616e74426f6e75732829daf9ebc2c699e2fb1800094001a2e026104d0000d6409202bc78d5d8020774696c6c3a74310a6368726f6e69636c65730474696c6c0c6772616e74426f6e75732829b785bb9eca99e2fb18002fe80936f714dc8b12480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2e026104a0002d6409202bc78d5d803130100104c4b011300114875624261636b66696c6c3a626f6e75730a000000000000000000000a000000000000000000000101010d000b4875624261636b66696c6c01000201a0000000140581c8afa025', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x30303030303030303030303030303030094875624261636b66696c6c3a626f6e7573', '\x01a2e026104a0002d6409202bc78d5d80000000000000002', '\x4875624261636b66696c6c3a626f6e7573', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309686973746f7279', '\x6368696c64', '\x6574696c6c3a7430096537303837373434373432326537656665373038373734333331333638306562', '\x01a2e02610540002d6409202bc78d5d80000000000000002', '\x0118f788bb8bdd18100318f788bccec97f14005838dc660bf06961819d6ab6706a5e5b010700001d01010000010c6772616e74426f6e757328290673656e646572114875624261636b66696c6c3a626f6e75730001', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730965726173696e67', '\x6368696c64', '\x653432306632646131386161356463300962646638313563653339663339646563', '\x01', '\xa2646b6579738164676f6e656a7265636f7264656441741b000001a2e026144f', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030303030303030303030303009246875622e686569723a74696c6c3a676f6e65', '\x01a2e02614540002d6409202bc78d5d80000000000000001', '\x246875622e686569723a74696c6c3a676f6e65', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x246875622e686569723a74696c6c3a676f6e65', '\x01a2e02614540002d6409202bc78d5d80000000000000009', '\x02a305009eae9881ae3409c2048080808080200101a2e02614540002d6409202bc78d5d80101a2e02614540002d6409202bc78d5d8090001d6409202bc78d5d82e01d6409202bc78d5d83001498178467468652073656e642077387834667737787871382d3339616c6e69787a34317669772d31202872656365697665285f3a2920746f2070617373626f6f6b3a70617469656e7429d802ff01cc02000a011b18f788bd0bd38ffa0222067265766965770872657669657728290180f5e5af9f9b98e2fb180000000000000206990201a2e026144c0000d6409202bc78d5d8011070617373626f6f6b3a70617469656e740a6368726f6e69636c65730870617373626f6f6b0b72656365697665285f3a290a81686661726577656c6c01480112001070617373626f6f6b3a70617469656e740a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf03046b466f756e646174696f6e457373656e7469616c732e504f5349584572726f723a204572726f7220446f6d61696e3d4e53504f5349584572726f72446f6d61696e20436f64653d313120225265736f757263652074656d706f726172696c7920756e617661696c61626c652280c4cdacd697e2fb1800020974696c6c3a676f6e65c7ba420def0c6aed12480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101a2e02614540002d6409202bc78d5d805130980c4cdacd697e2fb181408010672657669657710555401150013246875622e686569723a74696c6c3a676f6e650a000000000000000000000a000000000000000000000101010b0009246875622e4865697201000b0a6974696c6c3a676f6e6500000014058194ebdc03', NULL, '\x', '\x', '\x', false);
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
CREATE INDEX process_hub_records_layouts ON public.process_hub_records USING btree (cluster, hub, (((layout || '\x00'::bytea) || child))) WHERE ((part = '\x7374617465'::bytea) AND (removed IS NULL));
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
