// SPDX-License-Identifier: Apache-2.0

/// The SQL of the PostgreSQL store and authority: their tables, and the functions that change them.
/// ``SchemaScript`` creates and revises them.
///
/// `process_hub_records` has all stored records; one with an empty value is a tombstone. The authority grants each
/// process (`child`) to one node (`process_hub_owners`) under that node's lease (`process_hub_leases`). A grant names
/// the instance by its epoch, which makes up the first 16 bytes of a state's version. Without an authority, an instance
/// locks out earlier ones by writing its epoch to a fence record.
///
/// Each change is one call of a function. A node that is paused therefore never holds a lock, and a pooler may give
/// each statement another session.
///
/// Grants and releases take the hub's advisory lock exclusively, and change the owners' rows. A write of states takes
/// shared locks on their owners' rows, or else on the hub's advisory lock. So it is either committed before a grant,
/// and read by the new owner, or sees the grant and is refused.
enum Schema {
    /// All functions but those of triggers. They outlast `drop table`, so they use `create or replace`.
    static let functions = [helpers, reads, leases, claim, release, put, commit, keep, keepOne, save, queries, sizes]
        .joined(separator: "\n")

    /// A statement that calls a writing function with warnings turned on.
    ///
    /// Only a warning shows that a commit has not reached the synchronous standby, and the role's settings may hide
    /// warnings.
    static func change(_ function: String, parameters count: Int) -> String {
        let first = "(select $1 from set_config('client_min_messages', 'warning', true))"
        return "select * from \(function)(\(first)\((2...count).map { ", $\($0)" }.joined()))"
    }

    static func call(_ function: String, parameters count: Int) -> String {
        "select * from \(function)(\((1...count).map { "$\($0)" }.joined(separator: ", ")))"
    }

    /// A condition that is true on a server that accepts writes, and fails the statement on any other.
    ///
    /// A former primary may keep its sessions and answer reads with old rows. This asks for the read-write mode, which
    /// a read-only transaction refuses with SQLSTATE 25001. It takes no lock, and works through poolers.
    static let isPrimary = "exists (select from set_config('transaction_read_only', 'off', true))"

    static func isCall(_ statement: String) -> Bool {
        statement.hasPrefix("select * from process_hub_") && statement.hasSuffix(")")
    }

    /// Deletes records up to the given versions. It skips locked rows, so it cannot deadlock: whoever has locked one is
    /// replacing or deleting it.
    static let delete = """
        delete from process_hub_records where ctid = any (array (
            select found.ctid from unnest($2, $3, $4, $5) given (hub, part, child, version), lateral (
                select ctid from process_hub_records
                where (cluster, hub, part, child) = ($1, given.hub, given.part, given.child) and version <= given.version
                limit 1 for update skip locked) found))
        """

    static let tables = """
        create table process_hub_records (
            cluster bytea, hub bytea, part bytea, child bytea, version bytea not null, value bytea not null,
            removed timestamptz, primary key (cluster, hub, part, child)) with (fillfactor = 70);
        create index process_hub_records_removed on process_hub_records (removed) where removed is not null;
        create table process_hub_leases (
            cluster bytea, hub bytea, lease bytea, node bytea not null, expires timestamptz not null,
            note bytea not null default '', revoked boolean not null default false,
            primary key (cluster, hub, lease));
        create table process_hub_owners (
            cluster bytea, hub bytea, child bytea, epoch bytea not null, lease bytea not null,
            primary key (cluster, hub, child));
        create table process_hub_floors (cluster bytea, hub bytea, epoch bytea not null, primary key (cluster, hub));
        \(revocation)
        create trigger process_hub_revoke before delete on process_hub_leases
        for each row when (old.expires > clock_timestamp()) execute function process_hub_revoke();
        """

    /// `process_hub_begin` checks and adjusts a transaction's settings, and `process_hub_lock` is a hub's advisory lock
    /// key. A stricter isolation level would hide what was committed while a function waited for that lock. A `local`
    /// commit does not wait for a synchronous standby.
    private static let helpers = """
        create or replace function process_hub_begin() returns void language plpgsql as $$ begin
            if current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
                raise exception 'the hub needs default_transaction_isolation = ''read committed'' for its role';
            end if;
            if current_setting('synchronous_commit') in ('off', 'local') then
                perform set_config('synchronous_commit', 'on', true);
            end if;
            perform set_config('lock_timeout', '10s', true);
        end $$;
        create or replace function process_hub_lock(_cluster bytea, _hub bytea)
        returns bigint language sql immutable as $$
            select hashtextextended(encode(_cluster, 'hex') || '/' || encode(_hub, 'hex'), 0)
        $$;
        """

    /// The read functions. They have a lock timeout, because the server does not notice that a client has given up.
    /// `limit 1` makes each key an index lookup, whatever the table's statistics say.
    private static let reads = """
        create or replace function process_hub_read(_cluster bytea, _hubs bytea[], _parts bytea[], _children bytea[])
        returns table (_hub bytea, _part bytea, _child bytea, _version bytea, _value bytea) language plpgsql
        set lock_timeout = '10s' \(keptPlans) as $$ begin
            return query select wanted.*, stored.*
            from unnest(_hubs, _parts, _children) wanted (hub, part, child), lateral (
                select version, value from process_hub_records
                where (cluster, hub, part, child) = (_cluster, wanted.hub, wanted.part, wanted.child) limit 1) stored;
        end $$;
        create or replace function process_hub_list(
            _cluster bytea, _hub bytea, _part bytea, _last bytea, _count bigint, _bytes bigint)
        returns table (_child bytea, _version bytea, _value bytea) language plpgsql
        set lock_timeout = '10s' set enable_seqscan = off set jit = off as $$ begin
            return query select child, version, value from (
                select *, sum(length(value)) over (order by child rows unbounded preceding) - length(value) as earlier
                from (
                    select child, version, value from process_hub_records
                    where (cluster, hub, part) = (_cluster, _hub, _part) and child > _last
                    order by child limit _count) page
            ) counted where earlier < _bytes order by child;
        end $$;
        """

    /// Filters out the states whose process the authority has granted to a higher epoch.
    static let unlessGranted = """
        where given.part <> 'state' or given.value = '' or length(given.version) < 16 or (
            select epoch > substring(given.version for 16) from process_hub_owners granted
            where (granted.cluster, granted.hub, granted.child) = (_cluster, given.hub, given.child)
        ) is not true
        """

    /// If the write has tombstones, deletes some that are older than 31 days.
    static let oldTombstones = """
        if ''::bytea = any (_values) then
            delete from process_hub_records where ctid = any (array (
                select ctid from process_hub_records where removed < now() - interval '31 days'
                limit 2 * cardinality(_values) for update skip locked));
        end if;
        """

    /// Keeps a tombstone's `removed` time if it would move by less than 12 hours. An entity's fence is a tombstone that
    /// each wake rewrites, and an unchanged time spares the update of an index.
    static let lazyRemoval = """
        case when excluded.removed < stored.removed + interval '12 hours' then stored.removed else excluded.removed end
        """

    /// Forces cached plans, which must suit tables that have grown. Otherwise the server replans most statements for a
    /// few keys, which costs as much as running them.
    ///
    /// A scan that cannot be avoided, as in an administrator's trigger, then looks so costly that the server would
    /// compile it for each row. That takes some 25 ms, so `jit` is off.
    static let keptPlans = "set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan"

    /// Returns the records that a write was asked to read: a save reads its fence, and a wake its state. The rows stay
    /// locked until the commit, or else a successor could fence and read between a save's check of the fence and its
    /// commit. Large rows are left out. So are those that are being written, because the two would deadlock.
    static let lockedRead = """
        return query select wanted.*, stored.*, ''::bytea
        from unnest(_read_hubs, _read_parts, _read_children) wanted (hub, part, child), lateral (
            select version, value from process_hub_records
            where (cluster, hub, part, child) = (_cluster, wanted.hub, wanted.part, wanted.child)
                and length(value) <= _bytes
            limit 1 for share skip locked) stored;
        """

    /// Compresses values with lz4 if the server has it (PostgreSQL 14 and later), which is several times quicker than
    /// the default. A method that an operator has chosen stays.
    static let compression = """
        if exists (select from pg_settings where name = 'default_toast_compression' and 'lz4' = any (enumvals)) then
            if exists (
                select from pg_attribute
                where attrelid = 'process_hub_records'::regclass and attname = 'value' and attcompression = ''
            ) then
                perform set_config('lock_timeout', '1s', true);
                execute 'alter table process_hub_records alter value set compression lz4';
            end if;
        end if;
        """

    /// Takes the advisory lock of each hub whose states are written, in shared mode.
    private static let hubLocks = """
        perform pg_advisory_xact_lock_shared(process_hub_lock(_cluster, hub)) from (
            select distinct hub from unnest(_hubs, _parts) given (hub, part) where part = 'state' order by hub) hubs;
        """

    /// Share-locks the owners' rows of the written states, so that no grant commits meanwhile. If a row is missing or
    /// being changed, only the hub's lock keeps its grant out. That grant may wait for the other rows, so the exception
    /// unlocks them first.
    static let ownerLocks = """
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
            \(hubLocks)
        end;
        """

    /// A node serves until its lease expires, so a trigger turns the `delete` of a running lease into a revocation: the
    /// row stays, but cannot be renewed.
    static let revocation = """
        create or replace function process_hub_revoke()
        returns trigger language plpgsql set search_path from current as $$ begin
            \(ownSchema)
            update process_hub_leases set revoked = true where (cluster, hub, lease) = (old.cluster, old.hub, old.lease);
            return null;
        end $$;
        """

    /// The functions that create and renew a lease.
    private static let leases = """
        create or replace function process_hub_lease(
            _cluster bytea, _hub bytea, _lease bytea, _node bytea, _milliseconds bigint)
        returns setof bytea language plpgsql as $$ begin
            perform process_hub_begin();
            delete from process_hub_leases where ctid = any (array (
                select ctid from process_hub_leases
                where (cluster, hub) = (_cluster, _hub) and expires <= clock_timestamp() for update skip locked));
            insert into process_hub_leases
            values (_cluster, _hub, _lease, _node, clock_timestamp() + _milliseconds * interval '1 millisecond')
            on conflict do nothing;
        end $$;
        create or replace function process_hub_renew(
            _cluster bytea, _hub bytea, _lease bytea, _milliseconds bigint)
        returns setof bytea language plpgsql as $$ begin
            perform process_hub_begin();
            return query update process_hub_leases
            set expires = greatest(expires, clock_timestamp() + _milliseconds * interval '1 millisecond')
            where (cluster, hub, lease) = (_cluster, _hub, _lease) and expires > clock_timestamp() and not revoked
            returning lease;
        end $$;
        """

    /// The function that grants children to a lease. It deletes expired leases first, and a lease has ended only once
    /// its row is gone. The `delete` waits for a renewal in flight, which a comparison of times would miss.
    private static let claim = """
        create or replace function process_hub_claim(
            _cluster bytea, _hub bytea, _lease bytea, _children bytea[], _epochs bytea[], _predecessors bytea[])
        returns table (verdict bytea, detail bytea) language plpgsql \(keptPlans) as $$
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
            \(firstGrants)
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
        """

    /// The fast path of a claim: grants all children without an owner, such as waking entities, in one statement. If
    /// others remain, the loop finds these already granted.
    private static let firstGrants = """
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
        """

    /// The function that releases children. The hub's *floor* is the highest released epoch. Later claims must exceed
    /// it, which takes the place of the deleted rows. Those change only under the hub's lock, so their `ctid`s stay valid.
    private static let release = """
        create or replace function process_hub_release(
            _cluster bytea, _hub bytea, _lease bytea, _children bytea[], _epochs bytea[])
        returns setof bytea language plpgsql \(keptPlans) as $$ begin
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
        """
}
