#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Two nodes count with one counter. The one that runs it is stopped, and the other one goes on from the same number.
set -euo pipefail
cd "$(dirname "$0")"
swift build "$@"
program=$(swift build --show-bin-path "$@")/hello-hub
logs=$(mktemp -d)
trap 'kill $one $two 2>/dev/null; rm -rf "$logs"' EXIT
cd "$logs"  # The nodes keep their states in the working directory.
SECONDS=0
pause() { ((SECONDS < 120)) || { echo "timed out"; tail "$logs"/{one,two,errors}; exit 1; }; sleep 0.2; }

stdbuf -oL "$program" >"$logs/one" 2>"$logs/errors" & one=$!
stdbuf -oL "$program" two >"$logs/two" 2>>"$logs/errors" & two=$!
last() { tail -n 1 "$logs/$1"; }
until [[ $(last one) == *"on node"* && $(last two) == *"on node"* ]]; do pause; done

host=$(last one) host=${host##* }
other=$([ "$host" = one ] && echo two || echo one)
kill -TERM "${!host}"
wait "${!host}"
before=$(grep "on node" "$logs/$host" | tail -n 1)
until [[ $(last "$other") == *"on node $other" ]]; do pause; done
after=$(grep -m 1 "on node $other" "$logs/$other")
echo "node $host last said: $before"
echo "node $other went on:  $after"
((${after%% *} > ${before%% *}))
