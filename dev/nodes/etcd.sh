#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Load-tests nodes that use etcd as authority and store, while nodes and etcd members are killed, paused and restarted
# and leases are revoked. Processes write to an epoch-fenced store. Epochs must be unique, no instance may take a call
# after a later one wrote, and answers must never regress. Runs on 127.0.0.1 with temporary data. Needs etcd in PATH. As
# root with nft, it runs in a network namespace and also injects partitions.
#
#   dev/nodes/etcd.sh [MINUTES] [SEED]     30 minutes by default; on failure, exits with 1 and keeps the nodes' logs
#   dev/nodes/etcd.sh MINUTES SEED FAULT…  injects only these faults, such as killTarget
#   dev/nodes/etcd.sh costs [CHILDREN]     times starts and failover, compared with a hub without an authority
#   dev/nodes/etcd.sh rate                 compares synchronous calls on PostgreSQL with updates by pgbench
#   dev/nodes/etcd.sh wakes                times saves on PostgreSQL while other processes wake and sleep
#
# With ENGINE=postgres, one PostgreSQL server takes the place of etcd. That, `rate` and `wakes` need the server and libpq.
#
# TESTS_ON_ETCD=1 swift test --filter ProcessHubTests runs the ordinary cluster tests with etcd as their authority, as CI does at night.
set -euo pipefail
cd "$(dirname "$0")/../.."

options=(--package-path dev/programs -c release)
if [ "${ENGINE:-}" = postgres ] || [[ "${1:-}" =~ ^(rate|wakes)$ ]]; then options+=(--traits Postgres); fi
swift build "${options[@]}" --product etcd-program >&2
program=$(swift build "${options[@]}" --show-bin-path)/etcd-program
export SWIFT_BACKTRACE=enable=no
if [[ "${1:-}" =~ ^(costs|rate|wakes)$ ]]; then exec "$program" "$@"; fi
set -- "$program" faults "${1:-30}" "${2:-1}" "${@:3}"
if command -v nft > /dev/null && unshare --net ip link set lo up 2> /dev/null; then
    exec unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
fi
exec "$@"
