#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Checks that any instant of a shared store is a valid cluster. It records a workload's writes and starts a cluster after
# each of them: at once, 3 days later or 40 days later. It also restores a dump, a point in time and a standby of a real
# PostgreSQL under load. Runs on 127.0.0.1 with temporary data. Needs PostgreSQL's server and libpq.
set -euo pipefail
cd "$(dirname "$0")/../.."

SWIFT_BACKTRACE=enable=no PHUB_THOROUGH=1 exec swift test --traits Postgres --filter AnyInstantTests
