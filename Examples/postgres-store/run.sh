#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Starts a PostgreSQL server of its own on loopback, runs the program twice, and checks that it kept its state.
# Needs PostgreSQL and its C library: postgresql and libpq-dev on Debian.
set -euo pipefail
cd "$(dirname "$0")"
swift build "$@"
program=$(swift build --show-bin-path "$@")/postgres-store

PATH=$(pg_config --bindir):$PATH
folder=$(mktemp -d)
port=$((20000 + $$ % 10000))
# The server refuses to run as root.
unprivileged() { if [ "$(id -u)" = 0 ]; then runuser -u postgres -- "$@"; else "$@"; fi; }
[ "$(id -u)" != 0 ] || chown postgres "$folder"
trap 'unprivileged pg_ctl -D "$folder/data" -m immediate stop >/dev/null; rm -rf "$folder"' EXIT
unprivileged initdb -D "$folder/data" -U shop -A trust >/dev/null
unprivileged pg_ctl -D "$folder/data" -w -l "$folder/log" -o "-h 127.0.0.1 -p $port -k $folder" start >/dev/null
for balance in 5 10; do
    answer=$("$program" "postgresql://shop@127.0.0.1:$port/postgres")
    echo "$answer"
    grep -qx "balance: $balance" <<< "$answer"
done
