#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs a test command with the slow tests too, and repeats its failures at the end of the output.
#
#   dev/checks/full-run.sh make test
set -euo pipefail

export SWIFT_BACKTRACE=enable=no PHUB_FULL=1
log=$(mktemp)
trap 'rm -f "$log"' EXIT
"${@:?name a test command}" 2>&1 | tee "$log" && exit 0

# A failed expectation is a line with its place, and indented lines after it; a crash has a line of its own.
echo "What failed:"
grep -E -A 4 'recorded an issue|(^|: )error:|Fatal error|signal code' "$log" | grep -vE '^(--|◇|✔|✘ Test run)' | head -80 || true
grep -E '^✘ Test run|^✔ Test run' "$log" || true
exit 1
