# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# What .ci/run keeps between runs: a build, and the verdicts of deterministic checks.
#
# A build is tied to the paths and dates of its sources. So the cache has a copy of the checkout, in which only changed
# files are replaced, and all steps run there.

cache=${PHUB_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/swift-process-hub}
# What this run has reused, a line each.
reused=""

digest() { git hash-object --stdin; }

# Waits until no other run uses the cache. Descriptor 9 holds the lock until this run ends.
lock_cache() {
    mkdir -p "$cache" && cache=$(cd "$cache" && pwd) && exec 9> "$cache/lock" || return
    perl -e 'use Fcntl ":flock"; flock STDIN, LOCK_EX | LOCK_NB and exit;
        warn "waiting for another run that uses $ARGV[0]\n"; flock STDIN, LOCK_EX or die "$!\n"' "$cache" <&9
}

empty_cache() { rm -rf "$cache/swift-process-hub" "$cache/index" "$cache/verdicts"; }

# Brings the copy up to date, and enters it. It gets all files that git does not ignore, committed or not.
enter_copy() {
    local copy=$cache/swift-process-hub index=$cache/checkout-index tree
    mkdir -p "$copy" "$cache/verdicts" && rm -f "$index.lock" "$cache/index.lock" || return
    in_copy() { GIT_INDEX_FILE=$cache/index git -C "$copy" --git-dir="$repository" --work-tree=. "$@"; }
    repository=$(git rev-parse --absolute-git-dir) &&
        GIT_INDEX_FILE=$index git read-tree HEAD && GIT_INDEX_FILE=$index git add --all &&
        tree=$(GIT_INDEX_FILE=$index git write-tree) &&
        files=$(git -c core.quotePath=false ls-tree -r "$tree") || return
    # A file with a new date and the same content is to stay as it is.
    in_copy update-index -q --refresh > /dev/null
    in_copy read-tree --reset -u "$tree" && in_copy clean -ffdxq -e /.build -e /Package.resolved && cd "$copy" || return
}

# The names, modes and hashes of these files and of all files in these folders.
listing() {
    awk -F '\t' -v paths="$*" 'BEGIN { split(paths, wanted, " ") }
        { sub(/^"/, "", $2); for (i in wanted) if (index($2 "/", wanted[i] "/") == 1) { print; next } }' <<< "$files"
}

# The folders that these targets are built from. Fails for an unknown target.
folders() {
    local target
    for target; do grep "^$target " .build/targets | cut -d ' ' -f 2- | grep . || return; done
}

# has_changed FILE HASH: whether the file is missing, or holds another hash.
has_changed() { [ "$(cat "$1" 2> /dev/null)" != "$2" ]; }

# Leaves of the last build only what has the same inputs as today. The arguments go to `swift package`.
prepare_build() {
    # A fresh clone would get the newest versions too.
    swift package "$@" update > /dev/null 2>&1 || swift package "$@" update || return
    shared_inputs=$(
        {
            swift --version && swift -print-target-info && uname -sm && pkg-config --modversion libpq sqlite3
            cat /etc/os-release Package.resolved
            echo "$@" && listing Package.swift .ci/inputs.swift dev/build.sh
        } 2>&1 | digest
    )
    if has_changed .build/shared-inputs "$shared_inputs"; then
        swift package clean && mkdir -p .build/inputs &&
            swift package "$@" describe --type json | swift .ci/inputs.swift > .build/targets &&
            echo "$shared_inputs" > .build/shared-inputs || return
    elif [ -e .build/debug ]; then
        reused+=$'\n  the built dependencies'
    fi
    outdate_changed_targets
}

# SwiftPM does not compile a target again if only a dependency of a dependency has changed, although the target may
# have copied its layouts and inlined its code. A new date on the target's sources makes it do so.
outdate_changed_targets() {
    local target folder others inputs same=""
    while read -r target folder others; do
        inputs=$(listing "$folder" "$others" | awk '!/\.docc\//' | digest) # The compiler does not read the manual.
        if has_changed ".build/inputs/$target" "$inputs"; then
            find "$folder" -type f -exec touch {} + && echo "$inputs" > ".build/inputs/$target" || return
        else
            same+=" $target"
        fi
    done < .build/targets
    [ -z "$same" ] || reused+=$'\n'"  what was built of:$same"
}

# verdict_of CHECK TARGETS PATH...: prints the file that exists if the check has passed with today's inputs. Those are
# the sources of the targets, the other paths, what all targets share, CI's scripts, and our environment variables.
verdict_of() {
    local check=$1 targets sources
    read -ra targets <<< "$2"
    shift 2
    sources=$(folders "${targets[@]}" | xargs) || return
    echo "$cache/verdicts/$check-$(
        {
            echo "$shared_inputs" && listing .ci Makefile "$sources" "$@"
            env | grep '^PHUB_' | grep -v '^PHUB_CACHE=' | sort
        } | digest
    )"
}

# has_passed FILE WHAT: whether a verdict can be reused. If so, says that.
has_passed() {
    [ -s "$1" ] || return
    reused+=$'\n'"  the verdict on $2, of $(cat "$1")"
    echo "not repeated: $2, which passed with the same inputs on $(cat "$1")"
}

keep_pass() { date -u '+%Y-%m-%d at %H:%M UTC' > "$1"; }
