#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Takes supervised children through a failure, a broadcast, a join, new arguments, a partition and a crash. Then it moves
# and stops a parent that watches its children. The program checks each step itself.
set -euo pipefail
cd "$(dirname "$0")"
swift build "$@"
"$(swift build --show-bin-path "$@")/supervision"
