// SPDX-License-Identifier: Apache-2.0
// The part of Node.js that the typed scripts use. Debian's packages do not always have its declarations.

interface NodeStream {
    on(event: "data", listener: (data: Uint8Array & { includes(text: string): boolean }) => void): this;
    on(event: "close" | "error", listener: () => void): this;
    pause(): this;
    destroy(): this;
    end(text?: string): this;
    statusCode: number;
    complete: boolean;
    headers: Record<string, string>;
}

declare const process: {
    argv: string[];
    env: Record<string, string | undefined>;
    execPath: string;
    exit(code: number): never;
    on(event: "exit" | "SIGINT" | "SIGTERM", listener: () => void): void;
};

declare module "node:assert/strict" {
    const assert: {
        ok(value: unknown, message?: string): void;
        equal(actual: unknown, expected: unknown, message?: string): void;
        deepEqual(actual: unknown, expected: unknown): void;
        rejects(promise: Promise<unknown>, error: RegExp): Promise<void>;
        fail(): never;
    };
    export default assert;
}

declare module "node:crypto" {
    export function randomUUID(): string;
}

declare module "node:events" {
    export function once(emitter: object, event: string): Promise<unknown[]>;
}

declare module "node:module" {
    export function createRequire(path: string): { (name: string): any; resolve(name: string): string };
}

declare module "node:test" {
    export function test(name: string, body: () => unknown): void;
}

declare module "node:child_process" {
    export function spawn(program: string, words: string[], options?: object): {
        pid: number;
        stdout: NodeStream;
        stderr: NodeStream;
        kill(signal: number | string): void;
        on(event: "exit", listener: (code: number | null) => void): void;
    };
}

declare module "node:fs" {
    export function mkdtempSync(prefix: string): string;
    export function readFileSync(path: string, encoding: "utf8"): string;
    export function readFileSync(path: string): Uint8Array;
    export function rmSync(path: string, options: object): void;
}

declare module "node:http" {
    export function request(options: object, answered: (response: NodeStream) => void): NodeStream;
    export function createServer(answer: (request: any, response: any) => void): any;
}

declare module "node:os" {
    export function tmpdir(): string;
}

declare module "node:timers/promises" {
    export function setTimeout(milliseconds: number): Promise<void>;
}
