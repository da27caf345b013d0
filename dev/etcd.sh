#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The manuals of earlier releases name this path.
exec "$(dirname "$0")/nodes/etcd.sh" "$@"
