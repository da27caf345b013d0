#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Checks that the sibling packages still work with the library. Makes debug builds of the benchmarks, the scripts'
# programs, the examples (which it runs) and the fuzz targets (which need their sanitizer to link). Then runs the demo
# from a release build. It also runs the gateway beside FlyingFox, which needs Node.js.
set -euo pipefail
cd "$(dirname "$0")/../.."

swift build --package-path Benchmarks -Xswiftc -warnings-as-errors
swift build --package-path dev/programs --traits Postgres -Xswiftc -warnings-as-errors
node dev/nodes/fox.mjs dev/programs/.build/debug/fox-program
dev/checks/examples.sh -Xswiftc -warnings-as-errors
swift build --package-path Fuzz --sanitize fuzzer -Xswiftc -sanitize=fuzzer
swift build -c release --product phub
.build/release/phub demo --seconds 2
