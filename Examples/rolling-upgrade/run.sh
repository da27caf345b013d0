#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Replaces three nodes, one after the other, by those of a release whose baskets have another state. Nothing is lost.
set -euo pipefail
cd "$(dirname "$0")"
swift build "$@"
programs=$(swift build --show-bin-path "$@")
logs=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; rm -rf "$logs"' EXIT
SECONDS=0
pause() { ((SECONDS < 120)) || { echo "timed out"; tail "$logs"/*; exit 1; }; sleep 0.2; }

start() {
    : >"$logs/$2" # Before the next look at it, which could otherwise find the lines of the first release.
    stdbuf -oL "$programs/$1" "$2" >>"$logs/$2" 2>>"$logs/errors" &
    echo $! >"$logs/$2.pid"
}
found() { sed -n 's/.* finds \([0-9]*\) things/\1/p' "$logs/$1" | tail -n 1; }

for name in a b c; do start release-1 $name; done
for name in a b c; do
    until [ -n "$(found $name)" ]; do pause; done
done
for name in a b c; do
    kill -TERM "$(<"$logs/$name.pid")"
    wait "$(<"$logs/$name.pid")"
    start release-2 $name
    until [ -n "$(found $name)" ]; do pause; done
    echo "$name runs the second release and finds $(found $name) things"
done

# Six programs put a hundred things each into the baskets.
[ "$(found c)" = 600 ]
