// SPDX-License-Identifier: Apache-2.0

/// The page of one auction, which the address names: `/#lamp`.
let page = """
    <!doctype html>
    <html lang="en">
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <link rel="icon" href="data:,">
    <title>Auction</title>
    <style>
      body { font: 1rem/1.5 system-ui; color-scheme: light dark; max-width: 36rem; margin: 2rem auto; padding: 0 1rem }
    </style>
    <h1></h1>
    <p>It closes ten seconds after the last bid.</p>
    <p role="status">Connecting…</p>
    <ul aria-live="polite"></ul>
    <form>
      <input name="bidder" aria-label="Your name" value="ada" size="8" required>
      <input name="price" aria-label="Price" type="number" min="1" autofocus required>
      <button>Bid</button> <output></output>
    </form>
    <nav hidden>Open lots: <span></span></nav>
    <script type="module">
      import { connect } from "/hub/v1/client.js";

      const [title, status, list, form, output] =
        ["h1", "[role=status]", "ul", "form", "output"].map((name) => document.querySelector(name));
      const lot = title.textContent = decodeURIComponent(location.hash.slice(1)) || "lamp";
      const signIn = (user) => connect("/hub", { user, token: () => `${Date.now() / 1000 + 5}:${encodeURIComponent(user)}` });

      function draw({ price, leader, isClosed }) {
        const textContent = isClosed ? `Sold to ${leader} for ${price}` : leader ? `${leader} bids ${price}` : "No bids yet";
        if (list.lastChild?.textContent !== textContent) list.append(Object.assign(document.createElement("li"), { textContent }));
        form.hidden = isClosed;
      }
      const guest = signIn(`guest-${Math.random()}`);
      guest.read("auction.open", "all").then((lots) => {
        const links = lots.map((textContent) => Object.assign(document.createElement("a"), { textContent, href: `#${encodeURIComponent(textContent)}` }));
        document.querySelector("nav span").append(...links.flatMap((link) => [link, " "]));
        document.querySelector("nav").hidden = lots.length === 0;
      }, () => {});
      onhashchange = () => location.reload();
      guest.follow("auction.standing", lot, {
        snapshot: draw, event: draw, status: (failure) => { status.hidden = !failure; },
      });

      form.onsubmit = async (event) => {
        event.preventDefault();
        output.value = "";
        try {
          await signIn(form.bidder.value).call("auction.bid", lot, form.price.valueAsNumber);
          [output.value, form.price.value] = ["Accepted", ""];
        } catch ({ outcome, value }) {
          output.value = value?.why ?? (outcome === "notExecuted" ? "Try again" : "Your bid may have counted");
        }
      };
    </script>
    """
