// SPDX-License-Identifier: Apache-2.0

// Puts values on the page. What users named (ids, tags, metadata, errors) only ever becomes text: nothing here writes HTML.

export const $ = (id) => document.getElementById(id);

/** Makes the children of `parent` show `items`. One that stays is kept as it is, and with it the keyboard's focus. */
export function show(parent, items, keyOf, template, fill) {
    const wanted = new Set(items.map(keyOf));
    const old = new Map();
    for (const element of [...parent.children]) {
        if (wanted.has(element.dataset.key)) old.set(element.dataset.key, element);
        else element.remove();
    }
    let place = parent.firstElementChild;
    for (const item of items) {
        const key = keyOf(item);
        const element = old.get(key) ?? (typeof template === "string"
            ? $(template).content.firstElementChild.cloneNode(true) : template());
        element.dataset.key = key;
        fill(element, item);
        if (element === place) place = place.nextElementSibling;
        else parent.insertBefore(element, place);
    }
}

export function part(element, name) { return element.querySelector(`[data-is="${name}"]`); }

export function write(element, texts) {
    for (const [name, text] of Object.entries(texts)) part(element, name).textContent = text ?? "";
}

export function make(tag, text, attributes = {}) {
    const element = Object.assign(document.createElement(tag), attributes);
    element.textContent = text;
    return element;
}

export function choices(select, names, first) {
    const values = [...names].sort();
    const known = [...select.options].filter((option) => option.value).map((option) => option.value);
    if (values.join("\n") === known.join("\n")) return;
    const chosen = select.value;
    select.replaceChildren(...(first ? [new Option(first, "")] : []), ...values.map((name) => new Option(name, name)));
    if (values.includes(chosen)) select.value = chosen;
}

export const plural = (count, word, words = `${word}s`) => `${count.toLocaleString("en")} ${count === 1 ? word : words}`;

/** A reviver with which numbers keep their digits where the browser allows it: a state may have integers beyond 2^53. */
export const exact = (_, value, context) => typeof value === "number" && context && JSON.rawJSON ? JSON.rawJSON(context.source) : value;

/** Any JSON as lines of text. */
function plain(value, indent = "") {
    if (value === null || typeof value !== "object") return String(value);
    const list = Array.isArray(value);
    if (list && value.every((item) => item === null || typeof item !== "object")) return value.join(", ");
    return Object.entries(value).map(([name, item]) => {
        const text = plain(item, `${indent}  `);
        return `${indent}${list ? "–" : `${name}:`}${text.includes("\n") ? "\n" : " "}${text}`;
    }).join("\n");
}

export function facts(list, values) {
    const shown = Object.entries(values).filter(([, value]) => value != null && value !== "" && plain(value) !== "");
    list.replaceChildren(...shown.flatMap(([name, value]) => [make("dt", name), make("dd", plain(value))]));
}

const tones = { running: "good", inService: "good", failing: "bad" };

export function showState(element, word, text = word) {
    element.textContent = text ?? "";
    element.className = `state ${word ? tones[word] ?? "busy" : ""}`;
}

/** A decimal only for small numbers. */
export const digits = (value) => value.toLocaleString("en", { maximumFractionDigits: value < 10 ? 1 : 0 });
export const percent = (share) => `${Math.round(100 * share)} %`;
export const bytes = (count) => count < 2 ** 30 ? `${Math.round(count / 2 ** 20)} MB` : `${(count / 2 ** 30).toFixed(1)} GB`;
export const clock = (time) => new Date(time).toLocaleTimeString("en-GB");

export function seconds(value) {
    if (value === 0 || value >= 1) return `${digits(value)} s`;
    return value >= 1e-3 ? `${digits(value * 1e3)} ms` : `${digits(value * 1e6)} µs`;
}

/** "12 s ago" or "in 3 min". */
export function distance(time, now) {
    const span = (Date.parse(time) - now) / 1000;
    const [size, unit] = [[86400, "days"], [3600, "h"], [60, "min"]].find(([size]) => Math.abs(span) >= 2 * size) ?? [1, "s"];
    return span > 0 ? `in ${Math.ceil(span / size)} ${unit}` : `${Math.floor(-span / size)} ${unit} ago`;
}
