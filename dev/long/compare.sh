#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# compare.sh OLD NEW [OPTION…]: runs two versions of the benchmarks in alternation, and prints the ratios of their costs.
# Each version is a commit, which is built under .build/compare, or the path of a built HubBenchmarks.
# The options are those of Benchmarks/run.sh, for instance: dev/long/compare.sh HEAD~1 HEAD --only "remote int"
#
# It exits with 1 if a figure is worse in four rounds of five, and by more than TOLERANCE percent (10) in the median.
# Among all cases, chance does that to a few, so repeat those with --only and more --rounds. Other failures exit with 2.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
fail() { echo "compare.sh: $1" >&2 && exit 2; }

[ $# -ge 2 ] || fail "usage: compare.sh OLD NEW [--rounds 5] [OPTION…]"
versions=("$1" "$2")
shift 2
rounds=5
tolerance=${TOLERANCE:-10}
options=(--rounds 1 --certificates "$root/Tests/HubTransportTests/Certificates")
while [ $# -gt 0 ]; do
    [ $# -ge 2 ] || fail "$1 needs a value"
    if [ "$1" = --rounds ]; then rounds=$2; else options+=("$1" "$2"); fi
    shift 2
done
[[ $rounds =~ ^[1-9][0-9]*$ ]] || fail "--rounds must be a whole number above 0"
[[ $tolerance =~ ^[0-9]+$ ]] || fail "TOLERANCE must be a whole number"
# One version must not find the tables of the other.
unset KEEP_POSTGRES

is_program() { [ -f "$1" ] && [ -x "$1" ]; }
commit() { git -C "$root" rev-parse --quiet --verify "$1^{commit}"; }
for version in "${versions[@]}"; do
    is_program "$version" || commit "$version" > /dev/null || fail "$version is neither a program nor a commit"
done

programs=()
for version in "${versions[@]}"; do
    if is_program "$version"; then
        programs+=("$(dirname "$version")/$(basename "$version")")
        continue
    fi
    tree=$root/.build/compare/$(commit "$version")
    program=$tree/Benchmarks/.build/release/HubBenchmarks
    programs+=("$program")
    if is_program "$program"; then continue; fi
    mkdir -p "$tree"
    git -C "$root" archive "$(basename "$tree")" | tar -x -C "$tree"
    # Its own script knows how to build it.
    "$tree/Benchmarks/run.sh" --rounds 1 --only "no case" > /dev/null || fail "could not build $version"
done

tables=$(mktemp -d)
trap 'rm -rf "$tables"' EXIT
inputs=()
for round in $(seq "$rounds"); do
    # They take turns to go first.
    for side in $((1 - round % 2)) $((round % 2)); do
        echo "round $round of $rounds: ${versions[side]}" >&2
        table=$tables/$round-$side
        # The programs of 1.4 and earlier exit with 1 for a missed goal, so only the table shows success.
        "$root/Benchmarks/databases.sh" "${programs[side]}" "${options[@]}" > "$table" 2>&1 || true
        grep -q '^| case ' "$table" || fail "${versions[side]} printed no table: $(cat "$table")"
        inputs+=("round=$round" "side=$side" "$table")
    done
done

LC_ALL=C awk -F ' *[|] *' -v rounds="$rounds" -v tolerance="$tolerance" '
    # In nanoseconds or bytes. The least is 1, so that any two have a ratio.
    function cost(text,    words, value) {
        split(text, words, " ")
        value = words[1] * scale[words[2]]
        if (words[2] ~ /\/s/) value = value > 0 ? 1e9 / value : 1e12
        return value < 1 ? 1 : value
    }
    function judge(name,    count, worse, round, ratio, ratios, place, median, verdict) {
        for (round = 1; round <= rounds; round++) {
            if (!((name, round, 0) in costs && (name, round, 1) in costs)) continue
            ratio = costs[name, round, 1] / costs[name, round, 0]
            if (ratio > 1) worse++
            for (place = ++count; place > 1 && ratios[place - 1] > ratio; place--) ratios[place] = ratios[place - 1]
            ratios[place] = ratio
        }
        if (!count) return "in one version only"
        median = (ratios[int((count + 1) / 2)] + ratios[int(count / 2) + 1]) / 2
        # A baseline has none of our code, so it shows the noise.
        if (name ~ /^(echo|plain actor|bare target|skeleton|redis|postgres|broadcast|json)|, SQL/) verdict = " baseline"
        else if (median > 1 + tolerance / 100 && 5 * worse >= 4 * count) verdict = " WORSE"
        verdicts[verdict]++
        return sprintf("%.2f (%.2f to %.2f)%s", median, ratios[1], ratios[count], verdict)
    }
    BEGIN {
        scale["B"] = scale["ns"] = scale["/s"] = 1
        scale["µs"] = scale["k/s"] = 1e3
        scale["ms"] = scale["M/s"] = 1e6
        scale["s"] = 1e9
    }
    /^[|]/ && $4 ~ /^[0-9]/ {
        name = $2 ", " $3
        if (!seen[name]++) names[++total] = name
        costs[name, round, side] = cost($4)
    }
    END {
        print "New cost to old cost: the median of the rounds, and their range. Above 1 is slower or larger."
        for (row = 1; row <= total; row++) printf "%-52s %s\n", names[row], judge(names[row])
        if (verdicts[" WORSE"]) exit 1
        if (verdicts[""]) exit 0
        print "compare.sh: the versions have no such case in common" > "/dev/stderr"
        exit 2
    }
' "${inputs[@]}"
