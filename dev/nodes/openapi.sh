#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Tests openapi.yaml against a temporary node on 127.0.0.1. Needs schemathesis 4 (`pip install schemathesis`).
#
#   dev/nodes/openapi.sh [PROGRAM] [OPTIONS OF SCHEMATHESIS...]        PROGRAM is a built phub
set -euo pipefail

here=$(cd "$(dirname "$0")/../.." && pwd)
phub=$(realpath "${1:-$here/.build/release/phub}")
work=$(mktemp -d)
cd "$work"
trap 'kill $(jobs -p); wait; rm -rf "$work"' EXIT

start() { # name, options
    "$phub" node --name "$@" --status "$work" > "$1.out" &
    for _ in $(seq 300); do grep -qs serving "$1.out" && grep -q ^admin "$1.out" && return; sleep 0.1; done
    return 1
}

start a
# Processes need somewhere to go when the first node is drained.
start b --seed "$(sed -n 's/^listening: .* at \(.*\),.*/\1/p' a.out)"
"$phub" start counter visits --status "$work"

# A schema cannot list a cluster's kinds, methods and nodes, so a valid request may get a 400, but only with a
# documented code. This check replaces the one that forbids any 400.
cat > hooks.py << 'END'
import schemathesis

@schemathesis.check
def valid_requests_are_understood(context, response, case):
    # Nor can it say that an id goes in the path or in the query, but not in both.
    has_two_ids = "id" in (case.query or {}) and case.path_parameters.get("id") != "-"
    if case.meta.generation.mode.is_positive and response.status_code == 400 and not has_two_ids:
        codes = case.operation.schema.raw_schema["components"]["schemas"]["Mismatch"]["enum"]
        assert response.json()["error"]["code"] in codes, "a request that fits the description was refused as malformed"
END
# Oversized requests get 413, which schemathesis does not count as a rejection by default.
printf '[checks.negative_data_rejection]\nexpected-statuses = ["4xx"]\n' > schemathesis.toml
export SCHEMATHESIS_HOOKS=hooks PYTHONPATH=$work

# The streams of events never end: the integration tests read them. The second node stays in service, because a start
# waits for its deadline while no node takes processes. A hub that is closed would refuse all later calls.
schemathesis run "$here/openapi.yaml" --url "$(sed -n 's/^admin: //p' a.out)" --checks all \
    --exclude-path-regex '/events$|^/v1/nodes/.*/(drain|cordon)$|^/v1/backup/close$' \
    --exclude-checks positive_data_acceptance --header "Authorization: Bearer $(< token)" --rate-limit 200/s "${@:2}"
