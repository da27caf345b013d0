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
    _old text[] := '{}'; _new text[] := '{}'; _item text;
    _scope bigint := process_hub_lock(coalesce(old.cluster, new.cluster), coalesce(old.hub, new.hub));
begin
    if tg_op = 'TRUNCATE' then
        truncate process_hub_entries;
        return null;
    elsif tg_op = 'UPDATE' and new.flip = old.flip then
        new.layout := ''; new.entries := ''; new.fields := '';
    end if;
    if tg_op <> 'INSERT' then _old := string_to_array(convert_from(substring(old.entries from 2), 'UTF8'), ' '); end if;
    if tg_op <> 'DELETE' then _new := string_to_array(convert_from(substring(new.entries from 2), 'UTF8'), ' '); end if;
    if cardinality(_old) > 50 then
        select array (select unnest(_old) except select unnest(_new)),
            array (select unnest(_new) except select unnest(_old)) into _old, _new;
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
    SET search_path TO '$user', 'public'
    AS $$ begin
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
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x67503d43534a375352343173626f622120657272616e643a6d6f6e74686c79');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x37345a424743465e614f3620657272616e643a6d696c6b');
INSERT INTO public.process_hub_entries VALUES (-8219897618384613700, '\x67503d43534a3753523431736164612120657272616e643a6d696c6b');
INSERT INTO public.process_hub_floors VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x01946c351cbb000394044d86fe10e7f7');
INSERT INTO public.process_hub_leases VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x612050f70bda447cb4698145965092f8', '\x61', '2025-01-15 23:03:35.630841+00', '\x', false);
INSERT INTO public.process_hub_owners VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x70617373626f6f6b3a62757379', '\x01946c34dad2000394044d86fe10e7f7', '\x612050f70bda447cb4698145965092f8');
INSERT INTO public.process_hub_owners VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x246875622e646561642d6c657474657273', '\x01946c34fa26000394044d86fe10e7f7', '\x612050f70bda447cb4698145965092f8');
INSERT INTO public.process_hub_owners VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x70617373626f6f6b3a61736b6572', '\x01946c35082c000394044d86fe10e7f7', '\x612050f70bda447cb4698145965092f8');
INSERT INTO public.process_hub_owners VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x70617373626f6f6b3a6e69656365', '\x01946c35000f000394044d86fe10e7f7', '\x612050f70bda447cb4698145965092f8');
INSERT INTO public.process_hub_owners VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x246875622e686569723a70617373626f6f6b3a636c6f736564', '\x01946c3503ce000394044d86fe10e7f7', '\x612050f70bda447cb4698145965092f8');
INSERT INTO public.process_hub_owners VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x70617373626f6f6b3a636c6f736564', '\x01946c350476000394044d86fe10e7f7', '\x612050f70bda447cb4698145965092f8');
INSERT INTO public.process_hub_owners VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x70617373626f6f6b3a74656c6c6572', '\x01946c350b66000394044d86fe10e7f7', '\x612050f70bda447cb4698145965092f8');
INSERT INTO public.process_hub_owners VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x657272616e643a6d6f6e74686c79', '\x01946c351a23000394044d86fe10e7f7', '\x612050f70bda447cb4698145965092f8');
INSERT INTO public.process_hub_owners VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x657272616e643a6d696c6b', '\x01946c351cee000394044d86fe10e7f7', '\x612050f70bda447cb4698145965092f8');
INSERT INTO public.process_hub_records VALUES ('\x', '\x097475726e73', '\x687562', '\x696e6465786573', '\xdedbbf84e02782ca734fbe78905945c0', '\x', '2025-01-15 23:03:10.498668+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x657272616e640939666630343466626165333061653636', '\x01946c34d97b000094044d86fe10e7f7', '\xa2646b696e6466657272616e646a70726f70657274696573836b61637469766974794b6579656f776e657266726573756c74', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309736861706573', '\x6368696c64', '\x70617373626f6f6b0939336436613833643534363531373030', '\x01946c34d97b000094044d86fe10e7f7', '\xa1646b696e646870617373626f6f6b', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x61', '\x01946c34d986000094044d86fe10e7f7', '\x0115000000000000000000000000000000000103000161', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x687562', '\x09736c656570657273', '\x01', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x70617373626f6f6b3a62757379', '\x01946c34dad2000394044d86fe10e7f7000000000000009a', '\x02e01d010101946c34dad2000394044d86fe10e7f7f30101c1f0d3e1c6329a01f91c8080808080200101946c34dad2000394044d86fe10e7f70101946c34dad2000394044d86fe10e7f79901000194044d86fe10e7f795010194044d86fe10e7f7960101021896d61ba60400e303019893613161326133613461356136613761386139623130623131623132623133623134623135623136623137623138623139623230623231623232623233623234623235623236623237623238623239623330623331623332623333623334623335623336623337623338623339623430623431623432623433623434623435623436623437623438623439623530623531623532623533623534623535623536623537623538623539623630623631623632623633623634623635623636623637623638623639623730623731623732623733623734623735623736623737623738623739623830623831623832623833623834623835623836623837623838623839623930623931623932623933623934623935623936623937623938623939633130306331303163313032633130336331303463313035633130366331303763313038633130396331313063313131633131326331313363313134633131356331313663313137633131386331313963313230633132316331323263313233633132346331323563313236633132376331323863313239633133306331333163313332633133336331333463313335633133366331333763313338633133396331343063313431633134326331343363313434633134356331343663313437041d076b657920313437010218932f358c7f4c0846a69bccbbc188d3b5ef43050101051c00000100cd2ddf4b6a8c04d29190ddf405dca8fbc7fad2b5ef430000dce691a0bdac5d32aa0400e70301989461316132613361346135613661376138613962313062313162313262313362313462313562313662313762313862313962323062323162323262323362323462323562323662323762323862323962333062333162333262333362333462333562333662333762333862333962343062343162343262343362343462343562343662343762343862343962353062353162353262353362353462353562353662353762353862353962363062363162363262363362363462363562363662363762363862363962373062373162373262373362373462373562373662373762373862373962383062383162383262383362383462383562383662383762383862383962393062393162393262393362393462393562393662393762393862393963313030633130316331303263313033633130346331303563313036633130376331303863313039633131306331313163313132633131336331313463313135633131366331313763313138633131396331323063313231633132326331323363313234633132356331323663313237633132386331323963313330633133316331333263313333633133346331333563313336633133376331333863313339633134306331343163313432633134336331343463313435633134366331343763313438041d076b65792031343801021894c292d766575cba51958a89e988d3b5ef43050101051c00000100078976b5217192fb96aec6ed0bb6fbb0d7fad2b5ef43000042bed92e383b4cb5ae0400eb030198956131613261336134613561366137613861396231306231316231326231336231346231356231366231376231386231396232306232316232326232336232346232356232366232376232386232396233306233316233326233336233346233356233366233376233386233396234306234316234326234336234346234356234366234376234386234396235306235316235326235336235346235356235366235376235386235396236306236316236326236336236346236356236366236376236386236396237306237316237326237336237346237356237366237376237386237396238306238316238326238336238346238356238366238376238386238396239306239316239326239336239346239356239366239376239386239396331303063313031633130326331303363313034633130356331303663313037633130386331303963313130633131316331313263313133633131346331313563313136633131376331313863313139633132306331323163313232633132336331323463313235633132366331323763313238633132396331333063313331633133326331333363313334633133356331333663313337633133386331333963313430633134316331343263313433633134346331343563313436633134376331343863313439041d076b657920313439010218953809cb4769c4f91aacd892ed88d3b5ef43050101051c00000100f68a22e60fc01409e4e582f00cdcccdbe3fad2b5ef430000280eb572b3b11324b20400ef03019896613161326133613461356136613761386139623130623131623132623133623134623135623136623137623138623139623230623231623232623233623234623235623236623237623238623239623330623331623332623333623334623335623336623337623338623339623430623431623432623433623434623435623436623437623438623439623530623531623532623533623534623535623536623537623538623539623630623631623632623633623634623635623636623637623638623639623730623731623732623733623734623735623736623737623738623739623830623831623832623833623834623835623836623837623838623839623930623931623932623933623934623935623936623937623938623939633130306331303163313032633130336331303463313035633130366331303763313038633130396331313063313131633131326331313363313134633131356331313663313137633131386331313963313230633132316331323263313233633132346331323563313236633132376331323863313239633133306331333163313332633133336331333463313335633133366331333763313338633133396331343063313431633134326331343363313434633134356331343663313437633134386331343963313530041d076b6579203135300102189635482ce049d31f96b8cde3f888d3b5ef43050101051c00000100548de45ecf130332d2868d8606cab8a4f6fad2b5ef430000927eab79f418717245064301946c34db00000094044d86fe10e7f701066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a290681646c6f73740000000000169803392adb37cfdf050767066e6f626f64790a6368726f6e69636c6573096368726f6e69636c650047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f7420657869737400000767066e6f626f64790a6368726f6e69636c6573096368726f6e69636c650047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f7420657869737400000767066e6f626f64790a6368726f6e69636c6573096368726f6e69636c650047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f7420657869737400000767066e6f626f64790a6368726f6e69636c6573096368726f6e69636c650047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f7420657869737400000767066e6f626f64790a6368726f6e69636c6573096368726f6e69636c650047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f7420657869737400000767066e6f626f64790a6368726f6e69636c6573096368726f6e69636c650047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f7420657869737400000767066e6f626f64790a6368726f6e69636c6573096368726f6e69636c650047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f7420657869737400013e302f61db7c8a94bd03081c066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65094101946c34db00000094044d86fe10e7f701066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a298c8e83d4ad85c08d180006d90201946c34db00000094044d86fe10e7f70211246875622e646561642d6c6574746572730a6368726f6e69636c657310246875622e446561644c6574746572730874616b65285f3a29b80181a3656279746573589c06990101946c34db00000094044d86fe10e7f701066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a290681646c6f7374000047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f742065786973740001020d70617373626f6f6b3a62757379646b657973806a69735265706f72746564f4015101130011246875622e646561642d6c6574746572730a000000000000000000000a00000000000000000000010101120010246875622e446561644c65747465727301000201a0000000140681b09dc2df0100000000b7cb24a58ef6ad3f12490000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946c34dad2000394044d86fe10e7f798011301001500160aa724387b04d141f1418d104645010f000d70617373626f6f6b3a627573790a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x356531616535336633633830306530662f30', '\x00000000000001ba', '\x01', NULL, '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x356531616535336633633830306530662f31', '\x00000000000001bc', '\x01', NULL, '\x', '\x', '\x', true);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x246875622e646561642d6c657474657273', '\x01946c34fa26000394044d86fe10e7f70000000000000003', '\x02cd050093b2d4e1c63203ef048080808080200101946c34fa26000394044d86fe10e7f70101946c34fa26000394044d86fe10e7f705000194044d86fe10e7f7df010194044d86fe10e7f7e101010180de03ff01d20300970301a2676c65747465727382a5626964781b76347633617a34366c31632d32393137336a386238796975762d316473656e64589c06990101946c34db00000094044d86fe10e7f701066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a290681646c6f7374000047756e6b6e6f776e50726f636573733a206368726f6e69636c65732f6e6f626f64792e7772697465285f3a293a207468652070726f6365737320646f6573206e6f742065786973740001020d70617373626f6f6b3a627573796474696d651b181b001b614b43f26a69735265706f72746564f4666e756d62657201a5626964781b7634763362636d78726c732d32393137336a386238796975762d316473656e645850064e01946c350bbb000094044d86fe10e7f701066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a29000000000002020f70617373626f6f6b3a6572617365646474696d651b181b001d2b9e36d36a69735265706f72746564f5666e756d626572026a6c6173744e756d626572030b1a01946c34db00000094044d86fe10e7f702a9b6ff8ab683c08d180b1a01946c350e9d000094044d86fe10e7f70180e784ddd283c08d18516ffc1fbc1be27d12480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946c34fa26000394044d86fe10e7f704150010525101130011246875622e646561642d6c6574746572730a000000000000000000000a00000000000000000000010101120010246875622e446561644c65747465727301000201a0000000140681b09dc2df01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573096a6f75726e616c', '\x6368696c64', '\x70617373626f6f6b3a6275737909303139343663333464616432303030333934303434643836666531306537663730303030303030303030303030306633303030303030', '\x01946c34dad2000394044d86fe10e7f70000000000000093', '\xff019b2400df03019892613161326133613461356136613761386139623130623131623132623133623134623135623136623137623138623139623230623231623232623233623234623235623236623237623238623239623330623331623332623333623334623335623336623337623338623339623430623431623432623433623434623435623436623437623438623439623530623531623532623533623534623535623536623537623538623539623630623631623632623633623634623635623636623637623638623639623730623731623732623733623734623735623736623737623738623739623830623831623832623833623834623835623836623837623838623839623930623931623932623933623934623935623936623937623938623939633130306331303163313032633130336331303463313035633130366331303763313038633130396331313063313131633131326331313363313134633131356331313663313137633131386331313963313230633132316331323263313233633132346331323563313236633132376331323863313239633133306331333163313332633133336331333463313335633133366331333763313338633133396331343063313431633134326331343363313434633134356331343605cf0800002e00f2270afb9d26a1c4809395bb04bde6bcb3f5d2b5ef430000bc8b4119b4c1c088f68ce4e1039d949fcbf5d2b5ef4300002e125a092db1bd43b0ccb4b009a8eda0d8f5d2b5ef430000bdf113698e0b576cb3ea999b05fc94c6ebf5d2b5ef4300004efcb20def540e849abca7c90bffe2ccfef5d2b5ef4300001f944352caf909c58fd2d2d801e3e59388f6d2b5ef430000c02a446d6021dd90c78bf2ee01b9f0bca5f6d2b5ef430000c6cc8ef4aaf3bd81c5c2868805b4e4b5bef6d2b5ef430000962ebec26ba18604efe2d69a0b90fbfbc4f6d2b5ef4300008274b0e13782e08a8581ff5d88d7bac9f6d2b5ef4300003f3dcd3e6b9f7d639b8f92b607bae9fed9f6d2b5ef430000faa78051cc46e913eedff1e30dc699f9f0f6d2b5ef430000189f025a65341c99f79b8c9e018def8382f7d2b5ef430000868dc0124ca453ecfae2bbd50d8cb59295f7d2b5ef4300002be795f0b832e5759fb080e30ee695d99cf7d2b5ef4300005a4ce6ff1fe07ffdfed7ba920fcccbafa4f7d2b5ef430000a2ed7b297e0dfad3aca2beda06c8dd84acf7d2b5ef430000dcaac457f6782ff8feb6b8be04eed5c8b5f7d2b5ef430000695df0a325be4bb5e5ee91d20ec09eb4c0f7d2b5ef430000e38f669f2c08c62af4fea01b869df8d3f7d2b5ef430000acf5b749a561fb2dfa8ad7b606ccc7efdbf7d2b5ef430000a72a36b2e3e393c7aae2806ca3e998f4f7d2b5ef430000790a34470e148897a7b8a7d70197e3e183f8d2b5ef43000051b585eb6394e96699dab1da0fff9d9f8bf8d2b5ef4300000ae66cc6de7228f9a6dafbfc0d80ffe098f8d2b5ef430000d76ad45663871299bff6a8b706848ab2a0f8d2b5ef430000f4ab9530247d4e9edc98a5a30594e7d9a8f8d2b5ef43000098cbcc30c1e0fa9897fda2900b96ede5b1f8d2b5ef430000f30e939113babfd4acf59ebf07a19a8abbf8d2b5ef430000c4d76e364728ac12baf4d6b90cdc94c9c4f8d2b5ef430000a3595f45450e569dd29884ef0cb5b4a3ccf8d2b5ef4300006ffba6344ddb4237d6f89fa4038bf7bcdbf8d2b5ef43000019f14d7cfaf2eac5f1a2ba8b0bcbc8fae6f8d2b5ef430000c41ef6b4fd00023df1e2e2f00dabf1b7f4f8d2b5ef430000fa07c3f0c2637657b3aeb8bb08a4e1f8fff8d2b5ef430000819bd6143eeb0ee2fcbc8ea203aac4f990f9d2b5ef4300004e9d6154f0e23d9ae5b2c7860cf8c2a9a0f9d2b5ef4300004595736757c237598abcf6c40ad5f180a8f9d2b5ef4300006adfab511b1ba326968ff97fbfc7eeb8f9d2b5ef4300003f86f564400d8f7fd6cbd3b10685cd90c3f9d2b5ef43000021b81f9c7e58f79be88aeb41ceeb88cdf9d2b5ef430000dcecd4fc8851b190afb1eac10aa9a7f5e2f9d2b5ef4300004fa3ead96a65010bd8b7eaac0fe18ea1f5f9d2b5ef430000f00d124b3ce9d32bd9ccb1850ff2fbf98afad2b5ef4300006a6e18a8f5e1063383dcd6ea04cb92c094fad2b5ef430000dc52011aeab3198887a3be8b0194bac09cfad2b5ef430000041c066b65792034370102182feedc84c75e974811dca8fbc7fad2b5ef43041c066b657920343801021830552bf668bdb19716b6fbb0d7fad2b5ef43041c066b657920343901021831eb61bba5ce00b2e4dcccdbe3fad2b5ef43041c066b657920353001021832e0e4e4f560c34352cab8a4f6fad2b5ef43041c066b657920353101021833d969827e8c33b614cdaba694fbd2b5ef43041c066b6579203532010218344f2ff3703757489cd98cafa9fbd2b5ef43041c066b65792035330102183512001535950cae1288d6faadfbd2b5ef43041c066b6579203534010218360c2acc0aff6132b7d5e4b3befbd2b5ef43041c066b657920353501021837034743c859ddd56dbbea89cffbd2b5ef43041c066b657920353601021838759fef20ae2c200fe38797ddfbd2b5ef43041c066b657920353701021839d251e2fff8406e08bbbca681fcd2b5ef43041c066b65792035380102183abc150303edad0c18a9959994fcd2b5ef43041c066b65792035390102183bdf50e9a6d1941ff29cca849efcd2b5ef43041c066b65792036300102183c29680b4647fda90690c3b2b9fcd2b5ef43041c066b65792036310102183d06c325c085e11d9efb96d6cbfcd2b5ef43041c066b65792036320102183ef0550c37b1b710e0ebfbfbe9fcd2b5ef43041c066b65792036330102183fd966356d7d23759fa6ca8bfbfcd2b5ef43041c066b6579203634010218402a2902af329eb805edddba86fdd2b5ef43041c066b6579203635010218411c8460f93bc23ddbace7f293fdd2b5ef43041c066b657920363601021842abdba33677ec0d72a5c7f3bbfdd2b5ef43041c066b65792036370102184333fff6179b6692e4b8f79ec7fdd2b5ef43041c066b65792036380102184424476fd482fd3896f99cbed8fdd2b5ef43041c066b657920363901021845a4024d2ef0cc8b158e9eadf3fdd2b5ef43041c066b65792037300102184655e844fba7a0475dfe8dd6fafdd2b5ef43041c066b65792037310102184701b01f954b319717e8aeb384fed2b5ef43041c066b6579203732010218485a2a2730b418be59d5d7ce97fed2b5ef43041c066b6579203733010218490bf7bb922beef9efd7f7c7aafed2b5ef43041c066b65792037340102184ac728f867b9d82f99cc92e5bbfed2b5ef43041c066b65792037350102184bac9a2e0aed79d5cb8f81edccfed2b5ef43041c066b65792037360102184cfe1442acacff1f9a8e8996dafed2b5ef43041c066b65792037370102184df52e6ba01667f051cacce2e3fed2b5ef43041c066b65792037380102184e96e98b8c48d02b758e93b282ffd2b5ef43041c066b65792037390102184f294a237803b06b8c99ff8298ffd2b5ef43041c066b657920383001021850d6e68e61c87eb488d892dad2ffd2b5ef43041c066b657920383101021851efed0dbcf76b69f9e88ea0daffd2b5ef43041c066b657920383201021852f2cf8819a4bdb4aa8fe58ee8ffd2b5ef43041c066b6579203833010218539cc6720fe716fc3bafaca3ecffd2b5ef43041c066b657920383401021854a8044876e5eeb10fd6aebaf1ffd2b5ef43041c066b657920383501021855b0683e2eb511fbb1aadd93fdffd2b5ef43041c066b6579203836010218563ddef110644c2fd6fb94c09c80d3b5ef43041c066b6579203837010218573271cefa4bdc8bfdf484b7a680d3b5ef43041c066b6579203838010218582c95da88882f0349a4acd1b380d3b5ef43041c066b65792038390102185956d67433d7b51ac4bbfae6cb80d3b5ef43041c066b65792039300102185aa4f3fff912d1b3fddcf194e780d3b5ef43041c066b65792039310102185bfd0338b75e86e210d8adc1f480d3b5ef43041c066b65792039320102185c23951459ac8313b7d8f7de8381d3b5ef43041c066b65792039330102185d62637c66cb97380ae586ff9481d3b5ef43041c066b65792039340102185e8c87e5240a89c546debbb1a881d3b5ef43041c066b65792039350102185f3c0ea6c93d2b647e969aacb581d3b5ef43041c066b6579203936010218605ffbbfeadf395af4ccfdaec981d3b5ef43041c066b65792039370102186127605205a75a671afab9eed781d3b5ef43041c066b657920393801021862540a3d25b962b823befbdfe881d3b5ef43041c066b657920393901021863624a96a9767f921bd4f1aff681d3b5ef43041d076b6579203130300102186445b2f3c3ce983c97b5ba9d9182d3b5ef43041d076b6579203130310102186592d0d1a17c73599587f38ba482d3b5ef43041d076b65792031303201021866401a29019e55151ebd8592b582d3b5ef43041d076b657920313033010218675bab0d634e8e570cfe9099cb82d3b5ef43041d076b6579203130340102186873b55d173961a299938cb2d282d3b5ef43041d076b65792031303501021869f2a3c5f37c6b6f53cccbefe482d3b5ef43041d076b6579203130360102186a378e85048672221ea1e2ade982d3b5ef43041d076b6579203130370102186b6fff9e22bbc9ac11e8a5a5ef82d3b5ef43041d076b6579203130380102186c9dadaa0ffb5a9a56b3bd8ef882d3b5ef43041d076b6579203130390102186d0c4aecbcd07f354382b1b88583d3b5ef43041d076b6579203131300102186eaea67ec5c33ca647d092a1af83d3b5ef43041d076b6579203131310102186f75dff3296ba4a61bbfbfb3c483d3b5ef43041d076b65792031313201021870755d45e856ca811797aa87da83d3b5ef43041d076b6579203131330102187194cd2be69cfc7b97c5fcbbea83d3b5ef43041d076b65792031313401021872a8bc6dfe9f8befa4aea7eaf583d3b5ef43041d076b65792031313501021873b5269ddae274fefeebecbcfd83d3b5ef43041d076b657920313136010218745ff450bdf19d33a6b3e5e69084d3b5ef43041d076b657920313137010218750e438e62e6b519b3e889939e84d3b5ef43041d076b65792031313801021876736c6475217eaf33b9eaa7a984d3b5ef43041d076b6579203131390102187762d0fbadcc3cfb56a1f79bb784d3b5ef43041d076b657920313230010218787adb939f22c85d71c79dc6f984d3b5ef43041d076b657920313231010218793647271505051d328a84ef8885d3b5ef43041d076b6579203132320102187aae33f798442df4d2adabe19d85d3b5ef43041d076b6579203132330102187b3afe0895c78626a9d1a1f9b085d3b5ef43041d076b6579203132340102187c039b2bd4158dbf25fbda9bbe85d3b5ef43041d076b6579203132350102187de06e8b607e3c5711f8f4c0cd85d3b5ef43041d076b6579203132360102187e681330d51cb353afc7b38bd985d3b5ef43041d076b6579203132370102187f4d797dcdd988949fa8abe8f385d3b5ef43041d076b65792031323801021880cab36b088358e4558a9b8c8f86d3b5ef43041d076b657920313239010218817641240931040093b1fda3ab86d3b5ef43041d076b65792031333001021882991e8fdd6e705b6bf196d5c386d3b5ef43041d076b65792031333101021883d92042779d937cad89e1ffd086d3b5ef43041d076b6579203133320102188416e91a428795f6c8d4fab2de86d3b5ef43041d076b6579203133330102188599bda8ad3f85bba1c0c3cbff86d3b5ef43041d076b65792031333401021886399f057cbfc954dbc6c2b48687d3b5ef43041d076b65792031333501021887a4f8bdeb062ef80ad6b0dd9587d3b5ef43041d076b6579203133360102188825fd891a927880429cd4d29d87d3b5ef43041d076b65792031333701021889ba1680e28f3d864983a1e5a887d3b5ef43041d076b6579203133380102188aa9ce45a8cde11995ece6d1bf87d3b5ef43041d076b6579203133390102188bc60c7f3d3fcb5a3bda83b7d887d3b5ef43041d076b6579203134300102188c03095c01318ed8ad88968ede87d3b5ef43041d076b6579203134310102188dfcb67690483779e7dd85d6e787d3b5ef43041d076b6579203134320102188e5df233dd13a9b134a8c0e8f887d3b5ef43041d076b6579203134330102188ff4eaedc33b00ff03a093a88488d3b5ef43041d076b65792031343401021890093eae28f5ef462299cbdd8f88d3b5ef43041d076b65792031343501021891addf73fb564fc6f9badcba9488d3b5ef43041d076b65792031343601021892db9d0744fa9cdd4f839987b288d3b5ef43387b04d141f1418d', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300970617373626f6f6b3a62757379', '\x01946c34dad2000394044d86fe10e7f70000000000000098', '\x70617373626f6f6b3a62757379', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300970617373626f6f6b3a636c6f736564', '\x01946c350309000094044d86fe10e7f70000000000000001', '\x70617373626f6f6b3a636c6f736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573097e6d61726b73', '\x687562', '\x343134316335316464663166303034342f323535', '\x000000000000001e', '\x01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x246875622e686569723a70617373626f6f6b3a636c6f736564', '\x01946c3503ce000394044d86fe10e7f70000000000000002', '\x02920500ebb9d4e1c63202a5048080808080200101946c3503ce000394044d86fe10e7f70101946c3503ce000394044d86fe10e7f70200000194044d86fe10e7f7b3010101f68b03ff01ff02000a011b181b001bf5993d0a0222067265766965770872657669657728290180e9c19a9c96d3b5ef4300000000000002042d05636c6f7365011473636c6f73656420776974682031206c696e6573d65e0d88bd135c2ce9c19a9c96d3b5ef43069d0201946c34fd61000094044d86fe10e7f7010e70617373626f6f6b3a6e696563650a6368726f6e69636c65730870617373626f6f6b0b72656365697665285f3a290c816a6265717565617468656401460110000e70617373626f6f6b3a6e696563650a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf03066b466f756e646174696f6e457373656e7469616c732e504f5349584572726f723a204572726f7220446f6d61696e3d4e53504f5349584572726f72446f6d61696e20436f64653d313120225265736f757263652074656d706f726172696c7920756e617661696c61626c6522cb8d91f9d683c08d1800020f70617373626f6f6b3a636c6f736564d13c4cc83578274612480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946c3503ce000394044d86fe10e7f7011309cb8d91f9d683c08d1814080106726576696577106160011b0019246875622e686569723a70617373626f6f6b3a636c6f7365640a000000000000000000000a000000000000000000000101010b0009246875622e48656972010011106f70617373626f6f6b3a636c6f73656400000014058194ebdc03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030313934366333353030643009246875622e686569723a70617373626f6f6b3a636c6f736564', '\x01946c3503ce000394044d86fe10e7f70000000000000001', '\x246875622e686569723a70617373626f6f6b3a636c6f736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x70617373626f6f6b3a636c6f736564', '\x01946c3503090000ffffffffffffffffffffffffffffffff', '\x', '2025-01-15 23:03:21.42979+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x6368696c64', '\x70617373626f6f6b3a636c6f736564', '\x01946c34fd42000094044d86fe10e7f701946c35044b000094044d86fe10e7f7', '\x016b6a0111000f70617373626f6f6b3a636c6f736564128080d8c4a08db694030094044d86fe10e7f70a000094044d86fe10e7f7018000000000000012808090d49f8db694030094044d86fe10e7f7171c01808088eacf869bca018080a498d0869bca018080a498d0869bca01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300970617373626f6f6b3a61736b6572', '\x01946c35082c000394044d86fe10e7f70000000000000001', '\x70617373626f6f6b3a61736b6572', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x70617373626f6f6b3a61736b6572', '\x01946c35082c000394044d86fe10e7f70000000000000001', '\x02f10200d190d4e1c632019e028080808080200101946c35082c000394044d86fe10e7f70101946c35082c000394044d86fe10e7f70100000194044d86fe10e7f7b5010101f6ba01ff01ae010002018006a70101946c35084f000094044d86fe10e7f7010f70617373626f6f6b3a74656c6c65720a6368726f6e69636c65730870617373626f6f6b0b72656365697665285f3a2907816561736b656401470111000f70617373626f6f6b3a74656c6c65720a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf0300000000010c616e737765726564285f3a290181016c794e1ae9120be912240000000000000000000000000000000000010000000000000000000000000000000000001301001047460110000e70617373626f6f6b3a61736b65720a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x70617373626f6f6b3a657261736564', '\x01946c350dde0000ffffffffffffffffffffffffffffffff', '\x', '2025-01-15 23:03:24.302178+00', '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x303030303030303030303030303030300970617373626f6f6b3a657261736564', '\x01946c350dde000094044d86fe10e7f70000000000000001', '\x70617373626f6f6b3a657261736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030343732616436613362626309246875622e686569723a70617373626f6f6b3a657261736564', '\x01946c350e79000394044d86fe10e7f7000000000000001a', '\x246875622e686569723a70617373626f6f6b3a657261736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030313934366333353563626509246875622e686569723a70617373626f6f6b3a657261736564', '\x01946c350e79000394044d86fe10e7f70000000000000001', '\x246875622e686569723a70617373626f6f6b3a657261736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030303030303030303030303009246875622e686569723a70617373626f6f6b3a657261736564', '\x01946c350e79000394044d86fe10e7f70000000000000002', '\x246875622e686569723a70617373626f6f6b3a657261736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x246875622e686569723a70617373626f6f6b3a657261736564', '\x01946c350e79000394044d86fe10e7f7000000000000001a', '\x02820400dab1d4e1c6321a95038080808080200101946c350e79000394044d86fe10e7f70101946c350e79000394044d86fe10e7f719000194044d86fe10e7f7de010194044d86fe10e7f7e001010180f101ff01e501000a011b181b001c972cc2210222067265766965770872657669657728290180efc0c2efa3d3b5ef4300000000000002051c0000010049ca2626b8b22c31bddfdbb60eefc0c2efa3d3b5ef430000095201946c350e9d000094044d86fe10e7f70111246875622e646561642d6c6574746572730a6368726f6e69636c657310246875622e446561644c6574746572730874616b65285f3a29f3a389b4cc85c08d1800094101946c350bbb000094044d86fe10e7f701066e6f626f64790a6368726f6e69636c6573096368726f6e69636c65097772697465285f3a29bcbaff9acc85c08d180066b7f58c901cbf3b12480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946c350e79000394044d86fe10e7f7171309efc0c2efa3d3b5ef4314080106726576696577106160011b0019246875622e686569723a70617373626f6f6b3a6572617365640a000000000000000000000a000000000000000000000101010b0009246875622e48656972010011106f70617373626f6f6b3a65726173656400000014058194ebdc03', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x6368696c64', '\x70617373626f6f6b3a657261736564', '\x01946c350c4e000094044d86fe10e7f701946c350f5c000094044d86fe10e7f7', '\x016c6b0111000f70617373626f6f6b3a657261736564128080e0f5a18db694030094044d86fe10e7f70a140094044d86fe10e7f70180000000000000128080f0c4a18db694030094044d86fe10e7f7171d018180bcddd0869bca01ffffffffffffffffff018080f8eed0869bca01', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030313934633038363134303009657272616e643a6d6f6e74686c79', '\x01946c351a23000394044d86fe10e7f70000000000000001', '\x657272616e643a6d6f6e74686c79', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x657272616e643a6d6f6e74686c79', '\x01946c351a23000394044d86fe10e7f70000000000000001', '\x02b40200f8b4d4e1c63201e3018080808080200101946c351a23000394044d86fe10e7f70101946c351a23000394044d86fe10e7f70100000194044d86fe10e7f7e2010101f678ff016d002101a3656f776e657263626f626b61637469766974794b65796066726573756c74600248076d6f6e74686c790672656164282901808080b4f5ddd5819018808088ba90adcd040000000000021fa2647a6f6e6568474d542b303130306676616c75657388f6f601f6f6090000cd0c53c4f104de21122400000000000000000000000000000000000100000000000000000000000000000000000013098080b4f5ddd58190181045440110000e657272616e643a6d6f6e74686c790a000000000000000000000a00000000000000000000010101080006657272616e6401000201a0000000140681e0ba84bf03', NULL, '\x2037345a424743465e614f362067503d43534a3753523431', '\x2037345a424743465e614f362067503d43534a375352343173626f6221', '\x7b226f776e6572223a22626f62227d', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030313934366333353163643509246875622e686569723a70617373626f6f6b3a636c6f736564', '\x01946c3503ce000394044d86fe10e7f70000000000000002', '\x246875622e686569723a70617373626f6f6b3a636c6f736564', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c657309647565', '\x6368696c64', '\x3030303030303030303030303030303009657272616e643a6d696c6b', '\x01946c351cee000394044d86fe10e7f70000000000000001', '\x657272616e643a6d696c6b', NULL, '\x', '\x', '\x', false);
INSERT INTO public.process_hub_records VALUES ('\x64656661756c74', '\x6368726f6e69636c6573', '\x7374617465', '\x657272616e643a6d696c6b', '\x01946c351cee000394044d86fe10e7f70000000000000003', '\x02ce0500debbd4e1c6320380058080808080200101946c351cee000394044d86fe10e7f70101946c351cee000394044d86fe10e7f703000194044d86fe10e7f7e3010194044d86fe10e7f7e501010101ee03ff01e203004601a3656f776e6572636164616b61637469766974794b6579782435393363323935322d616231622d346630332d383938302d36663035316562643065613766726573756c746006eb0101946c351d27000094044d86fe10e7f7012435393363323935322d616231622d346630332d383938302d3666303531656264306561370a6368726f6e69636c65730d246875622e41637469766974790566657463680d81a1657468696e67646d696c6b00016b466f756e646174696f6e457373656e7469616c732e504f5349584572726f723a204572726f7220446f6d61696e3d4e53504f5349584572726f72446f6d61696e20436f64653d313120225265736f757263652074656d706f726172696c7920756e617661696c61626c6522bf85c5cadb83c08d1800010b66657463686564285f3a2901810106a90101946c351d27000094044d86fe10e7f7021070617373626f6f6b3a70617469656e740a6368726f6e69636c65730870617373626f6f6b0b72656365697665285f3a2911816f77697468206120646561646c696e6501480112001070617373626f6f6b3a70617469656e740a000000000000000000000a000000000000000000000101010a000870617373626f6f6b01000201a0000000140681e0ba84bf0300000000088088aca3cf029a849033b5e13d6712480000000000000000000000000000000000010000000000000000000000000000000000000000000000000000000000000000000000010101946c351cee000394044d86fe10e7f701130100104241010d000b657272616e643a6d696c6b0a000000000000000000000a00000000000000000000010101080006657272616e6401000201a0000000140681e0ba84bf03', NULL, '\x2037345a424743465e614f362067503d43534a3753523431', '\x2037345a424743465e614f362067503d43534a37535234317361646121', '\x7b226f776e6572223a22616461227d', false);
INSERT INTO public.process_hub_schema VALUES (1);
INSERT INTO public.process_hub_schema VALUES (-1);
INSERT INTO public.process_hub_schema VALUES (-2);
INSERT INTO public.process_hub_schema VALUES (-3);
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
CREATE TRIGGER process_hub_revoke BEFORE DELETE ON public.process_hub_leases FOR EACH ROW WHEN ((old.expires > clock_timestamp())) EXECUTE FUNCTION public.process_hub_revoke();
