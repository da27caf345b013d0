#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Injects network and process faults into real nodes in network namespaces. Needs root, ip and Node.js. A cut is an
# iptables rule if available, otherwise a blackhole route.
#
#   dev/nodes/cuts.sh [NODES] [PROGRAM] [TRIAL...]
#       3 to 7 nodes (default 5); PROGRAM is a built phub, with cluster-program beside it; all trials by default
#
# views: cuts, kill -9, pauses and restarts. Views must agree 2 s after a start, leave, kill -9 or restart, and 5 s
# after a fault heals.
#
# late, one, halves, one_way, link, ring, flapping, stop: the nodes call counters under each partition strategy, with
# and without replicas. A side without quorum must start nothing. 5 s after healing, each counter must run once, in the
# right roles, with every acknowledged increment.
#
# Exits with 1 on any failure. Times are measured up to 30 s.
set -euo pipefail

count=${1:-5}
here=$(cd "$(dirname "$0")/../.." && pwd)
phub=${2:-$here/.build/release/phub}
[[ $count =~ ^[3-7]$ ]] || { echo "NODES: 3 to 7" >&2; exit 64; }
counters=$(dirname "$phub")/cluster-program
for program in "$phub" "$counters"; do
    [ -x "$program" ] || { echo "$program: build it first" >&2; exit 64; }
done
trials=${*:3}

source "$here/dev/nodes/namespaces.sh"
failed=0

start() { # node, then a program with its command and options; phub node by default
    [ $# -gt 1 ] || set -- "$1" "$phub" node
    ip netns exec "$(space "$1")" "${@:2}" --name "n$1" --cluster cuts --listen "$(address "$1"):7946" \
        --seed "$(address 1):7946" --seed "$(address 2):7946" --status "$work/status" \
        --cert "$work/n$1.pem" --key "$work/n$1.key" --ca "$work/ca.pem" --log-level info \
        >> "$work/n$1.out" 2>> "$work/n$1.log" &
    pids[$1]=$!
    disown
}

cut_way() { # from, to: what the first sends to the second is lost
    if command -v iptables > /dev/null; then
        ip netns exec "$(space "$1")" iptables -A OUTPUT -d "$(address "$2")" -j DROP
    else
        ip -n "$(space "$1")" route add blackhole "$(address "$2")/32"
    fi
}

heal_all() {
    for index in $(seq "$count"); do
        if command -v iptables > /dev/null; then
            ip netns exec "$(space "$index")" iptables -F OUTPUT
        else
            for other in $(seq "$count"); do
                ip -n "$(space "$index")" route del blackhole "$(address "$other")/32" 2> /dev/null || true
            done
        fi
    done
}

cut_link() { cut_way "$1" "$2"; cut_way "$2" "$1"; }

split() { # nodes of one side; the others are the other side
    for one in "$@"; do
        for other in $(seq "$count"); do
            [[ " $* " == *" $other "* ]] && continue
            cut_link "$one" "$other"
        done
    done
}

# Waits until every view has listed exactly all nodes for a second, so that stale output does not count.
agree() { # what happened, in how many seconds at most
    local names start now since verdict
    since=0
    names=$(seq -s ', ' -f 'n%g' "$count")
    start=$(millis)
    while true; do
        now=$(millis)
        "$phub" nodes --status "$work/status" > "$work/shown" 2> /dev/null || true
        if ! grep -qx "one view: $names" "$work/shown" ||
            [ "$(grep -c '^n[0-9] *serving ' "$work/shown")" != "$count" ]; then
            since=0
        elif [ "$since" = 0 ]; then
            since=$now
        elif [ $((now - since)) -ge 1000 ]; then
            verdict=""
            [ $((since - start)) -le $(($2 * 1000)) ] || { verdict="  LATE: more than $2 s"; failed=1; }
            printf '%-52s one view after %6d ms%s\n' "$1" $((since - start)) "$verdict"
            return
        fi
        if [ $((now - start)) -gt 30000 ]; then
            echo "$1: no agreement in 30 s"
            "$phub" nodes --status "$work/status" || true
            tail -n 15 "$work"/n*.log
            failed=1
            return
        fi
        sleep 0.05
    done
}

try_views() {
    for index in $(seq "$count"); do start "$index"; done
    agree "$count nodes start" 2

    split 1
    sleep 10
    heal_all
    agree "one node cut off for 10 s" 5

    split $(seq $((count / 2)))
    sleep 12
    heal_all
    agree "split into $((count / 2)) and $((count - count / 2)) for 12 s" 5

    cut_way 1 2
    sleep 10
    heal_all
    agree "what n1 sends to n2 lost for 10 s" 5

    for index in $(seq "$count"); do cut_way "$index" $((index % count + 1)); done
    sleep 10
    heal_all
    agree "a ring of one-way cuts for 10 s" 5

    for round in 1 2 3 4 5; do split 2; sleep 1; heal_all; sleep 1; done
    agree "n2 cut off and healed five times in 10 s" 5

    kill -9 "${pids[3]}"
    start 3
    agree "kill -9 and restart" 2

    kill -TERM "${pids[3]}"
    while kill -0 "${pids[3]}" 2> /dev/null; do sleep 0.02; done
    start 3
    agree "left and started again" 2

    kill -9 "${pids[2]}" "${pids[3]}"
    start 2
    start 3
    agree "two killed together and restarted" 2

    kill -STOP "${pids[2]}"
    sleep 10
    kill -CONT "${pids[2]}"
    agree "one stopped for 10 s" 5

    kill -STOP "${pids[1]}" "${pids[2]}"
    sleep 10
    kill -CONT "${pids[1]}" "${pids[2]}"
    agree "two stopped together for 10 s" 5

    for index in $(seq "$count"); do kill -STOP "${pids[$index]}"; done
    sleep 10
    for index in $(seq "$count"); do kill -CONT "${pids[$index]}"; done
    agree "all stopped together for 10 s" 5

    for round in 1 2 3 4 5 6; do
        index=$((round % count + 1))
        kill -9 "${pids[$index]}"
        start "$index"
        sleep 0.3
    done
    agree "six kills and restarts in 2 s" 2

    for index in $(seq "$count"); do kill -9 "${pids[$index]}"; done
    for index in $(seq "$count" -1 1); do start "$index"; done
    agree "all killed, started in another order" 2
}

start_counters() {
    for index in $(seq "$count"); do start "$index" "$counters" split-node --members "$count"; done
}

with_counters() { # what is about to happen
    echo "$1"
    start_counters
    node "$here/dev/nodes/cuts.mjs" "$work" "$count" || failed=1
    began=$(millis)
}

heal_and_judge() { # the sort of fault, nodes of the smaller side
    local healed
    healed=$(millis)
    heal_all
    kill -CONT "${pids[@]}"
    echo "began $began, healed $healed" > "$work/times.log"
    node "$here/dev/nodes/cuts.mjs" "$work" "$count" "$1" "$began" "$healed" "${@:2}" || failed=1
}

try_late() {
    echo "$count nodes find each other 10 s after they started"
    for one in $(seq "$count"); do
        for other in $(seq $((one + 1)) "$count"); do cut_link "$one" "$other"; done
    done
    began=$(millis)
    start_counters
    sleep 10
    heal_and_judge late
}

split_counters() { # nodes of the smaller side
    with_counters "split $# | $((count - $#)) for 20 s"
    split "$@"
    sleep 20
    heal_and_judge split "$@"
}

try_one() { split_counters 1; }
try_halves() { split_counters $(seq $((count / 2))); }

try_one_way() {
    with_counters "all that n1 sends is lost for 20 s"
    for other in $(seq 2 "$count"); do cut_way 1 "$other"; done
    sleep 20
    heal_and_judge split 1
}

try_link() {
    with_counters "the link between n1 and n2 is broken for 20 s"
    cut_link 1 2
    sleep 20
    heal_and_judge partial
}

try_ring() {
    with_counters "a ring with one broken link for 20 s: nodes reach their neighbours only, and n$count not n1"
    for one in $(seq "$count"); do
        for other in $(seq $((one + 2)) "$count"); do cut_link "$one" "$other"; done
    done
    sleep 20
    heal_and_judge partial
}

try_flapping() {
    with_counters "n2 is cut off and healed every 2 s, for 22 s"
    for round in 1 2 3 4 5; do split 2; sleep 2; heal_all; sleep 2; done
    split 2
    sleep 2
    heal_and_judge partial
}

try_stop() {
    with_counters "n2 is stopped for 70 s"
    kill -STOP "${pids[2]}"
    sleep 70
    heal_and_judge stop 2
}

"$here/dev/certs.sh" "$work" $(seq -f 'n%g' "$count") > /dev/null
for index in $(seq "$count"); do add_host "$index"; done

for trial in ${trials:-views late one halves one_way link ring flapping stop}; do
    "try_$trial"
    kill_all
    mv "$work"/*.out "$work"/*.log "$(mktemp -d "$work/$trial.XXX")"
done

exit "$failed"
