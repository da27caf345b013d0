#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# `swift build` with the options that make a first build short: whole modules, and no debug information. A changed file
# compiles its whole module again, so use plain `swift build` while you edit. Arguments go to `swift build`.
set -euo pipefail
cd "$(dirname "$0")/.."

# SwiftPM passes the traits to the compiler in the order of a set, and compiles our modules again if that changes.
export SWIFT_DETERMINISTIC_HASHING=1

# Only the native build system takes the options below. Swift Build plans an output for each file, which a whole module
# does not write. The default depends on the toolchain, so tell the two apart by where they put their products.
products=$(swift build --show-bin-path "$@")
case $products in
    */debug | */release) ;;
    *) exec swift build "$@" ;;
esac

options=(-debug-info-format none)
for flag in -wmo -num-threads 2 -disable-batch-mode -no-emit-module-separately-wmo -index-ignore-system-modules; do
    options+=(-Xswiftc "$flag")
done

# The compiler's checks of its own output, and the page faults of its large heap, are a part of its time.
options+=(-Xswiftc -Xfrontend -Xswiftc -disable-llvm-verify -Xswiftc -Xfrontend -Xswiftc -sil-verify-none)
export GLIBC_TUNABLES=${GLIBC_TUNABLES:-glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=4096}

# The two copies of BoringSSL have over 500 files, and each would spend most of its time reading these headers. Clang
# refuses them in an optimised build.
if [ "$(uname)" = Linux ] && [[ $products == */debug ]]; then
    headers=$PWD/.build/headers
    mkdir -p "$headers"
    [ -e "$headers/all.h" ] ||
        printf '#include <%s>\n' algorithm array atomic functional iterator limits memory optional string_view utility \
            variant > "$headers/all.h"
    clang=${CC:-$(swift -print-target-info | sed -n 's/^ *"runtimeResourcePath": "\(.*\)".*/\1/p')/../../bin/clang}
    "$clang" -x c++-header -std=c++17 -fblocks -fPIC -fpch-instantiate-templates "$headers/all.h" -o "$headers/all.pch" &&
        options+=(-Xcxx -include-pch -Xcxx "$headers/all.pch")
fi

swift build "${options[@]}" "$@" 2>&1 |
    grep --line-buffered -v '^remark: Incremental compilation has been disabled'
