# SPDX-License-Identifier: Apache-2.0
import json, os, time, urllib.error, urllib.parse, urllib.request, uuid

URL, TOKEN = os.environ["HUB_URL"], os.environ["HUB_TOKEN"]


class Refusal(Exception):
    def __init__(self, error):
        super().__init__(error["message"])
        self.error = error


def request(method, path, body=None, headers={}):
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json", **headers}
    message = urllib.request.Request(URL + path, body and json.dumps(body).encode(), headers, method=method)
    try:
        with urllib.request.urlopen(message, timeout=30) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as answer:
        if answer.code in (429, 503, 504):
            raise ConnectionError(answer.read().decode()) from None
        raise Refusal(json.load(answer)["error"]) from None


def bid(lot, amount, bidder, key):
    """Takes effect once for each key, so it is safe to try again."""
    path = "/v1/processes/-/call?" + urllib.parse.urlencode({"id": lot})
    body = {
        "method": "bid",
        "arguments": {"amount": amount, "bidder": bidder},
        "start": {"kind": "auction", "idleSeconds": 600},
    }
    for pause in (0.1, 0.5, 2, None):
        try:
            return request("POST", path, body, {"Idempotency-Key": key})["result"]
        except OSError:
            if pause is None:
                raise
            time.sleep(pause)


key = str(uuid.uuid4())
print("bid:", bid("lot-1", 100, "ann", key))
print("again:", bid("lot-1", 100, "ann", key))  # the same answer, not a refusal

try:
    bid("lot-1", 90, "bob", str(uuid.uuid4()))
except Refusal as refusal:
    print("refused:", refusal.error["type"], refusal.error["value"]["highest"])

try:
    request("DELETE", "/v1/processes/lot-1")
except Refusal as refusal:
    print("cannot stop it:", refusal.error["code"])
