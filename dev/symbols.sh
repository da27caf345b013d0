#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Writes the public API and its documentation to a directory as a JSON symbol graph.
# Other arguments go to `swift build`. The extractor omits re-exported symbols by default.
set -euo pipefail
cd "$(dirname "$0")/.."
directory=${1:?usage: dev/symbols.sh DIRECTORY [OPTION...]}
shift

swift build --target ProcessHub "$@" >&2
build=$(swift build --show-bin-path "$@")

options=(-I "$build/Modules")
for headers in .build/checkouts/*/Sources/*/include; do options+=(-I "$headers"); done
for map in "$build"/*.build/module.modulemap; do options+=(-Xcc "-fmodule-map-file=$map"); done
target=$(swift -print-target-info | sed -n 's/^ *"triple": "\(.*\)",$/\1/p' | head -1)

mkdir -p "$directory"
swift symbolgraph-extract -module-name ProcessHub -target "$target" "${options[@]}" -output-dir "$directory" \
    -minimum-access-level public -skip-synthesized-members -experimental-allowed-reexported-modules=HubCore
