// SPDX-License-Identifier: Apache-2.0
// Tries the gateway and both clients with the programs of Examples/auctions, on Linux. After dev/checks/examples.sh:
//   node dev/browser/bidders.mjs Examples/.build/debug faults [SECONDS]
//       fifty apps and a page in Chromium bid through deploys, kills, dropped answers and expired tokens
//   node dev/browser/bidders.mjs Examples/.build/debug streams
//       a reader that stalls, and 10 000 idle streams
// Both need an idle machine. On two cores, prefer a release build.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, openSync, readFileSync, rmSync, writeFile } from "node:fs";
import { createServer, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { Browser } from "./browser.mjs";

const [programs, mode, seconds = 90] = process.argv.slice(2);
const [host, folder, children] = ["127.0.0.1", mkdtempSync(join(tmpdir(), "phub-bidders-")), new Set()];
const pick = (list) => list[Math.floor(Math.random() * list.length)];
const counts = {};
const count = (what) => { counts[what] = (counts[what] ?? 0) + 1; };
process.on("exit", () => { for (const child of children) child.kill("SIGKILL"); });
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
console.log(`logs stay in ${folder} if this fails`);

function start(program, name, ...more) {
    const child = spawn(join(programs, program), more, {
        detached: program === "bidder",
        stdio: ["pipe", "pipe", openSync(join(folder, `${name}.log`), "a")], env: { ...process.env, PATIENCE: "3600" } });
    children.add(child);
    child.stdin.on("error", () => {});
    return child.on("exit", (status, signal) => assert(child.killed, `${name} ended by itself: ${signal ?? status}`));
}
const startNode = (name) => start("auctions", name, name, folder);
const stop = (child, signal) => { child.kill(signal); return once(child, "close"); };

async function until(what, holds) {
    for (const end = Date.now() + 120_000; !(await holds()); await sleep(100)) assert(Date.now() < end, `waited in vain: ${what}`);
}

function post(path, user, body) {
    const headers = { "Content-Type": "application/json", Authorization: `Bearer 9999999999:${user}` };
    return new Promise((resolve, reject) => request({ host, port: 8981, path: `/hub/v1/${path}`, method: "POST", headers }, resolve)
        .on("error", reject).end(JSON.stringify(body)));
}
const call = async (user, body) => JSON.parse(Buffer.concat(await (await post("call", user, body)).toArray())).result;
const look = (id) => call("guest", { name: "auction.look", id, input: {} }).catch(() => null);

/** Sends each request to any node. It drops a fifth of the answers, and cuts every stream. */
function balance(asked, answer) {
    const { url: path, method, headers } = asked;
    const onward = request({ host, port: pick([8981, 8982, 8983]), path, method, headers, agent: false }, (given) => {
        given.on("error", () => answer.destroy());
        if (given.statusCode === 401) count("expired tokens");
        if (path.endsWith("call") && Math.random() < 0.2) return count("dropped answers"), answer.destroy();
        if (path.endsWith("stream")) setTimeout(() => answer.closed || answer.destroy(), 2_000 + Math.random() * 30_000);
        given.pipe(answer.writeHead(given.statusCode, { ...given.headers, connection: "keep-alive" }));
    });
    asked.pipe(onward).on("error", () => answer.destroy());
    answer.on("close", () => onward.destroy());
}

async function faults() {
    const nodes = Object.fromEntries([..."abc"].map((name) => [name, startNode(name)]));
    const balancer = createServer({ keepAliveTimeout: 600_000 }, balance).listen(0, host);
    for (const port of [8981, 8982, 8983]) await until("a node", () => fetch(`http://${host}:${port}/`).catch(() => null));
    await until("a cluster", () => look("lamp"));
    const [site, lots] = [`http://${host}:${balancer.address().port}`, ["lamp", "vase", "desk", "rug", "clock"]];
    // Each price is bid once. A bid that ran twice would be refused, and leave its number without an owner.
    const bids = new Map();
    const newBid = (lot) => bids.set(bids.size + 1, { lot }).size;
    const open = (app) => {
        app.shown = null;
        app.child = start("bidder", app.name, `${site}/hub`, app.name, app.lot, folder);
        // Real apps do not take the servers' cores, which Linux shares out by session.
        writeFile(`/proc/${app.child.pid}/autogroup`, "8", () => {});
        createInterface(app.child.stdout).on("line", (line) => {
            const [, price, news] = line.match(/^(\d+) is (.*)/) ?? [];
            if (!price) app.shown = line;
            else if (news === "queued") bids.get(+price).isQueued = true;
            else assert.equal(bids.get(+price).end ??= news, news);
        });
        return app;
    };
    const browser = await Browser.open(host);
    children.add(browser.process);
    await browser.goto(site);
    await browser.until("the page", () => document.querySelector("li"));
    const apps = [];
    for (let index = 0; index < 50; index += 1) apps.push(await sleep(200, open({ name: `<b>app ${index}`, lot: lots[index % 5] })));
    const bidInPage = async () => {
        const price = newBid("lamp");
        await browser.run((price) => {
            const form = document.forms[0];
            [form.bidder.value, form.price.value] = ["<img src=x onerror=alert(1)>", price];
            form.requestSubmit();
        }, price);
        await until("the page's bid", async () => bids.get(price).end = await browser.run(() => document.querySelector("output").value));
        count("bids of the page");
    };
    const [end, signals] = [Date.now() + seconds * 1000, ["SIGKILL", "SIGTERM"]];
    const every = async (time, act) => { while (await sleep(time), Date.now() < end) await act(); };
    await Promise.all([
        every(150, (app = pick(apps)) => app.child.stdin.write(`${newBid(app.lot)}\n`)),
        every(1_000, bidInPage),
        every(1_000, async (app = pick(apps)) => { await stop(app.child, "SIGKILL"); open(app); count("killed apps"); }),
        every(8_000, async (name = pick("abc"), signal = signals.reverse()[0]) => {
            await stop(nodes[name], signal);
            nodes[name] = startNode(name);
            count(`nodes ended by ${signal}`);
        }),
    ]);
    await until("an end of each queued bid", () => [...bids.values()].every((bid) => bid.end || !bid.isQueued));
    const last = await look("lamp");
    await until("the page shows the last bid", () => browser.run(
        (text) => document.querySelector("li:last-child").textContent === text, `${last.leader} bids ${last.price}`));
    const seen = await browser.run(() => [...document.querySelectorAll("li")].slice(1).map((item) => +item.textContent.split(" ").pop()));
    assert.equal(await browser.run(() => document.querySelectorAll("li *").length), 0);
    for (const [price, bid] of bids) {
        // The page has no outbox, and may give up.
        if (bid.end === "Your bid may have counted") count("unknown to the page"), bid.end = seen.includes(price) ? "Accepted" : null;
        if (bid.end) assert.match(bid.end, /^(accepted|refused|bid more|try again)/i, `${price}: ${bid.end}`);
    }
    for (const lot of lots) {
        const accepted = () => [...bids].filter(([, bid]) => bid.lot === lot && /^accepted/i.test(bid.end));
        let now;
        await until(`as many bids for the ${lot} as were acknowledged`, async () => (now = await look(lot))?.bids === accepted().length);
        accepted().forEach(([, { end }], index) => assert(["Accepted", `accepted as bid ${index + 1}`].includes(end), end));
        assert.equal(now.price, accepted().at(-1)[0]);
        const line = `led by ${now.leader} at ${now.price} with bid ${now.bids}`;
        await until(`all apps show: ${line}`, () => apps.every((app) => app.lot !== lot || app.shown === line));
        counts[`accepted for the ${lot}`] = now.bids;
        if (lot === "lamp") assert.deepEqual(seen, accepted().map(([price]) => price));
    }
    await browser.close();
    console.log({ bids: bids.size, ...counts });
}

async function streams() {
    const [node] = [..."abc"].map(startNode);
    const memory = () => Math.round(readFileSync(`/proc/${node.pid}/status`, "utf8").match(/VmRSS:\s*(\d+)/)[1] / 1024);
    const follow = async (user, ids) => (await post("stream", user, { follow: ids.map((id) => ({ name: "auction.standing", id })) })).on("error", () => {});
    await until("a cluster", () => look("lamp"));

    const [stalled, before] = [await follow("slow", Array(64).fill("lamp")), memory()];
    for (let price = 1; price <= 1_500; price += 1) {
        const bid = { name: "auction.bid", id: "lamp", input: price, key: `${price}`, born: Date.now() };
        assert(await call(`${price}`.padEnd(140, "x"), bid));
        if (price % 500 === 0) console.log(`a stalled reader of ${price * 64} events: from ${before} to ${memory()} MiB`);
    }
    assert(memory() < before + 64);
    await sleep(45_000);
    stalled.resume();
    await until("the stalled reader is cut", () => stalled.destroyed);

    const [all, empty] = [[], memory()];
    await Promise.all(Array.from({ length: 20 }, async (_, lane) => {
        for (let index = 0; index < 500; index += 1) {
            all.push((await follow(`${lane}-${index}`, [`lot-${index % 100}`])).resume());
            if (all.length % 1_000 === 0) console.log(`${all.length} streams at ${Math.round(process.uptime())} s: ${memory()} MiB`);
        }
    }));
    assert.equal((await follow("late", ["lamp"])).statusCode, 503);
    for (let round = 1; round <= 3; round += 1) {
        await sleep(15_000);
        console.log(`${all.length} idle streams after ${round * 15} s: from ${empty} to ${memory()} MiB`);
    }
    assert(all.every((stream) => stream.statusCode === 200 && !stream.destroyed) && memory() < empty + 1_024);
    console.time("ending them and the node");
    await stop(node, "SIGTERM");
    console.timeEnd("ending them and the node");
}

await { faults, streams }[mode]();
await Promise.all([...children].filter((child) => child.exitCode === null && !child.killed).map((child) => stop(child, "SIGKILL")));
rmSync(folder, { recursive: true, force: true });
process.exit(0);
