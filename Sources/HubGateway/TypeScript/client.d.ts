// SPDX-License-Identifier: Apache-2.0

// The types of client.js, for the calls in api.d.ts.

import type { HubAPI } from "./api.js";

export type Commands = HubAPI["commands"];
export type Reads = HubAPI["reads"];
export type LiveValues = HubAPI["live"];
export type Lists = HubAPI["lists"];
export type Signals = HubAPI["signals"];

/** Makes a client for one user of the gateway at `url`, such as "/hub". It connects when it is first used. */
export function connect(url: string, options?: HubOptions): HubClient;

export interface HubOptions {
    /**
     * Returns a bearer token. It is called before the first request, and after the last token was rejected. Leave it
     * out if a cookie names the user.
     */
    token?: (() => string | null | undefined | Promise<string | null | undefined>) | undefined;
    /**
     * The id that the server gives this user. A token or cookie of anybody else is rejected. Without it, a retry after
     * another user has signed in runs again, as theirs.
     */
    user?: string | undefined;
    /** Makes the requests, for instance with credentials for another origin. */
    fetch?: typeof fetch | undefined;
    /** Whether tabs share their streams. They do by default, unless there is a `fetch`. */
    share?: boolean | undefined;
}

export interface HubClient {
    /**
     * Sends a command until the outcome is known. It takes effect at most once. When it resolves, each list shows the
     * command, or has said that it is not live.
     */
    call<Name extends keyof Commands>(
        name: Name, id: string, ...rest: InputAnd<Commands[Name]["input"], [how?: CommandOptions]>
    ): Call<Commands[Name]["output"], ErrorOf<Name>>;

    /** Asks a process, and repeats the request as for a command. */
    read<Name extends keyof Reads>(
        name: Name, id: string, ...rest: InputAnd<Reads[Name]["input"], [how?: ReadOptions]>
    ): Call<Reads[Name]["output"], ErrorOf<Name>>;

    /**
     * Sends a signal to the other followers of a process. It never rejects. It resolves to null if a gateway has taken
     * the signal, or else to a code such as "forbidden".
     */
    signal<Name extends keyof Signals>(
        name: Name, id: string, ...rest: InputAnd<Signals[Name]["input"], []>
    ): Promise<string | null>;

    /** Follows a live value until you call the function that it returns. */
    follow<Name extends keyof LiveValues>(
        name: Name, id: string, on: LiveHandlers<LiveValues[Name]["value"], LiveValues[Name]["event"]>
    ): () => void;

    /** Follows a list until you call the function that it returns. */
    list<Name extends keyof Lists>(
        name: Name, input: Lists[Name]["input"], on: ListHandlers<Lists[Name]["value"]>
    ): () => void;
}

/** An input and the arguments after it. The client sends `{}` for a missing input, so it is optional if that fits. */
export type InputAnd<Input, Rest extends unknown[]> =
    {} extends Input ? [input?: Input | undefined, ...rest: Rest] : [input: Input, ...rest: Rest];

export interface ReadOptions {
    /** No attempt begins after so many milliseconds; 30 000 by default. */
    within?: number | undefined;
    /** Ends the call early. */
    signal?: AbortSignal | undefined;
}

export interface CommandOptions extends ReadOptions {
    /** With false, a command resolves although the lists may not show it yet. */
    waitsForLists?: boolean | undefined;
    /**
     * By the name of a list, the change that it shows until its results have the command. The function runs again for
     * each result, so it must return a new value and change nothing.
     */
    optimistic?: {
        [Name in keyof Lists]?: (value: Lists[Name]["value"], input: Lists[Name]["input"]) => Lists[Name]["value"];
    } | undefined;
    /**
     * Whether it runs after the earlier ordered commands for its kind and id. By default, it does if it has an
     * optimistic update. If its time ends before a request has carried it, it is "notExecuted". It also goes after an
     * "unknown" outcome, although that command may still run.
     */
    ordered?: boolean | undefined;
}

/** The promise of a command or a read, which knows the type of its error. */
export interface Call<Output, Failure> extends Promise<Output> {
    then<Fulfilled = Output, Rejected = never>(
        onFulfilled?: ((output: Output) => Fulfilled | PromiseLike<Fulfilled>) | null,
        onRejected?: ((error: Failure) => Rejected | PromiseLike<Rejected>) | null
    ): Promise<Fulfilled | Rejected>;
    catch<Rejected = never>(
        onRejected?: ((error: Failure) => Rejected | PromiseLike<Rejected>) | null
    ): Promise<Output | Rejected>;
}

/** Why a call has no result. */
export class CallError extends Error {
    constructor(outcome: CallError["outcome"], code: string, value?: unknown);
    /** The name of the command or the read. */
    call: string;
    outcome: "refused" | "notExecuted" | "unknown" | "answerLost";
    code: string;
    /** The declared error, if the outcome is "refused". */
    value: unknown;
    /** The path of the property that the gateway could not read, such as "input.items[2].count". */
    property: string | undefined;
}

/** The error of a command or a read; of any, by default. `outcome === "refused"` gives `value` the refusal's type. */
export type ErrorOf<Name extends keyof Commands | keyof Reads = keyof Commands | keyof Reads> = Name extends unknown
    ? CallError & { call: Name } & (
        | { outcome: "refused"; value: Name extends keyof Commands ? Commands[Name]["refusal"] : never }
        | { outcome: "notExecuted" | "unknown" | "answerLost"; value: undefined }
    )
    : never;

/** Whether what `catch` has caught is the error of a call of this name. */
export function isErrorOf<Name extends keyof Commands | keyof Reads>(
    error: unknown, name: Name
): error is ErrorOf<Name>;

export interface ListHandlers<Value> {
    /** Gets each result. */
    value: (value: Value) => void;
    /**
     * Gets the code of what keeps results away, or null once live. With "incomplete", the results go on, but lack
     * entities which the server cannot read.
     */
    status?: ((failure: string | null) => void) | undefined;
}

export interface LiveHandlers<Value, Event> {
    /** Replaces all that came before. It may come again at any time. */
    snapshot: (value: Value) => void;
    /** Gets each later event once, in order. If it throws, a snapshot follows. */
    event: (event: Event) => void;
    /** Gets all signals of the process, also those that the gateway does not declare. So compare `name`. */
    signal?: ((signal: ReceivedSignal) => void) | undefined;
    /**
     * Is called whenever an activity's output grows, and once more when it is over. An activity does not declare what
     * it reports, so you may give the parameter a type such as `ActivityOutput<string>`.
     */
    output?(output: ActivityOutput): void;
    /** Gets the code of what keeps events away, or null once live. */
    status?: ((failure: string | null) => void) | undefined;
}

/** A signal, whose `name` narrows its `value`. That of a process has no user. */
export type ReceivedSignal<Name extends keyof Signals = keyof Signals> =
    Name extends unknown ? { name: Name; value: Signals[Name]["value"]; user?: string } : never;

/** What one attempt of an activity has reported so far. */
export interface ActivityOutput<Value = unknown> {
    /** The name of the activity's type. */
    name: string;
    /** Names the activity, and is the same in all its attempts. */
    key: string;
    attempt: number;
    /** Names the attempt, whose number may come again after a restore. */
    id: string;
    /** In order, without a gap. Later values are added to this array. */
    values: Value[];
    /** How many values came before these, and are no longer kept. */
    missed: number;
    isOver: boolean;
    /** It is over, and its last values may be missing. */
    isCutShort: boolean;
}
