#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A Python program bids with a token that may only call, and a JavaScript program watches with one that may only subscribe.
# Needs Python 3 and Node.js 18. PHUB names a built phub; without it, arguments go to `swift build`.
set -euo pipefail
cd "$(dirname "$0")"
if [[ -z ${PHUB:-} ]]; then
    swift build --package-path ../.. --product phub "$@"
    PHUB=$(swift build --package-path ../.. --show-bin-path "$@")/phub
fi
phub() { "$PHUB" "$@"; }
work=$(mktemp -d)
export PHUB_STATUS=$work no_proxy=127.0.0.1
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$work"' EXIT
SECONDS=0
await() { until grep -qs "$1" "$work/$2"; do ((SECONDS < 120)) || { echo "timed out: $1"; exit 1; }; sleep 0.1; done; }

"$PHUB" node --name a --store "$work/store" >"$work/node" &
await '^admin' node
await serving node
HUB_URL=$(sed -n 's/^admin: //p' "$work/node")
export HUB_URL

HUB_TOKEN=$(phub token bidder --call auction.bid --start auction) python3 bid.py | tee "$work/python"
diff - "$work/python" <<'END'
bid: {'amount': 100, 'bidder': 'ann'}
again: {'amount': 100, 'bidder': 'ann'}
refused: TooLow 100
cannot stop it: missingRight
END

HUB_TOKEN=$(phub token viewer --subscribe auction) node watch.mjs >"$work/javascript" &
await 'ann bids' javascript
phub call lot-1 bid 120 bob >/dev/null
await 'bob bids' javascript
phub stop lot-1 >/dev/null
await 'is over' javascript
cat "$work/javascript"
diff - "$work/javascript" <<'END'
ann bids 100
bob bids 120
the auction is over
END
