#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What `make core` does: builds only HubCore, HubWire and the simulator, and runs their tests.
#
#   FILTER    a regular expression for the tests to run
#   REPLAY    arguments for phub-sim, or the whole line that a campaign prints; runs that instead of the tests
#   OPTIONS   go to SwiftPM
set -euo pipefail
cd "$(dirname "$0")/../.."

package=$(dev/core/package.sh)
options=(--package-path "$package" -debug-info-format none ${OPTIONS:-})
export SWIFT_BACKTRACE=enable=no

if [ -n "${REPLAY:-}" ]; then
    swift build "${options[@]}" --product phub-sim >&2
    exec "$(swift build "${options[@]}" --show-bin-path)/phub-sim" ${REPLAY#phub-sim }
fi

log=$(mktemp)
trap 'rm -f "$log"' EXIT
swift test "${options[@]}" ${FILTER:+--filter "$FILTER"} 2>&1 | tee "$log" | grep --line-buffered -vE '^(◇|✔ (Test "|Suite)|➜)'
# SwiftPM takes a filter that matches nothing for a success.
grep -qE 'Test run with [1-9]' "$log" || { echo "no test matches '${FILTER:-}'" >&2 && exit 1; }
