#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the limit tests serially with their exact documented bounds: calls end within 1 s of their deadline when the peer
# is killed or paused, 3 000 concurrent connections, 1 000 pairs of simultaneous dials, 200 killed nodes, agreement
# within 2 s, and detection of a silent node in 2 and 5 s. Use an idle machine. The full suite runs the same tests with
# generous bounds.
# Arguments go to `swift test`, for instance: dev/long/limits.sh --skip-build
set -euo pipefail
export PHUB_FULL=1
cd "$(dirname "$0")/../.."

export SWIFT_BACKTRACE=enable=no PHUB_STRICT=1
swift test --no-parallel -Xswiftc -warnings-as-errors \
    --filter '(PeerDeath|Flood|Nodes|StormRun|Switchboard|Readme|RollingDeploys)Tests' "$@"
