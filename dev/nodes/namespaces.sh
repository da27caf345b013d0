# SPDX-License-Identifier: Apache-2.0
#
# Source this to create hosts in network namespaces on an isolated bridge. On exit, the processes in `pids` are killed.
# The `work` folder is kept if the script failed.

[ "$(id -u)" = 0 ] || { echo "root only: it makes network namespaces" >&2; exit 77; }

work=$(mktemp -d)
declare -A pids

# With FAMILY=6, the hosts have only IPv6.
address() { if [ "${FAMILY:-4}" = 6 ]; then echo "fd77::$1"; else echo "10.77.77.$1"; fi; }
url_host() { if [ "${FAMILY:-4}" = 6 ]; then echo "[$(address "$1")]"; else address "$1"; fi; }
space() { echo "phub$$-$1"; }
millis() { date +%s%3N; }
fail() { echo "$1"; exit 1; }

add_host() { # its number
    ip netns add "$(space "$1")"
    ip -n "$(space bridge)" link add "v$1" type veth peer name eth0 netns "$(space "$1")"
    ip -n "$(space bridge)" link set "v$1" master switch up
    if [ "${FAMILY:-4}" = 6 ]; then
        ip -n "$(space "$1")" addr add "$(address "$1")/64" dev eth0 nodad
    else
        ip -n "$(space "$1")" addr add "$(address "$1")/24" dev eth0
    fi
    ip -n "$(space "$1")" link set eth0 up
    ip -n "$(space "$1")" link set lo up
}

# Starts Debian's PostgreSQL on host 1, at the address `store`. A second call keeps the data.
store=postgresql://phub:$(openssl rand -hex 16)@$(url_host 1)/postgres?sslmode=disable
start_database() {
    local programs=(/usr/lib/postgresql/*/bin) password=${store#*phub:}
    local run=(ip netns exec "$(space 1)" setpriv --reuid=nobody --regid=65534 --clear-groups env -C "$work/database")
    if [ ! -d "$work/database" ]; then
        chmod a+x "$work"
        install -d -m 700 -o nobody "$work/database"
        echo "${password%@*}" > "$work/database/password"
        "${run[@]}" "${programs[-1]}/initdb" -N -U phub -A scram-sha-256 --pwfile=password data > /dev/null
        echo "host all all samenet scram-sha-256" >> "$work/database/data/pg_hba.conf"
    fi
    "${run[@]}" "${programs[-1]}/postgres" -D data -h "$(address 1)" -k '' -N 200 2>> "$work/database.log" &
    pids[database]=$!
    disown
    until ip netns exec "$(space 1)" "${programs[-1]}/pg_isready" -qh "$(address 1)"; do sleep 0.2; done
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
