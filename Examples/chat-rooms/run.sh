#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A chat through two gateways, while the three nodes that run its rooms are replaced one after the other. Each client has to
# get every message, in order and once, over the connection that it began with. Each gateway serves a page at /.
set -euo pipefail
cd "$(dirname "$0")"
swift build "$@"
program=$(swift build --show-bin-path "$@")/chat-rooms
logs=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; rm -rf "$logs"' EXIT
SECONDS=0
pause() { ((SECONDS < 120)) || { echo "timed out"; tail "$logs"/*; exit 1; }; sleep 0.2; }

start() { "$program" "$1" >>"$logs/$1" 2>&1 & echo $! >"$logs/$1.pid"; }
east=http://127.0.0.1:8971/rooms/lobby west=http://127.0.0.1:8972/rooms/lobby
# Prints the number of the message.
say() { curl -sS --fail --max-time 10 --data "$2" "$1?author=ada"; }

for name in a b c east west; do start $name; done
for gateway in $east $west; do
    until say $gateway hello >/dev/null 2>&1; do pause; done
done
curl -sSN $east >"$logs/ann" & echo $! >"$logs/ann.pid"
curl -sSN $west >"$logs/bob" & echo $! >"$logs/bob.pid"

deploy() {
    for name in a b c; do
        sleep 2
        kill -TERM "$(<"$logs/$name.pid")"
        wait "$(<"$logs/$name.pid")"
        start $name
        echo "$name was replaced"
    done
    sleep 2
    touch "$logs/done"
}
talk() {
    until [ -e "$logs/done" ]; do
        say $east "from the east" && say $west "from the west" || exit 1
    done
}
talk >"$logs/numbers" & talking=$!
deploy
wait $talking

numbers() { grep -o '"number":[0-9]*' "$logs/$1" | cut -d: -f2; }
count=$(tail -n 1 "$logs/numbers")
for client in ann bob; do
    for _ in {1..50}; do
        if [ "$(numbers $client | wc -l)" -ge "$count" ]; then break; fi
        sleep 0.1
    done
    kill -0 "$(<"$logs/$client.pid")" # Its connection is the first one still.
    diff <(numbers $client) <(seq "$count") >/dev/null
    echo "$client got all of $count messages"
done
