#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Checks the guides' code as a new package would compile it: with NonisolatedNonsendingByDefault, and with Foundation and
# Hummingbird imported into every file. It uses the modules of the last `swift test --traits Postgres,SQLite`.
#
#   dev/checks/guides.sh [FOLDER]   the folder of that build, .build/debug by default
set -euo pipefail
cd "$(dirname "$0")/../.."
build=$(realpath "${1:-.build/debug}")

options=(-I "$build/Modules" -module-cache-path "$build/ModuleCache" -I "$(pkg-config --variable=includedir libpq)")
for headers in "$build"/../../checkouts/*/Sources/*/include Sources/CPostgres; do options+=(-I "$headers"); done
for map in "$build"/*.build/module.modulemap; do options+=(-Xcc "-fmodule-map-file=$map"); done
for module in Foundation Hummingbird; do options+=(-Xfrontend -import-module -Xfrontend "$module"); done

# A type check alone would miss data races, which the compiler finds in SIL.
swiftc -emit-sil -o /dev/null -wmo -parse-as-library -module-name Guides -swift-version 6 -D Postgres "${options[@]}" \
    -enable-upcoming-feature NonisolatedNonsendingByDefault Tests/UserTests/Guides/*.swift
