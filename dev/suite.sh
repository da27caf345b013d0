#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What `make suite` does: runs some tests, and builds only their targets. It shares its build with plain `swift build`.
#
#   FILTER    a regular expression for the tests: a target, a suite, a function or Suite/function
#   TARGETS   the test targets to build; by default those that have a suite which FILTER matches
#   OPTIONS   go to SwiftPM
set -euo pipefail
cd "$(dirname "$0")/.."

fail() { echo "$1" >&2 && exit "$2"; }

# Prints the test targets with a declaration of this form whose Target.name the filter matches.
targets_with() {
    grep -roE --include='*.swift' "$1" Tests/*Tests | sed -E 's|^Tests/([^/]+)/.* |\1.|' |
        grep -E -- "$(sed -E 's#/[^|]*##g' <<< "$FILTER")" | cut -d . -f 1 | sort -u | xargs
}

FILTER=${FILTER:-}
if [ -z "${TARGETS:-}" ]; then
    [ -n "$FILTER" ] || fail "name a suite, as in: make suite FILTER=NodeMembersTests" 64
    TARGETS=$(targets_with '(struct|class|enum|actor) \w+Tests') ||
        TARGETS=$(targets_with '(struct|class|enum|actor|func) \w+') || fail "no test matches '$FILTER'" 64
fi
echo "building $TARGETS" >&2

export PHUB_TEST_TARGETS=$TARGETS SWIFT_BACKTRACE=enable=no NO_COLOR=1
read -ra options <<< "${OPTIONS:-}"
tests=swift-process-hubPackageTests
# `swift test` would also build all libraries and programs that these tests do not use.
swift build --product $tests ${options[@]+"${options[@]}"}

# `swift test` plans the build again, and so makes the next build do that too. Only Apple's bundles need it to run.
program=$(swift build --show-bin-path ${options[@]+"${options[@]}"})/$tests.xctest
if [ -f "$program" ]; then
    run=("$program" --testing-library swift-testing)
else
    run=(swift test --skip-build --disable-xctest ${options[@]+"${options[@]}"})
fi

log=$(mktemp)
trap 'rm -f "$log"' EXIT
"${run[@]}" ${FILTER:+--filter "$FILTER"} 2>&1 | tee "$log" | grep --line-buffered -vE '^(◇|✔ (Test "|Suite)|➜)'
# SwiftPM takes a filter that matches nothing for a success.
grep -qE 'Test run with [1-9]' "$log" || fail "no test matches '$FILTER'" 1
