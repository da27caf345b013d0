#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A bid is sent twice and counts once. Then the three nodes that run auctions are killed and started again. Nobody calls
# the auction, but it closes at its time, and a client that was connected all along sees that once.
set -euo pipefail
cd "$(dirname "$0")"
swift build "$@"
program=$(swift build --show-bin-path "$@")/auctions
logs=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$logs"' EXIT
SECONDS=0
pause() { ((SECONDS < 120)) || { echo "timed out"; tail "$logs"/*.log; exit 1; }; sleep 0.2; }

start() { "$program" "$1" "$logs" >>"$logs/$1.log" 2>&1 & echo $! >"$logs/$1.pid"; }
lamp=http://127.0.0.1:8981/auctions/lamp
bid() { curl -sS --fail --max-time 10 -X POST -H "Idempotency-Key: $1" "$lamp?bidder=$2&price=$3"; }

for name in a b c gateway; do start $name; done
until bid first ada 10 >/dev/null 2>&1; do pause; done
curl -sSN $lamp >"$logs/client.log" &
until grep -q ada "$logs/client.log"; do pause; done
[ "$(bid second bob 20)" = "$(bid second bob 20)" ]

for name in a b c; do kill -KILL "$(<"$logs/$name.pid")"; done
for name in a b c; do wait "$(<"$logs/$name.pid")" 2>/dev/null || start $name; done
until grep -q '"isClosed":true' "$logs/client.log"; do pause; done
diff <(grep . "$logs/client.log") - <<'END'
data: {"bids":1,"isClosed":false,"leader":"ada","price":10}
data: {"bids":2,"isClosed":false,"leader":"bob","price":20}
data: {"bids":2,"isClosed":true,"leader":"bob","price":20}
END
echo "the lamp was sold to bob for 20"
