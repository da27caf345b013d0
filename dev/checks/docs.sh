#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Builds the manual as a website (warnings are errors) and prints its folder. Arguments go to `swift package`. To view:
#
#   python3 -m http.server --directory FOLDER   and http://localhost:8000/documentation/processhub
set -euo pipefail
cd "$(dirname "$0")/../.."
swift package "$@" generate-documentation --warnings-as-errors
