#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Checks the format of all Swift code.
set -euo pipefail
cd "$(dirname "$0")/../.."

# The sibling packages symlink our sources; lint only their own files.
find Benchmarks Fuzz Examples dev -name '*.swift' -not -path '*/.build*' -print0 |
    xargs -0 swift format lint --strict --parallel --recursive Sources Tests Plugins Package.swift
