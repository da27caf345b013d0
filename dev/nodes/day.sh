#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs a shop's day in an hour, on PostgreSQL and on directories at once: timers, idempotency keys, sends, readers,
# short-lived ids and 24 deploys. Prints rows, bytes, memory, connections and restart time for each hour of that day, and
# exits with 1 if one of them grows. Runs on 127.0.0.1 with temporary data. Needs PostgreSQL's server and libpq.
#
#   dev/nodes/day.sh [MINUTES] [ORDERS_A_SECOND]
#       60 and 20 by default; under 20 minutes, the shop is still filling up
#
# PROGRAM names a shop-program that is already built.
set -euo pipefail
cd "$(dirname "$0")/../.."

if [ -z "${PROGRAM:-}" ]; then
    swift build --package-path dev/programs -c release --traits Postgres --product shop-program >&2
    PROGRAM=$(swift build --package-path dev/programs -c release --traits Postgres --show-bin-path)/shop-program
fi
status=0
"$PROGRAM" postgres "${1:-60}" "${2:-20}" &
"$PROGRAM" directories "${1:-60}" "${2:-20}" || status=1
wait $! || status=1
exit $status
