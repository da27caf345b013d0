// SPDX-License-Identifier: Apache-2.0
const { HUB_URL, HUB_TOKEN } = process.env;

/** The events of a process from its first one on, each once, until it is stopped. */
async function* events(id) {
    let after = "start";
    for (;; await new Promise((done) => setTimeout(done, 500))) {
        const url = `${HUB_URL}/v1/processes/-/events?${new URLSearchParams({ id, after })}`;
        const answer = await fetch(url, { headers: { Authorization: `Bearer ${HUB_TOKEN}` } }).catch(() => null);
        if (!answer || answer.status === 429 || answer.status >= 500) continue;
        if (!answer.ok) throw new Error((await answer.json()).error.message);
        const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
        for (let text = "", piece; (piece = (await reader.read().catch(() => ({}))).value);) {
            const blocks = (text + piece).split("\n\n");
            text = blocks.pop();
            for (const block of blocks) {
                const fields = Object.fromEntries(block.split("\n").map((line) => line.split(/: (.*)/s)));
                if (fields.event === "end") return;
                if (fields.event === "error") throw new Error(JSON.parse(fields.data).message);
                after = fields.id ?? after;
                if (fields.data && !fields.event) yield JSON.parse(fields.data);
            }
        }
    }
}

for await (const bid of events("lot-1")) console.log(`${bid.bidder} bids ${bid.amount}`);
console.log("the auction is over");
