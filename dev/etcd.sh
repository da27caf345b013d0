#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Nodes whose processes are owned through etcd and kept there, under load, while nodes and members of etcd are killed, stopped and
# started again, and leases are revoked. The processes write into a store that refuses an epoch below the last: no two instances may
# have one epoch, none may take a call after a later one wrote, and what callers are told never goes back. All of it on 127.0.0.1,
# with data in a temporary folder. Needs etcd in PATH. As root, with nft, it runs in a network namespace and splits that too.
#
#   dev/etcd.sh [MINUTES] [SEED]     30 minutes by default; ends with 1 if something was wrong
#   dev/etcd.sh costs [CHILDREN]     starts and a lost node, beside a hub without an authority
#
# TESTS_ON_ETCD=1 swift test --filter ProcessHubTests gives the clusters of the ordinary tests an etcd. Two sorts of test do not hold
# then: those that add a node without the authority, and those whose lost node only closes its connections, and so keeps its lease.
set -euo pipefail
cd "$(dirname "$0")/.."

swift build -c release --product etcd-program >&2
program=$(swift build -c release --show-bin-path)/etcd-program
export SWIFT_BACKTRACE=enable=no
if [ "${1:-}" = costs ]; then exec "$program" "$@"; fi
set -- "$program" faults "${1:-30}" "${2:-1}"
if command -v nft > /dev/null && unshare --net ip link set lo up 2> /dev/null; then
    exec unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
fi
exec "$@"
