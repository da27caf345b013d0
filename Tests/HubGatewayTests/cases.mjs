// SPDX-License-Identifier: Apache-2.0

// Runs the JavaScript client through cases.json, as ClientTests.swift does with the Swift one.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

const file = (path) => readFileSync(new URL(path, import.meta.url));
const source = `${file("../../Sources/HubGateway/client.js")}\nexport { PendingCommands };`;
const { connect, isErrorOf, PendingCommands } = await import(`data:text/javascript,${encodeURIComponent(source)}`);
const { pieces, calls, streams, pending } = JSON.parse(file("cases.json"));
console.error = () => {};
globalThis.crypto ??= (await import("node:crypto")).webcrypto;

/** A client whose gateway gives the answers byte by byte. The last stream stays open. */
function scripted(answers) {
    const seen = { requests: [], tokens: 0 };
    const fetch = async (url, { body, headers }) => {
        if (url.endsWith("time")) return new Response('{"now":1000}');
        const answer = answers[seen.requests.push(JSON.parse(body)) - 1];
        seen.token = headers.Authorization;
        const [, status, text] = answer.split("+").map((name) => pieces[name]).join("").match(/(\d+) (.*)/s);
        if (status === "0") throw new TypeError("no connection");
        const start = (source) => {
            for (const byte of Buffer.from(text.replaceAll("'", '"'))) source.enqueue(Uint8Array.of(byte));
            if (url.endsWith("call") || seen.requests.length < answers.length) source.close();
        };
        return new Response(new ReadableStream({ start }), { status });
    };
    return [connect("/hub", { fetch, token: () => `${++seen.tokens}` }), seen];
}

async function call({ answers, end, within, tokens = 1 }) {
    const [hub, seen] = scripted(answers);
    const told = await hub.call("add", "a", { at: new Date(5) }, { within })
        .catch((error) => `${error.outcome} ${error.value?.why ?? error.code}`);
    assert.equal(`${told}`, end);
    const first = { name: "add", id: "a", input: { at: 5 }, key: seen.requests[0].key, born: 1000 };
    assert.deepEqual(seen, { requests: answers.map(() => first), tokens, token: `Bearer ${tokens}` });
}

async function stream({ answers, after, end, differences, tokens = 1 }) {
    const [hub, seen] = scripted(answers);
    let [value, failure] = ["", undefined];
    const on = {
        snapshot: (text) => { value = text.normalize(); },
        event: (text) => { value += text.normalize(); },
        status: (code) => { failure = code ?? "live"; },
    };
    const stop = differences ? hub.list("text", "a", { ...on, value: on.snapshot }) : hub.follow("text", "a", on);
    const isDone = () => seen.requests.length === answers.length && `${value} ${failure}` === end;
    for (let tries = 0; tries < 2000 && !isDone(); tries += 1) await sleep(10);
    stop();
    assert.equal(`${value} ${failure}`, end);
    assert.deepEqual(seen.requests.map(({ follow }) => follow[0].after ?? null), after);
    if (differences) assert.deepEqual(seen.requests.map((request) => request.differences), differences);
    assert.equal(seen.token, `Bearer ${tokens}`);
}

test("an error names the command and the property", async () => {
    const message = "undecodableArguments (notExecuted): add: input.at";
    await assert.rejects(scripted(["wrong"])[0].call("add", "a"), { message, property: "input.at" });
    const error = await scripted([])[0].read("look", "a", NaN).catch((caught) => caught);
    assert.deepEqual([isErrorOf(error, "look"), isErrorOf(error, "add"), isErrorOf(null, "look")], [true, false, false]);
});

test("the table", { concurrency: true }, (all) => Promise.all([
    ...calls.map((row) => all.test(`call: ${row.name}`, () => call(row))),
    ...streams.map((row) => all.test(`stream: ${row.name}`, () => stream(row))),
]));

test("signals are batched in order, and each gets its own verdict", async () => {
    const batches = [];
    const fetch = async (_, { body }) => {
        const { sent, signals } = JSON.parse(body);
        batches.push([sent, signals.map(({ value }) => value)]);
        const result = signals.map(({ value }) => value === 2 ? "forbidden" : null);
        return new Response(JSON.stringify({ outcome: "executed", result }));
    };
    const hub = connect("/hub", { fetch });
    const codes = await Promise.all([1, 2, NaN, "x".repeat(40e3), 3].map((value) => hub.signal("note", "a", value)));
    assert.deepEqual(codes, [null, "forbidden", "unencodableArguments", "tooLarge", null]);
    assert.deepEqual(batches, [[0, [1]], [1, [2, 3]]]);
});

test("an output skips repeats, shows gaps, and ends with its attempt", async () => {
    const output = (id, first, text) => ["output", { id, key: "k", attempt: 1, first, values: [...text] }];
    const events = [
        ["snapshot", { cursor: "a" }], output(1, 0, "ab"), ["error", { code: "behind" }],
        ["resumed"], output(1, 0, "abc"), ["settled"],
        output(1, 9, "j"), output(2, 0, "x"), ["resumed"], ["settled"], ["signal", { user: "bob", value: 7 }],
    ].map(([name, data]) => `event: ${name}\ndata: ${JSON.stringify({ index: 0, ...data })}\n\n`);
    const seen = [];
    const { user, value } = await new Promise((done) => {
        const stop = connect("/hub", { fetch: async () => new Response(events.join("")) }).follow("text", "a", {
            snapshot() {},
            output: ({ missed, values, isCutShort }) => seen.push(`${missed}${values.join("")}${isCutShort ? "!" : ""}`),
            signal: (signal) => { stop(); done(signal); },
        });
    });
    assert.deepEqual([...seen, user, value], ["0ab", "0abc", "9j", "9j!", "0x", "0x!", "bob", 7]);
});

for (const { when, isTold, code = null, how, last } of [
    { when: "once its list shows it", isTold: true, last: ["new"] },
    { when: "once its incomplete list shows it", isTold: true, code: "incomplete", last: ["new"] },
    { when: "once its list says that it is behind", last: ["behind"] },
    { when: "at once if it does not wait for its list", how: { waitsForLists: false }, last: [] },
]) {
    test(`a command returns ${when}`, async () => {
        const seen = [];
        let write;
        const fetch = async (url, { body }) => {
            if (url.endsWith("time")) return new Response('{"now":1000}');
            const { key, lists, follow } = JSON.parse(body);
            if (follow) {
                assert.equal(follow[0].id, '{"open":true}');
                return new Response(new ReadableStream({
                    start(source) {
                        write = (name, data) => source.enqueue(Buffer.from(`event: ${name}\ndata: ${JSON.stringify({ ...data, index: 0 })}\n\n`));
                        write("snapshot", { cursor: "", value: "old", code });
                    },
                }));
            }
            if (isTold && lists) {
                setTimeout(() => {
                    write("snapshot", { cursor: "", value: "new", code });
                    write("shown", { keys: [key] });
                }, 20);
            }
            return new Response('{"outcome":"executed","result":1}');
        };
        const hub = connect("/hub", { fetch });
        const stop = hub.list("cards", { open: true }, { value: (value) => seen.push(value), status: (code) => seen.push(code) });
        while (seen.length < 2) await sleep(5);
        await hub.call("add", "a", {}, how);
        stop();
        assert.deepEqual(seen, ["old", code, ...last]);
    });
}

for (const { name, steps } of pending) {
    test(`pending: ${name}`, () => {
        const machine = new PendingCommands();
        const events = {
            result: (text) => machine.received(JSON.stringify(text)),
            add: (key) => machine.add(key, (text) => text + key.toUpperCase()),
            plain: (key) => machine.add(key),
            send: (key) => machine.attempted(key, true),
            reject: (key) => machine.attempted(key, false),
            answer: (key) => machine.answered(key),
            timeOut: (key) => assert.equal(machine.timedOut(key), false),
            end: (key) => machine.ended(key),
            shown: (key) => machine.shown([key], false),
            shownInError: (key) => machine.shown([key], true),
            reopen: () => machine.reopened(),
            tick: (count = 1) => Array.from({ length: count }, () => machine.tick()),
        };
        let expected = "";
        for (const step of steps) {
            const [event, view] = step.split(">");
            const [verb, word] = event.split(" ");
            const before = { value: machine.value, version: machine.version };
            events[verb](word);
            expected = view ?? expected;
            const marks = (machine.isBehind ? " behind" : "") + (machine.needsStream ? " reopen" : "");
            assert.equal((machine.value ?? "") + marks, expected, step);
            assert.ok(machine.value === before.value || machine.version > before.version, step);
        }
    });
}

test("in any order of events, a list shows each command once", () => {
    for (let seed = 1; seed <= 500; seed += 1) {
        let state = seed;
        const below = (count) => (state = state * 48271 % 2147483647) % count;
        const machine = new PendingCommands();
        const [run, failed, open, all] = [new Set(), new Set(), new Map(), []];
        let stream = [];
        const result = () => {
            const text = JSON.stringify([...run]);
            stream.push(() => machine.received(text));
        };
        const move = (key, stage) => stage ? open.set(key, stage) : (open.delete(key), machine.ended(key));
        const advance = (key) => {
            const [stage, choice] = [open.get(key), below(4)];
            if (stage === "answered") return move(key);
            if (stage === "unsent") return machine.attempted(key, true), move(key, "sent");
            if (!run.has(key) && choice === 0) return failed.add(key), move(key);
            if (!run.has(key) && choice === 1) return machine.attempted(key, false), move(key, "unsent");
            if (!run.has(key)) return run.add(key);
            // The word to the list may be lost, and so may the answer.
            if (below(3) > 0) result(), stream.push(() => machine.shown([key], false));
            if (choice > 0) machine.answered(key), move(key, "answered");
        };
        const reopen = () => { stream = []; machine.reopened(); result(); };
        machine.received("[]");
        for (let step = 0; step < 60 || open.size > 0; step += 1) {
            const choice = below(12);
            if (choice === 0 && step < 60) {
                const key = `${step}`;
                all.push(key);
                machine.add(key, (keys) => [...keys, key]);
                move(key, "unsent");
            } else if (choice === 1) reopen();
            else if (choice === 2) result();
            else if (choice < 7) stream.shift()?.();
            else if (open.size > 0) advance([...open.keys()][below(open.size)]);
            assert.deepEqual(machine.value.sort(), all.filter((key) => !failed.has(key)).sort(), `seed ${seed}`);
        }
        reopen();
        stream.shift()();
        assert.deepEqual([machine.value, machine.commands.size], [[...run], 0], `seed ${seed}`);
    }
});

/** A client that follows the list "cards", whose gateway does what the test says. */
async function withCards() {
    const site = { seen: [], calls: [], streams: [], until: async (holds) => { while (!holds()) await sleep(2); } };
    const fetch = async (url, { body }) => {
        if (url.endsWith("time")) return new Response('{"now":1000}');
        if (url.endsWith("stream")) return new Response(new ReadableStream({ start: (sink) => { site.streams.push(sink); } }));
        const piece = await new Promise((answer) => site.calls.push({ ...JSON.parse(body), answer }));
        return new Response(pieces[piece].slice(4).replaceAll("'", '"'), { status: Number(pieces[piece].slice(0, 3)) });
    };
    site.write = (name, data) => site.streams.at(-1)
        .enqueue(Buffer.from(`event: ${name}\ndata: ${JSON.stringify({ cursor: "", index: 0, ...data })}\n\n`));
    site.hub = connect("/hub", { fetch });
    const value = (cards) => site.seen.push(cards.splice(0).join(""));
    site.stop = site.hub.list("cards", { mark: "!" }, { value, status: (code) => code && site.seen.push(code) });
    await site.until(() => site.streams.length === 1);
    site.write("snapshot", { value: ["x"] });
    await site.until(() => site.seen.length === 1);
    return site;
}

test("an update shows at once, and neither one that throws nor one that changes its value does harm", { timeout: 60e3 }, async () => {
    const site = await withCards();
    const broken = site.hub.call("add", "b", {}, { optimistic: { cards: () => { throw new Error("no"); } } });
    const added = site.hub.call("add", "a", {}, { optimistic: { cards: (cards, { mark }) => { cards.push(mark); } } });
    assert.deepEqual(site.seen, ["x", "x", "x!"]);
    await site.until(() => site.calls.length === 2);
    site.calls[0].answer("refused");
    await assert.rejects(broken, { outcome: "refused", call: "add" });
    site.write("snapshot", { value: ["x", "a"] });
    site.write("shown", { keys: [site.calls[1].key] });
    site.calls[1].answer("seven");
    await added;
    site.stop();
    assert.deepEqual(site.seen.filter((text) => text !== "behind"), ["x", "x", "x!", "x!", "xa"]);
});

test("an update whose `shown` is lost stays until a new stream has its command", { timeout: 60e3 }, async () => {
    const site = await withCards();
    const added = site.hub.call("add", "a", {}, { waitsForLists: false, optimistic: { cards: (cards) => [...cards, "A"] } });
    await site.until(() => site.calls.length === 1);
    site.write("snapshot", { value: ["x", "a"] });
    site.calls[0].answer("seven");
    await added;
    await site.until(() => site.streams.length === 2);
    site.write("snapshot", { value: ["x", "a"] });
    await site.until(() => site.seen.length === 4);
    site.stop();
    assert.deepEqual(site.seen, ["x", "xA", "behind", "xa"]);
});

test("ordered commands for an id leave one at a time, each at the answer of the last", { timeout: 60e3 }, async () => {
    const site = await withCards();
    const optimistic = { cards: (cards) => cards };
    const input = { step: "" };
    const ends = {};
    const call = (step, how, id = "a") => site.hub.call("add", id, Object.assign(input, { step }), how)
        .then(() => "done", ({ outcome, code }) => `${outcome} ${code}`).then((end) => { ends[step] = end; });
    const sent = () => site.calls.map((request) => request.input.step);
    const abort = new AbortController();
    call("like", { optimistic });
    const quitters = [call("late", { optimistic, within: 1 }), call("aborted", { optimistic, signal: abort.signal })];
    call("unlike", { optimistic, within: Infinity });
    call("last", { ordered: true });
    abort.abort();
    await Promise.all(quitters);
    assert.deepEqual(ends, { late: "notExecuted waitingForCommand", aborted: "notExecuted waitingForCommand" });
    call("stop");
    call("loose", { optimistic, ordered: false });
    call("other", { optimistic }, "b");
    await site.until(() => site.calls.length >= 4);
    assert.deepEqual(sent().sort(), ["like", "loose", "other", "stop"]);
    site.calls[sent().indexOf("like")].answer("seven");
    await site.until(() => site.calls.length >= 5);
    assert.deepEqual([sent().slice(4), ends.like], [["unlike"], undefined], "the first still waits for its list");
    site.calls[4].answer("trapped");
    await site.until(() => site.calls.length >= 6);
    assert.deepEqual([sent()[5], ends.unlike], ["last", "unknown trapped"]);
    for (const { answer } of site.calls) answer("seven");
    site.stop();
});

/** A client whose gateway has the kinds of "a" and of "b", and answers with the lines that the test gives. */
function withKinds(sharedBytes = 9000) {
    const requests = [];
    const fetch = async (url, { body }) => {
        if (url.endsWith("time")) return Response.json({ now: 1000, kinds: [[0xe40c292c], [0xe70c2de5]], sharedBytes });
        return new Promise((resolve) => requests.push({ body, resolve }));
    };
    const hub = connect("/hub", { fetch, user: "ada" });
    const call = (input, name = "a", how = {}) => hub.call(name, "id", input, { ordered: true, ...how })
        .catch(({ outcome, code }) => `${outcome} ${code}`);
    const next = async (inputs) => {
        while (requests.length === 0) await sleep(2);
        const { body, resolve } = requests.shift();
        const { next: texts = [], ...first } = JSON.parse(body);
        const bodies = [JSON.stringify(first), ...texts];
        assert.deepEqual(bodies.map((text) => JSON.parse(text).input), inputs);
        const line = (answer) => typeof answer === "number" ? `{"outcome":"executed","result":${answer}}` : answer;
        return { bodies, answer: (...lines) => resolve(new Response(lines.map(line).join("\n"))) };
    };
    return { call, next };
}
const fault = (code, outcome, retry = false) => JSON.stringify({ error: { code, outcome, retry } });
const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);

test("up to 32 waiting commands share a request, and those without an answer go again, unchanged", async () => {
    const { call, next } = withKinds();
    const calls = range(0, 36).map((input) => call(input));
    const first = await next(range(0, 32));
    // A gateway of 1.6 answers only the first.
    first.answer(0);
    const second = await next(range(1, 33));
    assert.deepEqual(second.bodies.slice(0, 31), first.bodies.slice(1));
    second.answer(1, fault("tooManyRequests", "notExecuted", true));
    (await next(range(2, 34))).answer(2, fault("trapped", "unknown"));
    // After an unknown outcome, a command that has never left asks for the time first.
    for (const inputs of [range(4, 34), range(34, 36)]) (await next(inputs)).answer(...inputs);
    assert.deepEqual(await Promise.all(calls), [0, 1, 2, "unknown trapped", ...range(4, 36)]);
});

test("a carried command is in doubt if its request is lost, or it is aborted meanwhile", async () => {
    const { call, next } = withKinds();
    const [early, late] = [new AbortController(), new AbortController()];
    const calls = [call(0), call(1, "a", { signal: early.signal }), call(2, "a", { signal: late.signal }), call(3)];
    const first = await next([0, 1, 2, 3]);
    early.abort();
    await calls[1];
    first.answer("<html>");
    await sleep(2);
    late.abort();
    (await next([0, 3])).answer(0, fault("forbidden", "notExecuted"));
    const doubt = "unknown waitingForCommand";
    assert.deepEqual(await Promise.all(calls), [0, doubt, doubt, "unknown forbidden"]);
});

test("a shared request keeps to the gateway's size, and one that is too large all the same fails no command", async () => {
    const { call, next } = withKinds(1000);
    const calls = [0, 1, "x".repeat(900)].map((input) => call(input));
    (await next([0, 1])).answer(fault("tooLarge", "notExecuted"));
    for (const input of [0, 1, "x".repeat(900)]) (await next([input])).answer(7);
    assert.deepEqual(await Promise.all(calls), [7, 7, 7]);
});

test("commands for another kind with the same id do not wait, unless their kind is unknown", async () => {
    const { call, next } = withKinds();
    const calls = [call(0), call(1, "b"), call(2), call(3, "new"), call(4, "b")];
    const stuck = await next([0, 2]);
    (await next([1])).answer(1);
    assert.equal(await calls[1], 1);
    stuck.answer(0, 2);
    for (const input of [3, 4]) (await next([input])).answer(input);
    assert.deepEqual(await Promise.all(calls), range(0, 5));
});

test("a long drag keeps its updates while the list holds back its results", () => {
    const machine = new PendingCommands();
    machine.received("0");
    for (const step of range(1, 600)) {
        machine.add(`${step}`, () => step);
        machine.attempted(`${step}`, true);
        machine.received(`${step - 1}`);
        machine.shown([`${step - 1}`], false);
        assert.equal(machine.value, step);
    }
});

test("a call that a list's handler makes comes after the one that has drawn the list", async () => {
    const site = await withCards();
    const stop = site.hub.list("more", {}, {
        value: (text) => text === "drawn" && site.hub.call("add", "a", 2, { ordered: true, waitsForLists: false }),
    });
    await site.until(() => site.streams.length === 2);
    site.write("snapshot", { index: 1, value: "" });
    await sleep(20);
    site.hub.call("add", "a", 1, { optimistic: { more: () => "drawn" }, waitsForLists: false });
    await site.until(() => site.calls.length > 0);
    stop();
    site.stop();
    site.calls[0].answer("seven");
    await site.until(() => site.calls.length === 2);
    site.calls[1].answer("seven");
    assert.deepEqual(site.calls.map(({ input }) => input), [1, 2]);
});

test("a request says that its numbers are rounded if one is large enough for that", async () => {
    const urls = [];
    const fetch = async (url) => urls.push(url) && new Response('{"outcome":"executed","result":1}');
    for (const input of [2 ** 49, { id: 2 ** 53 }, [-1e21]]) await connect("", { fetch }).read("look", "a", input);
    assert.deepEqual(urls, ["/v1/call", "/v1/call?numbers=rounded", "/v1/call?numbers=rounded"]);
});

for (const verdict of ["changed", "unchanged", "silent", "refused", "not offered"]) {
    test(`one feed more or less reopens at most one stream, and none if that is changed: ${verdict}`, async () => {
        const [streams, changes, seen] = [[], [], []];
        const fetch = async (url, { body }) => {
            const request = JSON.parse(body);
            if (url.endsWith("change")) {
                changes.push(request);
                if (verdict.endsWith("changed")) streams[request.handle].write(verdict, {});
                return new Response(verdict === "refused" ? "" : '{"outcome":"executed","result":{}}');
            }
            return new Response(new ReadableStream({
                start(sink) {
                    const write = (name, data) => sink.enqueue(Buffer.from(`event: ${name}\ndata: ${JSON.stringify(data)}\n\n`));
                    if (verdict !== "not offered") write("opened", { handle: `${streams.length}` });
                    request.follow.forEach((_, index) => write("snapshot", { index, cursor: "c", value: "" }));
                    streams.push({ write, follow: request.follow });
                },
            }));
        };
        const until = async (holds) => { while (!holds()) await sleep(2); };
        const hub = connect("/hub", { fetch });
        const follow = (id) => hub.follow("text", id, { snapshot: (value) => seen.push(`${id}${value}`) });
        const stops = Array.from({ length: 200 }, (_, id) => follow(id));
        await until(() => seen.length === 200);
        stops[199]();
        stops.push(follow("new"));
        if (verdict === "changed") {
            await until(() => changes.length > 0);
            assert.deepEqual(changes, [{ handle: "3", number: 1, follow: [{ name: "text", id: "new" }], drop: [7] }]);
            for (const index of [7, 8]) streams[3].write("snapshot", { index, cursor: "c", value: "!" });
            await until(() => seen.length > 200);
            assert.deepEqual([streams.length, seen.slice(200)], [4, ["new!"]]);
        } else {
            await until(() => seen.includes("new"));
            assert.deepEqual(streams.slice(4).map((one) => one.follow.map(({ after }) => after ?? "-").join("")), ["ccccccc-"]);
        }
        for (const stop of stops) stop();
    });
}
