#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds all fuzz targets and runs each from its committed corpus for the given seconds (default 30). Fails on a finding
# and saves the input under Fuzz/.build-fuzz/findings.
# A second argument names the one target to run, for instance: dev/long/fuzz.sh 60 ValueFuzz
set -euo pipefail
cd "$(dirname "$0")/../../Fuzz"

seconds=${1:-30}
targets=(ValueFuzz FrameFuzz EnvelopeFuzz PeerFuzz StoreFuzz RecordFuzz ClientFuzz ZoneFuzz RowFuzz)
if [[ -n ${2:-} ]]; then targets=("$2"); fi

# The backtracer can hang for minutes after a crash.
export SWIFT_BACKTRACE=enable=no
findings=.build-fuzz/findings
# SwiftPM passes the sanitizers to the compiler in the order of a set, and compiles everything again if that changes.
# Repeat both in one flag. Given two flags, the frontend uses only the last and omits coverage.
SWIFT_DETERMINISTIC_HASHING=1 swift build -c release --scratch-path .build-fuzz --sanitize fuzzer --sanitize address \
    -Xswiftc -sanitize=fuzzer,address ${2:+--product "$2"}
mkdir -p "$findings"
for target in "${targets[@]}"; do
    # New inputs go into the build folder, not the committed corpus.
    learned=.build-fuzz/learned/$target
    mkdir -p "$learned"
    seeds=Corpus/${target%Fuzz}s
    echo "== $target, $seconds s"
    status=0
    .build-fuzz/release/"$target" "$learned" "$seeds" -max_total_time="$seconds" -max_len=4096 -timeout=5 \
        -rss_limit_mb=1024 -print_final_stats=1 -artifact_prefix="$findings/$target-" >"$learned.log" 2>&1 || status=$?
    grep -E '^(Done|stat::|==|SUMMARY|.*Fatal error)' "$learned.log" || true
    if grep -q 'instrumented for coverage' "$learned.log"; then
        echo "$target is built without coverage"
        exit 1
    fi
    if ((status != 0)); then
        echo "$target failed ($status): Fuzz/$findings, Fuzz/$learned.log"
        exit 1
    fi
done
