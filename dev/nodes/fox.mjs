// SPDX-License-Identifier: Apache-2.0
// Starts a node on 127.0.0.1 whose gateway runs beside FlyingFox, and sends it SIGTERM while users send commands to
// the one and requests to the other. It fails unless every stream ends in good order, the program exits with 0, and
// the next start finds exactly the commands that were answered.
//
//   node dev/nodes/fox.mjs PROGRAM [ROUNDS]     PROGRAM is fox-program

import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";

/** @typedef {{ gateway: string, website: string, exit: Promise<unknown>, stop: () => void }} Server */
/** @typedef {{ name: string, answered: number }} User */

const [program, rounds = "5"] = process.argv.slice(2);
const store = mkdtempSync(`${tmpdir()}/fox-`);
const users = Array.from({ length: 16 }, (_, index) => ({ name: `user-${index}`, answered: 0 }));
let keys = 0;
let kill = () => {};
process.on("exit", () => {
    kill();
    rmSync(store, { recursive: true, force: true });
});

/** @param {boolean} holds @param {string} why */
function check(holds, why) {
    if (!holds) throw new Error(why);
}

/** @returns {Promise<Server>} */
function start() {
    const node = spawn(program, ["--name", "fox", "--listen", "127.0.0.1:0", "--store", store]);
    kill = () => node.kill("SIGKILL");
    const exit = new Promise((done) => node.on("exit", done));
    let output = "";
    return new Promise((started, failed) => {
        exit.then(() => failed(new Error(`the program has ended:\n${output}`)));
        node.stderr.on("data", (data) => { output += data; });
        node.stdout.on("data", (data) => {
            output += data;
            const [gateway, website] = [/^gateway: (\d+)\n/m, /^website: (\d+)\n/m].map((line) => line.exec(output));
            if (!gateway || !website) return;
            started({
                gateway: `http://127.0.0.1:${gateway[1]}/hub/v1`, website: `http://127.0.0.1:${website[1]}`,
                exit, stop: () => node.kill("SIGTERM"),
            });
        });
    });
}

/** @param {Server} server @param {string} route @param {User} user @param {object} body */
function post(server, route, user, body) {
    const headers = { "Authorization": user.name, "Content-Type": "application/json" };
    return fetch(`${server.gateway}/${route}`, { method: "POST", headers, body: JSON.stringify(body) });
}

/** @param {Server} server @param {User} user @returns {Promise<number>} */
const count = async (server, user) => (await fetch(`${server.website}/count?user=${user.name}`)).json();

/**
 * Sends commands until the gateway is gone.
 * @param {Server} server @param {User} user @param {() => void} answered
 */
async function command(server, user, answered) {
    for (;;) {
        const call = { name: "add", id: user.name, input: {}, key: `${keys++}`, born: Date.now() };
        const response = await post(server, "call", user, call).catch(() => null);
        if (!response) return;
        const answer = await response.json();
        check(answer.result === ++user.answered, `command ${user.answered} got ${JSON.stringify(answer)}`);
        answered();
    }
}

/** @param {Server} server */
async function checkCounts(server) {
    for (const user of users) {
        const saved = await count(server, user);
        check(saved === user.answered, `${user.name} had ${user.answered} answers, and has ${saved} commands`);
    }
}

/** @param {Server} server */
async function stopUnderLoad(server) {
    const streams = await Promise.all(
        users.map((user) => post(server, "stream", user, { follow: [{ name: "count", id: user.name }] })));
    const browse = async () => { for (;;) await count(server, users[0]); };
    let left = 200;
    await Promise.all([
        // `text` rejects if the connection is cut before the response's end.
        ...streams.map(async (stream) => check((await stream.text()).includes("event: event"), "a stream is empty")),
        ...users.map((user) => command(server, user, () => { if (--left === 0) server.stop(); })),
        browse().catch(() => check(left <= 0, "the website has failed before the signal")),
    ]);
    const code = await server.exit;
    check(code === 0, `the exit code is ${code}`);
    console.log(`${streams.length} streams ended, ${-left} commands were answered after the signal, exit code 0`);
}

async function main() {
    for (let round = 0; ; round += 1) {
        const server = await start();
        await checkCounts(server);
        if (round === Number(rounds)) return server.stop();
        await stopUnderLoad(server);
    }
}

main();
