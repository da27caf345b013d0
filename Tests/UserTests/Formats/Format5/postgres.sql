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
    if cardinality(_layouts) = 0 and cardinality(_bounded) = 0 and ''::bytea <> all (_values) then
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
        from (select unnest(_hubs), unnest(_parts), unnest(_children), unnest(_versions), unnest(_values),
    unnest(_layouts), unnest(_entries), unnest(_fields)
) given (hub, part, child, version, value, layout, entries, fields)
        where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
        order by given.hub, given.part, given.child
        on conflict (cluster, hub, part, child) do update
        set version = excluded.version, value = excluded.value, removed = case when excluded.removed < stored.removed + interval '12 hours' then stored.removed else excluded.removed end,
            layout = excluded.layout, entries = excluded.entries, fields = excluded.fields,
            flip = not stored.flip
        where excluded.version >= stored.version and (excluded.version = stored.version or stored.part <> 'state'
            or (stored.version > _bounds[array_position(_bounded, stored.child)]) is not true);
    end if;
    get diagnostics _count = row_count;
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
            (cluster, hub, part, child, version, value, layout, entries, fields, removed)
        select _cluster, given.*, case when given.value = '' then now() end
        from unnest(_hubs, _parts, _children, _versions, _values, _layouts, _entries, _fields)
            given (hub, part, child, version, value, layout, entries, fields)
        where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
    select epoch > substring(given.version for 16) from process_hub_owners granted
    where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
) is not true
        order by given.hub, given.part, given.child
        on conflict (cluster, hub, part, child) do update
        set version = excluded.version, value = excluded.value, removed = case when excluded.removed < stored.removed + interval '12 hours' then stored.removed else excluded.removed end,
            layout = excluded.layout, entries = excluded.entries, fields = excluded.fields,
            flip = not stored.flip
        where excluded.version >= stored.version
        returning hub, part, child)
    select *, ''::bytea, ''::bytea, 'y'::bytea
    from (select * from unnest(_hubs, _parts, _children) except select * from written) refused;
    if ''::bytea = any (_values) then
    delete from process_hub_records where ctid = any (array (
        select ctid from process_hub_records where removed < now() - interval '31 days'
        limit 2 * cardinality(_values) for update skip locked));
end if;
    return query select wanted.*, stored.*, ''::bytea
from unnest(_read_hubs, _read_parts, _read_children) wanted (hub, part, child), lateral (
    select version, value from process_hub_records
    where (cluster, hub, part, child) = (_cluster, wanted.hub, wanted.part, wanted.child)
        and length(value) <= _bytes
    limit 1 for share skip locked) stored;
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
    AS $$ begin
    return query select *, ''::bytea, ''::bytea, 'y'::bytea
    from process_hub_write(_cluster, _hubs, _parts, _children, _versions, _values);
    return query select wanted.*, stored.*, ''::bytea
from unnest(_read_hubs, _read_parts, _read_children) wanted (hub, part, child), lateral (
    select version, value from process_hub_records
    where (cluster, hub, part, child) = (_cluster, wanted.hub, wanted.part, wanted.child)
        and length(value) <= _bytes
    limit 1 for share skip locked) stored;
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
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x37345a424743465e614f3620657272616e643a6d6f6e74686c79');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x364735455b4e3e505a363520657272616e643a6d6f6e74686c79');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x54405350305c4a5a543c3173626f622120657272616e643a6d6f6e74686c79');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x37345a424743465e614f3620657272616e643a6d696c6b');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x364735455b4e3e505a363520657272616e643a6d696c6b');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x54405350305c4a5a543c31736164612120657272616e643a6d696c6b');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x334f655a5d5e456b476135207461623a626172');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x5f5a465f4261376b384133207461623a626172');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x673662494d69525a32403b7361646121207461623a626172');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4135486a5468664d3b33305038303031323521207461623a626172');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6d47654b50613a3e5f373d73616461215038303031323521207461623a626172');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x334f655a5d5e456b476135207461623a63616665');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x5f5a465f4261376b384133207461623a63616665');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x673662494d69525a32403b7361646121207461623a63616665');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x4135486a5468664d3b33304e3766666637347e207461623a63616665');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x6d47654b50613a3e5f373d73616461214e3766666637347e207461623a63616665');
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x657272616e640939666630343466626165333061653636', '\x01946dcbe32c0000c1b651971bc27ae2', '\xa2646b696e6466657272616e646a70726f70657274696573836b61637469766974794b6579656f776e657266726573756c74', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x70617373626f6f6b0939336436613833643534363531373030', '\x01946dcbe32c0000c1b651971bc27ae2', '\xa1646b696e646870617373626f6f6b', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x7461620961373566333461643264343331366663', '\x01946dcbe32c0000c1b651971bc27ae2', '\xa2646b696e64637461626a70726f706572746965738766616d6f756e746f616d6f756e742e6578706f6e656e7470616d6f756e742e6973436f6d7061637471616d6f756e742e69734e656761746976656d616d6f756e742e6c656e6774686f616d6f756e742e6d616e7469737361656f776e6572', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x61', '\x01946dcbe3410000c1b651971bc27ae2', '\x0115000000000000000000000000000000000103000161', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x', '\x097475726e73', '\x687562', '\x696e6465786573', '\xc68c540fadc668a46a52501e9f554255', '\x', '2025-01-16 06:27:46.140538+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309766f746573', '\x6368696c64', '\x7e', '\x01', '\x00', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x09736c656570657273', '\x01', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x70617373626f6f6b3a62757379', '\x01946dcbe3910002c1b651971bc27ae2', '\x', '2025-01-16 06:27:46.223573+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x246875622e686569723a70617373626f6f6b3a636c6f736564', '\x01946dcbf39d0002c1b651971bc27ae2', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030313934366463626633663009246875622e686569723a70617373626f6f6b3a636c6f736564', '\x01946dcbf39d0002c1b651971bc27ae20000000000000001', '\x246875622e686569723a70617373626f6f6b3a636c6f736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030303030303030303030303009246875622e686569723a70617373626f6f6b3a657261736564', '\x01946dcbf4450002c1b651971bc27ae20000000000000001', '\x246875622e686569723a70617373626f6f6b3a657261736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573096a6f75726e616c', '\x6368696c64', '\x70617373626f6f6b3a6275737909303139343664636265333931303030326331623635313937316263323761653230303030303030303030303030306663303030303030', '\x01946dcbe3910002c1b651971bc27ae20000000000000099', '\xff019c2600ef0301989661316132613361346135613661376138613962313062313162313262313362313462313562313662313762313862313962323062323162323262323362323462323562323662323762323862323962333062333162333262333362333462333562333662333762333862333962343062343162343262343362343462343562343662343762343862343962353062353162353262353362353462353562353662353762353862353962363062363162363262363362363462363562363662363762363862363962373062373162373262373362373462373562373662373762373862373962383062383162383262383362383462383562383662383762383862383962393062393162393262393362393462393562393662393762393862393963313030633130316331303263313033633130346331303563313036633130376331303863313039633131306331313163313132633131336331313463313135633131366331313763313138633131396331323063313231633132326331323363313234633132356331323663313237633132386331323963313330633133316331333263313333633133346331333563313336633133376331333863313339633134306331343163313432633134336331343463313435633134366331343763313438633134396331353005af0900003200f2270afb9d26a1c4809395bb04d3c5e287a3dbbbef430000bc8b4119b4c1c088f68ce4e103a2fcd098a3dbbbef4300002e125a092db1bd43b0ccb4b009fbf5979ea3dbbbef430000bdf113698e0b576cb3ea999b05eabfe0a5a3dbbbef4300004efcb20def540e849abca7c90bc3e0c8a9a3dbbbef4300001f944352caf909c58fd2d2d801fb86e9b4a3dbbbef430000c02a446d6021dd90c78bf2ee01b3a5e0b8a3dbbbef430000c6cc8ef4aaf3bd81c5c2868805a0f492bda3dbbbef430000962ebec26ba18604efe2d69a0be5f89cc5a3dbbbef4300008274b0e13782e08a8581ff5dd3cfedc9a3dbbbef4300003f3dcd3e6b9f7d639b8f92b607cffacecca3dbbbef430000faa78051cc46e913eedff1e30dfe99a6d7a3dbbbef430000189f025a65341c99f79b8c9e01bef4c5d9a3dbbbef430000868dc0124ca453ecfae2bbd50d90bd9bdda3dbbbef4300002be795f0b832e5759fb080e30ee8ddd2e4a3dbbbef4300005a4ce6ff1fe07ffdfed7ba920fc9baa4eaa3dbbbef430000a2ed7b297e0dfad3aca2beda06d4ce81f0a3dbbbef430000dcaac457f6782ff8feb6b8be04fabad1f4a3dbbbef430000695df0a325be4bb5e5ee91d20e9caab6faa3dbbbef430000e38f669f2c08c62af4fea01bb29dabfda3dbbbef430000acf5b749a561fb2dfa8ad7b606d09d8a83a4dbbbef430000a72a36b2e3e393c7aae2806c86dae688a4dbbbef430000790a34470e148897a7b8a7d701bde7c78ea4dbbbef43000051b585eb6394e96699dab1da0f9eadb890a4dbbbef4300000ae66cc6de7228f9a6dafbfc0dd1bab695a4dbbbef430000d76ad45663871299bff6a8b706dcc0ed9da4dbbbef430000f4ab9530247d4e9edc98a5a305bdc5b5a5a4dbbbef43000098cbcc30c1e0fa9897fda2900bf3fd91aba4dbbbef430000f30e939113babfd4acf59ebf07a6a084afa4dbbbef430000c4d76e364728ac12baf4d6b90ca7ede4b4a4dbbbef430000a3595f45450e569dd29884ef0cf49fa0bca4dbbbef4300006ffba6344ddb4237d6f89fa403b1e4a6bea4dbbbef43000019f14d7cfaf2eac5f1a2ba8b0b9eb8dec3a4dbbbef430000c41ef6b4fd00023df1e2e2f00d908fcdc8a4dbbbef430000fa07c3f0c2637657b3aeb8bb08b0d3bbcfa4dbbbef430000819bd6143eeb0ee2fcbc8ea203d7f290d5a4dbbbef4300004e9d6154f0e23d9ae5b2c7860c81ec9cd9a4dbbbef4300004595736757c237598abcf6c40a819ce3dea4dbbbef4300006adfab511b1ba326968ff97f80ea9ee8a4dbbbef4300003f86f564400d8f7fd6cbd3b106f28cb1eba4dbbbef43000021b81f9c7e58f79be88aeb41819ee7efa4dbbbef430000dcecd4fc8851b190afb1eac10ad5e5c9f5a4dbbbef4300004fa3ead96a65010bd8b7eaac0fdabb9efba4dbbbef430000f00d124b3ce9d32bd9ccb1850fa387f7fda4dbbbef4300006a6e18a8f5e1063383dcd6ea04def2fa81a5dbbbef430000dc52011aeab3198887a3be8b018996d688a5dbbbef430000cd2ddf4b6a8c04d29190ddf405c59dbe8aa5dbbbef430000078976b5217192fb96aec6ed0bfed0bc90a5dbbbef430000f68a22e60fc01409e4e582f00cefe58794a5dbbbef430000548de45ecf130332d2868d8606e7b1d19da5dbbbef430000041c066b657920353101021833d969827e8c33b6149bcea0a5a5dbbbef43041c066b6579203532010218344f2ff3703757489c94a5faaca5dbbbef43041c066b65792035330102183512001535950cae12c69ecdb2a5dbbbef43041c066b6579203534010218360c2acc0aff6132b7ee9b8abea5dbbbef43041c066b657920353501021837034743c859ddd56d9795d7c5a5dbbbef43041c066b657920353601021838759fef20ae2c200fdaed94caa5dbbbef43041c066b657920353701021839d251e2fff8406e08c4eaf7d4a5dbbbef43041c066b65792035380102183abc150303edad0c18ccc286d9a5dbbbef43041c066b65792035390102183bdf50e9a6d1941ff2aed2eddaa5dbbbef43041c066b65792036300102183c29680b4647fda906a3d49de4a5dbbbef43041c066b65792036310102183d06c325c085e11d9ef7e788e8a5dbbbef43041c066b65792036320102183ef0550c37b1b710e0b4faeceda5dbbbef43041c066b65792036330102183fd966356d7d23759fe3adfdf2a5dbbbef43041c066b6579203634010218402a2902af329eb805a7ca92f9a5dbbbef43041c066b6579203635010218411c8460f93bc23ddbd9bc8cfea5dbbbef43041c066b657920363601021842abdba33677ec0d72e7f99c87a6dbbbef43041c066b65792036370102184333fff6179b6692e495a7cc89a6dbbbef43041c066b65792036380102184424476fd482fd3896d2fea090a6dbbbef43041c066b657920363901021845a4024d2ef0cc8b15defce695a6dbbbef43041c066b65792037300102184655e844fba7a0475d9ef0f899a6dbbbef43041c066b65792037310102184701b01f954b319717ecb899a3a6dbbbef43041c066b6579203732010218485a2a2730b418be5996dba5a6a6dbbbef43041c066b6579203733010218490bf7bb922beef9eff39fbeb0a6dbbbef43041c066b65792037340102184ac728f867b9d82f99a19a97b6a6dbbbef43041c066b65792037350102184bac9a2e0aed79d5cbeec7a5bba6dbbbef43041c066b65792037360102184cfe1442acacff1f9ad4f7b4c7a6dbbbef43041c066b65792037370102184df52e6ba01667f051adaaf5d0a6dbbbef43041c066b65792037380102184e96e98b8c48d02b75959cc9daa6dbbbef43041c066b65792037390102184f294a237803b06b8c89f68be7a6dbbbef43041c066b657920383001021850d6e68e61c87eb488a6efdefea6dbbbef43041c066b657920383101021851efed0dbcf76b69f9e897a781a7dbbbef43041c066b657920383201021852f2cf8819a4bdb4aaf4aaad86a7dbbbef43041c066b6579203833010218539cc6720fe716fc3bae9cfd8aa7dbbbef43041c066b657920383401021854a8044876e5eeb10f9ccfcd95a7dbbbef43041c066b657920383501021855b0683e2eb511fbb1ab82aa98a7dbbbef43041c066b6579203836010218563ddef110644c2fd699cbeea3a7dbbbef43041c066b6579203837010218573271cefa4bdc8bfd8da1cdaaa7dbbbef43041c066b6579203838010218582c95da88882f0349b5f2e4afa7dbbbef43041c066b65792038390102185956d67433d7b51ac4abe892b6a7dbbbef43041c066b65792039300102185aa4f3fff912d1b3fd93a6b6c3a7dbbbef43041c066b65792039310102185bfd0338b75e86e210f38decc8a7dbbbef43041c066b65792039320102185c23951459ac8313b786d1dad0a7dbbbef43041c066b65792039330102185d62637c66cb97380aa8dba6d3a7dbbbef43041c066b65792039340102185e8c87e5240a89c5468bd8f4e3a7dbbbef43041c066b65792039350102185f3c0ea6c93d2b647ec4adc8e9a7dbbbef43041c066b6579203936010218605ffbbfeadf395af4ebd1acefa7dbbbef43041c066b65792039370102186127605205a75a671aed90fbf3a7dbbbef43041c066b657920393801021862540a3d25b962b823ca89b2fca7dbbbef43041c066b657920393901021863624a96a9767f921b9da59c82a8dbbbef43041d076b6579203130300102186445b2f3c3ce983c97f582bc85a8dbbbef43041d076b6579203130310102186592d0d1a17c735995e6d6d38fa8dbbbef43041d076b65792031303201021866401a29019e55151ea8e6bb93a8dbbbef43041d076b657920313033010218675bab0d634e8e570cc2af899fa8dbbbef43041d076b6579203130340102186873b55d173961a299d18eb8a4a8dbbbef43041d076b65792031303501021869f2a3c5f37c6b6f53e18aa5a7a8dbbbef43041d076b6579203130360102186a378e85048672221eeee185aea8dbbbef43041d076b6579203130370102186b6fff9e22bbc9ac11d497e9b0a8dbbbef43041d076b6579203130380102186c9dadaa0ffb5a9a56badaa3bfa8dbbbef43041d076b6579203130390102186d0c4aecbcd07f3543d8d2cac6a8dbbbef43041d076b6579203131300102186eaea67ec5c33ca647b3c5d3cea8dbbbef43041d076b6579203131310102186f75dff3296ba4a61b86a1aad6a8dbbbef43041d076b65792031313201021870755d45e856ca8117f791f0dca8dbbbef43041d076b6579203131330102187194cd2be69cfc7b978bd6e2e3a8dbbbef43041d076b65792031313401021872a8bc6dfe9f8befa4ecdd8ce6a8dbbbef43041d076b65792031313501021873b5269ddae274fefe9b9feaeda8dbbbef43041d076b657920313136010218745ff450bdf19d33a6efc0f0f2a8dbbbef43041d076b657920313137010218750e438e62e6b519b3aaf39ef9a8dbbbef43041d076b65792031313801021876736c6475217eaf33d29b9a84a9dbbbef43041d076b6579203131390102187762d0fbadcc3cfb5680afb58aa9dbbbef43041d076b657920313230010218787adb939f22c85d71a2e9f18ea9dbbbef43041d076b657920313231010218793647271505051d32e1b68895a9dbbbef43041d076b6579203132320102187aae33f798442df4d292a6ec9ca9dbbbef43041d076b6579203132330102187b3afe0895c78626a986d5c6a2a9dbbbef43041d076b6579203132340102187c039b2bd4158dbf25c2fd9baaa9dbbbef43041d076b6579203132350102187de06e8b607e3c57118696f4b2a9dbbbef43041d076b6579203132360102187e681330d51cb353af8bfea3b9a9dbbbef43041d076b6579203132370102187f4d797dcdd988949f89a5f8c0a9dbbbef43041d076b65792031323801021880cab36b088358e455bb85e5c6a9dbbbef43041d076b657920313239010218817641240931040093cab4d1caa9dbbbef43041d076b65792031333001021882991e8fdd6e705b6b9ab2edcfa9dbbbef43041d076b65792031333101021883d92042779d937cade8e293d3a9dbbbef43041d076b6579203133320102188416e91a428795f6c886a7f2d9a9dbbbef43041d076b6579203133330102188599bda8ad3f85bba1b4e7aae0a9dbbbef43041d076b65792031333401021886399f057cbfc954dbe39e84e6a9dbbbef43041d076b65792031333501021887a4f8bdeb062ef80ad4b6eceba9dbbbef43041d076b6579203133360102188825fd891a92788042a3e3c3f1a9dbbbef43041d076b65792031333701021889ba1680e28f3d8649a5daf4f5a9dbbbef43041d076b6579203133380102188aa9ce45a8cde11995999696fca9dbbbef43041d076b6579203133390102188bc60c7f3d3fcb5a3bd3bed082aadbbbef43041d076b6579203134300102188c03095c01318ed8ad81ecf894aadbbbef43041d076b6579203134310102188dfcb67690483779e7c294e998aadbbbef43041d076b6579203134320102188e5df233dd13a9b13493c5eb9caadbbbef43041d076b6579203134330102188ff4eaedc33b00ff03efdcb8a2aadbbbef43041d076b65792031343401021890093eae28f5ef4622c6a8f0a9aadbbbef43041d076b65792031343501021891addf73fb564fc6f98ccbe4abaadbbbef43041d076b65792031343601021892db9d0744fa9cdd4fc0b6afb5aadbbbef43041d076b657920313437010218932f358c7f4c0846a6f191b3c0aadbbbef43041d076b65792031343801021894c292d766575cba518f9bc1c6aadbbbef43041d076b657920313439010218953809cb4769c4f91adcd1b8c8aadbbbef43041d076b6579203135300102189635482ce049d31f96f985a7ccaadbbbef43068a0101946dcbe3d60000c1b651971bc27ae201066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a290681646c6f7374000047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f74206578697374000108e25a4c533a769f', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x246875622e646561642d6c657474657273', '\x01946dcbf2c90002c1b651971bc27ae20000000000000003', '\x02cd0500cef6afeec63203ef048080808080200101946dcbf2c90002c1b651971bc27ae20101946dcbf2c90002c1b651971bc27ae2050001c1b651971bc27ae2db0101c1b651971bc27ae2dd01010180de03ff01d20300970301a2676c65747465727382a5626964781b763476706d333561396b772d327931736274706472723678752d316473656e64589c06990101946dcbe3d60000c1b651971bc27ae201066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a290681646c6f7374000047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f742065786973740001020d70617373626f6f6b3a627573796474696d651b181b185d434798116a69735265706f72746564f4666e756d62657201a5626964781b763476706d376f356330302d327931736274706472723678752d316473656e645850064e01946dcbf4240000c1b651971bc27ae201066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a29000000000002020f70617373626f6f6b3a6572617365646474696d651b181b185dbfcdccaf6a69735265706f72746564f5666e756d626572026a6c6173744e756d626572030b1a01946dcbe3d60000c1b651971bc27ae202e4ffeb9ad48bc68d180b1a01946dcbf4570000c1b651971bc27ae201eae8bffedb8bc68d18386af9b69e3abab612480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946dcbf2c90002c1b651971bc27ae204150010525101130011246875622e646561642d6c6574746572730a000000000000000000000a00000000000000000000010101120010246875622e446561644c65747465727301000201a0000000140681b09dc2df01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x393865393437616532636237353864342f323535', '\x000000000000000a', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x70617373626f6f6b3a636c6f736564', '\x01946dcbf32a0002ffffffffffffffffffffffffffffffff', '\x', '2025-01-16 06:27:50.340854+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x70617373626f6f6b3a657261736564', '\x01946dcbf4100002ffffffffffffffffffffffffffffffff', '\x', '2025-01-16 06:27:50.516693+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x70617373626f6f6b3a62757379', '\x01946dcbe3910002c1b651971bc27ae2000000000000009a', '\x02d105010101946dcbe3910002c1b651971bc27ae2fc0101b6e5afeec6329a01ea048080808080200101946dcbe3910002c1b651971bc27ae20101946dcbe3910002c1b651971bc27ae299010001c1b651971bc27ae2950101c1b651971bc27ae2960101021896c703bd03081c066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65094101946dcbe3d60000c1b651971bc27ae201066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a2980999ccdcd8dc68d180006d90201946dcbe3d60000c1b651971bc27ae20211246875622e646561642d6c6574746572730a6368726f6e69636c657310246875622e446561644c6574746572730874616b65285f3a29b80181a3656279746573589c06990101946dcbe3d60000c1b651971bc27ae201066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a290681646c6f7374000047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f742065786973740001020d70617373626f6f6b3a62757379646b657973806a69735265706f72746564f4015101130011246875622e646561642d6c6574746572730a000000000000000000000a00000000000000000000010101120010246875622e446561644c65747465727301000201a0000000140681b09dc2df01000000009dfcebf93f5123eb12490000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946dcbe3910002c1b651971bc27ae298011301001500160aa82608e25a4c533a769f104645010f000d70617373626f6f6b3a627573790a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300970617373626f6f6b3a636c6f736564', '\x01946dcbf32a0002c1b651971bc27ae20000000000000002', '\x70617373626f6f6b3a636c6f736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300970617373626f6f6b3a657261736564', '\x01946dcbf4100002c1b651971bc27ae20000000000000002', '\x70617373626f6f6b3a657261736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x70617373626f6f6b3a6e69656365', '\x01946dcbf3620002c1b651971bc27ae2', '\x', '2025-01-16 06:27:50.24859+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309766f746573', '\x6368696c64', '\x39386539343761653263623735386434', '\x0000000000000009', '\x011598e947ae2cb758d40161c1b651971bc27ae2020109', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x326537303033316130633930363735652f31', '\x00000000000001b8', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x326537303033316130633930363735652f30', '\x00000000000001ba', '\x01', NULL, '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300970617373626f6f6b3a62757379', '\x01946dcbe3910002c1b651971bc27ae20000000000000098', '\x70617373626f6f6b3a62757379', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x246875622e646561642d6c657474657273', '\x01946dcbf2c90002c1b651971bc27ae2', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x70617373626f6f6b3a636c6f736564', '\x01946dcbf3c10002c1b651971bc27ae2', '\x', '2025-01-16 06:27:50.193532+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300970617373626f6f6b3a61736b6572', '\x01946dcbf3de0002c1b651971bc27ae20000000000000001', '\x70617373626f6f6b3a61736b6572', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x246875622e686569723a70617373626f6f6b3a657261736564', '\x01946dcbf4450002c1b651971bc27ae2', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x70617373626f6f6b3a657261736564', '\x01946dcbf4100002ffffffffffffffff', '\x', '2025-01-16 06:27:50.425727+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030313934633038363134303009657272616e643a6d6f6e74686c79', '\x01946dcbfb6a0002c1b651971bc27ae20000000000000001', '\x657272616e643a6d6f6e74686c79', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x657272616e643a6d6f6e74686c79', '\x01946dcbfb6a0002c1b651971bc27ae20000000000000001', '\x02b402008df7afeec63201e3018080808080200101946dcbfb6a0002c1b651971bc27ae20101946dcbfb6a0002c1b651971bc27ae201000001c1b651971bc27ae2de010101f678ff016d002101a3656f776e657263626f626b61637469766974794b65796066726573756c74600248076d6f6e74686c790672656164282901808080b4f5ddd5819018808088ba90adcd040000000000021fa2647a6f6e6568474d542b303130306676616c75657388f6f601f6f6090000cd0c53c4f104de21122400000000000000000000000000000000000100000000000000000000000000000000000013098080b4f5ddd58190181045440110000e657272616e643a6d6f6e74686c790a000000000000000000000a00000000000000000000010101080006657272616e6401000201a0000000140681e0ba84bf03', NULL, '\x2037345a424743465e614f3620364735455b4e3e505a36352054405350305c4a5a543c31', '\x2037345a424743465e614f3620364735455b4e3e505a36352054405350305c4a5a543c3173626f6221', '\x7b226f776e6572223a22626f62227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x657272616e643a6d696c6b', '\x01946dcbfb990002c1b651971bc27ae2', '\x', '2025-01-16 06:27:52.349499+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030303030303030303030303009657272616e643a6d696c6b', '\x01946dcbfb990002c1b651971bc27ae20000000000000003', '\x657272616e643a6d696c6b', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x70617373626f6f6b3a70617469656e74', '\x01946dcbfbec0002c1b651971bc27ae2', '\x', '2025-01-16 06:27:52.437981+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x7461623a626172', '\x01946dcbfbf10002c1b651971bc27ae20000000000000002', '\x02ae0300a8f8afeec63202e7028080808080200101946dcbfbf10002c1b651971bc27ae20101946dcbfbf10002c1b651971bc27ae202000002c1b651971bc27ae2e2010101f6c1b651971bc27ae2e3010100cb01ff01bf01005001a2656f776e65726361646166616d6f756e74a5686578706f6e656e7420666c656e677468016a69734e65676174697665f4696973436f6d70616374f5686d616e746973736188181900000000000000024c046c6173740672656164282901808080f8ea9483ee8f188080c4c4d9ffe00400000000000226a2647a6f6e6568474d542b303130306d76616c75657346726f6d456e6488f6f620f6f6090000041d0974616273202874782901003a666306d82d30c1e09cd28ca6ded98d186e3f4a588c56bd2912480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946dcbfbf10002c1b651971bc27ae20113098080f8ea9483ee8f18103b3a010900077461623a6261720a000000000000000000000a0000000000000000000001010105000374616201000201a0000000140681e0ba84bf03', NULL, '\x20334f655a5d5e456b476135205f5a465f4261376b38413320673662494d69525a32403b204135486a5468664d3b3330206d47654b50613a3e5f373d', '\x20334f655a5d5e456b476135205f5a465f4261376b38413320673662494d69525a32403b7361646121204135486a5468664d3b33305038303031323521206d47654b50613a3e5f373d73616461215038303031323521', '\x7b226f776e6572223a22616461222c22616d6f756e74223a322e357d', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x7461623a63616665', '\x01946dcbfc290002c1b651971bc27ae20000000000000001', '\x01f001bbf8afeec63201a901010101946dcbfc290002c1b651971bc27ae20101946dcbfc290002c1b651971bc27ae201000001c1b651971bc27ae2e40101004fa2656f776e65726361646166616d6f756e74a5686578706f6e656e7420666c656e677468016a69734e65676174697665f5696973436f6d70616374f5686d616e7469737361881819000000000000001224000000000000000000000000000000000001000000000000000000000000000000000000103c3b010a00087461623a636166650a000000000000000000000a0000000000000000000001010105000374616201000201a0000000140681e0ba84bf03', NULL, '\x20334f655a5d5e456b476135205f5a465f4261376b38413320673662494d69525a32403b204135486a5468664d3b3330206d47654b50613a3e5f373d', '\x20334f655a5d5e456b476135205f5a465f4261376b38413320673662494d69525a32403b7361646121204135486a5468664d3b33304e3766666637347e206d47654b50613a3e5f373d73616461214e3766666637347e', '\x7b226f776e6572223a22616461222c22616d6f756e74223a2d322e357d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x30303030303139346262356662383030097461623a626172', '\x01946dcbfbf10002c1b651971bc27ae20000000000000002', '\x7461623a626172', NULL, '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x7461623a626172', '\x01946dcbfbf10002c1b651971bc27ae2', '\x', '2025-01-16 06:27:52.44421+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x7461623a63616665', '\x01946dcbfc290002c1b651971bc27ae2', '\x', '2025-01-16 06:27:52.493544+00', '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x246875622e686569723a70617373626f6f6b3a636c6f736564', '\x01946dcbf39d0002c1b651971bc27ae20000000000000001', '\x02ee0400abe7afeec6320181048080808080200101946dcbf39d0002c1b651971bc27ae20101946dcbf39d0002c1b651971bc27ae201000001c1b651971bc27ae2b6010101f68b03ff01ff02000a011b181b185d4ec78c2402220672657669657708726576696577282901808ab09ee5b1dbbbef4300000000000002042d05636c6f7365011473636c6f73656420776974682031206c696e6573d65e0d88bd135c2c8ab09ee5b1dbbbef43069d0201946dcbf3430000c1b651971bc27ae2010e70617373626f6f6b3a6e696563650a6368726f6e69636c65730870617373626f6f6b0b72656365697665285f3a290c816a6265717565617468656401460110000e70617373626f6f6b3a6e696563650a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf03016b466f756e646174696f6e457373656e7469616c732e504f5349584572726f723a204572726f7220446f6d61696e3d4e53504f5349584572726f72446f6d61696e20436f64653d313120225265736f757263652074656d706f726172696c7920756e617661696c61626c6522c090c297d58bc68d1800020f70617373626f6f6b3a636c6f736564238d84ee9e5cd51012240000000000000000000000000000000000010000000000000000000000000000000000001309c090c297d58bc68d1814080106726576696577106160011b0019246875622e686569723a70617373626f6f6b3a636c6f7365640a000000000000000000000a000000000000000000000101010b0009246875622e48656972010011106f70617373626f6f6b3a636c6f73656400000014058194ebdc03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x70617373626f6f6b3a61736b6572', '\x01946dcbf3de0002c1b651971bc27ae2', '\x', '2025-01-16 06:27:50.372884+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x70617373626f6f6b3a61736b6572', '\x01946dcbf3de0002c1b651971bc27ae20000000000000001', '\x02f10200f0e7afeec632019e028080808080200101946dcbf3de0002c1b651971bc27ae20101946dcbf3de0002c1b651971bc27ae201000001c1b651971bc27ae2b7010101f6ba01ff01ae010002018006a70101946dcbf3ed0000c1b651971bc27ae2010f70617373626f6f6b3a74656c6c65720a6368726f6e69636c65730870617373626f6f6b0b72656365697665285f3a2907816561736b656401470111000f70617373626f6f6b3a74656c6c65720a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf0300000000010c616e737765726564285f3a2901810178e6df81437bdf9712240000000000000000000000000000000000010000000000000000000000000000000000001301001047460110000e70617373626f6f6b3a61736b65720a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x70617373626f6f6b3a74656c6c6572', '\x01946dcbf40d0002c1b651971bc27ae2', '\x', '2025-01-16 06:27:50.4169+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c65730966656e636573', '\x687562', '\x657272616e643a6d6f6e74686c79', '\x01946dcbfb6a0002c1b651971bc27ae2', '\x', '2025-01-16 06:27:52.305508+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030313934366463626666613909657272616e643a6d696c6b', '\x01946dcbfb990002c1b651971bc27ae20000000000000002', '\x657272616e643a6d696c6b', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x657272616e643a6d696c6b', '\x01946dcbfb990002c1b651971bc27ae20000000000000003', '\x02d10500d6f7afeec6320383058080808080200101946dcbfb990002c1b651971bc27ae20101946dcbfb990002c1b651971bc27ae203000002c1b651971bc27ae2df010101f6c1b651971bc27ae2e001010101ee03ff01e203004601a3656f776e6572636164616b61637469766974794b6579782431303231636631372d656130332d343831332d383439642d36353338343263653533366166726573756c746006eb0101946dcbfba70000c1b651971bc27ae2012431303231636631372d656130332d343831332d383439642d3635333834326365353336610a6368726f6e69636c65730d246875622e41637469766974790566657463680d81a1657468696e67646d696c6b00016b466f756e646174696f6e457373656e7469616c732e504f5349584572726f723a204572726f7220446f6d61696e3d4e53504f5349584572726f72446f6d61696e20436f64653d313120225265736f757263652074656d706f726172696c7920756e617661696c61626c6522ab9890aee08bc68d1800010b66657463686564285f3a2901810106a90101946dcbfba70000c1b651971bc27ae2021070617373626f6f6b3a70617469656e740a6368726f6e69636c65730870617373626f6f6b0b72656365697665285f3a2911816f77697468206120646561646c696e6501480112001070617373626f6f6b3a70617469656e740a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf0300000000088088aca3cf025db9e8d54413df4512480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946dcbfb990002c1b651971bc27ae201130100104241010d000b657272616e643a6d696c6b0a000000000000000000000a00000000000000000000010101080006657272616e6401000201a0000000140681e0ba84bf03', NULL, '\x2037345a424743465e614f3620364735455b4e3e505a36352054405350305c4a5a543c31', '\x2037345a424743465e614f3620364735455b4e3e505a36352054405350305c4a5a543c317361646121', '\x7b226f776e6572223a22616461227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030343732616630313234323509246875622e686569723a70617373626f6f6b3a657261736564', '\x01946dcbf4450002c1b651971bc27ae20000000000000014', '\x246875622e686569723a70617373626f6f6b3a657261736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x246875622e686569723a70617373626f6f6b3a657261736564', '\x01946dcbf4450002c1b651971bc27ae20000000000000014', '\x02820400bef6afeec6321495038080808080200101946dcbf4450002c1b651971bc27ae20101946dcbf4450002c1b651971bc27ae2140001c1b651971bc27ae2d90101c1b651971bc27ae2dc01010180f101ff01e501000a011b181b185d5934d7c202220672657669657708726576696577282901809ad3ffcdb2dbbbef4300000000000002051c0000010049ca2626b8b22c31bddfdbb60e9ad3ffcdb2dbbbef430000095201946dcbf4570000c1b651971bc27ae20111246875622e646561642d6c6574746572730a6368726f6e69636c657310246875622e446561644c6574746572730874616b65285f3a29d0f6e4cdd58dc68d1800094101946dcbf4240000c1b651971bc27ae201066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a2995f4fac2d58dc68d1800379674f3b5c0bb4812480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946dcbf4450002c1b651971bc27ae21313099ad3ffcdb2dbbbef4314080106726576696577106160011b0019246875622e686569723a70617373626f6f6b3a6572617365640a000000000000000000000a000000000000000000000101010b0009246875622e48656972010011106f70617373626f6f6b3a65726173656400000014058194ebdc03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_schema VALUES (1);
INSERT INTO public.process_hub_schema VALUES (-1);
INSERT INTO public.process_hub_schema VALUES (-2);
INSERT INTO public.process_hub_schema VALUES (-3);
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
