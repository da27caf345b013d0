// SPDX-License-Identifier: Apache-2.0
// Uses the page of the chat example in a real browser, while the nodes behind its gateway are replaced.
//   dev/examples.sh && node dev/pages.mjs Examples/.build/debug

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Browser } from "./browser.mjs";

const browser = await Browser.open("127.0.0.1");
const lines = () => [...document.querySelectorAll("li")].map((item) => item.textContent);
const shows = (text) => browser.until(text, (text) => document.querySelector("ul").innerText.includes(text), text);

async function enter(text) {
    await browser.until("an empty field", () => document.activeElement.value === "");
    await browser.type(text);
    await browser.press("Enter", "Enter", "\r");
}

/** Runs an example, and calls `act` with 1, 2, 3 and so on during a rolling deploy. */
async function deploy(example, gateway, port, act, check) {
    const start = (name) => spawn(join(process.argv[2], example), [name], { stdio: "ignore" });
    const nodes = Object.fromEntries(["a", "b", "c", gateway].map((name) => [name, start(name)]));
    const replace = async (name) => {
        nodes[name].kill();
        await once(nodes[name], "exit");
        nodes[name] = start(name);
        await sleep(1500);
    };
    try {
        await sleep(4000);
        await browser.goto(`http://127.0.0.1:${port}/`);
        let [count, isDone] = [0, false];
        const rolling = (async () => { for (const name of "abc") await replace(name); isDone = true; })();
        while (!isDone) await act(++count);
        await rolling;
        await check(Array.from({ length: count }, (_, index) => index + 1), replace);
        console.log(`${example}: ${count} actions arrived once and in order`);
    } finally {
        for (const node of Object.values(nodes)) node.kill("SIGKILL");
    }
}

try {
    const say = async (number) => { await enter(`<b>${number}.`); await shows(`<b>${number}.`); };
    await deploy("chat-rooms", "east", 8971, say, async (numbers, replace) => {
        assert.deepEqual(browser.errors, []);
        // The browser resumes from its last event after its gateway was replaced.
        await replace("east");
        await say(0);
        assert.deepEqual(await browser.run(lines), [...numbers, 0].map((number) => `ada: <b>${number}.`));
    });
} finally {
    await browser.close();
}
