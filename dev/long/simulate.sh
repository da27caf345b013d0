#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Runs the simulator, optimised, on many more seeds than the suite does.
#
#   dev/long/simulate.sh [SEEDS [FIRST]]     SEEDS seeds (default 500) of each profile and of random mixes, from FIRST
#   dev/long/simulate.sh regressions [SIM]   the seeds that have found a bug, the scenarios, the known bugs, and a few
#                                            seeds of each profile; SIM is a simulator that is built already
#   dev/long/simulate.sh planted [MOST [FIRST [BUGS]]]
#                                            seeds needed to find each planted bug, up to MOST (default 20000), from
#                                            FIRST; BUGS is an optional comma-separated filter
#   dev/long/simulate.sh same [SEEDS]        the same seeds give the same traces: twice, with deterministic hashing, and in
#                                            a debug build
#   dev/long/simulate.sh traffic             what membership sends in a quiet cluster of 50, 200 and 1000 nodes
set -euo pipefail
export PHUB_FULL=1
cd "$(dirname "$0")/../.."
package=$(dev/core/package.sh)

export SWIFT_BACKTRACE=enable=no
simulator() { # configuration
    local runtime=()
    # A statically linked runtime is 6% faster. Apple platforms use the system's runtime.
    if [ "$1" = release ] && [ "$(uname)" = Linux ]; then runtime=(--static-swift-stdlib); fi
    swift build --package-path "$package" -c "$1" --product phub-sim -debug-info-format none \
        ${runtime[@]+"${runtime[@]}"} >&2 || return 1
    echo "$package/.build/$1/phub-sim"
}

profiles=(calm lossy flapping pausing partitions quorums churn slow moves copies stores forks records splits overlaps stops entities defaults trees)
production=(recommended majority activities overload erasures releases transactions rushed-transactions upkeep differences watches supervision)

case "${1:-}" in
regressions)
    release=${2:-$(simulator release)}
    status=0
    for bug in Simulation/KnownBugs/*.txt; do
        [ -e "$bug" ] || continue
        if report=$("$release" --scenario "$bug") || [[ $report != *"$(sed -n 's/^# fails with: //p' "$bug")"* ]]; then
            printf '%s is fixed, or fails in another way:\n%s\n' "$bug" "$report"
            status=1
        fi
    done
    {
        sed -n 's/^phub-sim //p' Simulation/Regressions/seeds.txt
        printf -- '--scenario %s\n' Simulation/Scenarios/*.txt
        printf -- '--seeds 4 --jobs 1 --nodes 3 --seconds 15 --profile %s\n' "${profiles[@]}"
    } |
        xargs -L 1 -P "$(getconf _NPROCESSORS_ONLN)" \
            sh -c 'report=$("$0" "$@" 2>&1) || { printf "phub-sim %s\n%s\n" "$*" "$report"; exit 1; }' "$release" ||
        status=1
    if [ "${PHUB_SAMPLE:-}" = 1 ]; then seeds=4; else seeds=12; fi
    for profile in "${production[@]}"; do
        echo "== $profile"
        "$release" --seeds "$seeds" --nodes 3 --keep-going --profile "$profile" | grep -v '^never: \|coverage points' || status=1
    done
    [ "$status" = 0 ] || exit 1
    echo "$(grep -c '^phub-sim ' Simulation/Regressions/seeds.txt) regression seeds, the scenarios and the profiles: no violation"
    ;;
planted)
    export PHUB_PLANTED_SEEDS=${2:-20000} PHUB_PLANTED_FIRST=${3:-1} PHUB_PLANTED_BUGS=${4:-}
    swift test --package-path "$package" -c release -Xswiftc -enable-testing --filter 'Planted.*Tests' |
        grep -E '^\||✘|Test run'
    ;;
same)
    seeds=${2:-50}
    release=$(simulator release)
    debug=$(simulator debug)
    traces() { for ((seed = 1; seed <= seeds; seed++)); do "$@" --seed "$seed" --seconds 30 | head -1; done; }
    traces "$release" >"$package/first"
    traces "$release" | diff "$package/first" -
    SWIFT_DETERMINISTIC_HASHING=1 traces "$release" | diff "$package/first" -
    traces "$debug" | diff "$package/first" -
    echo "$seeds seeds, the same traces four times"
    ;;
traffic)
    "$(simulator release)" --traffic
    ;;
*)
    release=$(simulator release)
    seeds=${1:-500}
    first=${2:-1}
    for profile in "${profiles[@]}"; do
        echo "== $profile"
        "$release" --seeds "$seeds" --start-seed "$first" --nodes 3-9 --profile "$profile"
    done
    for profile in "${production[@]}"; do
        echo "== $profile"
        "$release" --seeds "$seeds" --start-seed "$first" --nodes 3-5 --profile "$profile"
    done
    echo "== drawn"
    "$release" --seeds "$seeds" --start-seed "$first" --nodes 3-9
    echo "== drawn, five nodes"
    "$release" --seeds "$seeds" --start-seed "$first" --nodes 5
    ;;
esac
