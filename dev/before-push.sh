#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Lints, builds and runs all tests, also those that a plain `swift test` leaves out for time.
# Arguments go to `swift test`, for instance: dev/before-push.sh --filter Mailbox
set -euo pipefail
cd "$(dirname "$0")/.."

# A run without a build has nothing new to lint.
if [[ " $* " != *" --skip-build "* ]]; then dev/checks/format.sh; fi
dev/checks/full-run.sh swift test -Xswiftc -warnings-as-errors "$@"
