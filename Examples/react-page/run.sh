#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Lets the starter write the page's client and types. Then it type-checks and bundles the page.
# Needs tsc, esbuild and React. STARTER names a built starter; without it, arguments go to `swift build`.
set -euo pipefail
cd "$(dirname "$0")"
if [[ -z ${STARTER:-} ]]; then
    swift build --package-path ../starter --product starter "$@"
    STARTER=$(swift build --package-path ../starter --show-bin-path "$@")/starter
fi

"$STARTER" typescript --to src/hub
tsc --project tsconfig.json
NODE_PATH=/usr/share/nodejs esbuild src/main.tsx --bundle --format=esm --jsx=automatic --outfile=public/main.js

# dev/checks/javascript.sh checks this page and the starter's against these files, so they must be current.
"$STARTER" typescript --to ../starter/types --types-only --check
echo "To serve the page at http://127.0.0.1:8080, run this in $PWD: $STARTER"
