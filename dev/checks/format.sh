#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Checks the format of all Swift code.
set -euo pipefail
cd "$(dirname "$0")/../.."

# A parallel run opens all files at once, and macOS allows 256 by default.
ulimit -Sn 8192 2> /dev/null || true

# The sibling packages symlink our sources; lint only their own files.
find Benchmarks Fuzz Examples dev .ci -name '*.swift' -not -path '*/.build*' -print0 |
    xargs -0 swift format lint --strict --parallel --recursive Sources Tests Plugins Package.swift
