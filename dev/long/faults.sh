#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the long tests of HubTesting: random faults under twelve settings, one crash test 200 times in a row, and 20 of
# them at once. It takes a few minutes. Arguments go to `swift test`.
set -euo pipefail
cd "$(dirname "$0")/../.."

export SWIFT_BACKTRACE=enable=no PHUB_THOROUGH=1
swift test --filter RandomFaultTests "$@"
