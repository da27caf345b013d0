#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Tests the image and manifest without Docker or Kubernetes. Replaces three pods in turn, like a StatefulSet, while
# counters are called; no call may fail and no count be lost. Each pod has a new address, a read-only root, the image's
# user and phub as PID 1. Needs root, ip, dnsmasq, curl and Debian's PostgreSQL.
#
#   swift build -c release --static-swift-stdlib --traits Postgres --product phub
#   debootstrap --variant=minbase --include=libpq5 bookworm ROOT
#   dev/nodes/kubernetes.sh ROOT PROGRAM [NEXT]        NEXT is the program to upgrade to, the same by default
set -euo pipefail

[ $# -ge 2 ] || { echo "usage: dev/nodes/kubernetes.sh ROOT PROGRAM [NEXT]" >&2; exit 64; }
here=$(cd "$(dirname "$0")/../.." && pwd)
root=$(realpath "$1") program=$(realpath "$2") next=$(realpath "${3:-$2}")
source "$here/dev/nodes/namespaces.sh"

manifest() { sed -n "s/^ *$1/\1/p" "$here/deploy/kubernetes.yaml"; }
user=$(sed -n 's/^USER //p' "$here/Dockerfile")
crashes=$(sed -n 's/^ENV //p' "$here/Dockerfile")
store=postgresql://phub:$(openssl rand -hex 16)@$(address 1)/postgres
export crashes store
domain=default.svc.cluster.local
# How many seconds CoreDNS may cache an answer.
cached=30
last_host=1
counters=30

fail() { echo "$1"; exit 1; }
first_process() { pgrep -P "${pids[$1]}"; }

ask() { # pod, path, options of curl
    local name=phub-$1.phub-nodes
    ip netns exec "$(space 1)" curl -sS --fail-with-body --noproxy '*' -m 10 --cacert "$work/tls/ca.pem" \
        --resolve "$name:7980:$(< "$work/address-$1")" -H "Authorization: Bearer ${bearer:-$(< "$work/admin/token")}" \
        "${@:3}" "https://$name:7980$2"
}

start_name_server() {
    ip netns exec "$(space 1)" dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ \
        --addn-hosts="$work/hosts" 2>> "$work/dnsmasq.log" &
    pids[dns]=$!
    disown
    published=$((SECONDS - cached))
    sleep 1
}

start_database() {
    local programs=(/usr/lib/postgresql/*/bin) password=${store##*:}
    local run=(ip netns exec "$(space 1)" setpriv --reuid=nobody --regid=65534 --clear-groups env -C "$work/database")
    chmod a+x "$work"
    install -d -m 700 -o nobody "$work/database"
    echo "${password%@*}" > "$work/database/password"
    "${run[@]}" "${programs[-1]}/initdb" -N -U phub -A scram-sha-256 --pwfile=password data > /dev/null
    echo "host all all samenet scram-sha-256" >> "$work/database/data/pg_hba.conf"
    "${run[@]}" "${programs[-1]}/postgres" -D data -h "$(address 1)" -k '' 2> "$work/database.log" &
    pids[database]=$!
    disown
}

# Waits a second. DNS records are updated as late as the cache allows.
tick() {
    if [ -n "${pids[dns]:-}" ] && [ $((SECONDS - published)) -ge "$cached" ]; then
        sed "s/$/ phub-nodes.$domain/" "$work"/address-* > "$work/hosts"
        kill -HUP "${pids[dns]}"
        published=$SECONDS
    fi
    sleep 1
}

container() { # root, work, folder of the pod, program, user, init command, arguments
    mount --bind "$1" "$1"
    mount -o remount,bind,ro "$1"
    mount -t proc proc "$1/proc"
    mount --bind "$3" "$1/tmp"
    mount --bind "$4" "$1/usr/local/bin/phub"
    mount --bind "$2/resolv.conf" "$1/etc/resolv.conf"
    for secret in tls admin; do mount --bind "$2/$secret" "$1/$secret"; done
    exec env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin "$crashes" PHUB_STORE="$store" \
        chroot --userspec="$5" "$1" sh -c "$6"' && exec phub "$@"' sh "${@:7}"
}
export -f container

create() { # pod
    last_host=$((last_host + 1))
    add_host "$last_host"
    address "$last_host" > "$work/address-$1"
    mkdir -m 777 "$work/tmp-$last_host"
    ip netns exec "$(space "$last_host")" unshare --mount --pid --kill-child bash -ec 'container "$@"' bash \
        "$root" "$work" "$work/tmp-$last_host" "$program" "$user" "$(manifest '- \(mkdir .*\)') $(manifest '\(&& .*\)')" \
        node $(manifest '- \(--.*\)' | sed "s/\$(POD_NAME)/phub-$1/") >> "$work/phub-$1.log" 2>&1 &
    pids[$1]=$!
    created[$1]=$SECONDS
}

until_available() { # pod
    local start=$SECONDS members
    until ask "$1" /ready &> /dev/null; do
        [ $((SECONDS - start)) -lt 60 ] || fail "phub-$1 is never ready"
        tick
    done
    members=$(ask "$1" /v1/nodes | grep -o '"isSelf"' | wc -l)
    echo "    phub-$1 is ready after $((SECONDS - start)) s, with $members members"
    # Kubernetes sends the first probe this late.
    until [ $((SECONDS - created[$1])) -ge "$(manifest 'initialDelaySeconds: \(.*\)')" ]; do tick; done
    touch "$work/ready-$1"
}

delete() { # pod
    local start host
    rm "$work/ready-$1"
    sleep "$(manifest 'command: .sleep, "\(.*\)".')"
    start=$(millis)
    kill -TERM "$(first_process "$1")"
    timeout "$(manifest 'terminationGracePeriodSeconds: \(.*\)')" tail -s 0.1 --pid "${pids[$1]}" -f /dev/null ||
        fail "phub-$1 does not end"
    wait "${pids[$1]}" || fail "phub-$1 ended with $?"
    unset "pids[$1]"
    echo "    phub-$1 left in $(($(millis) - start)) ms"
    host=$(< "$work/address-$1")
    ip netns del "$(space "${host##*.}")"
}

# Each round adds one to each counter, through any pod that is ready.
call() {
    local round=0 bearer=$scoped ready answer
    until [ -e "$work/enough" ]; do
        round=$((round + 1))
        for counter in $(seq "$counters"); do
            ready=("$work"/ready-*)
            answer=$(ask "${ready[RANDOM % ${#ready[@]}]##*-}" "/v1/processes/c-$counter/call" \
                -d '{"method": "increment", "arguments": [1]}' 2>&1) || true
            [[ $answer == *"\"result\":$round}" ]] || fail "c-$counter is not at $round: $answer"
            sleep 0.03
        done
    done
    echo "$((round * counters)) calls, none failed, no count lost"
}

mkdir -p "$root"/{tls,admin} "$work/admin"
touch "$root/usr/local/bin/phub" "$work/hosts"
"$program" certs "$work/tls" phub-{0,1,2}.phub-nodes > /dev/null
for token in token read-token; do printf %s "$(openssl rand -hex 32)" > "$work/admin/$token"; done
scoped=$("$program" token shop --call counter --status "$work/access")
cp "$work"/access/tokens/* "$work/admin"
install "$(dirname "$(realpath "$(command -v swift)")")/../libexec/swift/linux/swift-backtrace-static" "$root/usr/local/bin"
printf 'search %s svc.cluster.local cluster.local\nnameserver %s\noptions ndots:5\n' "$domain" "$(address 1)" > "$work/resolv.conf"
chmod -R a+rX "$work"/{tls,admin,resolv.conf}
add_host 1
start_database
start_name_server

echo "three pods start"
for pod in 0 1 2; do create "$pod"; done
for pod in 0 1 2; do until_available "$pod"; done
for counter in $(seq "$counters"); do ask 0 /v1/processes -d "{\"id\": \"c-$counter\", \"kind\": \"counter\"}" > /dev/null; done
call &
pids[calls]=$!

echo "they are upgraded"
program=$next
for pod in 2 1 0; do delete "$pod"; create "$pod"; until_available "$pod"; done

echo "one is replaced while the name server is away"
kill "${pids[dns]}"
unset 'pids[dns]'
delete 2
create 2
sleep 10
! ask 2 /ready &> /dev/null || fail "phub-2 is ready without its cluster: a rollout would go on, and lose every state"
start_name_server
until_available 2

touch "$work/enough"
wait "${pids[calls]}"
unset 'pids[calls]'
# What `kubectl exec` does.
env -i nsenter -t "$(first_process 0)" --mount --net --pid --root --wd -S "${user%:*}" -G "${user#*:}" /usr/local/bin/phub nodes

echo "one crashes"
disown "${pids[2]}"
kill -SEGV "$(first_process 2)"
timeout 60 sh -c 'until grep -q "Backtrace took" "$0"; do sleep 1; done' "$work/phub-2.log" || fail "phub-2 prints no crash report"
for pod in 1 0; do delete "$pod"; done
