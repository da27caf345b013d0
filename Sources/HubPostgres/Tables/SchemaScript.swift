// SPDX-License-Identifier: Apache-2.0

/// The SQL that creates the hub's tables, or brings those of any earlier release up to date. A node runs it when it
/// finds something missing, and `phub schema` prints it for databases whose nodes may not.
///
/// `process_hub_schema` has a row for the tables' version, and a row `-n` for each *revision* `n`. A revision is a change
/// with which earlier releases keep working. It is negative because a release refuses a version above its own.
package enum SchemaScript {
    static let version = 1
    static let revision = 6

    /// The script, as one idempotent statement. It fails if it lacks a privilege or a lock.
    ///
    /// - Parameter isForSubscriber: writes no row, because the publisher's rows would conflict with it.
    package static func text(isForSubscriber: Bool = false) -> String {
        statement(of: isForSubscriber ? [enterSchema, revisions] : allSteps) + ";"
    }

    /// The script for a node. It does nothing if the role lacks a privilege, whose error would depend on the driver.
    static let attempt = statement(of: allSteps, handling: "when insufficient_privilege then null;")

    static let exists = "select ''::bytea where to_regclass('process_hub_schema') is not null"

    /// Selects the tables' version, and `true` if they have all revisions and this role may use them.
    ///
    /// The rows alone do not prove a revision, because logical replication copies them without the change.
    static let status = """
        select convert_to(max(version)::text, 'UTF8'), convert_to(((
            min(version) <= \(-revision) and \(Schema.hasSafeguards) and \(Schema.heedsFences)
            and has_function_privilege(to_regproc('process_hub_keep_one')::oid, 'execute')
            and has_table_privilege(to_regclass('process_hub_entries')::oid, 'insert')
                >= has_table_privilege(to_regclass('process_hub_records')::oid, 'insert')) is true)::text, 'UTF8')
        from process_hub_schema having count(*) > 0
        """

    /// Nodes that start together take turns.
    private static func statement(of steps: [String], handling handler: String = "") -> String {
        """
        do $script$ begin
        perform set_config('client_min_messages', 'warning', true);
        perform pg_advisory_xact_lock(hashtextextended('process_hub_schema', 0));
        \(steps.joined(separator: "\n"))
        exception \(handler)
        when lock_not_available then raise lock_not_available using message =
            'the hub''s tables must be revised, and a long transaction uses them: this works once it has ended';
        end $script$
        """
    }

    private static let allSteps = [
        enterSchema, "create table if not exists process_hub_schema (version integer primary key);", enterSchema,
        "if not exists (select from process_hub_schema where version > 0) then", Schema.tables, "end if;", revisions,
        """
        insert into process_hub_schema select generate_series(\(-revision), \(version)) except select 0
        on conflict do nothing;
        """,
    ]

    /// The changes that lock a table come last, because saves wait for them until the commit.
    private static let revisions = """
        if exists (select from process_hub_schema where version not between \(-revision) and \(version)) then
            raise exception 'a later release has changed the hub''s tables: use its phub';
        end if;
        \(Schema.functions)
        if not \(Schema.hasSafeguards) then
        \(Schema.safeguards)
        end if;
        \(Schema.compression)
        """

    /// Points the search path at the schema that has the hub's tables, if any, until the transaction ends.
    private static let enterSchema = """
        perform set_config('search_path', relnamespace::regnamespace::text, true)
        from pg_class where oid = to_regclass('process_hub_schema');
        """
}
