// SPDX-License-Identifier: Apache-2.0

/// The page of a room. Open it as `/?user=bob` to be somebody else.
let page = """
    <!doctype html>
    <html lang="en">
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <link rel="icon" href="data:,">
    <title>Chat</title>
    <style>
      body { font: 1rem/1.5 system-ui; color-scheme: light dark; max-width: 36rem; margin: 2rem auto; padding: 0 1rem }
      ul { list-style: none; padding: 0; overflow-wrap: anywhere }
    </style>
    <h1>Lobby</h1>
    <p>Online: <span id="online"></span></p>
    <ul aria-live="polite"></ul>
    <form>
      <input name="text" aria-label="Message" autocomplete="off" autofocus required>
      <button>Send</button> <output></output>
    </form>
    <script type="module">
      import { connect } from "/hub/v1/client.js";

      const [list, online, form, output] = ["ul", "#online", "form", "output"].map((name) => document.querySelector(name));
      const user = encodeURIComponent(new URLSearchParams(location.search).get("user") || "ada");
      const hub = connect("/hub", { user, token: () => user });
      const item = ({ author, text }) => Object.assign(document.createElement("li"), { textContent: `${author}: ${text}` });
      const show = (scene) => {
        list.append(...scene.messages.map(item));
        if (scene.online) online.textContent = scene.online.join(", ");
      };
      hub.follow("room.scene", "lobby", {
        snapshot: (scene) => { list.replaceChildren(); show(scene); },
        event: show,
        status: (failure) => { output.value = failure ? "Offline" : ""; },
      });
      form.onsubmit = async (event) => {
        event.preventDefault();
        try {
          await hub.call("room.post", "lobby", form.text.value);
          form.text.value = output.value = "";
        } catch (error) {
          output.value = error.outcome === "notExecuted" ? "Not sent" : "Perhaps not sent";
        }
      };
    </script>
    """
