#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Shows how the public declarations of the library products differ from those of the last release, which
# dev/checks/api.txt lists. A difference is no failure. It builds with all traits, so it needs libpq and SQLite.
#
#   dev/checks/api.sh [OPTION...]           the options go to `swift build`
#   dev/checks/api.sh --write [OPTION...]   also records today's declarations as released
#   dev/checks/api.sh --skip-build          uses the last build, which must have had all traits
set -euo pipefail
cd "$(dirname "$0")/../.."
word=show
if [ "${1:-}" = --write ]; then
    word=write
    shift
fi
graphs=$(mktemp -d)
trap 'rm -rf "$graphs"' EXIT

if [ "${1:-}" = --skip-build ]; then shift; else swift build --traits Postgres,SQLite "$@" >&2; fi
build=$(swift build --show-bin-path --traits Postgres,SQLite "$@")

options=(-I "$build/Modules" -module-cache-path "$build/ModuleCache" -I "$(pkg-config --variable=includedir libpq)")
for headers in .build/checkouts/*/Sources/{*/include,GRDBSQLite} Sources/CPostgres; do options+=(-I "$headers"); done
for map in "$build"/*.build/module.modulemap; do options+=(-Xcc "-fmodule-map-file=$map"); done
target=$(swift -print-target-info | sed -n 's/^ *"triple": "\(.*\)",$/\1/p' | head -1)

for product in $(sed -n 's/.*\.library(name: "\([^"]*\)".*/\1/p' Package.swift); do
    # HubCore is no product: users get it through ProcessHub.
    exported=$([ "$product" != ProcessHub ] || echo -experimental-allowed-reexported-modules=HubCore)
    mkdir "$graphs/$product"
    swift symbolgraph-extract -module-name "$product" -target "$target" "${options[@]}" $exported \
        -output-dir "$graphs/$product" -minimum-access-level public -skip-synthesized-members
done
release=$(sed -n 's/^## \[\{0,1\}\([0-9][0-9.]*\).*/\1/p' CHANGELOG.md | head -1)
swift dev/checks/api.swift "$word" "$graphs" dev/checks/api.txt "$release"
