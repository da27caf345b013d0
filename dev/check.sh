#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Lints, builds and runs all tests, also those that a plain `swift test` leaves out for time.
# The repository's own rules (licence lines, sizes, imports, and the paths and tests named in
# the docs) are tested in Tests/IntegrationTests/RepositoryTests.swift.
# Arguments go to `swift test`, for instance: dev/check.sh --filter Gate
# Failures are repeated at the end of the output.
set -euo pipefail
cd "$(dirname "$0")/.."

# The sibling packages symlink our sources; lint only their own files. A run without a build has nothing new to lint.
if [[ " $* " != *" --skip-build "* ]]; then
    find Benchmarks Fuzz Examples -name '*.swift' -not -path '*/.build*' -print0 |
        xargs -0 swift format lint --strict --parallel --recursive Sources Tests Plugins Package.swift
fi

export SWIFT_BACKTRACE=enable=no PHUB_FULL=1
log=$(mktemp)
trap 'rm -f "$log"' EXIT
swift test -Xswiftc -warnings-as-errors "$@" 2>&1 | tee "$log" && exit 0

# A failed expectation is a line with its mark and place, and indented lines after it; a crash has a line of its own.
echo "What failed:"
grep -E -A 4 'recorded an issue|(^|: )error:|Fatal error|signal code' "$log" | grep -vE '^(--|◇|✔|✘ Test run)' | head -80 || true
grep -E '^✘ Test run|^✔ Test run' "$log" || true
exit 1
