// SPDX-License-Identifier: Apache-2.0
// The judge of dev/nodes/cuts.sh: reads what the nodes of `cluster-program split-node` said, and prints a row for each hub.
//
//   node dev/nodes/cuts.mjs FOLDER NODES
//       waits until every counter runs once and answers
//   node dev/nodes/cuts.mjs FOLDER NODES FAULT BEGAN HEALED [NODE...]
//       times in ms; the nodes of the smaller side
//
// FAULT is split, stop, late, or partial where no side is cut off for good.

import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const [folder, count, fault, ...numbers] = process.argv.slice(2);
const [began, healed = Date.now(), ...cutOff] = numbers.map(Number);
const names = (prefix, length) => Array.from({ length }, (_, index) => `${prefix}${index + 1}`);
const nodes = names("n", Number(count));
const counters = names("t-", 10);
const hubs = ["divergence", "majority", "static", "dynamic", "majority-gossip", "majority-replicas", "divergence-replicas"];
const smaller = cutOff.map((index) => `n${index}`);
const larger = nodes.filter((node) => !smaller.includes(node));

function read(wanted) {
    const lines = nodes.flatMap((node) => readFileSync(`${folder}/${node}.out`, "utf8").split("\n").slice(0, -1).map((line) => {
        const [time, hub, child, instance, fact, value] = line.split(" ");
        return { time: Number(time), node, hub, child, instance, fact, value };
    }));
    return lines.filter((line) => line.hub === wanted).sort((one, other) => one.time - other.time);
}

/** The last word on each fact at a time. */
function stateAt(lines, time) {
    const said = lines.filter((line) => line.time <= time);
    return [...new Map(said.map((line) => [`${line.node} ${line.child} ${line.instance} ${line.fact}`, line])).values()];
}

const where = (lines, child, fact, ...values) =>
    lines.filter((line) => line.child === child && line.fact === fact && values.includes(line.value)).map((line) => line.node);

/** What is wrong on a side that is to run every counter once. */
function whileRunning(hub, state, side, answers = ["whole"]) {
    const own = state.filter((line) => side.includes(line.node));
    return counters.flatMap((child) => {
        const working = where(own, child, "works", "yes");
        if (working.length !== 1) return `${child} works on [${working}]`;
        if (where(own, child, "host", working[0]).length < side.length) return `not all find ${child}`;
        if (where(own, child, "answer", ...answers).length < side.length) {
            return `${child} answers ${own.filter((line) => line.child === child && line.fact === "answer").map((line) => line.value)}`;
        }
        if (!hub.endsWith("replicas")) return [];
        const [active, passive] = ["active", "passive"].map((role) => where(own, child, "role", role));
        const isRight = `${active}` === working[0] && passive.length === Math.min(1, side.length - 1) && passive[0] !== active[0];
        return isRight ? [] : `${child} works on ${working}, is active on [${active}] and passive on [${passive}]`;
    });
}

/** What is wrong on a side without quorum. */
function whileSealed(state, side) {
    const own = state.filter((line) => side.includes(line.node));
    return counters.flatMap((child) => {
        if (where(own, child, "works", "yes").length > 0) return `${child} works without quorum`;
        return where(own, child, "answer", "partitioned").length < side.length ? `${child} does not answer partitioned` : [];
    });
}

const goesOn = (hub, side) => fault !== "late" && (hub.startsWith("divergence") || 2 * side.length > nodes.length);

function beforeHealing(hub, lines) {
    const state = stateAt(lines, healed);
    const sides = { split: [smaller, larger], stop: [larger] }[fault] ?? [];
    // A side has every state if it cannot lack both copies.
    const answers = (side) => hub.endsWith("replicas") && side.length === nodes.length - 1 ? ["whole"] : ["whole", "behind"];
    return sides.flatMap((side) => goesOn(hub, side) ? whileRunning(hub, state, side, answers(side)) : whileSealed(state, side));
}

function judge(hub) {
    const lines = read(hub);
    const since = lines.filter((line) => line.time >= began);
    const faults = beforeHealing(hub, lines).map((text) => `before healing: ${text}`);
    faults.push(...whileRunning(hub, stateAt(lines, Infinity), nodes).map((text) => `in the end: ${text}`));

    const isHit = (line) => line.fact === "works" && line.value === "yes" && smaller.includes(line.node);
    if (smaller.length > 0 && !stateAt(lines, began).some(isHit)) faults.push("the smaller side ran nothing: this shows nothing");

    const quiet = [smaller, larger].filter((side) => !goesOn(hub, side)).flat();
    const starts = since.filter((line) => line.fact === "activated");
    const forbidden = starts.filter((line) => line.time < healed && quiet.includes(line.node)).length;
    if (forbidden > 0) faults.push("started without quorum");
    if (fault === "late" && starts.length !== counters.length) faults.push(`${starts.length} starts`);

    const overlaps = since.filter((line) => line.fact === "works" && line.value === "yes"
        && where(stateAt(lines, line.time), line.child, "works", "yes").length > 1);
    const twice = new Set(overlaps.map((line) => line.child)).size;
    // When the sides meet, the instance that goes on may begin a moment before the other one has ended.
    const isEarly = overlaps.some((line) => line.time < healed);
    if (fault === "split" && !goesOn(hub, smaller) && isEarly) faults.push("taken over before it was sealed");
    const merged = new Set(since.filter((line) => line.fact === "merged").map((line) => line.child)).size;
    if (fault === "split" && goesOn(hub, smaller) && merged < counters.length) faults.push("two lived and were not merged");

    const times = [healed, ...new Set(since.map((line) => line.time).filter((time) => time > healed))];
    const took = times.find((time) => whileRunning(hub, stateAt(lines, time), nodes).length === 0) - healed;
    if (took > 5_000) faults.push("LATE: more than 5 s");
    const agreed = Number.isNaN(took) ? "never whole" : `whole after ${took} ms`;
    console.log(`    ${hub.padEnd(20)} ${agreed.padEnd(21)} started without quorum ${forbidden}, worked twice ${twice}, merged ${merged}`);
    for (const text of faults.slice(0, 3)) console.log(`        ${text}`);
    if (faults.length > 3) console.log(`        and ${faults.length - 3} more`);
    return faults.length === 0;
}

const open = () => hubs.flatMap((hub) => whileRunning(hub, stateAt(read(hub), Infinity), nodes).map((text) => `${hub}: ${text}`));
for (let calm = 0; calm < 3 && Date.now() < healed + 30_000; calm = open().length === 0 ? calm + 1 : 0) await sleep(1_000);
if (fault) process.exit(hubs.map(judge).every(Boolean) ? 0 : 1);
for (const text of open().slice(0, 3)) {
    console.log(`    before any fault: ${text}`);
    process.exitCode = 1;
}
