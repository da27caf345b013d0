// SPDX-License-Identifier: Apache-2.0

// SQL that builds and repairs the two indexes that entity queries need. A node builds them concurrently with saves.
//
// One is the key of `process_hub_entries`, which has the field values. The other orders states by their *layout*, the
// fields that they were saved with, and then by id (`place`).
extension Schema {
    /// Selects the statements that fix the indexes, or none while anyone builds an index of their tables. An
    /// interrupted build leaves an invalid index, and an interrupted `reindex` leaves an invalid copy beside the
    /// original.
    static let indexRepairs = """
        with wanted (name, tablename, sort, columns) as (values
            ('process_hub_entries_pkey', 'process_hub_entries', 'unique index', '(scope, entry)'),
            ('process_hub_records_layouts', 'process_hub_records', 'index',
                $columns$(cluster, hub, \(place)) where \(isState)$columns$))
        select convert_to(repair, 'UTF8')
        from wanted join pg_class tables on tables.oid = to_regclass(tablename), lateral (
            select 2, format('create %s concurrently if not exists %I on %s.%I %s',
                sort, name, tables.relnamespace::regnamespace, tablename, columns)
            where not exists (select from pg_class where (relname, relnamespace) = (name, tables.relnamespace))
            union all
            select (relname = name)::integer, format('%s index concurrently %s.%I',
                case when relname = name then 'reindex' else 'drop' end, relnamespace::regnamespace, relname)
            from pg_index join pg_class on oid = indexrelid
            where indrelid = tables.oid and not indisvalid and (relname = name or starts_with(relname, name || '_cc'))
        ) repairs (step, repair)
        where not exists (
                select from pg_stat_progress_create_index
                where datname = current_database() and coalesce(relid, tables.oid) = tables.oid)
            and not exists (
                select from pg_locks where relation = tables.oid and mode = 'ShareUpdateExclusiveLock' and not granted)
        order by step
        """

    /// Whether the statement comes from `indexRepairs`. Those may run for long without output, so they get no timeout.
    static func isRepair(_ statement: String) -> Bool {
        ["create index c", "create unique index c", "reindex index c", "drop index c"].contains(
            where: statement.hasPrefix)
    }

    /// Takes or renews a 10-second lease on some maintenance work, and returns a row on success. The lease is stored as
    /// a tombstone whose version is the holder's id, so it is cleaned up like any other tombstone.
    static let takeTurn = """
        insert into process_hub_records as stored (cluster, hub, part, child, version, value, removed)
        values ($1, $2, 'hub', $3, $4, '', now())
        on conflict (cluster, hub, part, child) do update set version = excluded.version, removed = excluded.removed
        where stored.version = excluded.version or stored.removed not between now() - interval '10s' and now() + '10s'
        returning child
        """
}
