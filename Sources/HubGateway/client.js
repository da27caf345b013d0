// SPDX-License-Identifier: Apache-2.0

// Calls and follows processes through a HubGateway. It needs fetch and ES2019, and no package.

/** @typedef {"refused" | "notExecuted" | "unknown" | "answerLost"} Outcome */
/** @typedef {{ name?: string, property?: string }} Mistake */
/** @typedef {{ code: string, outcome: string, retry: boolean, value?: unknown } & Mistake} Fault */
/** @typedef {{ error?: Fault, result?: unknown }} Reply */
/** @typedef {{ name: string, id: string, input: unknown, user?: string, key?: string, born?: number }} Order */
/** @typedef {Order & { lists?: string }} Call */
/** @typedef {{ text: string | null | undefined, isRejected?: boolean }} Token */
/** @typedef {{ name: string, id: string, after?: string, signals?: string }} Wanted */
/** @typedef {Wanted & { failure?: string | null, on: Handlers<any, any>, outputs: Outputs, list?: List }} Feed */
/** @typedef {{ to: string, index: number, feed: Wanted }} Place A feed of a party's member, and its index there. */
/** @typedef {Record<string, ((value: any, input: any) => unknown) | undefined>} Optimistic */

/**
 * What one attempt of an activity has reported so far.
 * @typedef {object} Output
 * @property {string} name The name of the activity's type.
 * @property {string} key Names the activity, and is the same in all its attempts.
 * @property {number} attempt
 * @property {string} id Names the attempt, whose number may come again after a restore.
 * @property {any[]} values In order, without a gap. Later values are added to this array.
 * @property {number} missed How many values came before these, and are no longer kept.
 * @property {boolean} isOver
 * @property {boolean} isCutShort It is over, and its last values may be missing.
 */

/**
 * What a member of a party tells the others.
 * @typedef {object} Note
 * @property {"claim" | "join" | "change" | "event" | "beat" | "leave" | "oust"} sort
 * @property {string} [from]
 * @property {string} [to] Without it, the note is for all.
 * @property {string} [host] The host that is ousted.
 * @property {string} [name] In a claim: the name of the sender's streams.
 * @property {boolean} [takesChanges] In a claim. A host of release 1.5 or earlier does not.
 * @property {(Wanted | null)[]} [follow] In a change, it goes on from the last list, with null for a dropped feed.
 * @property {[string, any]} [event]
 * @property {string | null} [failure]
 */

/**
 * @typedef {object} Options
 * @property {() => Token["text"] | Promise<Token["text"]>} [token] Returns a bearer token. It is called before the
 *     first request, and after the last token was rejected. Leave it out if a cookie names the user.
 * @property {string} [user] The id that the server gives this user. A token or cookie of anybody else is rejected.
 *     Without it, a retry after another user has signed in runs again, as theirs.
 * @property {typeof fetch} [fetch] Makes the requests, for instance with credentials for another origin.
 * @property {boolean} [share] Whether tabs with the same URL, user and token share their streams. They do by default,
 *     unless there is a `fetch`, which may add credentials of its own. Tabs with different tokens never do, because
 *     those may give different rights. Over HTTP/1.1, the seventh such tab has the status "waitingForConnection".
 */

/**
 * @typedef {object} CallOptions
 * @property {number} [within] No attempt begins after so many milliseconds; 30 000 by default.
 * @property {AbortSignal} [signal] Ends the call early.
 * @property {boolean} [waitsForLists] With false, a command resolves although the lists may not show it yet.
 * @property {Optimistic} [optimistic] By the name of a list, a pure function that gets a value of the list and its
 *     input, and returns the value with the command's effect. Lists that are followed now show that at once, until
 *     their result has the command or the call fails. While the command may be running, they hold back new results.
 * @property {boolean} [ordered] Whether a command runs after the earlier ordered commands for its kind and id. By
 *     default, it does if it has an optimistic update.
 */

/**
 * A call that has not ended.
 * @typedef {object} Sending
 * @property {Call} call
 * @property {number} end No attempt begins after this time.
 * @property {AbortSignal} [signal]
 * @property {Attempts} attempts
 * @property {(mayRun: boolean) => void} attempted Gets true before an attempt leaves, and false if none has run.
 * @property {Reply} [answer] What the request of an earlier command has brought. It stands for the next attempt.
 */

/**
 * An ordered command. `name` is a hash. `first` is aborted when no command is ahead, and `request` when the request
 * that carries the command has ended.
 * @typedef {Sending & { name: number, first: AbortController, isWaiting: boolean, request?: AbortController }} Turn
 */

/**
 * A command that a list may lack.
 * @typedef {object} Pending
 * @property {"unsent" | "sent" | "answered" | "due" | "shown"} stage No attempt can have run; one may have; it has
 *     run; the next result has it; the newest result has it.
 * @property {(value: any) => unknown} [update] Its optimistic update.
 * @property {boolean} isUnclear Whether the newest result came when it may have run.
 * @property {number} ticks Since its answer.
 */

/**
 * @template Value, Event
 * @typedef {object} Handlers
 * @property {(value: Value) => void} snapshot Replaces all that came before. It may come again at any time.
 * @property {(event: Event) => void} event Gets each later event once, in order. If it throws, a snapshot follows.
 * @property {(signal: { name: string, value: any, user?: string }) => void} [signal] That of a process has no user.
 * @property {(output: Output) => void} [output] Is called whenever an output grows, and once more when it is over.
 * @property {(failure: string | null) => void} [status] Gets the code of what keeps events away, or null once live.
 */

const limits = {
    call: 30e3, attempt: 15e3, silence: 30e3, clock: 600e3, gather: 20, party: 50, feeds: 64, line: (8 << 20) + 7,
};
/** A stream that has not confirmed a change of its feeds after so long is reopened. */
const changeTime = 2e3;
/** How many ordered `commands` one id may have, and how many are `shared` by one request. */
const ordering = { commands: 1000, shared: 32 };
/** How long a command that is answered waits for the client's lists. */
const listTime = 1e3;
/**
 * In ticks of `listTime`: when a list that holds back a result is behind, when it shows the result all the same, and
 * when an answered command needs a new stream. Also how many commands may be pending before one gets no update.
 */
const pendingLimits = { behind: 5, hold: 30, answer: 2, commands: 256 };
/** A stream that ends in good order `after` so long is reopened at once, `until` its party is so old. */
const renewal = { after: 20e3, until: 600e3 };
/** A member asks a host that has been quiet for so many ticks, and then ousts it. */
const patience = { tick: 250, ask: 2, oust: 5 };
/**
 * Over HTTP/1.1, a browser holds back a request while six others to the server are open, and does not say so. A page's
 * stream that has had no response for this `time` tells its feeds the `code`.
 */
const queued = { time: 3e3, code: "waitingForConnection" };
const unsent = { error: { code: "unreachable", outcome: "notExecuted", retry: true } };
const waited = { error: { code: "waitingForCommand", outcome: "notExecuted", retry: false } };
const lost = { error: { code: "unreachable", outcome: "unknown", retry: true } };
const unauthorized = { error: { code: "unauthorized", outcome: "notExecuted", retry: false } };

/** Why a call has no result. */
export class CallError extends Error {
    /** @param {Outcome} outcome @param {string} code @param {any} [value] @param {Mistake} mistake */
    constructor(outcome, code, value, { name, property } = {}) {
        super([`${code} (${outcome})`, name, property].filter(Boolean).join(": "));
        this.name = "CallError";
        this.outcome = outcome;
        this.code = code;
        /** The declared error, if the outcome is "refused". */
        this.value = value;
        /** The path of the property that the gateway could not read, such as "input.items[2].count". */
        this.property = property;
        /** The name of the command or read. */
        this.call = "";
    }
}

/**
 * Whether something that was caught is a CallError of the command or read with this name.
 * @param {unknown} error @param {string} name @returns {error is CallError}
 */
export function isErrorOf(error, name) {
    return error instanceof CallError && error.call === name;
}

/**
 * Makes a client for one user. It connects when it is first used.
 * @param {string} url Where the gateway is, such as "/hub".
 * @param {Options} [options]
 */
export function connect(url, options = {}) {
    const connection = new Connection(url.replace(/\/$/, ""), options);
    /** @type {Stream[]} */
    const streams = [];
    const queue = new SignalQueue(connection);

    function streamWithRoom() {
        const stream = streams.find(({ feeds }) => feeds.length < limits.feeds) || new Stream(connection);
        if (!streams.includes(stream)) streams.push(stream);
        return stream;
    }

    return {
        /**
         * Sends a command until the outcome is known. It takes effect at most once. Rejects with a CallError.
         * When it resolves, each list shows the command, or has said that it is not live.
         * @param {string} name @param {string} id @param {unknown} [input] @param {CallOptions} [how]
         */
        async call(name, id, input = {}, how = {}) {
            const key = randomName();
            const lists = streams.flatMap((stream) => stream.lists);
            /** @param {(pending: PendingCommands) => void} step */
            const inLists = (step) => lists.forEach((list) => list.change(step));
            const optimistic = how.optimistic || {};
            const { ordered = Object.values(optimistic).some(Boolean) } = how;
            const call = withCopiedInput({ name, id, input, key, lists: lists.length > 0 ? queue.client : undefined });
            const command = sending(call, how, (mayRun) => inLists((pending) => pending.attempted(key, mayRun)));
            /** @param {Sending} turn */
            const send = (turn) => connection.perform(turn);
            try {
                for (const list of lists) list.expect(key, optimistic);
                const answer = ordered ? connection.order.run(command, send) : send(command);
                // Draws the lists only now, because a handler may make the next call.
                inLists(() => {});
                const result = await answer;
                inLists((pending) => pending.answered(key));
                if (how.waitsForLists !== false) await Promise.all(lists.map((list) => list.untilShown(key)));
                return result;
            } finally {
                inLists((pending) => pending.ended(key));
            }
        },

        /**
         * Asks a process, and repeats the request as for a command.
         * @param {string} name @param {string} id @param {unknown} [input] @param {CallOptions} [how]
         */
        async read(name, id, input = {}, how = {}) {
            return connection.perform(sending(withCopiedInput({ name, id, input }), how, () => {}));
        },

        /**
         * Sends a signal to the other followers of a process. Nobody has to await it, because it never rejects.
         * @param {string} name @param {string} id @param {unknown} [value]
         * @returns {Promise<string | null>} Null if a gateway has taken it, or else a code such as "forbidden".
         */
        signal: (name, id, value = {}) => queue.add({ name: String(name), id: String(id), value }),

        /**
         * Follows a live value, and never gives up.
         * @template Value, Event
         * @param {string} name @param {string} id @param {Handlers<Value, Event>} on
         * @returns {() => void} Stops following.
         */
        follow(name, id, on) {
            const signals = on.signal || on.output ? queue.client : undefined;
            return streamWithRoom().add({ name: String(name), id: String(id), signals, on, outputs: new Outputs(on) });
        },

        /**
         * Follows a list, and never gives up. `value` gets each result, and `status` is as for a live value.
         * With "incomplete", the results go on, but lack entities which the server cannot read.
         * @template Value
         * @param {string} name @param {unknown} input
         * @param {{ value: (value: Value) => void, status?: (failure: string | null) => void }} handlers
         * @returns {() => void} Stops following.
         */
        list(name, input = {}, handlers) {
            const wanted = { name: String(name), id: JSON.stringify(input, withDatesAsNumbers), signals: queue.client };
            const stream = streamWithRoom();
            return stream.add(new List(wanted, handlers, stream).feed);
        },
    };
}

/**
 * Returns the call with a copy of its input, so that the caller's later changes reach no attempt.
 * @param {Call} call @returns {Call}
 */
function withCopiedInput(call) {
    try {
        return { ...call, input: JSON.parse(JSON.stringify(call.input, withDatesAsNumbers)) };
    } catch {
        throw notExecuted(call, "unencodableArguments");
    }
}

/** @param {Call} call @param {CallOptions} how @param {Sending["attempted"]} attempted @returns {Sending} */
function sending(call, { within = limits.call, signal }, attempted) {
    return { call, end: Date.now() + within, signal, attempts: new Attempts(), attempted };
}

/** @param {Call} call @param {string} code */
function notExecuted({ name }, code) {
    return Object.assign(new CallError("notExecuted", code), { call: name });
}

/**
 * Lets a client's ordered commands for one process run in the order of the calls. CommandOrder.swift is the same class.
 *
 * Only the first command makes requests. If the gateway has announced that, they carry the waiting commands too. Each
 * of those finds its answer in its turn, or makes its own requests once it is the first.
 */
class CommandOrder {
    constructor() {
        /** @type {Map<string, Set<Turn>>} By id. */
        this.queues = new Map();
        /** @type {Map<number, number>} By the hash of a command's name, a number for its kind of process. */
        this.kinds = new Map();
        this.sharedBytes = 0;
    }

    /** @param {{ kinds?: number[][], sharedBytes?: number }} time A gateway up to release 1.6 announces neither. */
    learn({ kinds = [], sharedBytes = 0 }) {
        this.kinds = new Map();
        kinds.forEach((names, kind) => names.forEach((name) => this.kinds.set(name, kind)));
        this.sharedBytes = sharedBytes;
        this.queues.forEach((queue) => this.release(queue));
    }

    /**
     * Only the first command may go, so one that gives up waiting lets none overtake.
     * @param {Sending} command @param {(turn: Turn) => Promise<any>} send
     */
    async run(command, send) {
        const { call, signal } = command;
        const queue = this.queues.get(call.id) || new Set();
        if (queue.size >= ordering.commands) throw notExecuted(call, "tooManyRequests");
        /** @type {Turn} */
        const turn = { ...command, name: hash(utf8(`${call.name}`)), first: new AbortController(), isWaiting: false };
        this.queues.set(call.id, queue.add(turn));
        this.release(queue);
        try {
            if (!turn.first.signal.aborted) await this.wait(turn, signal);
            return await send(turn);
        } finally {
            queue.delete(turn);
            this.release(queue);
            if (queue.size === 0) this.queues.delete(call.id);
        }
    }

    /**
     * Waits for the commands ahead, and for a request that carries this one.
     * @param {Turn} turn @param {AbortSignal | undefined} signal
     */
    async wait(turn, signal) {
        /** @param {AbortController} event @param {number} time A longer one than this would end at once. */
        const until = (event, time) => limited(Math.min(time, 2 ** 31 - 1), signal, () => {
            return new Promise((resolve) => event.signal.addEventListener("abort", resolve));
        }).then(() => true, () => false);
        turn.isWaiting = true;
        const isFirst = await until(turn.first, turn.end - Date.now());
        turn.isWaiting = false;
        if (turn.request) await until(turn.request, Infinity);
        if (turn.request) turn.attempts.isInDoubt = true;
        if (isFirst && !turn.request && Date.now() <= turn.end) return;
        turn.answer = turn.answer || waited;
        turn.end = 0;
    }

    /**
     * Chooses the commands that a request of the first one carries, with their bodies. They must be given to `answer`.
     * @param {Sending} first @param {(call: Call) => string} body
     * @param {number | undefined} now The gateway's time. Without it, no command can leave for the first time.
     */
    carry(first, body, now) {
        /** @type {{ turn: Turn, text: string }[]} */
        const carried = [];
        const queue = [...this.queues.get(first.call.id) || []];
        const index = queue.findIndex((turn) => turn === first);
        const kind = index < 0 ? undefined : this.kinds.get(queue[index].name);
        if (kind === undefined) return carried;
        let bytes = utf8(`"next":[],${body(first.call)}`).length;
        for (const turn of queue.slice(index + 1)) {
            const own = this.kinds.get(turn.name);
            if (own !== undefined && own !== kind) continue;
            const { born = now } = turn.call;
            const isFree = turn.isWaiting && !turn.first.signal.aborted && !turn.answer && Date.now() <= turn.end;
            if (carried.length + 1 === ordering.shared || own !== kind || !isFree || born === undefined) break;
            const text = body({ ...turn.call, born });
            bytes += utf8(JSON.stringify(text)).length + 1;
            if (bytes > this.sharedBytes) break;
            turn.call.born = born;
            turn.request = new AbortController();
            carried.push({ turn, text });
        }
        return carried;
    }

    /**
     * Gives the carried commands their answers, and returns that of the first command.
     * @param {Turn[]} carried @param {Reply[]} replies At least one. The gateway has not run the commands beyond them.
     */
    answer(carried, replies) {
        const known = replies.includes(lost) ? replies.slice(0, replies.indexOf(lost)) : replies;
        carried.forEach((turn, index) => {
            const answer = known[index + 1];
            // Only a request of its own can get a command's token renewed.
            if (answer && !(answer.error && answer.error.code === "unauthorized")) turn.answer = answer;
            if (!answer && known !== replies) turn.attempts.isInDoubt = true;
            if (turn.request) turn.request.abort();
            turn.request = undefined;
            if (!turn.answer && !turn.attempts.isInDoubt) turn.attempted(false);
        });
        const { error } = replies[0];
        if (!error || error.code !== "tooLarge" || error.outcome !== "notExecuted") return replies[0];
        // Another gateway may take less than the one that we have asked.
        this.sharedBytes = 0;
        return unsent;
    }

    /**
     * Lets each command go that has none of its kind ahead. A command of an unknown kind may be of any.
     * @param {Set<Turn>} queue
     */
    release(queue) {
        const ahead = new Set();
        for (const { name, first } of queue) {
            const kind = this.kinds.get(name);
            if (ahead.size === 0 || (kind !== undefined && !ahead.has(kind))) first.abort();
            if (kind === undefined) return;
            ahead.add(kind);
        }
    }
}

/**
 * Decides what a list shows while the client's commands are under way: a result, and over it the optimistic updates of
 * the commands that it lacks. PendingCommands.swift is the same machine.
 *
 * A result that comes while a command may have run does not say whether it has the command. So it is held back until
 * that is known of each command with an update: from `shown`, a failure, or a stream opened after the answer.
 */
class PendingCommands {
    constructor() {
        /** @type {string | undefined} The result under the updates. It is JSON, so that no handler can change it. */
        this.base = undefined;
        /** @type {string | undefined} A newer result. */
        this.held = undefined;
        this.heldTicks = 0;
        /** @type {Map<string, Pending>} By key, in the order of the calls. */
        this.commands = new Map();
        /** Grows whenever `value` may have changed. */
        this.version = 0;
    }

    get value() {
        let value = this.base === undefined ? undefined : JSON.parse(this.base);
        for (const { update } of this.commands.values()) {
            if (!update || value === undefined) continue;
            succeeds(() => {
                const next = update(value);
                if (next !== undefined) value = next;
            });
        }
        return value;
    }

    get isBehind() { return this.heldTicks >= pendingLimits.behind; }

    /** Whether an answered command has waited so long that its `shown` is probably lost. */
    get needsStream() {
        const all = [...this.commands.values()];
        return all.some(({ stage, ticks }) => stage === "answered" && ticks >= pendingLimits.answer);
    }

    /**
     * Whether the caller of a command still has to wait for the list.
     * @param {string} key
     */
    lacks(key) {
        const command = this.commands.get(key);
        return command !== undefined && !(command.stage === "shown" && command.update);
    }

    /** @param {string} key @param {Pending["update"]} wanted */
    add(key, wanted) {
        const lacking = [...this.commands.values()].filter(({ stage }) => stage !== "shown");
        const update = lacking.length < pendingLimits.commands ? wanted : undefined;
        this.commands.set(key, { stage: "unsent", update, isUnclear: false, ticks: 0 });
        if (update) this.version += 1;
    }

    /**
     * An attempt is about to leave, or none so far has run.
     * @param {string} key @param {boolean} mayRun
     */
    attempted(key, mayRun) {
        const command = this.unanswered(key);
        if (!command) return;
        command.stage = mayRun ? "sent" : "unsent";
        if (!mayRun) command.isUnclear = false;
        this.settle();
    }

    /** @param {string} key */
    answered(key) {
        const command = this.unanswered(key);
        if (command) command.stage = "answered";
    }

    /**
     * The caller waits no longer, and the list lacks the command.
     * @param {string} key @returns Whether to reopen.
     */
    timedOut(key) {
        if (this.held !== undefined) this.heldTicks = Math.max(this.heldTicks, pendingLimits.behind);
        const command = this.commands.get(key);
        return command !== undefined && command.stage !== "shown";
    }

    /**
     * The call has returned or failed. The update of a command that has run stays.
     * @param {string} key
     */
    ended(key) {
        const command = this.commands.get(key);
        if (command && (!command.update || this.unanswered(key))) this.remove(key);
        this.settle();
    }

    /** All later results are of a stream that is requested from now on. */
    reopened() {
        for (const command of this.commands.values()) if (command.stage === "answered") command.stage = "due";
    }

    /** @param {string} result */
    received(result) {
        this.held = result;
        for (const command of this.commands.values()) {
            if (command.stage === "due") command.stage = "shown";
            command.isUnclear = command.stage === "sent" || command.stage === "answered";
            // A list without a value does not wait. It shows the command when a result has it.
            if (command.isUnclear && this.base === undefined) command.update = undefined;
        }
        this.settle();
    }

    /** @param {string[]} keys @param {boolean} isFailing The gateway has sent an error in place of the result. */
    shown(keys, isFailing) {
        for (const key of keys) {
            const command = this.commands.get(key);
            if (command && command.stage !== "shown") command.stage = isFailing ? "due" : "shown";
        }
        this.settle();
    }

    tick() {
        for (const command of this.commands.values()) if (command.stage === "answered") command.ticks += 1;
        if (this.held !== undefined) this.heldTicks += 1;
        if (this.heldTicks < pendingLimits.hold) return;
        // Guess that the result has the commands that have run, and lacks the others.
        for (const [key, command] of this.commands) {
            if (command.isUnclear && !this.unanswered(key)) command.update = undefined;
            command.isUnclear = false;
        }
        this.settle();
    }

    /** Takes the newest result, and removes the commands that it has, unless it is unclear which those are. */
    settle() {
        const all = [...this.commands];
        if (all.some(([, { stage, update, isUnclear }]) => update && isUnclear && stage !== "shown")) return;
        for (const [key, { stage }] of all) if (stage === "shown") this.remove(key);
        if (this.held === undefined) return;
        this.base = this.held;
        this.held = undefined;
        this.heldTicks = 0;
        this.version += 1;
    }

    /** @param {string} key */
    unanswered(key) {
        const command = this.commands.get(key);
        return command && (command.stage === "unsent" || command.stage === "sent") ? command : undefined;
    }

    /** @param {string} key */
    remove(key) {
        const command = this.commands.get(key);
        if (command && command.update) this.version += 1;
        this.commands.delete(key);
    }
}

/** Stands between a list's feed and its handlers, and does what its PendingCommands decide. */
class List {
    /**
     * @param {Wanted} wanted
     * @param {{ value: (value: any) => void, status?: (failure: string | null) => void }} handlers
     * @param {Stream} stream
     */
    constructor(wanted, { value, status }, stream) {
        this.handlers = { value, status };
        this.stream = stream;
        this.pending = new PendingCommands();
        this.version = 0;
        /** @type {string | null | undefined} What `status` has last got. */
        this.failure = undefined;
        this.isTicking = false;
        /** @type {Map<string, AbortController>} By key, the calls that wait for the list. */
        this.waiting = new Map();
        /** @param {unknown} result */
        const snapshot = (result) => {
            this.pending.received(JSON.stringify(result));
            this.draw();
        };
        const on = { snapshot, event: snapshot, status: () => this.report() };
        /** @type {Feed} */
        this.feed = { ...wanted, on, outputs: new Outputs(on), list: this };
    }

    get isFollowed() { return this.stream.feeds.includes(this.feed); }

    /** @param {string} key */
    lacks(key) { return this.isFollowed && isCurrent(this.failure) && this.pending.lacks(key); }

    /** @param {(pending: PendingCommands) => void} step */
    change(step) {
        step(this.pending);
        succeeds(() => this.draw());
        this.report();
    }

    draw() {
        if (this.version === this.pending.version || this.pending.base === undefined || !this.isFollowed) return;
        this.version = this.pending.version;
        this.handlers.value(this.pending.value);
    }

    report() {
        const failure = this.pending.isBehind && isCurrent(this.feed.failure) ? "behind" : this.feed.failure;
        if (failure !== this.failure && failure !== undefined && this.isFollowed) {
            this.failure = failure;
            succeeds(() => this.handlers.status && this.handlers.status(failure));
        }
        this.waiting.forEach((wait, key) => this.lacks(key) || wait.abort());
    }

    /**
     * Prepares for a command before it is sent, because `shown` may come before its answer.
     * @param {string} key @param {Optimistic} optimistic
     */
    expect(key, optimistic) {
        const { name, id } = this.feed;
        const update = Object.keys(optimistic).includes(name) ? optimistic[name] : undefined;
        this.pending.add(key, update && ((value) => update(value, JSON.parse(id))));
        if (update && !this.isTicking) this.keepTicking();
    }

    /** @param {string} key */
    async untilShown(key) {
        const wait = new AbortController();
        this.waiting.set(key, wait);
        if (this.lacks(key)) await sleep(listTime, wait.signal);
        this.waiting.delete(key);
        if (this.lacks(key) && this.pending.timedOut(key)) this.reopen();
        this.report();
    }

    async keepTicking() {
        this.isTicking = true;
        while (await sleep(listTime) && this.isFollowed && this.pending.commands.size > 0) {
            this.change((pending) => pending.tick());
            if (this.pending.needsStream && isCurrent(this.feed.failure)) this.reopen();
        }
        this.isTicking = false;
    }

    /** The first result of a new stream has every command that is answered. */
    reopen() {
        tell(this.feed, "behind");
        this.stream.restart();
    }
}

/**
 * Whether a list with this status gets its results in time.
 * @param {string | null | undefined} failure
 */
function isCurrent(failure) {
    return failure === null || failure === "incomplete";
}

const signalLimits = { batch: 64, bytes: 16 << 10, waiting: 256, pause: 25, failedPause: 1e3, output: 200e3 };

/** Sends signals in order, one batch at a time. None is repeated. */
class SignalQueue {
    /** @param {Connection} connection */
    constructor(connection) {
        this.connection = connection;
        this.name = "";
        /** @type {{ json: string, bytes: number, end: (failure: string | null) => void }[]} */
        this.waiting = [];
        this.sent = 0;
        this.isSending = false;
    }

    /** Is made on first use, because a server that only renders a page may lack `crypto`. */
    get client() {
        this.name = this.name || randomName();
        return this.name;
    }

    /** @param {{ name: string, id: string, value: unknown }} signal @returns {Promise<string | null>} */
    add(signal) {
        return new Promise((end) => {
            const json = JSON.stringify(signal, withDatesAsNumbers);
            const bytes = utf8(json).length;
            // The gateway has the exact limit. This one keeps a signal from spoiling its batch.
            if (bytes > 2 * signalLimits.bytes) return end("tooLarge");
            this.waiting.push({ json, bytes, end });
            const dropped = this.waiting.length > signalLimits.waiting && this.waiting.shift();
            if (dropped) dropped.end("tooManyRequests");
            if (!this.isSending) this.run();
        }).catch(() => "unencodableArguments");
    }

    async run() {
        this.isSending = true;
        while (this.waiting.length > 0) {
            let count = 0;
            const most = Math.min(this.waiting.length, signalLimits.batch);
            for (let bytes = 0; count < most && bytes < signalLimits.bytes; count += 1) {
                bytes += this.waiting[count].bytes;
            }
            const batch = this.waiting.splice(0, count);
            const body = { client: this.client, sent: this.sent, signals: batch.map(({ json }) => JSON.parse(json)) };
            this.sent += count;
            const paused = sleep(signalLimits.pause);
            /** @type {Reply} */
            const { error, result } = await limited(limits.attempt, undefined, async (abort) => {
                return reply(await this.connection.send("signal", body, await this.connection.token(), abort));
            }).catch(() => lost);
            batch.forEach(({ end }, place) => end(Array.isArray(result) ? result[place] : (error || lost.error).code));
            await (error ? sleep(signalLimits.failedPause) : paused);
        }
        this.isSending = false;
    }
}

/** Collects the outputs of one feed. */
class Outputs {
    /** @param {Handlers<any, any>} on */
    constructor(on) {
        this.on = on;
        /** @type {Map<string, Output>} */
        this.running = new Map();
        /** @type {Set<string>} Those that may have ended while the client was away. */
        this.doubted = new Set();
    }

    /** @param {string} name @param {any} data */
    take(name, data) {
        if (name === "error" && data.code === "behind") return;
        if (name === "output" && this.on.output) this.add(data);
        if (["snapshot", "resumed", "end", "error"].includes(name)) this.doubted = new Set(this.running.keys());
        if (["settled", "end", "error"].includes(name)) this.doubted.forEach((key) => this.cutShort(key));
    }

    /** @param {Output & { first: number, end?: string }} slice */
    add({ id, name, key, attempt, first, values, end }) {
        let known = this.running.get(key);
        if (known && known.id !== id) this.cutShort(key);
        known = this.running.get(key);
        const output = known && first <= known.missed + known.values.length
            ? known
            : { id, name, key, attempt, values: values.slice(0, 0), missed: first };
        if (output.values.length > signalLimits.output) {
            output.missed += output.values.splice(0, signalLimits.output / 2).length;
        }
        // A new stream repeats the output so far.
        for (const value of values.slice(output.missed + output.values.length - first)) output.values.push(value);
        this.show({ ...output, isOver: Boolean(end), isCutShort: end === "cutShort" });
    }

    /** @param {string} key */
    cutShort(key) {
        const output = this.running.get(key);
        if (output) this.show({ ...output, isOver: true, isCutShort: true });
    }

    /** @param {Output} output */
    show(output) {
        this.doubted.delete(output.key);
        if (output.isOver) this.running.delete(output.key);
        else this.running.set(output.key, output);
        succeeds(() => this.on.output && this.on.output(output));
    }
}

/** Decides whether a call is repeated, and what its caller is told. */
class Attempts {
    constructor() {
        /** @type {Fault} */
        this.last = unsent.error;
        /** An attempt may have run, which no later rejection disproves. */
        this.isInDoubt = false;
    }

    /** @param {Fault} fault @returns {boolean} Whether to try again. */
    failed(fault) {
        const hadFreshToken = this.last.code === "unauthorized";
        this.last = fault;
        if (fault.outcome === "unknown") this.isInDoubt = true;
        return fault.outcome !== "executed" && (fault.code === "unauthorized" ? !hadFreshToken : fault.retry);
    }

    get verdict() {
        const { outcome, code, value } = this.last;
        if (outcome === "executed") return new CallError(value === undefined ? "answerLost" : "refused", code, value);
        return new CallError(this.isInDoubt ? "unknown" : "notExecuted", code, undefined, this.last);
    }
}

/** What calls and streams share: the way to the gateway, the token and the gateway's clock. */
class Connection {
    /** @param {string} url @param {Options} options */
    constructor(url, options) {
        this.url = url;
        this.options = options;
        /** @type {Token} */
        this.current = { text: null, isRejected: true };
        /** @type {Promise<Token> | null} */
        this.renewal = null;
        /** False once a difference has not fitted, so that whatever has spoilt it does not end each stream. */
        this.takesDifferences = true;
        this.clock = { now: 0, wall: -Infinity, steady: 0 };
        this.order = new CommandOrder();
    }

    /** Renews once for all who wait, because a refresh token may be good for one use. */
    async token() {
        if (!this.current.isRejected) return this.current;
        this.renewal = this.renewal || limited(limits.attempt, undefined, async () => {
            const { token } = this.options;
            this.current = { text: token && await token() };
            return this.current;
        }).finally(() => { this.renewal = null; });
        return this.renewal;
    }

    /**
     * Reaches the tabs that the gateway cannot tell from this one. A page cannot list channels, so it must have the
     * token to join.
     * @param {Token} token
     */
    channel(token) {
        const name = ["process-hub 1", new URL(this.url, document.baseURI).href, this.options.user, token.text];
        return new BroadcastChannel(JSON.stringify(name));
    }

    get isShared() {
        const { share = !this.options.fetch } = this.options;
        return share && typeof document !== "undefined" && typeof BroadcastChannel !== "undefined";
    }

    /** @param {object} body */
    json(body) { return JSON.stringify({ ...body, user: this.options.user }); }

    /** @param {string} path @param {object | undefined} body @param {Token} token @param {AbortSignal} signal */
    async send(path, body, token, signal) {
        /** @type {Record<string, string>} */
        const headers = body ? { "Content-Type": "application/json" } : {};
        if (token.text) headers.Authorization = `Bearer ${token.text}`;
        const json = body && this.json(body);
        // A number of this size may have been rounded. Only the gateway knows whether it stands for an integer.
        const query = json && /\d{16}|\de\+/.test(json) ? "?numbers=rounded" : "";
        const response = await (this.options.fetch || fetch)(`${this.url}/v1/${path}${query}`, {
            method: body ? "POST" : "GET", headers, signal, redirect: "error", body: json,
        });
        if (response.status === 401) token.isRejected = true;
        return response;
    }

    /** @param {Sending} command @returns {Promise<any>} */
    async perform(command) {
        const { call, end, signal, attempts, attempted } = command;
        for (let failures = 0, { answer } = command; ; failures += 1, answer = undefined) {
            /** @type {Reply} */
            const { error, result } = answer || await this.attempt(command).catch(() => unsent);
            if (!error) return result;
            // The next command asks the time first, so it is not in doubt if we are offline.
            if (error.outcome === "unknown" || error.code === "tooEarly") this.clock.wall = -Infinity;
            // The pause is then longer than the server's Retry-After.
            if (error.code === "overloaded") failures = Math.max(failures, 5);
            const time = pause(failures);
            const repeats = attempts.failed(error) && Date.now() + time < end;
            if (repeats && !attempts.isInDoubt) attempted(false);
            if (repeats && await sleep(time, signal) && Date.now() <= end) continue;
            throw Object.assign(attempts.verdict, { call: call.name });
        }
    }

    /**
     * Rejects only if nothing was sent.
     * @param {Sending} command
     */
    async attempt(command) {
        const { call, attempted, signal: outer } = command;
        const token = await limited(limits.attempt, outer, () => this.token());
        if (call.key && call.born === undefined) {
            const born = await limited(limits.attempt, outer, (signal) => this.now(token, signal));
            if (born === null) return unauthorized;
            call.born = born;
        }
        attempted(true);
        const carried = this.order.carry(command, (one) => this.json(one), this.knownTime);
        if (carried.length === 0) {
            return limited(limits.attempt, outer, (signal) => this.send("call", call, token, signal).then(reply))
                .catch(() => lost);
        }
        const turns = carried.map(({ turn }) => turn);
        for (const turn of turns) turn.attempted(true);
        // `next` goes first, because the gateway knows a repeat by the bytes from the input on.
        const body = { next: carried.map(({ text }) => text), ...call };
        const replies = await limited(limits.attempt, outer, (signal) => {
            return this.send("call", body, token, signal).then(replyLines);
        }).catch(() => [lost]);
        return this.order.answer(turns, replies);
    }

    get knownTime() {
        const age = performance.now() - this.clock.steady;
        // The steady clock may stop while the device sleeps, and the other may be set.
        const isSound = Math.abs(Date.now() - this.clock.wall - age) < 1e3;
        return isSound && age < limits.clock ? Math.floor(this.clock.now + age) : undefined;
    }

    /**
     * The gateway's time, or null if the token was rejected.
     * @param {Token} token @param {AbortSignal} signal
     */
    async now(token, signal) {
        const known = this.knownTime;
        if (known !== undefined) return known;
        const response = await this.send("time", undefined, token, signal);
        if (response.status === 401) return null;
        const time = await response.json();
        if (!Number.isSafeInteger(time.now)) throw new Error("not a gateway");
        this.order.learn(time);
        this.clock = { now: time.now, wall: Date.now(), steady: performance.now() };
        return this.clock.now;
    }
}

/** Keeps feeds supplied for as long as it has any. */
class Stream {
    /** @param {Connection} connection */
    constructor(connection) {
        this.connection = connection;
        this.name = randomName();
        /** The name of an ousted host's streams. The next party replaces them, which frees their connections. */
        this.inherited = "";
        /** @type {Feed[]} */
        this.feeds = [];
        this.running = new AbortController();
        this.failures = 0;
        /** @type {Party | null} The last attempt. */
        this.party = null;
        this.isGathering = false;
    }

    /** @param {Feed} feed @returns {() => void} Removes it. */
    add(feed) {
        this.carry([...this.feeds, feed]);
        return () => this.carry(this.feeds.filter((other) => other !== feed));
    }

    /**
     * Changes the feeds. The others go on undisturbed, if the party can do that.
     * @param {Feed[]} feeds
     */
    async carry(feeds) {
        this.feeds = feeds;
        if (!this.party || !this.party.canChange) return this.restart();
        if (this.isGathering) return;
        this.isGathering = true;
        await sleep(limits.gather);
        this.isGathering = false;
        if (this.feeds.length > 0 && this.party.canChange) this.party.change();
        else this.restart();
    }

    restart() {
        this.running.abort();
        this.running = new AbortController();
        if (this.feeds.length > 0) this.run(this.running.signal);
    }

    /** @param {AbortSignal} signal */
    async run(signal) {
        for (let time = limits.gather; await sleep(time, signal); time = pause(this.failures)) {
            this.failures += 1;
            const failure = await limited(limits.silence, signal, this.read.bind(this)).catch(() => this.silence);
            // A token that has merely expired is not worth showing.
            if (!failure || (failure === "unauthorized" && this.failures <= 1)) continue;
            for (const feed of this.feeds) if (!signal.aborted) tell(feed, failure);
        }
    }

    /**
     * @param {AbortSignal} signal @param {() => void} heard
     * @returns {Promise<string | null>} The code of a failure, or null if the stream has ended in good order.
     */
    async read(signal, heard) {
        const running = this.running.signal;
        const token = await this.connection.token();
        return new Promise((resolve) => {
            if (signal.aborted) return resolve(null);
            for (const list of this.lists) list.pending.reopened();
            const party = new Party(this, token, heard, resolve);
            this.party = party;
            signal.addEventListener("abort", () => party.leave(running.aborted ? null : this.silence));
        });
    }

    /** The code for an attempt that has heard nothing in time. */
    get silence() { return this.feeds.some(({ failure }) => failure === queued.code) ? queued.code : "unreachable"; }

    get lists() { return this.feeds.flatMap(({ list }) => list ? [list] : []); }

    /**
     * @param {Feed | null | undefined} feed @param {string} name @param {any} data
     * @returns {boolean} False if it must begin again for a snapshot.
     */
    take(feed, name, data) {
        if (!feed || !this.feeds.includes(feed)) return true;
        if (!take(feed, name, data)) return false;
        if (name === "signal") {
            succeeds(() => feed.on.signal && feed.on.signal({ name: data.name, value: data.value, user: data.user }));
        }
        const isFailing = !isCurrent(feed.failure) && feed.failure !== "behind";
        if (feed.list) feed.list.change((pending) => name === "shown" && pending.shown(data.keys, isFailing));
        feed.outputs.take(name, data);
        if (data.code !== queued.code) this.failures = 0;
        return true;
    }
}

/**
 * One attempt of a stream. A browser opens only six HTTP/1.1 connections to a server, so the attempts of all tabs form
 * a party. Each claims to be its host, and joins any older one that does. The host reads the feeds of all members.
 * When it leaves, so do they, and their streams begin again from their own cursors. A host that does not answer is
 * ousted, which ends the party too.
 */
class Party {
    /**
     * @param {Stream} stream @param {Token} token @param {() => void} heard
     * @param {(failure: string | null) => void} end
     */
    constructor(stream, token, heard, end) {
        this.stream = stream;
        this.token = token;
        this.heard = heard;
        this.end = end;
        this.born = Date.now();
        this.id = `${this.born}-${randomName()}`;
        this.host = this.id;
        /** The name of the host's streams. */
        this.name = stream.inherited || stream.name;
        stream.inherited = "";
        this.quietTicks = 0;
        this.hostTakesChanges = true;
        /** @type {(Feed | null)[]} Its own feeds, by the index that the host has for them. None is used twice. */
        this.feeds = [...stream.feeds];
        /** @type {Map<string, (Place | null)[]>} While it is the host: the members' feeds, with their last cursors. */
        this.members = new Map();
        /** @type {Pipe[]} While it is the host. */
        this.pipes = [];
        this.note(this.id, this.wanted);
        this.life = new AbortController();
        this.isGathering = false;
        /** @type {BroadcastChannel | null} */
        this.channel = null;
        if (!stream.connection.isShared) this.arrange();
        else if (!navigator.locks) this.begin();
        else navigator.locks.request(this.id, () => this.begin()).catch(() => this.begin());
    }

    /** @returns {(Wanted | null)[]} */
    get wanted() {
        return this.feeds.map((one) => one && { name: one.name, id: one.id, after: one.after, signals: one.signals });
    }

    /** A new token may give other rights, and belongs to another party. */
    get canChange() {
        const hasToken = this.token === this.stream.connection.current && !this.token.isRejected;
        return !this.life.signal.aborted && this.hostTakesChanges && hasToken;
    }

    /** Tells the host which feeds the stream has now. */
    change() {
        const added = this.stream.feeds.filter((feed) => !this.feeds.includes(feed));
        for (const { list } of added) if (list) list.pending.reopened();
        this.feeds = [...this.feeds.map((feed) => feed && this.stream.feeds.includes(feed) ? feed : null), ...added];
        if (this.host === this.id) this.hear({ sort: "change", from: this.id, follow: this.wanted });
        else this.post({ sort: "change", to: this.host, follow: this.wanted });
    }

    /**
     * Notes a member's feeds. Those that it had keep their places.
     * @param {string} to @param {(Wanted | null)[]} follow
     */
    note(to, follow) {
        const known = this.members.get(to) || [];
        this.members.set(to, follow.map((feed, index) => feed && (known[index] || { to, index, feed })));
    }

    /** @returns {Promise<unknown> | undefined} Ends when it has left. Until then it holds the lock of its id. */
    begin() {
        const { signal } = this.life;
        if (signal.aborted) return;
        this.gather();
        this.channel = this.stream.connection.channel(this.token);
        this.channel.onmessage = ({ data }) => this.hear(data);
        addEventListener("pagehide", () => this.leave(null), { signal });
        document.addEventListener("freeze", () => this.leave(null), { signal });
        this.claim();
        return new Promise((resolve) => signal.addEventListener("abort", resolve));
    }

    claim() { this.post({ sort: "claim", name: this.name, takesChanges: true }); }

    /** @param {string | null} failure */
    leave(failure) {
        if (this.life.signal.aborted) return;
        this.post({ sort: "leave", failure });
        if (this.channel) this.channel.close();
        this.stopReading();
        this.life.abort();
        this.end(failure);
    }

    /** @param {Note} note */
    post(note) {
        if (this.channel && !this.life.signal.aborted) this.channel.postMessage({ ...note, from: this.id });
    }

    /** @param {Note} note */
    hear({ sort, from = "", to = this.id, follow = [], event, failure = null, host, name = "", takesChanges = false }) {
        if (to !== this.id || this.life.signal.aborted) return;
        if (sort === "oust") {
            if (host === this.host) this.replaceHost();
        } else if (sort === "claim" && from < this.host) {
            if (this.host === this.id) this.checkHost();
            this.host = from;
            this.name = name;
            this.quietTicks = 0;
            this.hostTakesChanges = takesChanges;
            this.stopReading();
            this.feeds = [...this.stream.feeds];
            this.post({ sort: "join", to: from, follow: this.wanted });
            this.watch(from);
        } else if (this.host === this.id) {
            if (sort === "claim") this.claim();
            if (sort === "leave" && this.members.delete(from)) this.gather();
            if (sort === "change" && this.members.has(from)) {
                this.note(from, follow);
                // A host without pipes is still gathering its members.
                if (this.pipes.length > 0) this.arrange();
            }
            if (sort !== "join") return;
            this.note(from, follow);
            this.watch(from);
            this.gather();
        } else if (from === this.host) {
            this.heard();
            this.quietTicks = 0;
            if (failure === "unauthorized") this.token.isRejected = true;
            const isTaken = !event || this.stream.take(this.feeds[event[1].index], ...event);
            if (sort === "leave" || !isTaken) this.leave(failure);
        }
    }

    /**
     * A suspended tab says nothing, and keeps its lock. Any other host answers a claim at once, even if its timers are
     * throttled. This counts ticks and not time, because this tab may be the one that was suspended.
     */
    async checkHost() {
        while (await sleep(patience.tick, this.life.signal)) {
            this.quietTicks += 1;
            if (this.quietTicks === patience.ask) this.post({ sort: "claim", to: this.host });
            if (this.quietTicks < patience.oust) continue;
            this.post({ sort: "oust", host: this.host });
            this.replaceHost();
        }
    }

    replaceHost() {
        if (this.host === this.id) this.stream.name = randomName();
        else this.stream.inherited = this.name;
        // Hidden tabs pause for longer, so that a visible one becomes the host.
        this.stream.failures = document.hidden ? 3 : 0;
        this.leave(null);
    }

    /**
     * A tab that crashes says nothing, but loses its lock. Pages without TLS have no locks, and rely on `checkHost`.
     * @param {string} from
     */
    watch(from) {
        if (!navigator.locks) return;
        navigator.locks.request(from, { mode: "shared", signal: this.life.signal }, () => {
            this.hear({ sort: "leave", from });
        }).catch(() => {});
    }

    /** Lets members that come together cost one request. */
    async gather() {
        if (this.isGathering) return;
        this.isGathering = true;
        if (await sleep(limits.party, this.life.signal) && this.host === this.id) this.arrange();
        this.isGathering = false;
    }

    /** Gives each new feed to a pipe with room, and takes away those that are gone. No other feed moves. */
    arrange() {
        const all = new Set([...this.members.values()].flat());
        for (const pipe of this.pipes) pipe.wanted = pipe.wanted.filter((place) => all.delete(place));
        for (const place of all) {
            if (!place) continue;
            // A pipe without feeds has no connection, so it is the last choice.
            const withRoom = this.pipes.filter(({ wanted }) => wanted.length < limits.feeds);
            const pipe = withRoom.find(({ wanted }) => wanted.length > 0) || withRoom[0]
                || new Pipe(this, `${this.name}.${this.pipes.length * limits.feeds}`);
            if (!this.pipes.includes(pipe)) this.pipes.push(pipe);
            pipe.wanted.push(place);
        }
        for (const pipe of this.pipes) pipe.update();
    }

    stopReading() {
        for (const pipe of this.pipes.splice(0)) pipe.reading.abort();
    }

    /**
     * Gives an event to the member whose feed it is.
     * @param {Place} place @param {string} name @param {object} data
     */
    pass({ to, index }, name, data) {
        if (to !== this.id) this.post({ sort: "event", to, event: [name, { ...data, index }] });
        else if (!this.stream.take(this.feeds[index], name, data)) this.leave(null);
    }
}

/**
 * One connection of a party's host, with up to 64 feeds. It asks the gateway to add and drop feeds, one change at a
 * time. If that fails, or the gateway is of release 1.5 or earlier, it opens a new stream.
 */
class Pipe {
    /** @param {Party} party @param {string} name */
    constructor(party, name) {
        this.party = party;
        this.name = name;
        /** @type {Place[]} */
        this.wanted = [];
        /** @type {(Place | null)[]} What the gateway has been asked for, by the index in its events. */
        this.places = [];
        this.reading = new AbortController();
        /** Names the open stream in a change. */
        this.handle = "";
        this.changes = 0;
        /** @type {AbortController | null} Is aborted when the stream has answered the change that is under way. */
        this.changing = null;
    }

    update() {
        const added = this.wanted.filter((place) => !this.places.includes(place));
        const drop = this.places.flatMap((place, index) => place && !this.wanted.includes(place) ? [index] : []);
        if (this.changing || added.length + drop.length === 0) return;
        if (this.handle && this.wanted.length > 0) this.change(added, drop);
        else this.reopen();
    }

    /** @param {Place[]} added @param {number[]} drop */
    async change(added, drop) {
        const { signal } = this.reading;
        const changing = new AbortController();
        this.changing = changing;
        this.changes += 1;
        for (const index of drop) this.places[index] = null;
        this.places.push(...added);
        const body = { handle: this.handle, number: this.changes, follow: added.map(({ feed }) => feed), drop };
        const { stream, token } = this.party;
        const giveUp = () => { if (this.changing === changing && !signal.aborted) this.reopen(); };
        limited(changeTime, signal, (abort) => stream.connection.send("change", body, token, abort).then(reply))
            .then(({ error }) => error && giveUp(), giveUp);
        if (await sleep(changeTime, changing.signal)) giveUp();
    }

    /** The gateway ends a present user's stream twice a minute. The next one must not wait for a throttled timer. */
    async reopen() {
        this.reading.abort();
        this.reading = new AbortController();
        const { signal } = this.reading;
        while (!signal.aborted) {
            const start = Date.now();
            Object.assign(this, { places: [...this.wanted], handle: "", changes: 0, changing: null });
            if (this.wanted.length === 0) return;
            const failure = await this.read(this.places, signal).catch(() => "unreachable");
            // A new party asks again for the snapshots that its members could not take.
            const isRenewed = Date.now() - start > renewal.after && Date.now() - this.party.born < renewal.until;
            if (!signal.aborted && (failure || !isRenewed)) this.party.leave(failure);
        }
    }

    /**
     * @param {(Place | null)[]} places @param {AbortSignal} signal
     * @returns {Promise<string | null>} The code of a failure, or null if the stream has ended in good order.
     */
    async read(places, signal) {
        const { party } = this;
        const { connection } = party.stream;
        const follow = this.wanted.map(({ feed }) => feed);
        const body = { follow, stream: this.name, differences: connection.takesDifferences, changes: true };
        const timer = setTimeout(() => {
            if (signal.aborted || typeof document === "undefined") return;
            for (const place of this.wanted) party.pass(place, "error", { code: queued.code });
        }, queued.time);
        const response = await connection.send("stream", body, party.token, signal).finally(() => clearTimeout(timer));
        if (response.status !== 200 || !response.body) return ((await reply(response)).error || lost.error).code;
        const heard = () => {
            if (signal.aborted) return;
            party.heard();
            party.post({ sort: "beat" });
        };
        // Members get whole results, so those with an earlier client need not know of differences.
        for await (const [name, data] of withWholeResults(messages(response.body, heard), places, connection)) {
            // Once it is reopened, the cursors belong to the next stream.
            if (signal.aborted) return null;
            this.take(places[data.index], name, data);
        }
        return party.stream.failures === 0 ? null : "unreachable";
    }

    /** @param {Place | null | undefined} place @param {string} name @param {any} data */
    take(place, name, data) {
        if (place) {
            if (["snapshot", "event", "end"].includes(name)) place.feed.after = data.cursor;
            if (name === "resumed" && data.cursor) place.feed.after = data.cursor;
            this.party.pass(place, name, data);
        } else if (name === "opened") {
            this.handle = data.handle;
        } else if (this.changing && (name === "changed" || name === "unchanged")) {
            this.changing.abort();
            this.changing = null;
            if (name === "changed") this.update();
            else this.reopen();
        }
    }
}

/**
 * @param {Feed} feed @param {string} name @param {{ cursor: string, value: unknown, code: string }} data
 * @returns {boolean} False if the stream must be reopened for a snapshot.
 */
function take(feed, name, { cursor, value, code }) {
    if (name === "snapshot" || (name === "event" && feed.after)) {
        const isTaken = succeeds(() => feed.on[name](value));
        feed.after = isTaken ? cursor : undefined;
        tell(feed, isTaken ? code || null : "undecodableResult");
        // Another snapshot would be no better, and asking for it interrupts the other feeds.
        return isTaken || name === "snapshot";
    }
    if (name === "resumed" && feed.after) {
        feed.after = cursor || feed.after;
        tell(feed, null);
    }
    if (name === "error") tell(feed, code);
    if (name === "end") {
        feed.after = undefined;
        tell(feed, "processStopped");
    }
    return true;
}

/** @param {Feed} feed @param {string | null} failure */
function tell(feed, failure) {
    if (feed.failure === failure) return;
    feed.failure = failure;
    succeeds(() => feed.on.status && feed.on.status(failure));
}

/**
 * Keeps the error of one handler away from the other feeds.
 * @param {() => void} handler
 */
function succeeds(handler) {
    try {
        handler();
        return true;
    } catch (error) {
        console.error(error);
        return false;
    }
}

/**
 * Parses a stream's events, and turns each `difference` into the `snapshot` that it stands for. Ends at one that does
 * not fit, so that a new stream brings a snapshot.
 * @param {AsyncGenerator<[string, string]>} events @param {(Place | null)[]} places @param {Connection} connection
 * @returns {AsyncGenerator<[string, any]>}
 */
async function* withWholeResults(events, places, connection) {
    /** @type {WeakMap<Place, string>} The data of each list's last snapshot. Only a list has an empty cursor. */
    const snapshots = new WeakMap();
    for await (const [name, text] of events) {
        const data = JSON.parse(text);
        const place = places[data.index];
        if (place && name === "snapshot" && data.cursor === "") snapshots.set(place, text);
        if (!place || name !== "difference") {
            yield [name, data];
            continue;
        }
        const whole = applyDifference(snapshots.get(place) || "", data);
        if (whole === undefined) {
            connection.takesDifferences = false;
            return;
        }
        snapshots.set(place, whole);
        yield ["snapshot", JSON.parse(whole)];
    }
}

/**
 * Each part is some bytes of the old text, and then a text. `check` is the 32-bit FNV-1a hash of the result.
 * @param {string} old @param {{ parts: { from: number, count: number, text: string }[], check: number }} difference
 * @returns {string | undefined} Undefined if the difference was not made for this text.
 */
function applyDifference(old, { parts, check }) {
    if (!Array.isArray(parts)) return undefined;
    const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
    const bytes = utf8(old);
    let whole = "";
    let sum = hash([]);
    for (const { from, count, text } of parts) {
        for (const piece of [bytes.subarray(from, from + count), utf8(text)]) {
            sum = hash(piece, sum);
            whole += decoder.decode(piece);
        }
        if (whole.length > limits.line) return undefined;
    }
    return sum === check ? whole : undefined;
}

/**
 * The 32-bit FNV-1a hash.
 * @param {Iterable<number>} bytes @param {number} start That of the bytes before these.
 */
function hash(bytes, start = 0x811c9dc5) {
    let sum = start;
    for (const byte of bytes) sum = Math.imul(sum ^ byte, 0x01000193);
    return sum >>> 0;
}

/** @param {string} text */
function utf8(text) {
    return new TextEncoder().encode(text);
}

/**
 * Cuts a gateway's stream into server-sent events, wherever its chunks end.
 * @param {ReadableStream<Uint8Array>} body @param {() => void} heard
 * @returns {AsyncGenerator<[string, string]>}
 */
async function* messages(body, heard) {
    const [reader, decoder] = [body.getReader(), new TextDecoder()];
    let [rest, name, data] = ["", "", ""];
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
        heard();
        const lines = decoder.decode(chunk.value, { stream: true }).split("\n");
        lines[0] = rest + lines[0];
        rest = lines.pop() || "";
        if (rest.length > limits.line) throw new Error("not a gateway");
        for (const line of lines.map((text) => text.replace(/\r$/, ""))) {
            if (line.startsWith("event: ")) name = line.slice(7);
            if (line.startsWith("data: ")) data = line.slice(6);
            if (line) continue;
            if (data) yield [name, data];
            [name, data] = ["", ""];
        }
    }
}

/**
 * Reads a response, which may be a proxy's.
 * @param {Response} response @returns {Promise<Reply>}
 */
async function reply(response) {
    return response.status === 401 ? unauthorized : replyIn(await response.json(), response.status);
}

/**
 * Reads the response to a shared request, which has a line for each command that the gateway has tried.
 * @param {Response} response @returns {Promise<Reply[]>}
 */
async function replyLines(response) {
    if (response.status !== 200) return [await reply(response)];
    return (await response.text()).trim().split("\n").map((line) => replyIn(JSON.parse(line), 200));
}

/** @param {{ outcome?: string } & Reply} json @param {number} status @returns {Reply} */
function replyIn({ outcome, result, error }, status) {
    if (status === 200 && outcome === "executed") return { result };
    const isFault = error && typeof error.code === "string" && typeof error.retry === "boolean";
    return isFault && ["notExecuted", "unknown", "executed"].includes(error.outcome) ? { error } : lost;
}

/**
 * Aborts `work` and rejects when `outer` aborts, or when it has not called `heard` for a time.
 * @template Value
 * @param {number} time @param {AbortSignal | undefined} outer
 * @param {(signal: AbortSignal, heard: () => void) => Promise<Value>} work
 * @returns {Promise<Value>}
 */
function limited(time, outer, work) {
    return new Promise((resolve, reject) => {
        const inner = new AbortController();
        const end = () => {
            reject(new Error("aborted"));
            clearTimeout(timer);
            if (outer) outer.removeEventListener("abort", end);
            inner.abort();
        };
        let timer = setTimeout(end, time);
        const heard = () => {
            clearTimeout(timer);
            timer = setTimeout(end, time);
        };
        if (outer) outer.addEventListener("abort", end);
        if (outer && outer.aborted) end();
        else work(inner.signal, heard).then(resolve, reject).then(end);
    });
}

/** @param {number} time @param {AbortSignal} [signal] @returns {Promise<boolean>} False if it was aborted. */
function sleep(time, signal) {
    return limited(time, signal, () => new Promise(() => {})).catch(() => !(signal && signal.aborted));
}

/**
 * Doubles from 0.1 to 5 seconds, less a random part.
 * @param {number} failures
 */
function pause(failures) {
    return Math.min(100 * 2 ** failures, 5e3) * (1 - Math.random() / 2);
}

/** Pages without TLS lack `crypto.randomUUID`. */
function randomName() {
    return Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(36)).join("-");
}

/** @this {Record<string, unknown>} @param {string} key @param {unknown} value */
function withDatesAsNumbers(key, value) {
    const original = this[key];
    const plain = original instanceof Date ? original.getTime() : value;
    // JSON would make it null, which an optional input takes for no value.
    if (typeof plain === "number" && !Number.isFinite(plain)) throw new RangeError(key);
    return plain;
}
