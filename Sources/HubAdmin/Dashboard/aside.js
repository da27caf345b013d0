// SPDX-License-Identifier: Apache-2.0

// The token leaves the address bar at once. The dashboard keeps it under the same name.
if (location.hash.length > 1) {
    sessionStorage.setItem("token", decodeURIComponent(location.hash.slice(1)));
    history.replaceState(null, "", location.pathname);
}

const status = document.getElementById("status");

/** Numbers keep their digits where the browser allows it: a state may have integers beyond 2^53. */
const exact = (_, value, context) => typeof value === "number" && context && JSON.rawJSON ? JSON.rawJSON(context.source) : value;

async function ask(method, path, query = {}, reviver = undefined) {
    const headers = { Authorization: `Bearer ${sessionStorage.getItem("token") ?? ""}` };
    const response = await fetch(`v1/${path}?${new URLSearchParams(query)}`, { method, headers });
    if (response.status === 401) throw new Error("Open the link that `phub set-aside page` prints.");
    const answer = JSON.parse(await response.text(), reviver);
    if (!response.ok) throw new Error(answer.error.message);
    return answer;
}

async function show(place, path, query) {
    try {
        place.textContent = JSON.stringify((await ask("GET", path, query, exact)).state, null, 2);
    } catch (error) {
        place.textContent = error.message;
    }
}

async function change(question, done, method, path, query) {
    if (!confirm(question)) return;
    status.textContent = "Working…";
    try {
        await ask(method, path, query);
        await list(done);
    } catch (error) {
        status.textContent = error.message;
    }
}

function entry({ id, hub, process, kind, epoch, turns }) {
    const section = document.getElementById("entry").content.firstElementChild.cloneNode(true);
    const part = (selector) => section.querySelector(selector);
    const path = `set-aside/${encodeURIComponent(id)}`;
    part("h2").textContent = process;
    part(".facts").textContent = `${kind} in hub ${hub}, after ${turns} calls, under epoch ${epoch}`;
    part(".show").onclick = () => {
        part(".both").hidden = false;
        show(part(".aside"), path, { hub });
        show(part(".current"), "processes/-/state", { hub, id: process });
    };
    part(".keep").onclick = () =>
        change(`Restart ${process} from this state?`, `${process} runs from that state.`, "POST", `${path}/keep`, { hub });
    part(".discard").onclick = () =>
        change(`Delete this state of ${process} for good?`, "The state is discarded.", "DELETE", path, { hub });
    return section;
}

async function list(news = "") {
    const { states } = await ask("GET", "set-aside");
    document.getElementById("states").replaceChildren(...states.map(entry));
    status.textContent = `${news} ${states.length || "None"} set aside.`.trim();
}

list().catch((error) => { status.textContent = error.message; });
