// SPDX-License-Identifier: Apache-2.0
// Uses the starter's page through a kill, and then deploys to three nodes with TLS while users write notes.
//   node dev/browser/starter.mjs STARTER PHUB ADDRESS
// STARTER and PHUB are the built programs, and ADDRESS is that of an empty PostgreSQL database.

import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Browser } from "./browser.mjs";

assert.equal(process.argv.length, 5, "usage: starter.mjs STARTER PHUB ADDRESS");
const [starter, phub, address] = [resolve(process.argv[2]), resolve(process.argv[3]), process.argv[4]];
const cwd = mkdtempSync(join(tmpdir(), "phub-starter-"));
cpSync(new URL("../../Examples/starter/public", import.meta.url), join(cwd, "public"), { recursive: true });
const common = { ...process.env, PHUB_STATUS: join(cwd, "status") };
const nodes = [];
process.on("exit", () => {
    for (const node of nodes) node.kill("SIGKILL");
    rmSync(cwd, { recursive: true, force: true, maxRetries: 5 });
});

const url = (index) => `http://127.0.0.1:${18630 + index}`;
const form = (name) => JSON.stringify({ name, password: "a long password" });
const ask = (...words) => execFileSync(phub, words, { cwd, env: common, encoding: "utf8" });
const isReady = (index) => spawnSync("curl", ["-fs", `http://127.0.0.1:${18650 + index}/ready`]).status === 0;

async function until(what, test) {
    for (const end = Date.now() + 60_000; !await test(); await sleep(100)) assert(Date.now() < end, what);
}

async function start(index, settings = {}) {
    const env = { ...common, PORT: 18630 + index, ...settings };
    nodes[index] = spawn(starter, { cwd, env, stdio: ["ignore", "ignore", "inherit"] });
    await until("the page is served", () => fetch(url(index)).then((answer) => answer.text(), () => false));
}

async function stop(index, signal) {
    nodes[index].kill(signal);
    assert.equal((await once(nodes[index], "exit"))[0], signal === "SIGKILL" ? null : 0);
}

async function usePage(page) {
    const shows = (text) => page.until(text, (wanted) => document.body.innerText.includes(wanted), text);
    const click = (selector) => page.run((wanted) => document.querySelector(wanted).click(), selector);
    const write = async (text) => { await page.type(text); await page.press("Enter", "Enter", "\r"); };
    await page.goto(url(0));
    await shows("Create account");
    await page.run(() => document.querySelector("input").focus());
    await page.type("ada");
    await page.press("Tab");
    await write("a long password");
    await shows("the password is wrong");
    await click("[value='/sign-up']");
    await shows("New note");
    assert.doesNotMatch(await page.run(() => document.cookie + JSON.stringify(localStorage)), /eyJ/);
    await click("#sign-out");
    await shows("Create account");
    assert.equal(await page.run(async () => (await fetch("/hub/v1/time")).status), 401);
    await page.run(() => document.querySelector("input").focus());
    await page.type("ada");
    await page.press("Tab");
    await write("a long password");
    await shows("New note");
    await write("<b>tea</b>");
    await shows("<b>tea</b>");

    await stop(0, "SIGKILL");
    await write("milk");
    await start(0);
    await shows("milk");
    await shows("The fullest notebooks: 2 (yours)");
    await page.goto(url(0));
    await shows("<b>tea</b>");
    await click("li button");
    await page.until("one note is left", () => document.querySelectorAll("li").length === 1);
    if (process.env.PICTURE) await page.picture(process.env.PICTURE);

    await stop(0, "SIGTERM");
    await start(0, { JWT_SECRET: randomUUID() });
    await shows("Create account");
    console.log("the page keeps its notes through kill -9, and a new secret signs it out");
}

const secret = randomUUID();
async function startMember(index, release) {
    const name = "abc"[index];
    await start(index, {
        PHUB_NAME: name, PHUB_LISTEN: `127.0.0.1:${18640 + index}`, PHUB_ADMIN: `127.0.0.1:${18650 + index}`,
        PHUB_SEEDS: "127.0.0.1:18640,127.0.0.1:18641,127.0.0.1:18642", PHUB_LABELS: release && `version=${release}`,
        PHUB_CERT: `tls/${name}.pem`, PHUB_KEY: `tls/${name}.key`, PHUB_CA: "tls/ca.pem",
        PHUB_STORE: address, PHUB_PARTITION: "sharedStore", JWT_SECRET: secret,
    });
    await until("the node is ready", () => isReady(index));
}

/** Four requests lack their bodies when the signal comes, and must still reach their entities. */
async function stopAmidRequests(index) {
    const options = { method: "POST", agent: false };
    const requests = Array.from({ length: 4 }, () => request(`${url(index)}/sign-in`, options));
    for (const one of requests) one.flushHeaders();
    await sleep(500);
    const stopped = stop(index, "SIGTERM");
    await until("the node is not ready", () => !isReady(index));
    await sleep(1_000);
    const answers = await Promise.all(requests.map((one) => once(one.end(form("nobody")), "response")));
    assert.deepEqual(answers.map(([answer]) => answer.resume().statusCode), [401, 401, 401, 401]);
    await stopped;
}

/** Two tabs on one node follow the list of the fullest notebooks, which is their user's. */
async function openTabs(session) {
    const browser = await Browser.open("127.0.0.1");
    await browser.goto(url(0));
    await browser.send("Network.setCookie", { url: url(0), name: "starter-token", value: session.token });
    await browser.run((user) => localStorage.setItem("starter.user", user), session.user);
    return { browser, tabs: [await browser.tab(url(0)), await browser.tab(url(0))] };
}

async function deploy() {
    ask("certs", "tls", "a", "b", "c");
    await Promise.all([0, 1, 2].map((index) => startMember(index)));
    const client = await (await fetch(`${url(0)}/hub/v1/client.js`)).text();
    const { connect } = await import(`data:text/javascript,${encodeURIComponent(client)}`);
    const anyNode = (path, options) => fetch(url(Math.floor(Math.random() * 3)) + path, options);
    const sessions = await Promise.all([..."uvwxyz"].map(async (name) =>
        (await anyNode("/sign-up", { method: "POST", body: form(name) })).json()));
    const { browser, tabs } = await openTabs(sessions[0]);
    let isOver = false;
    const writers = sessions.map(async ({ user, token }) => {
        const hub = connect("/hub", { user, token: () => token, fetch: anyNode });
        const list = { ranks: [], failure: "unreachable" };
        const stopList = hub.list("notes.fullest", {}, {
            value(ranks) { list.ranks = ranks; },
            status(failure) { list.failure = failure; },
        });
        for (let count = 1; ; count++, await sleep(200)) {
            const isLast = isOver;
            assert.equal(await hub.call("notes.add", user, "tea"), count);
            assert(list.failure || list.ranks[0].notes > 0, "a list lacks its client's command");
            if (isLast) {
                stopList();
                return 2 * count - 1;
            }
            await hub.call("notes.remove", user, count);
            assert(list.failure || !list.ranks.some(({ isMine, notes }) => isMine && notes > 0), "a list is outdated");
        }
    });
    execFileSync(starter, ["check-release", "--store", address], { stdio: "inherit" });
    for (const index of [0, 1, 2]) {
        await stopAmidRequests(index);
        await startMember(index, "next");
        await until("phub nodes shows the release", () =>
            `${spawnSync(phub, ["nodes"], { env: common }).stdout}`.match(/ next /g)?.length === index + 1);
    }
    await stop(1, "SIGKILL");
    await startMember(1, "next");
    isOver = true;
    const commands = (await Promise.all(writers)).reduce((sum, count) => sum + count);
    console.log(`${commands} commands through a deploy and a kill; none failed, was lost or counted twice`);
    const { user, token } = sessions[0];
    await connect("/hub", { user, token: () => token, fetch: anyNode }).call("notes.add", user, "milk");
    for (const tab of tabs) {
        await tab.until("the list is current", () => document.getElementById("fullest").textContent === "2 (yours), 1, 1");
    }
    await browser.close();
    console.log("two tabs have followed a list through both");
    for (const index of [0, 1, 2]) await stop(index, "SIGTERM");
}

await start(0);
const page = await Browser.open("127.0.0.1");
await usePage(page).finally(() => page.close());
await stop(0, "SIGINT");
await deploy();
