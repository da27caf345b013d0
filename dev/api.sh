#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Checks that the last release's public API, listed in dev/api.txt, still exists. The tests check its types by compiling
# a user's program (Tests/UserTests/Released).
#
#   dev/api.sh [OPTION...]   the options go to `swift build`
#   dev/api.sh --write       regenerates the list for a release; then use the new API in Tests/UserTests/Released
set -euo pipefail
cd "$(dirname "$0")/.."
word=check
if [ "${1:-}" = --write ]; then
    word=write
    shift
fi
graph=$(mktemp -d)
trap 'rm -rf "$graph"' EXIT
dev/symbols.sh "$graph" "$@"
swift dev/api.swift "$word" "$graph/ProcessHub.symbols.json" dev/api.txt
