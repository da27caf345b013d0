#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A chat through two gateways, while the three nodes that run its rooms are replaced one after the other. Each client has to
# get every message, in order and once, over the connection that it began with, and see who is online.
# Each gateway serves a page at /.
set -euo pipefail
cd "$(dirname "$0")"
swift build "$@"
program=$(swift build --show-bin-path "$@")/chat-rooms
logs=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; rm -rf "$logs"' EXIT
SECONDS=0
pause() { ((SECONDS < 120)) || { echo "timed out"; tail "$logs"/*; exit 1; }; sleep 0.2; }

start() { "$program" "$1" >>"$logs/$1" 2>&1 & echo $! >"$logs/$1.pid"; }
east=http://127.0.0.1:8971/hub/v1 west=http://127.0.0.1:8972/hub/v1
json='Content-Type: application/json'
say() {
    local born=$(date +%s)000
    curl -sS --fail --max-time 10 -H "$json" -H "Authorization: Bearer ada" "$1/call" \
        --data '{"name":"room.post","id":"lobby","input":"'"$2"'","key":"'$RANDOM$RANDOM$RANDOM'","born":'$born'}' |
        grep -o '[0-9][0-9]*' # The number of the message.
}
follow() {
    curl -sSN -H "$json" -H "Authorization: Bearer $2" --data '{"follow":[{"name":"room.scene","id":"lobby"}]}' \
        "$1/stream" >"$logs/$2" &
    echo $! >"$logs/$2.pid"
}

for name in a b c east west; do start $name; done
for gateway in $east $west; do
    until say $gateway hello >/dev/null 2>&1; do pause; done
done
follow $east ann
follow $west bob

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
        sleep 0.1 # A user may make 20 requests a second.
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

online() { grep -o '"online":[^]]*]' "$logs/ann" | tail -n 1; }
[ "$(online)" = '"online":["ann","bob"]' ]
kill "$(<"$logs/bob.pid")"
until [ "$(online)" = '"online":["ann"]' ]; do pause; done
echo "ann saw bob leave"
