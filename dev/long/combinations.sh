#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Tells one story on three nodes for every pair of values of a hub's settings. The seed decides which values meet in a
# row. A failure names its row; pass rows instead of a seed to repeat them. Values that a row omits have their defaults.
# PHUB_COMBINATION_LOG=1 shows the nodes' logs. Further arguments go to `swift test`.
#   dev/long/combinations.sh 7 --skip-build
#   dev/long/combinations.sh "handover,guided,twoPassive plain,temporary"
set -euo pipefail
cd "$(dirname "$0")/../.."

export SWIFT_BACKTRACE=enable=no PHUB_COMBINATIONS=${1:-1}
swift test --filter CombinationTests/story "${@:2}"
