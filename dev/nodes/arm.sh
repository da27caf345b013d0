#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Cross-compiles the demo for 64-bit Arm and runs it under qemu, because calls and traps rely on the internals of
# Swift's runtime. Emulation does not show Arm's weaker memory order. Needs an idle x86-64 machine with Debian.
#
#   dev/nodes/arm.sh [OPTION...]
#       the options are the demo's; without any, it is a small one
#
# The compiler, its libraries and qemu are Debian unstable's. Nothing is installed: they and the build are kept in
# .build-arm, and a second run resumes there. JOBS limits the build's jobs. SKIP_BUILD=1 runs what is already built.
# The demo's clocks run SLOWDOWN times slower, 20 by default, so the times that it prints mean nothing.
set -euo pipefail
cd "$(dirname "$0")/../.."
bin=$(swift -print-target-info | sed -n 's/^ *"runtimeResourcePath": "\(.*\)".*/\1/p')/../../bin
work=$PWD/.build-arm
arm=$work/arm64
x86=$work/amd64
triple=aarch64-unknown-linux-gnu
resources=$arm/usr/libexec/swift/lib/swift
tools=$x86/usr/libexec/swift/wrapped
program=$work/build/$triple/debug/phub-demo

# Unpacks packages of Debian unstable into a folder named after their architecture, with an apt state of its own.
unpack() (
    root=$work/$1 apt=$work/apt-$1
    [ ! -e "$root/complete" ] || exit 0
    release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    mirror=$(apt-get indextargets --no-release-info --format "\$(REPO_URI)" "Release: $release" | sed -n 1p)
    mkdir -p "$apt/lists/partial" "$root"
    cd "$apt"
    echo "deb [arch=$1 target=Packages signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]" \
        "${mirror:?apt has no Debian mirror} sid main" > sources.list
    # The machine's hooks would clean the machine's cache.
    cat > apt.conf << END
#clear APT::Update;
APT::Architecture "$1";
Dir { State "$apt"; State::status "/dev/null"; Cache "$apt"; };
Dir::Etc { SourceList "$apt/sources.list"; SourceParts "/dev/null"; };
END
    apt-get -c apt.conf -qq update --error-on=any
    apt-get -c apt.conf -qq download swiftlang libswiftlang libc6 libgcc-s1 libstdc++6 "${@:2}"
    for package in *.deb; do dpkg-deb --extract "$package" "$root"; done
    ln -sfn usr/lib "$root/lib"
    touch "$root/complete"
    rm -r "$apt"
)

# Writes the script $1, which runs the other words followed by its own arguments.
wrap() {
    printf '#!/bin/bash\nexec %s"$@"\n' "$(printf '%q ' "${@:2}")" > "$1"
    chmod +x "$1"
}

cross_clang() { "$bin/clang" --target=$triple --sysroot="$arm" -fPIC "$@"; }

prepare_tools() {
    local libraries=$x86/usr/lib/x86_64-linux-gnu tool quick
    # Debian's compiler is built with assertions, so it would verify each of its own steps.
    quick=$(printf -- '-Xfrontend %s ' -sil-verify-none -disable-{ast-verifier,llvm-verify})
    mkdir -p "$tools"
    # It needs unstable's C library, and so its loader.
    for tool in swiftc swift-frontend swift-autolink-extract; do
        wrap "$tools/$tool" env SWIFT_DRIVER_SWIFT_FRONTEND_EXEC="$tools/swift-frontend" \
            ADDITIONAL_SWIFT_DRIVER_FLAGS="${quick% }" \
            "$libraries/ld-linux-x86-64.so.2" --library-path "$libraries" --argv0 "$tools/$tool" "$tools/../bin/$tool"
    done
    ln -sf "$bin"/{clang,clang++,ld.lld,llvm-ar} "$tools"
    ln -sfn ../libexec/swift/lib "$libraries/../lib" # The compiler looks for its macros from where the loader is.
}

build() {
    # Through links, so that the repository's own Package.resolved stays as it is.
    mkdir -p "$work/package"
    ln -sf "$PWD"/{Package.swift,Plugins,Sources,Tests} "$work/package"
    local options=(--package-path "$work/package" --scratch-path "$work/build" --disable-default-traits) flag
    # Each of BoringSSL's files would spend most of its time reading these headers. A function that they do not declare
    # loses its prefix, so add the header of any that the linker misses.
    if [ ! -e "$work/all.pch" ]; then
        swift package "${options[@]}" resolve
        local ssl=$work/build/checkouts/swift-nio-ssl/Sources/CNIOBoringSSL
        printf '#include "%s"\n' CNIOBoringSSL_{bytestring,err,pkcs8,ssl}.h ../crypto/{,mem_}internal.h > "$work/all.h"
        cross_clang -x c++-header -std=c++17 -fblocks -fpch-instantiate-templates -I "$ssl/include" \
            "$work/all.h" -o "$work/all.pch"
    fi
    local whole=(-wmo -num-threads 1 -no-emit-module-separately-wmo)
    for flag in -sdk "$arm" -resource-dir "$resources" -use-ld=lld "${whole[@]}"; do
        options+=(-Xswiftc "$flag")
    done
    export SWIFT_EXEC=$tools/swiftc SWIFT_EXEC_MANIFEST=$bin/swiftc
    swift build "${options[@]}" --product phub-demo --triple $triple --sdk "$arm" \
        --jobs "${JOBS:-$(nproc)}" -debug-info-format none --disable-index-store \
        -Xcc -fPIC -Xcxx -include-pch -Xcxx "$work/all.pch"
}

if [ -z "${SKIP_BUILD:-}" ]; then
    unpack arm64 libc6-dev libgcc-15-dev libstdc++-15-dev linux-libc-dev
    unpack amd64 libedit2 libtinfo6 libuuid1 libxml2-16 libzstd1 zlib1g qemu-user
    prepare_tools
    build
fi
cross_clang -O2 -shared -fuse-ld=lld -DEMULATOR="\"$work/demo\"" -DSLOWDOWN="${SLOWDOWN:-20}" dev/nodes/arm.c \
    -o "$work/preload.so"
wrap "$work/demo" "$x86/usr/bin/qemu-aarch64" -cpu neoverse-n1 -L "$arm" \
    "$arm/lib/ld-linux-aarch64.so.1" --preload "$work/preload.so" "$program"
[ $# -gt 0 ] || set -- --seconds 2 --processes 30 --clients 1
exec "$work/demo" "$@"
