#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Tests cache.sh on a made-up checkout with the targets Core, Tool (which uses Core) and Other. It builds nothing.
set -uo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
PHUB_CACHE="$work/a cache"
# shellcheck source=.ci/cache.sh
source "$(dirname "$0")/cache.sh"

checkout="$work/a checkout" failures=0 shared_inputs=toolchain
mkdir -p "$checkout"/{Core,CoreOther,Tool,Seeds} && cd "$checkout" || exit
for file in Core/a CoreOther/a Tool/a Seeds/a; do echo 1 > "$file"; done
printf '.build/\nignored\n' > .gitignore
git init -q && git add --all && git -c user.name=test -c user.email=test@example.com commit -q --no-gpg-sign -m test
lock_cache && enter_copy && mkdir -p .build/inputs || exit
printf 'Core Core\nTool Tool Core\nOther CoreOther\n' > .build/targets

# Runs a command in the checkout. Prints which sources then get a new date, and whether Tool's verdict still holds.
effect_of() {
    (cd "$checkout" && eval "$1" && enter_copy && outdate_changed_targets) || return
    cd "$checkout" && enter_copy || return
    find Core CoreOther Tool -type f -newer "$work/old" | cut -d / -f 1 | sort -u | tr '\n' ' '
    if has_passed "$(verdict_of check Tool Seeds)" check > /dev/null; then echo reused; else echo repeated; fi
    keep_pass "$(verdict_of check Tool Seeds)"
    find Core CoreOther Tool -type f -exec touch -r "$work/old" {} +
}

expect() {
    local effect
    effect=$(effect_of "$1")
    [ "$effect" = "$2" ] || { echo "after '$1': expected '$2', but got '$effect'" >&2 && failures=$((failures + 1)); }
}

touch -t 202001010000 "$work/old"
expect true "Core CoreOther Tool repeated"
expect true "reused"
expect 'touch Core/a; echo 1 > Core/ignored' "reused"
expect 'echo 2 > CoreOther/a' "CoreOther reused"
expect 'echo 2 > Tool/a' "Tool repeated"
expect 'echo 2 > Core/a' "Core Tool repeated"
expect 'echo 1 > "Core/né w"' "Core Tool repeated"
expect 'mv "Core/né w" Core/b' "Core Tool repeated"
expect 'chmod +x Seeds/a' "repeated"
expect 'rm Core/a' "Core Tool repeated"
[ ! -e Core/a ] || { echo "a deleted file is still in the copy" >&2 && exit 1; }
PHUB_SAMPLE=other expect true "repeated"
shared_inputs=other expect true "repeated"
! verdict_of check Unknown > /dev/null || { echo "an unknown target has a verdict" >&2 && exit 1; }
[ "$failures" = 0 ]
