// SPDX-License-Identifier: Apache-2.0

import { connect } from "/hub/v1/client.js";

// jsconfig.json gives this import the types in the folder `types`, which the program writes.
/** @typedef {import("/hub/v1/client.js").Note} Note */

/** @param {string} id */
const element = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @param {string} text */
const complain = (text) => { element("problem").textContent = text; };

function showSignIn() {
    const form = /** @type {HTMLFormElement} */ (element("account"));
    form.hidden = false;
    form.onsubmit = async (event) => {
        event.preventDefault();
        try {
            const response = await fetch(/** @type {HTMLButtonElement} */ (event.submitter).value, {
                method: "POST",
                headers: { "Content-Type": "application/json" },
                body: JSON.stringify(Object.fromEntries(new FormData(form))),
            });
            const answer = await response.json();
            if (!response.ok) return complain(answer.error.message);
            // The token has come in a cookie too, where no script can steal it.
            localStorage.setItem("starter.user", answer.user);
            location.reload();
        } catch {
            complain("The server does not answer. Try again.");
        }
    };
}

function forgetUser() {
    localStorage.removeItem("starter.user");
    location.reload();
}

async function signOut() {
    const request = { method: "POST", headers: { "Content-Type": "application/json" } };
    if (await fetch("/sign-out", request).then(({ ok }) => ok, () => false)) forgetUser();
    else complain("The server does not answer, so you are still signed in. Try again.");
}

/** @param {string} user */
function showNotebook(user) {
    const hub = connect("/hub", { user });
    const input = /** @type {HTMLInputElement} */ (element("text"));

    /** @param {import("/hub/v1/client.js").ErrorOf} error */
    function explain({ code, outcome, value }) {
        if (code === "unauthorized") forgetUser();
        else if (outcome === "refused") complain(value.why);
        else complain(outcome === "notExecuted" ? "That was not saved. Try again." : "That may not have been saved.");
    }

    /** @param {Note} note */
    function row({ id, text }) {
        const item = document.createElement("li");
        const remove = document.createElement("button");
        remove.textContent = "Remove";
        remove.onclick = () => hub.call("notes.remove", user, id).catch(explain);
        item.append(text, remove);
        return item;
    }

    /** @param {Note[]} notes */
    const draw = (notes) => element("notes").replaceChildren(...notes.map(row));
    hub.follow("notes.all", user, {
        snapshot: draw,
        event: draw,
        status(failure) {
            element("offline").hidden = !failure;
            if (failure === "unauthorized") forgetUser();
        },
    });

    hub.list("notes.fullest", {}, {
        value(ranks) {
            const texts = ranks.map(({ notes, isMine }) => isMine ? `${notes} (yours)` : `${notes}`);
            element("fullest").textContent = texts.join(", ");
        },
    });

    element("add").onsubmit = (event) => {
        event.preventDefault();
        const text = input.value;
        input.value = "";
        complain("");
        hub.call("notes.add", user, text).catch((error) => {
            input.value = input.value || text;
            explain(error);
        });
    };
    element("sign-out").onclick = signOut;
    element("notebook").hidden = false;
    input.focus();
}

// Another tab has signed in or out.
addEventListener("storage", ({ key }) => { if (key === "starter.user") location.reload(); });

const signedIn = localStorage.getItem("starter.user");
if (signedIn) showNotebook(signedIn);
else showSignIn();
