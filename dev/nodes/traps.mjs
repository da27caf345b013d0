// SPDX-License-Identifier: Apache-2.0
//
// Lets processes trap, block, drown and deadlock on real nodes, which are restarted when they die.
//
//   swift build --product trap-program
//   node dev/nodes/traps.mjs .build/debug/trap-program [STORY ...]
//
// With `taskset -c 0` in front, everything runs on one core. The logs of a story that fails are kept; with KEEP=1, all.

import { spawn } from "node:child_process";
import { strict as assert } from "node:assert";
import fs from "node:fs";
import net from "node:net";
import os from "node:os";
import path from "node:path";
import readline from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

const [program, ...wanted] = process.argv.slice(2);
const accounts = Number(process.env.ACCOUNTS ?? 1000);

async function until(what, isSo, seconds = 90) {
  for (const end = Date.now() + seconds * 1000; !(await isSo()); await sleep(100)) assert(Date.now() < end, `no ${what}`);
}

function freePort() {
  return new Promise((resolve) => {
    const server = net.createServer().listen(0, "127.0.0.1", () => {
      const { port } = server.address();
      server.close(() => resolve(port));
    });
  });
}

class Node {
  ends = [];
  comesBack = true;

  constructor(settings, log) {
    Object.assign(this, { settings, logFile: log });
  }

  start() {
    const log = fs.openSync(this.logFile, "a");
    const env = { SWIFT_BACKTRACE: "enable=no", ...process.env, ...this.settings };
    this.child = spawn(program, { env, stdio: ["pipe", "pipe", log] });
    fs.closeSync(log);
    this.child.stdin.on("error", () => {});
    this.lines = readline.createInterface(this.child.stdout)[Symbol.asyncIterator]();
    this.ended = new Promise((resolve) => this.child.on("exit", (code, signal) => resolve(signal ?? code)));
    this.ended.then(async (end) => {
      this.ends.push(end);
      await sleep(1000);
      if (this.comesBack) this.start();
    });
    return (this.ready = this.lines.next());
  }

  async ask(command) {
    await this.ready;
    this.child.stdin.write(`${command}\n`);
    return (await this.lines.next()).value?.slice(2);
  }

  stop(signal) {
    this.comesBack = false;
    this.child.kill(signal);
    return this.ended;
  }

  get log() {
    return fs.readFileSync(this.logFile, "utf8");
  }
}

/** Hosts named by letters, and a client `z` that hosts nothing. */
class Cluster {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), "traps-"));
  nodes = {};

  async start(settings = {}, names = "abc") {
    this.settings = { BUGS: this.folder, TRAP_WAIT: 6, ...settings };
    this.client = await this.add("z", { WEIGHT: 0 });
    for (const name of names) await this.add(name);
    await this.whole(names);
  }

  async add(name, own = {}) {
    const PORT = await freePort();
    const SEEDS = Object.values(this.nodes).map((node) => `127.0.0.1:${node.settings.PORT}`).join();
    const settings = { ...this.settings, ...own, NAME: name, PORT, SEEDS };
    if (settings.STORE) settings.STORE = path.join(this.folder, `store-${name}`);
    this.nodes[name] = new Node(settings, path.join(this.folder, `${name}.log`));
    await this.nodes[name].start();
    return this.nodes[name];
  }

  ask = (command) => this.client.ask(command);
  expect = async (command, answer = "done") => assert.equal(await this.ask(command), `${answer}`, command);
  whole = (names = "abc") => until(`members ${names}`, async () => (await this.ask("members")) === `${names}z`);
  plant = (place) => fs.writeFileSync(path.join(this.folder, place), "");
  fix = (place) => fs.rmSync(path.join(this.folder, place));
  deaths = () => Object.values(this.nodes).map((node) => node.ends.length);
  logs = () => Object.values(this.nodes).map((node) => node.log).join("");
  stop = () => Promise.all(Object.values(this.nodes).map((node) => node.stop("SIGKILL")));

  /** Keeps provoking the bug until something is quarantined, and for one more back-off. */
  async provoke(quarantined, step) {
    await until(`quarantine of ${quarantined}`, async () => {
      await step();
      return (await this.ask("quarantines")).includes(quarantined);
    });
    for (const end = Date.now() + 8000; Date.now() < end; await sleep(200)) await step();
    await this.whole();
  }
}

const total = (numbers) => numbers.reduce((sum, number) => sum + number, 0);

/** One process traps among many healthy ones, under load. */
const oneTraps = (place, method, settings) => async (cluster) => {
  await cluster.start(settings);
  await cluster.expect(`start ${accounts} 1`);
  await cluster.expect(`load ${accounts}`);
  cluster.plant(place);
  if (["init", "alter", "prepare"].includes(place)) await cluster.ask("restart f-0");
  await cluster.provoke("f-0", () => cluster.ask("work f-0"));
  const [added, failed, ...error] = (await cluster.ask("rest")).split(" ");
  assert.equal(failed, "0", error.join(" "));
  await cluster.expect(`sum ${accounts}`, accounts + Number(added));
  assert(total(cluster.deaths()) <= 3, `deaths: ${cluster.deaths()}`);
  assert.match(await cluster.ask("work f-0"), /^quarantined: /);
  assert(cluster.logs().includes(`kind=Faulty method=${method} `), "the log names the culprit");
  cluster.fix(place);
  await cluster.expect("restart f-0");
  await cluster.expect("faulty-sum 1", settings.COPIES || settings.STORE ? 1 : 0);
  return `${total(cluster.deaths())} deaths, ${added} calls`;
};

/** Every process of a kind traps. */
const allTrap = (place) => async (cluster) => {
  await cluster.start({ STORE: true, TRAP_WAIT: 600 });
  await cluster.expect(`start ${accounts} 100`);
  cluster.plant(place);
  if (place === "init") cluster.nodes.a.child.kill("SIGKILL");
  let next = 0;
  await cluster.provoke("Faulty", () => cluster.ask(`work f-${next++ % 100}`));
  assert(Math.max(...cluster.deaths()) <= 2, `deaths: ${cluster.deaths()}`);
  await cluster.expect(`sum ${accounts}`, accounts);
  cluster.fix(place);
  await cluster.add("d", { RELEASE: "fixed" });
  await until("sum on the new release", async () => (await cluster.ask("faulty-sum 100")) === "100");
  return `deaths ${cluster.deaths().slice(1, 4)}`;
};

/** Both threads of `a` are blocked. */
async function block(cluster, settings, seconds) {
  await cluster.start(settings, "ab");
  await cluster.expect("start 100 0");
  for (let number = 0; number < os.cpus().length; number++) await cluster.expect(`move a-${number} a`);
  for (let number = 0; number < os.cpus().length; number++) await cluster.expect(`block a-${number} ${seconds}`);
}

const crashes = (place, signal) => async (cluster) => {
  await cluster.start({ COPIES: 2 });
  await cluster.expect("start 100 1");
  cluster.plant(place);
  assert.match(await cluster.ask("work f-0"), /^trapped: /);
  await cluster.provoke("f-0", () => cluster.ask("work f-0"));
  assert.deepEqual(Object.values(cluster.nodes).flatMap((node) => node.ends), [signal, signal]);
  await cluster.expect("sum 100", 100);
};

/** A quarantined process keeps its state while every node is replaced, and runs on the first of another release. */
const deploy = (place) => async (cluster) => {
  await cluster.start({ COPIES: 2 });
  await cluster.expect("start 100 1");
  cluster.plant(place);
  if (place === "init") await cluster.ask("restart f-0");
  await cluster.provoke("f-0", () => {});
  const before = total(cluster.deaths());
  for (const node of [..."abc"].map((name) => cluster.nodes[name])) {
    node.child.kill("SIGTERM");
    assert.equal(await node.ended, 0);
    await sleep(3000);
    await cluster.whole();
  }
  await cluster.add("d", { RELEASE: "fixed", BUGS: path.join(cluster.folder, "none") });
  await until("sum on the new release", async () => (await cluster.ask("faulty-sum 1")) === "1");
  assert.equal(total(cluster.deaths()), before + 3);
};

/** The parked thread has work that the leaving node must not wait for. */
const sharesThread = (provoke) => async (cluster) => {
  await cluster.start({ TRAP_WAIT: 3600 }, "ab");
  await cluster.expect("start 100 1");
  await cluster.expect("move f-0 a");
  await provoke(cluster);
  const begun = Date.now();
  assert.match(await cluster.nodes.a.ended, /^SIG/);
  assert.match(cluster.nodes.a.log, /process=bank\/f-0[^]*drained/);
  assert.doesNotMatch(cluster.logs(), /child=n |could not be moved/);
  await cluster.expect("sum 100", 100);
  return `ended after ${Date.now() - begun} ms`;
};

const stories = {
  method: oneTraps("method", "work()", {}),
  run: oneTraps("run", "run()", {}),
  init: oneTraps("init", "init", { STORE: true }),
  "run-replicated": oneTraps("run", "run()", { COPIES: 2 }),
  "init-replicated": oneTraps("init", "init", { COPIES: 2 }),
  alter: oneTraps("alter", "alterHandoverState(_:)", { COPIES: 2 }),
  prepare: oneTraps("prepare", "prepareHandoverState()", { COPIES: 2 }),
  task: oneTraps("task", "work()", { COPIES: 2, STORE: true }),
  "kind-method": allTrap("method"),
  "kind-run": allTrap("run"),
  "kind-init": allTrap("init"),
  abort: crashes("abort", "SIGABRT"),
  "double-free": crashes("double-free", "SIGABRT"),
  overflow: crashes("overflow", "SIGSEGV"),

  "caller-in-run": sharesThread(async (cluster) => {
    await cluster.expect("nag n");
    await cluster.expect("move n a");
    cluster.plant("method");
  }),
  "caller-in-body": sharesThread(async (cluster) => {
    cluster.plant("method");
    cluster.nodes.a.ask("work-inline f-0");
  }),
  terminate: sharesThread(async (cluster) => {
    cluster.plant("terminate");
    await cluster.ask("move f-0 b");
  }),

  async "full-restart"(cluster) {
    await cluster.start({ STORE: true });
    await cluster.expect("start 100 1");
    cluster.plant("run");
    await cluster.provoke("f-0", () => {});
    const before = total(cluster.deaths());
    for (const node of Object.values(cluster.nodes)) node.child.kill("SIGKILL");
    await sleep(2000);
    await cluster.provoke("f-0", () => {});
    assert.equal(total(cluster.deaths()), before + 4);
    await cluster.expect("sum 100", 100);
  },

  async "paused-member"(cluster) {
    await cluster.start({ COPIES: 2 });
    await cluster.expect("start 100 1");
    await cluster.expect("move f-0 a");
    cluster.nodes.c.child.kill("SIGSTOP");
    cluster.plant("run");
    await cluster.nodes.a.ended;
    cluster.nodes.c.child.kill("SIGCONT");
    await cluster.provoke("f-0", () => {});
    assert(total(cluster.deaths()) <= 3, `deaths: ${cluster.deaths()}`);
    await cluster.expect("sum 100", 100);
  },

  "deploy-run": deploy("run"),
  "deploy-init": deploy("init"),

  /** Without replicas, the state waits out the back-off after a trap in a move. */
  async "alter-moving"(cluster) {
    await cluster.start();
    await cluster.expect("start 100 1");
    await cluster.expect("move f-0 a");
    cluster.plant("alter");
    assert.equal(await cluster.nodes.a.stop("SIGTERM"), 0);
    cluster.fix("alter");
    await until("the state", async () => (await cluster.ask("faulty-sum 1")) === "1");
    await cluster.expect("sum 100", 100);
    assert.equal(total(cluster.deaths()), 2);
  },

  async blocked(cluster) {
    await block(cluster, {}, 10);
    await cluster.whole("b");
    assert.match(cluster.nodes.a.log, /blocking=bank\/a-0/);
    await cluster.whole("ab");
    await cluster.expect("sum 100", 100);
  },

  async "blocked-sigterm"(cluster) {
    await block(cluster, {}, 3600);
    const begun = Date.now();
    const end = await cluster.nodes.a.stop("SIGTERM");
    const seconds = (Date.now() - begun) / 1000;
    assert(seconds < 30, `${seconds} s`);
    await cluster.expect("sum 100", 100 - os.cpus().length);
    return `status ${end} after ${seconds} s`;
  },

  async "blocked-ends"(cluster) {
    await block(cluster, { ENDS: 5, COPIES: 2 }, 3600);
    const begun = Date.now();
    assert.equal(await cluster.nodes.a.ended, 70);
    await cluster.expect("sum 100", 100);
    return `after ${(Date.now() - begun) / 1000} s`;
  },

  async "blocked-grows"(cluster) {
    await block(cluster, { GROWS: 1 }, 3600);
    await cluster.expect("move a-99 a");
    await cluster.expect("move a-99 b");
    await sleep(7000);
    await cluster.expect("members", "abz");
  },

  async flood(cluster) {
    await cluster.start({}, "a");
    await cluster.expect("start 10 0");
    await cluster.add("y", { WEIGHT: 0 });
    const answers = await Promise.all([cluster.ask("flood 1600"), cluster.nodes.y.ask("flood 1600")]);
    for (const answer of answers) assert.match(answer, /^0 overloaded: bank\/a-0.*flooded/);
  },

  async rings(cluster) {
    await cluster.start();
    await cluster.expect("start 10 0");
    const times = [];
    for (const size of [2, 3, 10]) {
      const answer = await cluster.ask(`ring ${size}`);
      assert.match(answer, /^\d+ 1 deadlock: /);
      assert.equal(answer.split(" -> ").length, size + 1, answer);
      times.push(`${size}: ${answer.split(" ")[0]} ms`);
    }
    return times.join(", ");
  },

  async payments(cluster) {
    await cluster.start();
    await cluster.expect("start 1000 0");
    const [few, many] = [await cluster.ask("payments 10"), await cluster.ask("payments 1000")].map((text) => text.split(" "));
    assert(few[2] === "0" && many[2] === "0", "only deadlocks fail");
    return `among 10: ${few[0]} paid, ${few[1]} deadlocks; among 1000: ${many[0]} paid, ${many[1]} deadlocks`;
  },
};

for (const name of wanted.length ? wanted : Object.keys(stories)) {
  const cluster = new Cluster();
  try {
    console.log(`ok     ${name} ${(await stories[name](cluster)) ?? ""}`);
    await cluster.stop();
    if (!process.env.KEEP) fs.rmSync(cluster.folder, { recursive: true });
  } catch (error) {
    console.log(`FAILED ${name}: ${error.message}\n       deaths ${cluster.deaths()}, logs in ${cluster.folder}`);
    await cluster.stop();
    process.exitCode = 1;
  }
}
