// SPDX-License-Identifier: Apache-2.0
// Starts a node on 127.0.0.1 and sends its HTTP API 10 000 bad requests beside 600 slow clients. Calls and probes have to go on,
// each over a new connection, as those of phub and Kubernetes are.
//
//   node dev/nodes/crowd.mjs PROGRAM

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const folder = mkdtempSync(join(tmpdir(), "phub-crowd-"));
const node = spawn(process.argv[2], ["node", "--name", "a", "--status", folder], { stdio: ["ignore", "pipe", "inherit"] });
process.on("exit", () => { node.kill(9); rmSync(folder, { recursive: true, maxRetries: 5 }); });
const port = await new Promise((found) => node.stdout.on("data", (text) => {
    const [, port] = `${text}`.match(/admin: http:\/\/127\.0\.0\.1:(\d+)/) ?? [];
    if (port) found(Number(port));
}));
const token = readFileSync(join(folder, "token"), "utf8").trim();
const memory = () => readFileSync(`/proc/${node.pid}/status`, "utf8").match(/VmRSS:\s*(\d+)/)[1] >> 10;
const open = () => connect(port, "127.0.0.1").on("error", () => {});

function request(line, body = "", headers = {}) {
    const all = { Host: "localhost", Connection: "close", Authorization: `Bearer ${token}`, "Content-Length": body.length, ...headers };
    return `${line} HTTP/1.1\r\n${Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`).join("")}\r\n${body}`;
}

function send(text) {
    return new Promise((done, fail) => {
        let answer = "";
        open().setTimeout(5_000, () => fail(new Error(`no answer in 5 s: ${text.split("\r")[0]}`)))
            .on("data", (more) => answer += more).on("close", () => done(answer)).write(text);
    });
}

const call = (body, headers) => request("POST /v1/processes/c/call", body, headers);
const increment = '{"method": "increment", "arguments": [1]}';
const bad = [
    call(increment, { Authorization: "" }), call(increment, { Authorization: "Bearer wrong" }),
    call(increment, { Host: "other.invalid" }), call(increment, { Origin: "http://other.invalid" }),
    call(increment, { "Content-Length": -1 }), call(increment, { Long: "x".repeat(20_000) }),
    call("{"), call("[".repeat(5_000)), call('{"method": "increment", "arguments": [1e999]}'),
    call(`{"method": "increment", "arguments": ${"[".repeat(500)}${"]".repeat(500)}}`),
    request("GET /v1/processes/c/call"), request("GET /v1/processes/%ff"), request("GET /nowhere"), "no HTTP\r\n\r\n",
];

assert.match(await send(request("POST /v1/processes", '{"id": "c", "kind": "counter"}')), /^HTTP\/1.1 201/);
const before = memory();
const beginnings = ["", "GET /live HTTP/1.1\r\nSlow: ", call("", { "Content-Length": 9_999 })];
for (let count = 0; count < 600; count++) {
    const [socket, beginning] = [open().resume(), beginnings[count % beginnings.length]];
    socket.write(beginning);
    if (beginning) setInterval(() => socket.write("x"), 1_000);
    await sleep(2);
}

let [sent, calls, slowest] = [0, 0, 0];
const statuses = {};
async function sendBad() {
    while (sent < 10_000) {
        const status = (await send(bad[sent++ % bad.length])).split(" ")[1] ?? "closed";
        assert.match(status, /^4|closed/);
        statuses[status] = (statuses[status] ?? 0) + 1;
        await sleep(10);
    }
}
async function sendGood() {
    while (sent < 10_000) {
        const start = Date.now();
        assert.match(await send(request("GET /live")), /^HTTP\/1.1 200/);
        assert.match(await send(call(increment)), new RegExp(`"result":${++calls}}`));
        slowest = Math.max(slowest, Date.now() - start);
        await sleep(50);
    }
}
await Promise.all([sendGood(), sendBad(), sendBad(), sendBad(), sendBad()]);
console.log(`bad requests: ${JSON.stringify(statuses)}`);
console.log(`${calls} calls and probes, none failed, the slowest took ${slowest} ms; memory ${before} MB, then ${memory()} MB`);
process.exit(0);
