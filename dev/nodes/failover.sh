#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Measures how long a process is away after `kill -9` of its node, with PostgreSQL as the store alone and as the
# authority too. Each run leaves a few rows in the database, under a cluster name of its own.
#
#   dev/nodes/failover.sh PROGRAM ADDRESS [RUNS]        PROGRAM is phub, built with the trait Postgres
set -euo pipefail

[ $# -ge 2 ] || { echo "usage: dev/nodes/failover.sh PROGRAM ADDRESS [RUNS]" >&2; exit 64; }
phub=$1 work=$(mktemp -d)
export PHUB_STORE=$2 PHUB_PARTITION=sharedStore
declare -A pids
end_nodes() { kill -9 "${pids[@]}" 2> /dev/null || true; pids=(); }
trap 'end_nodes; rm -rf "$work"' EXIT

retry() {
    local end=$((SECONDS + 60))
    until "$@" &> "$work/answer"; do
        [ $SECONDS -lt $end ] || { cat "$work"/answer "$work"/*.log; exit 1; }
        sleep 0.05
    done
}

measure() { # who decides ownership
    local seeds=() name began
    export PHUB_CLUSTER=failover-$$-$SECONDS PHUB_STATUS=$work/$SECONDS
    rm -f "$work"/*.log
    for name in a b c; do
        "$phub" node --name $name --ownership "$1" "${seeds[@]}" &> "$work/$name.log" &
        pids[$name]=$!
        disown
        retry grep -o -m1 -P 'listening: .* at \K[^,]*' "$work/$name.log"
        seeds+=(--seed "$(< "$work/answer")")
    done
    retry grep 'serving: a, b, c' "$work/a.log"
    sleep 3
    "$phub" start counter c --via a > "$work/answer"
    local host via=a
    host=$(awk '{print $NF}' "$work/answer")
    [ "$host" != a ] || via=b
    "$phub" call c increment 7 --via $via > /dev/null
    began=$(date +%s%3N)
    kill -9 "${pids[$host]}"
    unset "pids[$host]"
    retry "$phub" call c value --via $via
    echo "--ownership $1: away for $(($(date +%s%3N) - began)) ms"
    [ "$(< "$work/answer")" = 7 ] || { echo "the count was lost"; exit 1; }
    end_nodes
}

for ownership in nodes store; do
    for _ in $(seq "${3:-5}"); do measure $ownership; done
done
