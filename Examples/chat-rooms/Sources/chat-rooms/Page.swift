// SPDX-License-Identifier: Apache-2.0

/// The page of a room. A browser reconnects by itself, and then sends the id of its last event.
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
    <ul aria-live="polite"></ul>
    <form>
      <input name="author" aria-label="Your name" value="ada" size="8" required>
      <input name="text" aria-label="Message" autocomplete="off" autofocus required>
      <button>Send</button> <output></output>
    </form>
    <script>
      const [list, form, output] = ["ul", "form", "output"].map((name) => document.querySelector(name));
      const item = ({ author, text }) => Object.assign(document.createElement("li"), { textContent: `${author}: ${text}` });
      const events = new EventSource("/rooms/lobby");
      events.addEventListener("recent", ({ data }) => list.replaceChildren(...JSON.parse(data).map(item)));
      events.onmessage = ({ data }) => list.append(item(JSON.parse(data)));
      form.onsubmit = async (event) => {
        event.preventDefault();
        const address = `/rooms/lobby?author=${encodeURIComponent(form.author.value)}`;
        const answer = await fetch(address, { method: "POST", body: form.text.value }).catch(() => null);
        output.value = answer?.ok ? "" : "Not sent";
        if (answer?.ok) form.text.value = "";
      };
    </script>
    """
