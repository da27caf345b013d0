#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds the benchmarks in release mode (on Linux with a static runtime, as is usual for servers), runs them and prints
# a table. Exits with 1 for a regression against the results in README.md, and with 2 if those need correcting.
set -euo pipefail
cd "$(dirname "$0")"
flags=()
if [ "$(uname)" = Linux ]; then flags+=(--static-swift-stdlib); fi
if pkg-config --exists libpq 2> /dev/null; then flags+=(--traits Postgres); fi
swift build -c release --product HubBenchmarks ${flags[@]+"${flags[@]}"} >&2
exec ./databases.sh .build/release/HubBenchmarks --records "$PWD/README.md" "$@"
