# SPDX-License-Identifier: Apache-2.0
#
# Source this to create hosts in network namespaces on an isolated bridge. On exit, the processes in `pids` are killed.
# The `work` folder is kept if the script failed.

[ "$(id -u)" = 0 ] || { echo "root only: it makes network namespaces" >&2; exit 77; }

work=$(mktemp -d)
declare -A pids

address() { echo "10.77.77.$1"; }
space() { echo "phub$$-$1"; }
millis() { date +%s%3N; }

add_host() { # its number
    ip netns add "$(space "$1")"
    ip -n "$(space bridge)" link add "v$1" type veth peer name eth0 netns "$(space "$1")"
    ip -n "$(space bridge)" link set "v$1" master switch up
    ip -n "$(space "$1")" addr add "$(address "$1")/24" dev eth0
    ip -n "$(space "$1")" link set eth0 up
    ip -n "$(space "$1")" link set lo up
}

kill_all() {
    kill -9 "${pids[@]}" 2> /dev/null || true
    pids=()
}

cleanup() {
    local code=$? name
    kill_all
    for name in $(ip netns list | grep -o "^phub$$-[a-z0-9]*"); do ip netns del "$name"; done
    if [ "$code" = 0 ]; then rm -rf "$work"; else echo "the logs are in $work"; fi
}
trap cleanup EXIT

ip netns add "$(space bridge)"
ip -n "$(space bridge)" link add switch type bridge
ip -n "$(space bridge)" link set switch up
