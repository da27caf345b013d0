#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the tests under the thread and address sanitizers, each in its own build folder. Tests run serially, because the
# slowdown would otherwise cause spurious timeouts. A failed expectation prints values and so reads running event loops:
# look at failures before races.
# Usage: dev/long/sanitize.sh [thread|address] [arguments of swift test…]; without a name both run.
set -euo pipefail
export PHUB_FULL=1
cd "$(dirname "$0")/../.."

sanitizers=(thread address)
case "${1:-}" in
thread | address)
    sanitizers=("$1")
    shift
    ;;
esac

export SWIFT_BACKTRACE=enable=no
export TSAN_OPTIONS="halt_on_error=0 exitcode=66 suppressions='$PWD/dev/long/tsan-suppressions.txt' ${TSAN_OPTIONS:-}"
export ASAN_OPTIONS="detect_leaks=0 suppressions='$PWD/dev/long/asan-suppressions.txt' ${ASAN_OPTIONS:-}"
for sanitizer in "${sanitizers[@]}"; do
    echo "== $sanitizer sanitizer"
    options=(--sanitize "$sanitizer" --scratch-path ".build-$sanitizer" --no-parallel)
    options+=(--skip 'LikeJSONTests/stack') # Sanitizers enlarge the stack frames that this test measures.
    options+=(--skip 'FloodTests/connections') # And the memory that this one measures.
    options+=(--skip 'TrapTests/(sound|corrupt)Memory') # They replace the allocator and `abort`.
    options+=(--skip 'Planted.*BugTests') # Long searches in the simulator, whose other tests run the same code.
    if [[ $sanitizer == thread && $(uname) == Linux ]]; then
        options+=(--skip 'TrapTests/stuckHandler') # This sanitizer holds signals back while a handler runs.
        mkdir -p .build-thread
        clang -fPIC -c dev/long/tsan-mutex.c -o .build-thread/tsan-mutex.o
        options+=(-Xlinker "$PWD/.build-thread/tsan-mutex.o")
    fi
    swift test "${options[@]}" "$@"
done
