// SPDX-License-Identifier: Apache-2.0
// Adds rows to a React page with optimistic updates, behind a proxy that delays a round trip by 300 ms. Every frame
// must have each row once, through a refusal, a deploy and kills. Then it opens seven tabs with a token each.
// Before that, it checks the order of quick taps, a slider, large integers, and what one more feed costs among 200.
//   node dev/browser/optimistic.mjs PROGRAM ADDRESS [CLIENT...]
// PROGRAM is a built gateway-program, and ADDRESS that of a PostgreSQL database. Each CLIENT is the `client.js` of an
// earlier release, whose tabs must share a stream with today's.
// @ts-check
/* global React, ReactDOM, client, hub, page, seen */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { Browser } from "./browser.mjs";

const [program, store, ...earlier] = process.argv.slice(2);
const env = {
    ...process.env, PHUB_STORE: store, PHUB_CLUSTER: `optimistic-${Date.now()}`, PHUB_LISTEN: "127.0.0.1:0",
    PHUB_SECRET: randomUUID() + randomUUID(),
};
const nodes = new Set();
process.on("exit", () => nodes.forEach((node) => node.kill("SIGKILL")));

async function until(what, holds) {
    for (const end = Date.now() + 60e3; !await holds(); await sleep(20)) assert.ok(Date.now() < end, what);
}

async function start() {
    const node = spawn(program, [], { env: { ...env, PHUB_NAME: `n${Date.now()}` } });
    nodes.add(node);
    node.on("exit", () => nodes.delete(node));
    let log = "";
    for (const stream of [node.stdout, node.stderr]) stream.on("data", (data) => { log += data; });
    const port = () => (log.match(/Server started and listening on 127\.0\.0\.1:(\d+)/) || [])[1];
    await until("a node listens", port);
    Object.assign(node, { port: port() });
}

const files = {
    "/": `<!doctype html><script type="importmap">{ "imports": { "react": "/module.js" } }</script>
        <script src="/umd/react.js"></script><script src="/umd/react-dom.js"></script><ul></ul>`,
    "/module.js": "export const { useCallback, useEffect, useMemo, useRef, useSyncExternalStore } = React;",
    "/umd/react.js": readFileSync("/usr/share/nodejs/react/umd/react.development.js"),
    "/umd/react-dom.js": readFileSync("/usr/share/nodejs/react-dom/umd/react-dom.development.js"),
    "/client.js": readFileSync("Sources/HubGateway/client.js"),
    "/react.js": readFileSync("Sources/HubGateway/react.js"),
    ...Object.fromEntries(earlier.map((file, index) => [`/earlier${index}.js`, readFileSync(file)])),
};

/** Sends each request to the next node. `lose` gets the node of an answer, and returns whether to drop that. */
const proxy = {
    turn: 0, streams: 0, differences: 0, jitter: 0, starts: 0, delay: 150, calls: 0,
    lose: /** @type {(node: any) => boolean} */ (() => false),
};
const later = (work, more = 0) => setTimeout(work, proxy.delay + more);
const server = createServer((asked, answer) => {
    if (!asked.url.startsWith("/hub")) {
        answer.setHeader("Content-Type", asked.url === "/" ? "text/html" : "text/javascript");
        return answer.end(files[asked.url]);
    }
    later(() => {
        const serving = [...nodes].filter(({ port, killed }) => port && !killed);
        const node = serving[proxy.turn++ % serving.length];
        const { url: path, method, headers } = asked;
        const far = request({ host: "127.0.0.1", port: node.port, path, method, headers, agent: false }, (got) => {
            if (path.endsWith("call") && proxy.lose(node)) return answer.writeHead(502).end();
            later(() => answer.writeHead(got.statusCode, { "Content-Type": got.headers["content-type"] }));
            got.on("data", (bytes) => {
                if (bytes.includes("event: difference")) proxy.differences += 1;
                proxy.starts += `${bytes}`.split(/event: (?:snapshot|resumed)/).length - 1;
                later(() => answer.write(bytes));
            });
            got.on("close", () => later(() => got.complete ? answer.end() : answer.destroy())).on("error", () => {});
        });
        asked.pipe(far.on("error", () => later(() => answer.destroy())));
        answer.on("close", () => far.destroy());
    }, Math.random() * proxy.jitter);
    if (asked.url.endsWith("call")) proxy.calls += 1;
    if (!asked.url.endsWith("stream")) return;
    proxy.streams += 1;
    answer.on("close", () => { proxy.streams -= 1; });
}).listen(0, "127.0.0.1");
await once(server, "listening");
const url = `http://127.0.0.1:${server.address().port}/`;
const browser = await Browser.open("127.0.0.1");

/** Runs in the page. From the first frame after `add`, a row must be there once, until its call fails. */
async function drawPage() {
    const modules = await Promise.all(["/client.js", "/react.js"].map((path) => import(path)));
    const [{ connect }, { useCommand, useList }] = modules;
    window.hub = connect("/hub", { token: () => "ada" });
    const wanted = new Set();
    window.page = { frames: 0, faults: [], outcomes: [], calls: 0 };
    function Rows() {
        const { value = [], isLive } = useList(hub, "owned", "ada");
        const { call } = useCommand(hub, "set");
        page.isSettled = isLive && !value.some((text) => text.endsWith("?"));
        page.add = (text, waitsForLists) => {
            wanted.add(text);
            const optimistic = { owned: (texts) => [...texts, `${text}?`] };
            call(`${page.calls++}`, { owner: "ada", rank: 0, text }, { optimistic, waitsForLists })
                .then(() => "done", ({ outcome }) => wanted.delete(text) && outcome)
                .then((outcome) => page.outcomes.push(outcome));
        };
        return value.map((text, key) => React.createElement("li", { key }, text));
    }
    ReactDOM.createRoot(document.querySelector("ul"))
        .render(React.createElement(React.StrictMode, null, React.createElement(Rows)));
    (function checkFrame() {
        const rows = [...document.querySelectorAll("li")].map((row) => `${row.textContent}`.replace("?", ""));
        if (`${rows.sort()}` !== `${[...wanted].sort()}`) page.faults.push([rows.length, wanted.size]);
        page.frames += 1;
        requestAnimationFrame(checkFrame);
    })();
}

let added = 0;
const nextText = () => `row ${++added} ${"é".repeat(60)}`;
const add = () => browser.run((text, waits) => page.add(text, waits), nextText(), added % 3 > 0);

async function check(what) {
    await until(what, () => browser.run(() => page.outcomes.length === page.calls && page.isSettled));
    const { frames, faults, outcomes } = await browser.run(() => page);
    assert.deepEqual([faults, outcomes.filter((outcome) => outcome !== "done")], [[], ["refused"]]);
    console.log(`✔ ${what}: ${added} rows, ${frames} frames`);
}

/** Adds rows, some of whose commands overlap, for as long as `work` takes. */
async function during(what, work) {
    let isOver = false;
    const done = work().finally(() => { isOver = true; });
    while (!isOver) await add().then(() => sleep(added % 4 === 0 ? 900 : 120));
    await done;
    await check(what);
}

/** Runs in a tab that has imported a client. */
function followList(token) {
    window.seen = { failures: [] };
    window.hub = client.connect("/hub", { token: () => token });
    const value = (texts) => { seen.count = texts.length; };
    hub.list("owned", "ada", { value, status: (code) => seen.failures.push(code) });
}

async function openTab(file) {
    const tab = await browser.tab(url);
    await tab.until("the page", () => location.port && document.readyState === "complete");
    await tab.run(async (path) => { window.client = await import(path); }, file);
    return tab;
}

async function follow(file, token) {
    const tab = await openTab(file);
    await tab.run(followList, token);
    return tab;
}

const hasAll = (tab) => tab.until("all rows", (count) => seen.count === count, added);

async function shareStream(clients) {
    const tabs = [];
    for (const file of clients) await hasAll(tabs[tabs.push(await follow(file, "bob")) - 1]);
    await until("the tabs have one stream", () => proxy.streams === 1);
    await tabs[1].run((id) => hub.call("set", id, { owner: "ada", rank: 0, text: id }), `shared ${++added}`);
    for (const tab of tabs) await hasAll(tab);
    for (const tab of tabs) await tab.close();
    console.log(`✔ ${clients[1]} shares the stream of ${clients[0]}`);
}

/** Runs in a tab. Likes and unlikes 20 items without a pause, and returns how many end as liked. */
async function tap(owner, ordered) {
    const own = client.connect("/hub", { token: () => owner });
    const optimistic = { owned: (texts) => texts };
    // The first command asks for the gateway's time, and a browser sends such requests one by one.
    await own.call("set", owner, { owner, rank: 0, text: "" });
    await Promise.all(Array.from({ length: 20 }, (_, item) => ["liked", "unliked"].map((text) => {
        return own.call("set", `${owner}${item}`, { owner, rank: 0, text }, { optimistic, ordered });
    })).flat());
    return new Promise((done) => {
        const value = (texts) => [stop(), done(texts.filter((text) => text === "liked").length)];
        const stop = own.list("owned", owner, { value });
    });
}

/** Runs in a tab. Moves a React slider 240 times in four seconds, and returns when its list has the last value. */
async function slide() {
    const { useCommand, useList } = await import(`${"/react.js"}`);
    const own = client.connect("/hub", { token: () => "slider" });
    const pause = (time) => new Promise((done) => setTimeout(done, time));
    const calls = [];
    const drawn = [];
    await own.call("set", "slider", { owner: "slider", rank: 0, text: "0" });
    function Slider() {
        const { value: [text] = [], isLive } = useList(own, "owned", "slider");
        const { call } = useCommand(own, "set");
        if (isLive) drawn.push(text);
        const onInput = ({ target: { value } }) => {
            const optimistic = { owned: () => [`${value}?`] };
            calls.push(call("slider", { owner: "slider", rank: 0, text: value }, { optimistic }));
        };
        return React.createElement("input", { type: "range", max: 240, onInput });
    }
    ReactDOM.createRoot(document.querySelector("ul")).render(React.createElement(Slider));
    while (drawn.length === 0) await pause(20);
    const [input, began] = [document.getElementsByTagName("input")[0], performance.now()];
    for (let step = 1; step <= 240; step += 1) {
        await pause(began + step * 4e3 / 240 - performance.now());
        input.value = `${step}`;
        input.dispatchEvent(new Event("input", { bubbles: true }));
    }
    const moved = performance.now();
    const failed = (await Promise.allSettled(calls)).filter(({ status }) => status === "rejected").length;
    while (drawn.at(-1) !== "240" && performance.now() - moved < 30e3) await pause(5);
    const jumps = drawn.filter((text, index) => parseInt(text, 10) < parseInt(drawn[index - 1], 10)).length;
    return { end: { calls: calls.length, failed, jumps, last: drawn.at(-1) }, time: performance.now() - moved };
}

async function checkSlider() {
    const tab = await openTab("/client.js");
    Object.assign(proxy, { delay: 100, calls: 0 });
    const { end, time } = await tab.run(slide);
    assert.deepEqual(end, { calls: 240, failed: 0, jumps: 0, last: "240" });
    // The time is mostly that of 240 saves, which a busy machine or a debug build makes slow.
    assert.ok(proxy.calls < 30 && time < 10e3, `${proxy.calls} requests, until ${time} ms after the last move`);
    console.log(`✔ a slider ends ${Math.round(time)} ms after the last of 240 moves, with ${proxy.calls} requests`);
    await tab.close();
    proxy.delay = 150;
}

/** Runs in a tab. Follows some boards, and returns when all have their values. */
function followBoards(count) {
    window.hub = window.hub || client.connect("/hub", { token: () => "reader" });
    return Promise.all(Array.from({ length: count }, (_, board) => new Promise((snapshot) => {
        window.page = { stop: hub.follow("board", `${board % 100}`, { snapshot, event() {} }) };
    })));
}

async function checkTapsAndFeeds() {
    const tabs = [await openTab("/client.js"), await openTab("/client.js")];
    proxy.jitter = 100;
    const liked = [await tabs[0].run(tap, "quick"), await tabs[0].run(tap, "loose", false)];
    proxy.jitter = 0;
    assert.deepEqual(liked.map(Boolean), [false, true]);
    console.log(`✔ no unlike overtakes its like; ${liked[1]} of 20 do with ordered: false`);

    const ends = await tabs[0].run(() => Promise.all([2 ** 53 - 1, 2 ** 53].map((rank) => {
        return client.connect("/hub", { token: () => "large" }).call("set", "large", { owner: "", rank, text: "" })
            .then(() => "done", ({ property }) => property);
    })));
    assert.deepEqual(ends, ["done", "input.rank"]);
    console.log("✔ an integer that may be rounded is refused");

    await tabs[0].run(followBoards, 200);
    // Both tabs take turns, and so do the nodes.
    for (const tab of [...tabs, ...tabs, tabs[1], tabs[1]]) {
        await sleep(500);
        const before = proxy.starts;
        await tab.run(() => window.page && page.stop());
        await tab.run(followBoards, 1);
        await sleep(500);
        assert.equal(proxy.starts - before, 1);
    }
    console.log("✔ among 200 feeds, only a new one starts");
    for (const tab of tabs) await tab.close();
}

try {
    await start();
    await start();
    await checkSlider();
    await checkTapsAndFeeds();
    await browser.send("Page.bringToFront");
    await browser.goto(url);
    await browser.until("the page", () => window.ReactDOM);
    await browser.run(drawPage);
    await until("the list is live", () => browser.run(() => page.isSettled));
    await browser.run(() => page.add("refused"));
    await during("a refusal", () => sleep(3e3));
    await during("a deploy", async () => {
        for (const node of [...nodes]) {
            await start();
            node.kill("SIGTERM");
            await once(node, "exit");
        }
    });
    for (let round = 0; round < 3; round += 1) {
        await during("kill -9 of a node whose answer is on its way", async () => {
            await start();
            await sleep(2e3);
            await new Promise((done) => {
                proxy.lose = (node) => {
                    proxy.lose = () => false;
                    done(node);
                    return node.kill("SIGKILL");
                };
            });
            await sleep(2e3);
        });
    }
    assert.ok(proxy.differences > 0);
    await browser.goto("about:blank");

    for (const other of ["/client.js", ...earlier.map((_, index) => `/earlier${index}.js`)]) {
        await shareStream(["/client.js", other]);
        if (other !== "/client.js") await shareStream([other, "/client.js"]);
    }

    // The seventh page is loaded first, because it needs a connection too.
    const seventh = await openTab("/client.js");
    const tabs = [];
    while (tabs.length < 6) await hasAll(tabs[tabs.push(await follow("/client.js", `tab${tabs.length}`)) - 1]);
    await seventh.run(followList, "tab6");
    await seventh.until("the seventh tab says why it waits", () => seen.failures.length > 0);
    // Longer than an attempt may be silent.
    await sleep(33e3);
    await tabs[0].close();
    await hasAll(seventh);
    assert.deepEqual(await seventh.run(() => seen.failures), ["waitingForConnection", null]);
    console.log("✔ the seventh tab says why it waits, and goes on when another closes");
    assert.deepEqual(browser.errors.filter((error) => !error.startsWith("Failed to load resource")), []);
} finally {
    await browser.close();
}
process.exit(0);
