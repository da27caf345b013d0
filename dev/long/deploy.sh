#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# deploy.sh [OLD [NEW]]: replaces three nodes of one version by those of another under load, one by one, and goes back.
# It does so on PostgreSQL and on directories, with the default settings; STORES=postgres or directories picks one.
# Each version is a commit, which is built under .build/deploy, or the path of a built deploy-program from dev/programs.
# By default, OLD is release 1.6 and NEW is the checkout.
#
# It exits with 1 if an answered call is lost, a call counts twice, a refused one counts, or a node does not serve or
# leave. It keeps the logs then. Other failures exit with 2.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
fail() { echo "deploy.sh: $1" >&2 && exit "${2:-2}"; }

# Prints the absolute path of a version's program. An empty version is the checkout.
program() {
    local tree=$root commit
    if [ -f "$1" ] && [ -x "$1" ]; then echo "$(cd "$(dirname "$1")" && pwd)/$(basename "$1")" && return; fi
    if [ -n "$1" ]; then
        commit=$(git -C "$root" rev-parse --quiet --verify "$1^{commit}") || fail "$1 is neither a program nor a commit"
        tree=$root/.build/deploy/$commit
        mkdir -p "$tree"
        git -C "$root" archive "$commit" | tar -x -C "$tree" || fail "could not unpack $1"
        # Both versions run the checkout's program.
        rm -rf "$tree/dev/programs/Sources"
        mkdir -p "$tree/dev/programs"
        cp -RPp "$root/dev/programs/Package.swift" "$root/dev/programs/Sources" "$tree/dev/programs"
    fi
    swift build --package-path "$tree/dev/programs" --traits Postgres --product deploy-program >&2 ||
        fail "could not build ${1:-the checkout}"
    echo "$tree/dev/programs/.build/debug/deploy-program"
}

if [ "${1:-}" != --built ]; then
    [ $# -le 2 ] || fail "usage: deploy.sh [OLD [NEW]]"
    old=$(program "${1:-4cf1670b}")
    new=$(program "${2:-}")
    # That script starts PostgreSQL, and adds its port to the arguments.
    unset KEEP_POSTGRES
    exec "$root/Benchmarks/databases.sh" "$root/dev/long/deploy.sh" --built "$old" "$new"
fi
old=$2
new=$3
database=
while [ $# -gt 1 ]; do
    if [ "$1" = --postgres ]; then database=postgresql://postgres@127.0.0.1:$2/postgres; fi
    shift
done

folder=$(mktemp -d)
pids=()
logs=()
trap 'kill -KILL $(jobs -p) 2> /dev/null || true' EXIT
broken() { fail "$store: $1; the logs are in $folder/$store" 1; }
free_ports() {
    python3 -c 'import socket; print(*(s.getsockname()[1] for s in [socket.create_server(("127.0.0.1", 0)) for _ in "abc"]))'
}

# start NODE PROGRAM STEP
start() {
    local place=$database
    [ "$store" = postgres ] || place=data-$1
    logs[$1]=$3-$1.out
    : > "${logs[$1]}"
    "$2" "node-$1" "${ports[$1]}" "$seeds" "$place" >> "${logs[$1]}" 2> "$3-$1.log" &
    pids[$1]=$!
}

# await NODE WORD COUNT: waits for up to two minutes until the node has printed that many such lines.
await() {
    local end=$((SECONDS + 120))
    until [ "$(grep -c "^$2" "${logs[$1]}")" -ge "$3" ]; do
        kill -0 "${pids[$1]}" 2> /dev/null || broken "node $1 has ended"
        [ $SECONDS -lt $end ] || broken "node $1 has not printed \"$2\" $3 times"
        sleep 0.2
    done
}

# roll PROGRAM STEP
roll() {
    local end
    for node in 0 1 2; do
        kill -TERM "${pids[node]}"
        end=$((SECONDS + 60))
        while kill -0 "${pids[node]}" 2> /dev/null; do
            [ $SECONDS -lt $end ] || broken "node $node does not leave"
            sleep 0.2
        done
        wait "${pids[node]}" || broken "node $node has left with code $?"
        start $node "$1" "$2"
        await $node answered 100
    done
}

for store in ${STORES:-postgres directories}; do
    case $store in
        postgres) [ -n "$database" ] || fail "PostgreSQL is not installed" ;;
        directories) ;;
        *) fail "STORES can have postgres and directories, and not $store" ;;
    esac
    mkdir "$folder/$store"
    cd "$folder/$store"
    read -r -a ports <<< "$(free_ports)"
    seeds=127.0.0.1:${ports[0]},127.0.0.1:${ports[1]},127.0.0.1:${ports[2]}
    for node in 0 1 2; do start $node "$old" before; done
    for node in 0 1 2; do await $node answered 100; done
    roll "$new" deployed
    roll "$old" back
    touch quiet
    for node in 0 1 2; do await $node quiet 1; done
    touch read
    await 0 "done" 1
    kill -TERM "${pids[@]}"
    wait
    grep -hv '^holds' ./*.out | cat - <(grep '^holds' "${logs[0]}") | awk -v store="$store" '
        $1 == "holds" { if (++held[$2] == 2) { doubled++; print "counts twice:", $2 }; next }
        NF > 1 { outcome[$2] = $1; calls[$1]++ }
        END {
            for (entry in outcome) {
                if (outcome[entry] == "answered" && !(entry in held)) { lost++; print "lost:", entry }
                if (outcome[entry] == "refused" && entry in held) { counted++; print "refused, but counts:", entry }
            }
            printf "%s: %d answered, %d refused, %d unknown; ", store, calls["answered"], calls["refused"], calls["unknown"]
            printf "%d lost, %d doubled, %d refused ones count\n", lost, doubled, counted
            exit lost + doubled + counted > 0
        }' || broken "the ledgers differ from the answers"
done
rm -rf "$folder"
