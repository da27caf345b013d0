// SPDX-License-Identifier: Apache-2.0
// Goes back in an entity's history, also after stopping the entity. KEY names an Int at the top of its state.
//     node dev/browser/timeline.mjs "$(phub dashboard)" Player:ada gold [FOLDER]

import assert from "node:assert/strict";
import { join } from "node:path";
import { Browser } from "./browser.mjs";

const [link, id, key, folder] = process.argv.slice(2);
const url = new URL(link);
const browser = await Browser.open(url.hostname);

async function api(method, rest, body) {
    const headers = { Authorization: `Bearer ${url.hash.slice(1)}` };
    const path = `${url.origin}/v1/processes/${encodeURIComponent(id)}${rest}`;
    const response = await fetch(path, { method, headers, body: JSON.stringify(body) });
    assert(response.ok, await response.clone().text());
    return response.json();
}

const set = async (value) => api("POST", "/edit", { revision: (await api("GET", "/edit")).revision, set: { [key]: value } });
const row = (place, part) => `#timeline > li:nth-child(${place}) [data-is=${part}]`;
const shows = (selector, words) => browser.until(
    `${selector} shows ${words}`, (one, text) => document.querySelector(one).innerText.includes(text), selector, words);

async function press(selector) {
    await browser.run((one) => document.querySelector(one).focus(), selector);
    await browser.press("Enter", "Enter", "\r");
}

async function look(name) {
    for (const width of [360, 1280]) {
        await browser.look({ width, height: 900, phone: width === 360 });
        assert(await browser.run(() => document.documentElement.scrollWidth) <= width, `wider than ${width}`);
        if (folder) await browser.picture(join(folder, `${name}-${width}.png`), true);
    }
}

try {
    for (let value = 101; value <= 112; value++) await set(value);
    await browser.goto(`${url.origin}/?${new URLSearchParams({ process: id })}${url.hash}`);
    await shows(row(1, "changes"), `${key}: 111 → 112`);
    await press("#timeline-older");
    await shows(row(11, "changes"), "101 → 102");

    await press(row(3, "back"));
    await shows(row(3, "undone"), "112 → 110");
    await look("timeline");
    await set(113);
    await press(row(3, "save"));
    await shows(row(3, "question"), "Nothing was changed");
    await press(row(3, "back"));
    await shows(row(3, "undone"), "113 → 110");
    await press(row(3, "save"));
    await shows(row(1, "changes"), "113 → 110");

    await api("DELETE", "");
    await shows(row(1, "calls"), "Stopped");
    await shows("#process-summary", "stopped");
    await look("stopped");
    await press(row(3, "back"));
    await shows(row(3, "undone"), "113");
    await press(row(3, "save"));
    await shows("#process-state", `"${key}": 113`);
    assert.deepEqual(browser.errors.filter((error) => !/status of (404|409)/.test(error)), []);
    console.log("the timeline works");
} finally {
    await browser.close();
}
