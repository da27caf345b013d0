#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Ada bids while no server runs, and her app is killed. Her bid counts when both are back, and Bob outbids her. Then all
# nodes are killed and started again. Nobody calls the auction, but it closes at its time, and both apps see that.
# The bank loses its first answer, and Bob is charged once.
set -euo pipefail
cd "$(dirname "$0")"
swift build "$@"
programs=$(swift build --show-bin-path "$@")
logs=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$logs"' EXIT
SECONDS=0
pause() { ((SECONDS < 120)) || { echo "timed out"; tail "$logs"/*.log; exit 1; }; sleep 0.2; }

start() { "$programs/auctions" "$1" "$logs" >>"$logs/$1.log" 2>&1 & echo $! >"$logs/$1.pid"; }
app() { "$programs/bidder" "http://127.0.0.1:$2/hub" "$1" lamp "$logs" <<<"$3" >>"$logs/$1.log" & echo $! >"$logs/$1.pid"; }
sees() { until grep -qs "$2" "$logs/$1.log"; do pause; done; }
crash() { kill -KILL "$(<"$logs/$1.pid")"; wait "$(<"$logs/$1.pid")" || true; } 2>/dev/null

app ada 8981 10
sees ada "10 is queued"
crash ada
for name in a b c; do start $name; done
app ada 8981 ""
sees ada "10 is accepted as bid 1"
app bob 8982 20
sees bob "20 is accepted as bid 2"

for name in a b c; do crash $name; done
for name in a b c; do start $name; done
for name in ada bob; do sees $name "sold to bob at 20 with bid 2"; done
sees bob "bob has paid 20"
charges=("$logs"/charge-*)
((${#charges[@]} == 1)) || { echo "bob was charged ${#charges[@]} times"; exit 1; }
echo "the lamp was sold to bob for 20"
