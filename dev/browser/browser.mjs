// SPDX-License-Identifier: Apache-2.0
// A headless Chromium for tests that are run by hand: no package beside Node.js and the browser. It listens on no port,
// commands go through a pipe.

import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export class Browser {
    #waiting = new Map();
    #last = 0;
    /** What the page logged as errors, and exceptions that nobody caught. */
    errors = [];

    /** The browser reaches this host and no other. */
    static async open(host) {
        const browser = new Browser();
        browser.folder = mkdtempSync(join(tmpdir(), "phub-browser-"));
        const isRoot = process.getuid?.() === 0;  // Chromium's own sandbox refuses to run as root.
        browser.process = spawn(
            process.env.CHROMIUM ?? "chromium",
            ["--headless=new", "--remote-debugging-pipe", "--disable-gpu", "--hide-scrollbars", "--no-first-run",
                "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-proxy-server",
                `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${host}`,
                `--user-data-dir=${browser.folder}`, ...(isRoot ? ["--no-sandbox"] : []), "about:blank"],
            { stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"] });
        browser.process.on("error", (error) => { throw error; });
        browser.#read(browser.process.stdio[4]);
        const { targetInfos } = await browser.#send("Target.getTargets");
        const page = targetInfos.find((target) => target.type === "page");
        const { sessionId } = await browser.#send("Target.attachToTarget", { targetId: page.targetId, flatten: true });
        browser.session = sessionId;
        for (const domain of ["Page", "Runtime", "Log"]) await browser.send(`${domain}.enable`);
        if (process.env.DASHBOARD_FILES) {
            const patterns = ["Document", "Script", "Stylesheet"].map((resourceType) => ({ resourceType, requestStage: "Response" }));
            await browser.send("Fetch.enable", { patterns });
        }
        return browser;
    }

    #read(pipe) {
        let text = "";
        pipe.setEncoding("utf8");
        pipe.on("data", (more) => {
            const messages = (text + more).split("\0");
            text = messages.pop();
            for (const message of messages) this.#take(JSON.parse(message));
        });
    }

    #take({ id, result, error, method, params }) {
        if (method === "Runtime.exceptionThrown") this.errors.push(params.exceptionDetails.exception?.description ?? "exception");
        if (method === "Log.entryAdded" && params.entry.level === "error") this.errors.push(`${params.entry.text} ${params.entry.url ?? ""}`);
        if (method === "Fetch.requestPaused") this.#replace(params);
        const answer = this.#waiting.get(id);
        this.#waiting.delete(id);
        if (answer) error ? answer.reject(new Error(error.message)) : answer.resolve(result);
    }

    /** With DASHBOARD_FILES set to their folder, changes to the page are tried without a build. */
    #replace({ requestId, request, responseHeaders }) {
        const name = new URL(request.url).pathname.slice(1) || "index.html";
        const body = readFileSync(join(process.env.DASHBOARD_FILES, name)).toString("base64");
        const headers = responseHeaders.filter((header) => header.name.toLowerCase() !== "content-length");
        this.send("Fetch.fulfillRequest", { requestId, responseCode: 200, responseHeaders: headers, body }).catch(() => {});
    }

    #send(method, params = {}, sessionId) {
        const id = ++this.#last;
        this.process.stdio[3].write(`${JSON.stringify({ id, method, params, sessionId })}\0`);
        return new Promise((resolve, reject) => this.#waiting.set(id, { resolve, reject }));
    }

    send(method, params) { return this.#send(method, params, this.session); }

    /** Opens another tab, which hides the others. It has `send`, `run`, `until`, `type`, `press` and `close`. */
    async tab(url) {
        const { targetId } = await this.#send("Target.createTarget", { url });
        const { sessionId } = await this.#send("Target.attachToTarget", { targetId, flatten: true });
        const { run, until, type, press } = this;
        const send = (method, params) => this.#send(method, params, sessionId);
        await send("Runtime.enable");
        return { send, run, until, type, press, close: () => this.#send("Target.closeTarget", { targetId }) };
    }

    async goto(url) {
        await this.send("Page.navigate", { url: "about:blank" });
        await this.send("Page.navigate", { url });
    }

    /** Runs a function in the page; what it takes and gives has to be JSON. */
    async run(body, ...values) {
        const expression = `(${body})(...${JSON.stringify(values)})`;
        const answer = await this.send("Runtime.evaluate", { expression, awaitPromise: true, returnByValue: true });
        if (answer.exceptionDetails) throw new Error(answer.exceptionDetails.exception?.description);
        return answer.result.value;
    }

    /** Waits until the function gives something in the page. */
    async until(what, body, ...values) {
        for (const end = Date.now() + 15_000; Date.now() < end; await new Promise((done) => setTimeout(done, 50))) {
            const found = await this.run(body, ...values).catch(() => null);
            if (found) return found;
        }
        throw new Error(`waited in vain: ${what}`);
    }

    async press(key, code = key, text) {
        const shared = { key, code, text, windowsVirtualKeyCode: { Enter: 13, Tab: 9, Escape: 27 }[key] };
        await this.send("Input.dispatchKeyEvent", { type: "keyDown", ...shared });
        await this.send("Input.dispatchKeyEvent", { type: "keyUp", ...shared, text: undefined });
    }

    type(text) { return this.send("Input.insertText", { text }); }

    async look({ width, height, dark = false, phone = false }) {
        await this.send("Emulation.setDeviceMetricsOverride", { width, height, deviceScaleFactor: phone ? 2 : 1, mobile: phone });
        await this.send("Emulation.setEmulatedMedia", {
            features: [{ name: "prefers-color-scheme", value: dark ? "dark" : "light" }] });
    }

    async picture(file, whole = false) {
        const { data } = await this.send("Page.captureScreenshot", { format: "png", captureBeyondViewport: whole });
        writeFileSync(file, Buffer.from(data, "base64"));
    }

    async close() {
        const ended = new Promise((done) => this.process.once("exit", done));
        this.#send("Browser.close").catch(() => {});
        await ended;
        rmSync(this.folder, { recursive: true, force: true, maxRetries: 20 });
    }
}
