// SPDX-License-Identifier: Apache-2.0

// The SQL that keeps the query tables safe from what administrators do: default privileges, row security, a
// renamed schema and `truncate`.
//
// `process_hub_records` holds the states. Triggers copy their field values into the index table `process_hub_entries`
// (*the entries*), and the view `process_hub_entities` shows them to reports.
// An update that does not toggle a record's `flip` column brings no field values, so the trigger clears the old ones.
// `process_hub_lock` hashes a cluster and a hub into the key of their entries, and takes no lock.
extension Schema {
    /// Adds the index of fields if it is missing, and guards it. Saves queue behind a statement that waits for a table's
    /// lock, so the lock timeout is short. For the same reason, `process_hub_entries` is changed last.
    static let safeguards = """
        perform set_config('lock_timeout', '1s', true);
        \(revocation)
        \(indexing)
        if not exists (select \(changeTrigger)) then
        \(fields)
        end if;
        if to_regclass('process_hub_entities') is not null then
        \(readOnlyView)
        end if;
        \(unchosenGrants)
        \(refill)
        \(rowSecurity)
        """

    /// An SQL condition: ``safeguards`` has run.
    static let hasSafeguards = "exists (select \(changeTrigger) and position('tg_table_schema' in prosrc) > 0)"

    private static let changeTrigger = """
        from pg_trigger join pg_proc on pg_proc.oid = tgfoid
        where (tgrelid, tgname) = (to_regclass('process_hub_records'), 'process_hub_changed')
        """

    /// Points the search path at the table's current schema. A trigger may fire under any search path, and its
    /// function's own path is out of date once the schema is renamed. The function's `set` clause restores the path on
    /// return.
    static let ownSchema = """
        if current_schema() is distinct from tg_table_schema then
            perform set_config('search_path', quote_ident(tg_table_schema), true);
        end if;
        """

    /// The function of the triggers that keep the entries current. If one statement truncates both tables, it finds the
    /// entries in use, and deletes them instead.
    private static let indexing = """
        create or replace function process_hub_index()
        returns trigger language plpgsql
        set search_path from current set enable_seqscan = off set plan_cache_mode = force_generic_plan as $$
        declare
            _old text[] := '{}'; _new text[] := '{}'; _item text; _scope bigint;
        begin
            \(ownSchema)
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
            \(entryChanges)
        end $$;
        """

    /// Makes the view read-only, because PostgreSQL writes through a simple view with its owner's rights. Unlike a new
    /// definition, a trigger does not wait for running reports, and keeps the view's options.
    private static let readOnlyView = """
        create or replace function process_hub_refuse() returns trigger language plpgsql as $$ begin
            raise feature_not_supported using message = 'process_hub_entities is read-only';
        end $$;
        create trigger process_hub_refuse instead of insert or update or delete on process_hub_entities
        for each row execute function process_hub_refuse();
        """

    /// Revokes the grants that an administrator has probably not chosen; the catalog does not say where one came from.
    /// A grant on the view stays if it is `select` alone, and no default privilege explains it. On the entries, a role
    /// keeps what it may do with the records. A node may have had its rights through a role that loses them, so the
    /// grants of the records are copied again.
    private static let unchosenGrants = """
        declare _table regclass; _role text; _right text; _lost boolean := false; begin
            for _table, _role, _right in
                select pg_class.oid, case when grantee = 0 then 'public' else grantee::regrole::text end, privilege_type
                from pg_class, aclexplode(relacl) given, lateral (select exists (
                    select from pg_default_acl, aclexplode(defaclacl) usual
                    where defaclobjtype = 'r' and defaclrole = relowner and defaclnamespace in (0, relnamespace)
                        and usual.grantee = given.grantee)) origin (is_default)
                where grantee <> relowner and case pg_class.oid
                    when to_regclass('process_hub_entities') then is_default or exists (
                        select from aclexplode(relacl) other
                        where other.grantee = given.grantee and other.privilege_type <> 'SELECT')
                    when to_regclass('process_hub_entries') then
                        not has_table_privilege(grantee, 'process_hub_records', privilege_type)
                    end
            loop
                execute format('revoke %s on %s from %s cascade', _right, _table, _role);
                _lost := _lost or _table = to_regclass('process_hub_entries');
            end loop;
            if _lost then
            \(copiedGrants)
            end if;
        end;
        """

    /// Rebuilds the entries from the records after a `truncate`. A save that waits for the table applies its change
    /// afterwards.
    private static let refill = """
        create or replace function process_hub_refill()
        returns trigger language plpgsql set search_path from current set row_security = off set jit = off as $$ begin
            \(ownSchema)
            if exists (select from process_hub_records) then
                perform process_hub_begin();
                insert into process_hub_entries
                select process_hub_lock(cluster, hub), \(entry(of: "stored"))
                from process_hub_records stored, unnest(\(items("entries"))) _item
                on conflict do nothing;
            end if;
            return null;
        end $$;
        create trigger process_hub_refill after truncate on process_hub_entries execute function process_hub_refill();
        """

    /// If row security guards the records, the entries admit only their owner and the roles that their policies name.
    private static let rowSecurity = """
        if (select relrowsecurity from pg_class where oid = 'process_hub_records'::regclass)
            and not (select relrowsecurity from pg_class where oid = 'process_hub_entries'::regclass)
        then
            alter table process_hub_entries enable row level security;
            execute (
                select format('create policy process_hub_roles on process_hub_entries to %s using (true)',
                    string_agg(case when id = 0 then 'public' else id::regrole::text end, ', '))
                from (
                    select relowner from pg_class where oid = 'process_hub_records'::regclass
                    union select unnest(polroles) from pg_policy
                    where polrelid = 'process_hub_records'::regclass and polpermissive
                        and pg_get_expr(polqual, polrelid) is distinct from 'false') admitted (id));
        end if;
        """
}
