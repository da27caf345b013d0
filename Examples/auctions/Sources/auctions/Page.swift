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
    <ul aria-live="polite"></ul>
    <form>
      <input name="bidder" aria-label="Your name" value="ada" size="8" required>
      <input name="price" aria-label="Price" type="number" min="1" autofocus required>
      <button>Bid</button> <output></output>
    </form>
    <script>
      const [title, list, form, output] = ["h1", "ul", "form", "output"].map((name) => document.querySelector(name));
      title.textContent = location.hash.slice(1) || "lamp";
      const address = `/auctions/${encodeURIComponent(title.textContent)}`;
      new EventSource(address).onmessage = ({ data }) => {
        const { price, leader, isClosed } = JSON.parse(data);
        const textContent = isClosed ? `Sold to ${leader} for ${price}` : leader ? `${leader} bids ${price}` : "No bids yet";
        list.append(Object.assign(document.createElement("li"), { textContent }));
        form.hidden = isClosed;
      };
      form.onsubmit = async (event) => {
        event.preventDefault();
        const request = { method: "POST", headers: { "Idempotency-Key": crypto.randomUUID() } };
        const bid = () => fetch(`${address}?${new URLSearchParams(new FormData(form))}`, request);
        const answer = await bid().catch(bid).catch(() => null);
        output.value = answer?.ok ? "" : answer?.status === 409 ? (await answer.json()).error.message : "Try again";
        if (answer?.ok) form.price.value = "";
      };
    </script>
    """
