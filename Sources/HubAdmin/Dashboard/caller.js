// SPDX-License-Identifier: Apache-2.0
// @ts-check
// Calls a method of a process. The arguments stay text, so that the browser rounds no number.

import { exact } from "./elements.js";

/**
 * @typedef {{ label: string, type: string }} Parameter
 * @typedef {{ name: string, parameters: Parameter[], result: ?string }} Method
 */

const $ = (/** @type {string} */ id) => /** @type {any} */ (document.getElementById(id));

function tell(text = "", isError = false) {
    $("call-result").textContent = text;
    $("call-result").className = isError ? "error" : "";
}

/**
 * An argument as JSON. As in `phub call`, a text needs no quotes. An empty field is nil, if it can be.
 * @param {string} text
 * @param {string} type
 */
function argument(text, type) {
    if (text === "" && type.startsWith("Optional<")) return "null";
    try {
        const isText = typeof JSON.parse(text) === "string";
        return isText || !["String", "Optional<String>"].includes(type) ? text : JSON.stringify(text);
    } catch {
        return JSON.stringify(text);
    }
}

/** @param {Parameter} parameter */
function field({ label, type }) {
    const element = $("call-argument").content.firstElementChild.cloneNode(true);
    const name = /^\d+$/.test(label) ? `Argument ${Number(label) + 1}` : label;
    element.querySelector("span").textContent = `${name}: ${type}`;
    element.querySelector("input").placeholder = "JSON or text";
    return element;
}

/** @param {{ outcome?: string, message: string }} error */
function failure({ outcome, message }) {
    if (outcome === "notExecuted") return `The method did not run: ${message}`;
    return outcome === "executed" ? message : `The method may have run: ${message}`;
}

/**
 * @param {import("./editor.js").Page} page
 * @returns {(path: string, methods: Method[]) => void} empties the form, and names the route of the process
 */
export function methodCaller(page) {
    /** Replaced for each process, so that a late answer is not shown for another. */
    let target = { path: "", methods: /** @type {Method[]} */ ([]) };
    const chosen = () => target.methods[$("call-method").selectedIndex];

    function showFields() {
        $("call-arguments").replaceChildren(...(chosen() ? chosen().parameters.map(field) : []));
        tell();
    }

    async function call() {
        const own = target;
        const { name, parameters, result } = chosen();
        const inputs = $("call-arguments").querySelectorAll("input");
        const values = parameters.map(({ type }, place) => argument(inputs[place].value, type));
        $("call-send").ariaDisabled = "true";
        tell("Calling…");
        try {
            const text = `{"method":${JSON.stringify(name)},"arguments":[${values.join()}]}`;
            const response = await page.request("POST", own.path, { text });
            const value = JSON.stringify(JSON.parse(await response.text(), exact).result, null, 2);
            if (own === target) tell(result ? `${name} returned ${value}` : `${name} is done.`);
        } catch (/** @type {any} */ error) {
            if (own === target) tell(failure(error), true);
        }
        if (own === target) $("call-send").ariaDisabled = null;
        page.refresh();
    }

    $("call-method").onchange = showFields;
    $("call").onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        if (!$("call-send").ariaDisabled) call();
    };
    return (path, methods) => {
        target = { path, methods };
        $("caller").hidden = methods.length === 0;
        $("call-send").ariaDisabled = null;
        $("call-method").replaceChildren(...methods.map(({ name }) => new Option(name)));
        showFields();
    };
}
