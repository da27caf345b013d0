#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the tests. Then it starts the server, kills it in the middle of an answer, and checks that the answer is
# completed. Turns that end badly must not spoil later ones. Last, it checks the page's types.
# AGENT names a built server; without it, arguments go to `swift test`.
set -euo pipefail
cd "$(dirname "$0")"
if [[ -z ${AGENT:-} ]]; then
    swift test "$@"
    AGENT=$(swift build --show-bin-path "$@")/agent
fi
data=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$data"' EXIT
SECONDS=0
pause() { ((SECONDS < 120)) && kill -0 $! || { echo "no answer"; tail "$data/log"; exit 1; }; sleep 0.2; }

PORT=$(node -e 'net.createServer().listen(0, "127.0.0.1", function () {
    console.log(String(this.address().port)); this.close(); })')
unset DATABASE_URL "${!MODEL_@}"
export AGENT PORT MODEL_TOKENS=100 PHUB_STORE=$data/store PHUB_NAME=local
start() {
    ./start.sh >>"$data/log" 2>&1 &
    until curl -sf "http://127.0.0.1:$PORT/ready"; do pause; done
}
call() {
    curl -s "http://127.0.0.1:$PORT/hub/v1/call" -H "Authorization: Bearer the-token-of-a-guest-in-this-check" \
        -H "Content-Type: application/json" -d "{\"name\":\"$1\",\"id\":\"$2\",\"input\":$3${4:-}}"
}

say() { call chat.say "$chat" "\"$2\"" ",\"key\":\"say-$1\",\"born\":$(date +%s)000" >>"$data/log"; }
# Waits until a turn has ended, and has a text.
expect() {
    until turns=$(call chat.before "$chat" $(($1 + 1))); [[ $turns == *"$2"* && $turns != *'"activity"'* ]]; do pause; done
}

cp web/hub/api.d.ts "$data"
start
chat=$(call account.id me '{}' | cut -d '"' -f 8).first
say 1 "Count to 100"
sleep 3
{ kill -KILL $! && wait $! || true; } 2>/dev/null
start
expect 1 "\"$(printf '%s ' {1..100})\""

SECONDS=0
say 2 "Count to 101"
expect 2 "cut off"
say 3 "Break a call"
expect 3 "The tool says: The name or the arguments are wrong."
say 4 "Fail with 402"
expect 4 "has answered 402"
grep -q "The user has asked for that" "$data/log"
say 5 "Remember tea"
expect 5 '"approval"'
call chat.stop "$chat" 5 ",\"key\":\"stop\",\"born\":$(date +%s)000" >>"$data/log"
say 6 "Count to 3"
expect 6 '"1 2 3 "'

tsc --project tsconfig.json
# dev/checks/javascript.sh checks the page against this file without a build, so it must be current.
cmp -s web/hub/api.d.ts "$data/api.d.ts" || { echo "web/hub/api.d.ts was stale: commit it"; exit 1; }
echo "the answer went on after a crash, and has each word once; bad turns spoiled no later one"
