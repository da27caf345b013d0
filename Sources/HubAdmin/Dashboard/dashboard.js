// SPDX-License-Identifier: Apache-2.0
// The page asks one node for the state of the cluster, again and again. It keeps nothing that a reload would lose, and its
// address says what it shows.

import { $, bytes, choices, clock, digits, distance, exact, facts, make, part, percent, plural, seconds, show, showState, write } from "./elements.js";
import { methodCaller } from "./caller.js";
import { maskEditor, stateEditor } from "./editor.js";
import { entityView } from "./entities.js";
import { addPoints, forgetPoints, markDeploys, since } from "./graphs.js";
import { mask, offerSecrets, secrets, secretsOf } from "./secrets.js";
import { Timeline } from "./timeline.js";

const pageSize = 100;
const historyPageSize = 10;
const refreshTime = 2000;
/** A process is hot if it is this many times as busy as the next, and has at least so many calls or milliseconds a second. */
const hot = { factor: 5, least: 50 };

/** `skew` is how far the node's clock is ahead of the browser's. */
const state = { nodes: [], open: null, timeline: null, kind: null, text: "", skew: 0, isRefused: false, members: "", access: null };
const now = () => Date.now() + state.skew;

// MARK: The API

const token = {
    get value() { return sessionStorage.getItem("token") ?? ""; },
    set value(text) { sessionStorage.setItem("token", text); },
};

class Refusal extends Error {
    constructor({ message, outcome }, status) {
        super(message);
        this.outcome = outcome;
        this.status = status;
    }
}

async function request(method, path, { body, text = body && JSON.stringify(body), signal } = {}) {
    const headers = { Authorization: `Bearer ${token.value}` };
    if (text) headers["Content-Type"] = "application/json";
    const response = await fetch(path, { method, headers, signal, cache: "no-store", body: text });
    if (response.ok) return response;
    if (response.status === 401 && !$("login").open) $("login").showModal();
    const answer = await response.json().catch(() => ({}));
    throw new Refusal(answer.error ?? { message: `the node answered ${response.status}` }, response.status);
}

/** `query` is an object, or a list of pairs. */
async function ask(path, query, reviver) {
    const given = (Array.isArray(query) ? query : Object.entries(query ?? {})).filter(([, value]) => value !== "" && value != null);
    const text = query ? `?${new URLSearchParams(given)}` : "";
    const response = await request("GET", path + text, { signal: AbortSignal.timeout(15_000) });
    return JSON.parse(await response.text(), reviver);
}

/** A process is known by its hub and its id; neither has a line feed. */
const keyOf = ({ hub, id }) => `${hub}\n${id}`;
const idOf = (key) => key.split("\n")[1];
/** The name of the job or backfill whose entity this is, if any. */
const jobOf = (key) => idOf(key).match(/^Hub(?:Job|Backfill):(.+)/s)?.[1];

function processPath(key, rest = "") {
    const [hub, id] = key.split("\n");
    // Not in the path, from which a browser removes the ids "." and "..".
    return `v1/processes/-${rest}?${new URLSearchParams({ id, hub })}`;
}

const historyPath = (key) => `${processPath(key, "/changes")}&limit=${historyPageSize}`;
const nodePath = (name) => `v1/nodes/${encodeURIComponent(name)}`;

// MARK: Addresses

const filters = ["search", "kind", "node", "state", "tag"];
/** The element of each view that the navigation has. */
const views = { overview: "overview", processes: "find", entities: "data", timers: "due", jobs: "scheduled" };
const address = () => Object.fromEntries(new URLSearchParams(location.search));

function linkTo(fields) {
    const query = new URLSearchParams(Object.entries(fields).filter(([, value]) => value));
    return location.pathname + (String(query) ? `?${query}` : "");
}

const loadEntities = entityView({ ask, address, linkTo, linkProcess, go });
const editAt = stateEditor({ request, refresh });
const callAt = methodCaller({ request, refresh });

/** Makes an element the link to the page of a process, or to the entities of a failing list. */
function linkProcess(element, { hub, id, sort }) {
    element.textContent = id;
    element.href = linkTo(sort === "list" ? { view: "entities", kind: id, in: hub } : { process: id, hub });
    if (sort === "gateway") element.removeAttribute("href");
}

function go(link, replaces = false) {
    window.history[replaces ? "replaceState" : "pushState"](null, "", link);
    showAddress();
}

function showAddress() {
    const fields = address();
    const view = fields.process ? null : Object.hasOwn(views, fields.view) ? fields.view : "overview";
    for (const [name, id] of Object.entries(views)) {
        $(id).hidden = name !== view;
        $(`to-${name}`).ariaCurrent = name === view ? "page" : null;
    }
    for (const name of filters) {
        const [input, value] = [$("filter")[name], fields[name] ?? ""];
        if (input.options && ![...input.options].some((option) => option.value === value)) input.add(new Option(value, value));
        if (input.value !== value) input.value = value;
    }
    const key = fields.process ? keyOf({ hub: fields.hub ?? "", id: fields.process }) : null;
    if (key !== state.open) openProcess(key);
    if (view === "processes") loadProcesses().catch((error) => { $("found").textContent = error.message; });
    else if (view === "entities") loadEntities();
    else if (view === "timers") refreshTimers();
    else if (view === "overview") refreshGraphs();
}

// MARK: The overview

async function loadOverview() {
    const overview = await ask("v1/overview").catch((error) => {
        state.isRefused = error.status === 401 || error.status === 403;  // It goes on once there is another token.
        if (error.status === 403 && !$("login").open) $("login").showModal();
        setLink(false);
        throw error;
    });
    state.access = overview.access;
    state.skew = Date.parse(overview.time) - Date.now();
    state.nodes = overview.nodes.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
    markDeploys(overview.deploys ?? []);
    // The members decide which samples there are, and where a process can move.
    const members = state.nodes.map((node) => `${node.name} ${node.isAnswering}`).join();
    if (members !== state.members) {
        forgetPoints();
        refreshProcess();
    }
    state.members = members;
    document.body.classList.toggle("reading", overview.access === "read");
    setLink(true);
    const total = state.nodes.reduce((sum, node) => sum + node.processes, 0);
    $("summary").textContent =
        `${overview.cluster}: ${plural(state.nodes.length, "node")}, ${plural(total, "process", "processes")} running`;
    showVerdict(overview);
    showNodes(overview);
    showKinds(state.nodes);
    $("crash-costs").replaceChildren(...(overview.crashCosts ?? []).map((text) => make("li", text)));
    showFailing(overview);
    showLoads("busiest", overview.busiest.filter((load) => load.busy >= 0.005 || load.callsPerSecond >= 1), hottest(overview));
    showLoads("queues", overview.queues);
    showActivities(overview.activities ?? []);
    showMethods(overview.methods ?? []);
    showGateway(overview.gateway ?? [], overview.badRequests ?? []);
    showEvents("feed", overview.events);
}

function setLink(isLive) {
    const fault = state.isRefused ? "waiting for a token" : `this node does not answer${state.access ? ": what you see is old" : ""}`;
    $("link").textContent = isLive ? "live" : fault;
    $("link").classList.toggle("live", isLive);
    document.body.classList.toggle("stale", !isLive);
}

function hottest({ busiest }) {
    const [first = 0, second = 0] = busiest.map((load) => load.callsPerSecond + 1000 * load.busy);
    return first >= hot.least && first >= hot.factor * second ? busiest[0] : null;
}

/** What is wrong with a member, if anything. */
function troubleOf({ isAnswering, health }) {
    if (!isAnswering) return "does not answer: it may be stalled";
    if (health.isPartitioned) return "has no quorum and runs no processes";
    if (health.strangers?.length) return `shares its store with another cluster, or the network is split: ${health.strangers.join(", ")}`;
    if (health.storeFault) return `cannot write to its store: ${health.storeFault}`;
    if (health.overloads?.length) return `refuses calls: ${health.overloads.map(({ text }) => text).join("; ")}`;
    return health.storeLag >= 1 ? `has a store that is ${seconds(health.storeLag)} behind` : null;
}

/** What is wrong, in a line each. */
function showVerdict(overview) {
    const { dead, nodes, failing, failingCount, quarantines, queues, stuckSends = [], orphans = [], activities = [], deadLetterCount } = overview;
    const lines = [
        ...dead.map((node) => ({ tone: "bad", text: `Node ${node.name} died ${distance(node.time, now())}: ${node.why}.` })),
        ...nodes.filter(troubleOf).map((node) => ({ tone: "bad", text: `Node ${node.name} ${troubleOf(node)}.` })),
        ...quarantines.filter(({ id }) => id === null).map(({ kind, why }) => ({ tone: "bad", text: `The kind ${kind} is quarantined: ${why}.` })),
        ...orphans.map((text) => ({ tone: "bad", text: `The ${text}.` })),
    ];
    if (failing.length > 0) {
        const [process, more] = [failing[0], failingCount > 1 ? ` and ${plural(failingCount - 1, "other")} fail` : failing[0].hasGivenUp ? " has given up" : " fails"];
        const why = process.held ?? process.failure?.error ?? process.stalled?.slice(0, -1);
        lines.push({ tone: "bad", process, text: `${more}${why ? `: ${why}` : ""}.` });
    }
    const work = overview.failingWork ?? [];
    const told = work.filter(({ sort }, place) => sort !== work[place - 1]?.sort);
    for (const process of told) lines.push({ tone: "bad", process, text: `: ${process.text}.` });
    if (stuckSends.length > 0) {
        const [{ send, seconds: time }, more] = [stuckSends[0], stuckSends.length > 1 ? " Others are stuck too." : ""];
        lines.push({ tone: "bad", aside: "See stuck sends", text: `A send of ${send.method} to ${send.to} has been stuck for ${seconds(time)}: ${send.lastError}.${more}` });
    }
    for (const { name, lastFailure, lastError } of activities.filter((load) => load.isFailing)) {
        // The line of a process has told of this failure already.
        if (told.some(({ sort, text }) => name === "HubJob" ? sort === "job" : text.startsWith(`its activity ${name} fails`))) continue;
        lines.push({ tone: "bad", text: `The last attempt of the activity ${name} failed ${distance(lastFailure, now())}: ${lastError}.` });
    }
    if (deadLetterCount > 0) {
        lines.push({ tone: "bad", aside: "See dead letters", text: `${plural(deadLetterCount, "dead letter waits", "dead letters wait")} to be retried or discarded.` });
    }
    const process = hottest(overview);
    if (process) {
        const load = `${digits(process.callsPerSecond)} calls a second, busy ${percent(process.busy)} of the time`;
        lines.push({ tone: "busy", process, text: ` on ${process.node} is by far the busiest process: ${load}.` });
    }
    if (queues[0]?.waiting >= 10) {
        lines.push({ tone: "busy", process: queues[0], text: ` on ${queues[0].node} has ${plural(queues[0].waiting, "call")} waiting.` });
    }
    if (lines.length === 0) {
        lines.push({ tone: "good", text: "All nodes answer, and no process, timer, job, send, activity or list is failing." });
    }
    for (const { text } of overview.progress ?? []) lines.push({ tone: "busy", text: `${text[0].toUpperCase()}${text.slice(1)}.` });
    show($("verdict"), lines.map((line, place) => ({ ...line, place })), (line) => String(line.place), "verdict-row", (row, line) => {
        row.className = line.tone;
        write(row, { text: line.text, aside: line.aside });
        part(row, "id").hidden = !line.process;
        part(row, "aside").hidden = !line.aside;
        linkProcess(part(row, "id"), line.process ?? { id: "" });
    });
}

const services = { inService: "in service", draining: "drained", cordoned: "cordoned", damped: "flapping: takes nothing new" };
const offered = {
    inService: ["cordon", "drain"], cordoned: ["uncordon", "drain"], damped: ["cordon", "drain"], draining: ["uncordon"], dead: ["dismiss"],
};

function showNodes({ nodes, dead }) {
    // How full a node is for its weight, beside the fullest.
    const load = (node) => node.processes / (node.weight || 1);
    const most = Math.max(1, ...nodes.map(load));
    const all = [...dead.map((node) => ({ ...node, service: "dead" })), ...nodes];
    show($("nodes"), all, (node) => node.name, "node-row", (row, node) => {
        const isDead = node.service === "dead";
        row.classList.toggle("dead", isDead);
        row.cells[1].colSpan = isDead ? 4 : 1;
        write(row, {
            name: node.name, processes: node.processes?.toLocaleString("en"),
            cores: node.health && percent(node.health.cores), memory: node.health && bytes(node.health.memoryBytes),
            marks: [node.isSelf && "this node", node.zone, node.version && `release ${node.version}`].filter(Boolean).join(" · "),
        });
        part(row, "name").href = linkTo({ view: "processes", node: node.name });
        row.querySelector("i").style.width = isDead ? "0" : `${(100 * load(node)) / most}%`;
        const trouble = isDead ? `dead since ${clock(node.time)}: ${node.why}` : troubleOf(node);
        showState(part(row, "service"), trouble ? "failing" : node.service, trouble ?? services[node.service] ?? node.service);
        for (const button of row.querySelectorAll("button")) button.hidden = !offered[node.service]?.includes(button.dataset.do);
    });
    offer("node", nodes.map((node) => node.name));
}

/** Fills a filter, and keeps what the address asks for. */
function offer(name, values) {
    choices($("filter")[name], new Set([...values, address()[name]].filter(Boolean)), "all");
}

function showKinds(nodes) {
    const kinds = [...new Set(nodes.flatMap((node) => Object.keys(node.kinds)))].sort();
    offer("kind", kinds);
    $("kinds-head").replaceChildren(
        make("th", "Kind", { scope: "col" }), ...nodes.map((node) => make("th", node.name, { scope: "col" })));
    show($("kinds"), kinds, (kind) => kind, () => document.createElement("tr"), (row, kind) => {
        row.replaceChildren(make("th", kind, { scope: "row" }),
            ...nodes.map((node) => make("td", (node.kinds[kind] ?? 0).toLocaleString("en"))));
    });
}

const stateOf = ({ state, hasGivenUp, isQuarantined }) => isQuarantined ? "quarantined" : hasGivenUp ? "gave up" : state;

/** Its last failure and what comes next. */
function failureOf({ failure, failures, hasGivenUp, held, isQuarantined, stalled, state }) {
    const hold = hasGivenUp ? "It has given up, and runs again after a restart." : held && `${isQuarantined ? "Quarantined" : "Held back"}: ${held}.`;
    if (!failure) return { error: hold ?? stalled ?? (failures > 0 ? `${plural(failures, "failure")} in a row.` : ""), text: "" };
    const next = failure.retry ? `Next try ${distance(failure.retry, Math.min(now(), Date.parse(failure.retry) - 1))}.`
        : state === "running" ? "It runs again." : "";
    const count = failure.count === 1 ? "Once," : `${plural(failure.count, "time")} in a row, last`;
    return { error: failure.error, text: `${count} ${distance(failure.time, now())} on ${failure.node}. ${hold ?? `${stalled ?? ""} ${next}`.trim()}` };
}

function showFailing({ failing, failingCount, failingWork = [], moreFailingWork = 0 }) {
    show($("failing"), failing, keyOf, "failing-row", (row, process) => {
        linkProcess(part(row, "id"), process);
        write(row, { kind: process.kind, ...failureOf(process) });
    });
    show($("failing-work"), failingWork, (work) => `${keyOf(work)}\n${work.sort}`, "work-row", (row, work) => {
        linkProcess(part(row, "id"), work);
        write(row, { sort: work.sort, text: work.text });
    });
    const count = failingCount + failingWork.length + moreFailingWork;
    $("failing-none").hidden = count > 0;
    $("failing-title").textContent = count > 0 ? `Failing (${count.toLocaleString("en")})` : "Failing";
}

function showLoads(name, loads, marked) {
    show($(name), loads, (load) => `${keyOf(load)}\n${load.node}`, "load-row", (row, load) => {
        linkProcess(part(row, "id"), load);
        row.classList.toggle("hot", load === marked);
        write(row, {
            kind: load.id.startsWith(`${load.kind}:`) ? "" : load.kind, node: load.node, calls: digits(load.callsPerSecond), busy: percent(load.busy),
            waiting: load.waiting.toLocaleString("en"),
        });
    });
    $(name).closest("table").hidden = loads.length === 0;
    $(`${name}-none`).hidden = loads.length > 0;
}

function showMethods(loads) {
    show($("methods"), loads, ({ kind, method }) => `${kind}\n${method}`, "method-row", (row, load) => {
        const count = (name) => load[name].toLocaleString("en");
        const time = (name) => load[name] == null ? "–" : seconds(load[name]);
        write(row, {
            name: `${load.kind}${load.method.startsWith("(") ? " " : "."}${load.method}`,
            calls: count("calls"), errors: count("errors"), refusals: count("refusals"), mean: time("mean"), p99: time("p99"),
        });
        part(row, "errors").className = load.errors > 0 ? "state bad" : "";
    });
    $("methods").closest("div").hidden = loads.length === 0;
    $("methods-none").hidden = loads.length > 0;
}

function showGateway(loads, badRequests) {
    const names = ["waiting", "waking", "method", "saving", "lists"];
    show($("endpoints"), loads, ({ hub, sort, name }) => `${hub}\n${sort}\n${name}`, "endpoint-row", (row, load) => {
        const time = (value) => value ? seconds(value) : "–";
        const means = names.map((name) => (load.seconds[name] ?? 0) / Math.max(1, load.count));
        write(row, {
            name: load.name, sort: load.followers > 0 ? `${load.sort} · ${plural(load.followers, "follower")}` : load.sort,
            rate: load.count > 0 && load.perSecond < 0.1 ? "< 0.1" : digits(load.perSecond),
            errors: digits(load.errors), refusals: digits(load.refusals),
            p99: time(load.p99), mean: time(means.reduce((sum, mean) => sum + mean)),
        });
        part(row, "errors").className = load.errors > 0 ? "state bad" : "";
        for (const [place, mean] of means.entries()) {
            const className = mean > 0 && mean === Math.max(...means) ? "largest" : "quiet";
            Object.assign(part(row, names[place]), { textContent: time(mean), className });
        }
    });
    showEvents("mistakes", badRequests.map(({ name, text, count, time }) =>
        ({ time, text: `${name ? `${name}: ` : ""}${text} (${count === 1 ? "once" : plural(count, "time")})` })));
    $("gateway").hidden = loads.length + badRequests.length === 0;
}

function showActivities(loads) {
    show($("activities"), loads, ({ hub, name }) => `${hub}\n${name}`, "activity-row", (row, load) => {
        const count = (name) => load[name].toLocaleString("en");
        const time = (name) => load[name] == null ? "–" : seconds(load[name]);
        write(row, {
            name: load.name, mean: time("mean"), p99: time("p99"),
            mark: [load.hub, `${count("limit")} per node`, load.postponed && `${count("postponed")} postponed`].filter(Boolean).join(" · "),
            running: count("running"), waiting: count("waiting"), answered: count("answered"), failed: count("failed"),
            error: load.lastError && `${distance(load.lastFailure, now())}: ${load.lastError}`,
        });
        part(row, "error").className = load.isFailing ? "error" : "quiet";
    });
    $("activities").closest("section").hidden = loads.length === 0;
}

function showEvents(name, events) {
    show($(name), events.map((event, place) => ({ ...event, place })), (event) => String(event.place), "event-row", (row, event) => {
        row.className = event.isBad ? "bad" : "";
        const isToday = new Date(event.time).toDateString() === new Date(now()).toDateString();
        row.querySelector("time").textContent = isToday ? clock(event.time) : new Date(event.time).toLocaleString("en-GB");
        write(row, { text: event.text });
    });
    $(`${name}-none`).hidden = events.length > 0;
}

// MARK: Processes

let listCount = 0;

async function loadProcesses() {
    const count = ++listCount;
    const fields = address();
    const query = Object.fromEntries([...filters, "after"].map((name) => [name, fields[name]]));
    const { processes, next, total } = await ask("v1/processes", { ...query, limit: pageSize });
    if (count !== listCount) return;  // Something else was asked for meanwhile.
    show($("processes"), processes, keyOf, "process-row", (row, process) => {
        linkProcess(part(row, "id"), process);
        write(row, { kind: process.kind, node: process.node, tags: process.tags.join(", ") });
        showState(part(row, "state"), process.state, stateOf(process));
    });
    const shown = processes.length < total ? `, ${processes.length} are shown` : "";
    $("found").textContent = `${plural(total, "process", "processes")}${shown}`;
    $("more").hidden = !next;
    $("more").href = linkTo({ view: "processes", ...query, after: next });
}

function openProcess(key) {
    const last = state.open;
    state.open = key;
    state.kind = null;
    state.timeline?.close();
    editAt(key && processPath(key, "/edit"));
    callAt("", []);
    state.text = "";
    hideSecrets();
    $("process").querySelector(".armed")?.disarm();
    $("process").hidden = key === null;
    $("verdict").hidden = key !== null;
    document.title = key === null ? "ProcessHub" : `${idOf(key)} · ProcessHub`;
    if (key === null) return focusLink(last);
    state.timeline = new Timeline({ request, refresh }, { history: historyPath(key), edit: processPath(key, "/edit") });
    $("process-title").textContent = idOf(key);
    $("process").classList.add("loading");
    showProcess({ state: "Loading…" }, "");
    showEvents("history", []);
    $("history-none").hidden = $("process-data").hidden = true;
    $("process-entity").hidden = !idOf(key).includes(":") || Boolean(jobOf(key));
    $("job").hidden = true;
    $("process").querySelector("[data-do=stop]").hidden = idOf(key).startsWith("HubBackfill:");
    $("process-title").focus();
    scrollTo(0, 0);
    loadProcess();
}

/** Lets the keyboard go on where it has left a list. */
function focusLink(key) {
    const links = [...document.querySelectorAll("main a")];
    links.find((link) => link.offsetParent && new URLSearchParams(link.search).get("process") === idOf(key))?.focus();
}

async function loadKind(key, { kind, hub }) {
    const { kinds } = await ask("v1/kinds", { hub });
    if (state.open !== key || state.kind === kind) return;
    state.kind = kind;
    const known = kinds.find(({ name }) => name === kind);
    callAt(processPath(key, "/call"), known?.methods ?? []);
    hideSecrets(known);
}

function hideSecrets(kind) {
    offerSecrets($("process-secrets"), secretsOf(kind), (paths) => {
        secrets.paths = paths;
        showStateText();
        maskEditor();
    });
}

function showStateText() {
    const text = state.text && mask(state.text, secrets.paths);
    // Text that is written again loses its selection.
    if ($("process-state").textContent !== text) $("process-state").textContent = text;
}

async function loadProcess() {
    const key = state.open;
    if (key === null) return;
    const paths = [processPath(key), processPath(key, "/why"), processPath(key, "/history")];
    if (state.access !== "read") paths.push(historyPath(key));
    const [process, place, past, changes] = await Promise.allSettled(paths.map((path) => ask(path)));
    if (state.open !== key) return;
    const isGone = process.reason?.status === 404;
    $("process").classList.remove("loading");
    $("process").classList.toggle("gone", isGone);
    showProcess(process.value ?? { state: isGone ? "stopped, or never started" : process.reason.message }, place.value?.placement ?? "");
    if (past.value) showEvents("history", past.value.events ?? []);
    if (jobOf(key)) return loadJob(key);
    const fault = changes ? changes.reason && `Not known: ${changes.reason.message}` : "This token may not read histories.";
    state.timeline.update(changes?.value ?? {}, fault);
    const isEntity = process.value?.id.startsWith(`${process.value.kind}:`);
    if (process.value) $("process-entity").hidden = !isEntity;
    const named = process.value ?? { kind: state.kind ?? idOf(key).split(":")[0], hub: key.split("\n")[0] };
    if (named.kind !== state.kind) await loadKind(key, named).catch(() => {});  // The next time will do.
    const text = isEntity && state.access && await stateText(key);
    if (state.open !== key) return;
    $("process-data").hidden = !text && $("editor").hidden;
    if (text) state.text = text;
    showStateText();
}

function offerJobActions(element, job) {
    const offered = { run: job && !job.progress && !(job.current ?? job).isRunning, halt: job?.isDone === false && !job.isHalted, resume: job?.isHalted };
    for (const button of element.querySelectorAll("button")) button.hidden = !offered[button.dataset.do] || state.access === "read";
}

async function loadJobs() {
    const { jobs } = await ask("v1/jobs").catch((error) => {
        $("scheduled-status").textContent = error.message;
        throw error;
    });
    for (const [id, isBackfill] of [["jobs", false], ["backfills", true]]) {
        const own = jobs.filter((job) => Boolean(job.progress) === isBackfill);
        show($(id), own, keyOf, "job-row", (row, job) => {
            linkProcess(part(row, "id"), job);
            write(row, { id: job.name, next: nextOf(job), last: job.runs[0] && `Last run: ${runLine(job.runs[0])}`, failure: job.failure });
            offerJobActions(row, job);
        });
        $(`${id}-none`).hidden = own.length > 0;
    }
    $("scheduled-status").textContent = "";
}

async function loadJob(key) {
    const { jobs, error } = await ask("v1/jobs", { hub: key.split("\n")[0] }).catch((error) => ({ jobs: [], error }));
    if (state.open !== key) return;
    const job = jobs.find(({ id }) => id === idOf(key));
    const absence = error ? `Not known: ${error.message}` : "No member declares this job.";
    $("job").hidden = false;
    offerJobActions($("job"), job);
    write($("job"), { next: job ? nextOf(job) : absence, failure: job?.failure });
    showEvents("runs", (job?.runs ?? []).map((run) => ({ time: run.time, isBad: run.result !== "succeeded", text: runLine(run) })));
    if (job?.progress) $("runs-none").hidden = true;
}

function nextOf({ timer, isRunning, current, progress }) {
    if (progress) return `Backfill: ${progress}.`;
    const next = timer && `${new Date(timer.nextAttempt).toLocaleString("en-GB")} (${distance(timer.nextAttempt, now())})`;
    const run = current ? `A run ${progressOf(current)}. ` : isRunning ? "A run is under way. " : "";
    return `${run}${next ? `Next: ${next}, ${ruleOf(timer) ?? "once"}.` : ""}`;
}

function runLine({ result, node, seconds: time, error }) {
    if (result === "skipped") return "skipped, because the last run had not ended";
    return `${result} on ${node} after ${seconds(time)}${error ? `: ${error}` : ""}`;
}

async function stateText(key) {
    if (state.access === "read") return "This token may not read states.";
    return ask(processPath(key, "/state"), undefined, exact)
        .then((answer) => JSON.stringify(answer.state, null, 2), (error) => `Not known: ${error.message}`);
}

function showProcess(process, placement) {
    const { kind, hub, node, epoch, tags, metadata, requires, parent, children, childCount, replicas, pending, pendingFault, lastSaved } = process;
    $("process-summary").textContent = [kind, node ? `${process.state} on ${node}` : stateOf(process)].filter(Boolean).join(" · ");
    facts($("process-facts"), {
        state: stateOf(process), kind, hub, node, replicas: replicas?.map(({ node, role }) => `${node} (${role})`), epoch, tags, metadata,
        requires, parent, children: children && [...children, ...childCount > children.length ? [`and ${childCount - children.length} more`] : []],
        arguments: process.arguments === undefined ? undefined : JSON.stringify(process.arguments),
        "last saved": lastSaved && `${new Date(lastSaved).toLocaleString("en-GB")} (${distance(lastSaved, Math.max(now(), Date.parse(lastSaved)))})`,
    });
    const failure = failureOf(process);
    $("process-failure").hidden = !failure.error;
    write($("process-failure"), failure);
    $("process-why").textContent = placement;
    const lines = pending ? pendingLines(pending) : [];
    show($("pending"), lines, (line) => line.key, "pending-row", (row, { text, mayCancel }) => {
        write(row, { text });
        row.querySelector("button").hidden = !mayCancel;
    });
    $("pending-none").textContent = pendingFault ? `Not known: ${pendingFault}` : "None.";
    $("pending-none").hidden = lines.length > 0 || !(pending || pendingFault);
    const targets = state.nodes.filter((other) => other.service === "inService" && other.name !== node);
    choices($("target"), targets.map((other) => other.name));
}

function progressOf({ attempts, isRunning, isCancelled, began, nextAttempt }) {
    const past = attempts > 0 ? `, after ${plural(attempts, "attempt")}` : "";
    const start = began ? `, begun at ${clock(began)} (${distance(began, Math.max(now(), Date.parse(began)))})` : "";
    return isRunning ? `is in attempt ${attempts}${start}${isCancelled ? ", and is cancelled" : ""}`
        : isCancelled ? `is cancelled${past}`
        : Date.parse(nextAttempt) > now() ? `is tried again ${distance(nextAttempt, now())}${past}` : `waits for a place${past}`;
}

function activityLine(activity) {
    const { name, key, isCancelled, lastError } = activity;
    const text = `Activity ${name} with the key ${key} ${progressOf(activity)}${lastError ? `; last error: ${lastError}` : ""}`;
    return { key, text, mayCancel: !isCancelled };
}

function pendingLines({ timers, timerCount, sends, sendCount, activities = [], activityCount, watches = [], watchCount }) {
    const failed = ({ failures, lastError }) => lastError ? `; ${failures > 0 ? `failed ${plural(failures, "time")}: ` : ""}${lastError}` : "";
    const period = (timer) => ruleOf(timer) ? `, ${ruleOf(timer)}` : "";
    return [
        ...timers.map((timer) => `Timer ${timer.name}: ${timer.method} ${distance(timer.nextAttempt, now())}${period(timer)}${failed(timer)}`),
        timerCount > timers.length && `and ${plural(timerCount - timers.length, "more timer")}`,
        ...sends.map((send) => `Send to ${send.to}: ${send.method}${failed(send)}`),
        sendCount > sends.length && `and ${plural(sendCount - sends.length, "more send")}`,
        ...activities.map(activityLine),
        activityCount > activities.length && `and ${plural(activityCount - activities.length, "more activity", "more activities")}`,
        ...watches.map((watch) => `Watch of ${watch.id}: ${watch.method}`),
        watchCount > watches.length && `and ${plural(watchCount - watches.length, "more watch", "more watches")}`,
    ].filter(Boolean).map((line, place) => line.key ? line : { key: String(place), text: line });
}

// MARK: Timers

function ruleOf({ rule, periodSeconds }) {
    if (rule || !periodSeconds) return rule;
    const [size, unit] = [[3600, "h"], [60, "min"]].find(([size]) => periodSeconds % size === 0) ?? [];
    return `every ${size ? `${periodSeconds / size} ${unit}` : seconds(periodSeconds)}`;
}

async function loadTimers() {
    const { timers } = await ask("v1/timers").catch((error) => {
        $("due-status").textContent = error.message;
        throw error;
    });
    show($("timers"), timers, (one) => `${keyOf(one)}\n${one.timer.name}`, "timer-row", (row, { timer, ...process }) => {
        linkProcess(part(row, "id"), process);
        write(row, {
            name: timer.name, method: timer.method, error: timer.lastError, rule: ruleOf(timer) ?? "once",
            next: `${new Date(timer.nextAttempt).toLocaleString("en-GB")} (${distance(timer.nextAttempt, now())})`,
        });
    });
    $("due-status").textContent = `${timers.length < pageSize ? "" : "The first "}${plural(timers.length, "timer")} of processes, awake or asleep`;
}

// MARK: Staying current

/**
 * Runs now, and once more later if it was asked for meanwhile: after so many milliseconds, or four times what it took, so that
 * the page keeps no node busy.
 */
function paced(milliseconds, run) {
    let isBusy = false;
    let again = false;
    return async function start() {
        again = isBusy;
        if (isBusy) return;
        isBusy = true;
        const begin = performance.now();
        await run().catch(() => {});  // The next time will do: the state of the connection is shown.
        await new Promise((done) => setTimeout(done, Math.max(milliseconds, 4 * (performance.now() - begin))));
        isBusy = false;
        if (again) start();
    };
}

const refreshOverview = paced(500, loadOverview);
const refreshList = paced(2 * refreshTime, loadProcesses);
const refreshTimers = paced(5 * refreshTime, loadTimers);
const refreshJobs = paced(500, loadJobs);
const refreshProcess = paced(500, loadProcess);
const refreshGraphs = paced(2 * refreshTime, async () => {
    const members = state.members;
    const start = since();
    const answer = await ask("v1/graphs", { since: start });
    if (start === undefined || members === state.members) addPoints(answer, now());
});

function refresh() {
    refreshOverview();
    refreshProcess();
    if (!$("overview").hidden) refreshGraphs();
    else if (!$("find").hidden) refreshList();
    else if (!$("due").hidden) refreshTimers();
    else if (!$("scheduled").hidden) refreshJobs();
    else if (!$("data").hidden) loadEntities();
}

// MARK: What people do

function tell(text, kind = "") {
    const notice = $("notice");
    notice.textContent = text;
    notice.className = kind;
    notice.hidden = false;
    clearTimeout(notice.timer);
    notice.timer = setTimeout(() => { notice.hidden = true; }, 12_000);
}

const jobPath = (key, deed) => `v1/jobs/${deed}?${new URLSearchParams({ name: jobOf(key), hub: key.split("\n")[0] })}`;
const giveUpPath = (activity, key) =>
    `v1/set-aside/${encodeURIComponent(activity)}/give-up?${new URLSearchParams({ of: idOf(key), hub: key.split("\n")[0] })}`;

/** What has become of a backfill, which is halted instead of stopped; nothing for any other process. */
function halted(key, { isHalted }) {
    if (isHalted !== undefined) return `${jobOf(key)} ${isHalted ? "is halted, and keeps its place" : "has made all its calls already"}.`;
}

const deeds = {
    move: (key) => ["POST", processPath(key, "/move"), { to: $("target").value }, `${idOf(key)} moved to ${$("target").value}.`],
    restart: (key) => ["POST", processPath(key, "/restart"), {}, `${idOf(key)} is restarting.`],
    stop: (key) => ["DELETE", processPath(key), null, (answer) => halted(key, answer) ?? `${idOf(key)} is stopped, and any state of it is deleted.`],
    run: (key) => ["POST", jobPath(key, "run"), {}, `A run of ${jobOf(key)} begins.`],
    halt: (key) => ["POST", jobPath(key, "halt"), {}, (answer) => halted(key, answer)],
    resume: (key) => ["POST", jobPath(key, "resume"), {}, `${jobOf(key)} goes on.`],
    cancel: (activity) => ["POST", giveUpPath(activity, state.open), {}, "The activity is given up. Its answer method is told, or it becomes a dead letter."],
    drain: (node) => ["POST", `${nodePath(node)}/drain`, {}, (answer) => answer.left
        ? `${plural(answer.moved, "process", "processes")} moved away from ${node}, ${answer.left} did not: ${answer.failed[0]?.why ?? ""}`
        : `${plural(answer.moved, "process", "processes")} moved away from ${node}. It takes nothing new.`],
    cordon: (node) => ["POST", `${nodePath(node)}/cordon`, {}, `${node} keeps what it runs and takes nothing new.`],
    uncordon: (node) => ["POST", `${nodePath(node)}/uncordon`, {}, `${node} takes processes again.`],
    dismiss: (node) => ["DELETE", nodePath(node), null, `${node} is dismissed.`],
};

/** What became of a change that failed: whether it is safe to try it again. */
function failure(error) {
    if (error.outcome === "notExecuted") return [`Nothing was changed: ${error.message}`, "bad"];
    if (error.outcome === "executed") return [`The action ran, but: ${error.message}`, "busy"];
    return [`The outcome is unknown: ${error.message}`, "busy"];
}

async function perform(button, name, subject) {
    const [method, path, body, done] = deeds[name](subject);
    button.ariaDisabled = "true";  // One that is disabled loses the keyboard's focus.
    try {
        const answer = await (await request(method, path, { body })).json();
        tell(typeof done === "string" ? done : done(answer));
    } catch (error) {
        tell(...failure(error));
    }
    button.ariaDisabled = null;
    refresh();
}

/** The first press of a grave button asks, the second one does it. */
function isSure(button) {
    if (!button.dataset.sure || button.classList.contains("armed")) {
        button.disarm?.();
        return true;
    }
    const text = button.textContent;
    button.textContent = button.dataset.sure;
    button.classList.add("armed");
    const timer = setTimeout(() => button.disarm?.(), 5000);
    button.disarm = () => {
        clearTimeout(timer);
        button.textContent = text;
        button.classList.remove("armed");
        button.disarm = null;
    };
    return false;
}

document.addEventListener("click", (event) => {
    const link = event.target.closest("a[href]");
    if (link?.pathname === location.pathname && !link.hash && !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey)) {
        event.preventDefault();
        return go(link.href);
    }
    const button = event.target.closest("button[data-do]");
    if (!button || button.ariaDisabled) return;
    if (isSure(button)) perform(button, button.dataset.do, button.closest("[data-key]")?.dataset.key ?? state.open);
});

document.addEventListener("keydown", (event) => {
    const isTyping = event.target.matches("input, select, textarea");
    if (event.key !== "/" || isTyping || document.querySelector("dialog[open]")) return;
    event.preventDefault();
    if ($("find").hidden) go($("to-processes").href);
    $("search").focus();
});

let typing;
$("filter").addEventListener("input", () => {
    clearTimeout(typing);
    typing = setTimeout(() => go(linkTo({ view: "processes", ...Object.fromEntries(new FormData($("filter"))) }), true), 200);
});
$("filter").addEventListener("submit", (event) => event.preventDefault());
$("login").addEventListener("cancel", (event) => event.preventDefault());
$("token-form").addEventListener("submit", (event) => {
    event.preventDefault();
    token.value = $("token").value.trim();
    $("token").value = "";
    $("login").close();
    state.isRefused = false;
    refresh();
});

// The token leaves the address bar at once, so that no picture or copied link has it.
function takeToken() {
    if (location.hash.length <= 1) return false;
    token.value = decodeURIComponent(location.hash.slice(1));
    window.history.replaceState(null, "", location.pathname + location.search);
    return true;
}

takeToken();
showAddress();
refreshOverview();
window.addEventListener("popstate", showAddress);
window.addEventListener("hashchange", () => { if (takeToken()) location.reload(); });
setInterval(() => { if (!document.hidden && !state.isRefused) refresh(); }, refreshTime);
