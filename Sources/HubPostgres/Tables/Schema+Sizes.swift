// SPDX-License-Identifier: Apache-2.0

// `process_hub_sizes` counts the index entries in ranges, up to a limit, so that a query can choose the most selective
// index. As a plain statement, it would get a plan that reads whole ranges.
// `process_hub_lock` hashes a cluster and a hub into the `scope` of their entries, and takes no lock.
extension Schema {
    /// Returns a row for each range, in their order: the count, and the entry at which counting stopped if it reached
    /// the limit.
    static let sizes = """
        create or replace function process_hub_sizes(
            _cluster bytea, _hub bytea, _lows bytea[], _highs bytea[], _how bytea, _count bigint)
        returns table (_size bytea, _edge bytea) language plpgsql stable \(readSettings) as $$
        declare _scope bigint := process_hub_lock(_cluster, _hub);
        begin
            for _place in 1..cardinality(_lows) loop
                if _how = 'down' then
                    select int8send(_count), entry into _size, _edge \(inRange)
                    order by entry desc offset _count - 1 limit 1;
                else
                    select int8send(_count), entry into _size, _edge \(inRange)
                    order by entry offset _count - 1 limit 1;
                end if;
                if not found then
                    select int8send(count(*)), ''::bytea into _size, _edge \(inRange);
                end if;
                return next;
            end loop;
        end $$;
        """

    private static let inRange =
        "from process_hub_entries where scope = _scope and entry >= _lows[_place] and entry < _highs[_place]"
}
