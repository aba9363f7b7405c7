"""The service `orders`. It passes each request on to the API `stock`, with an access token that it caches.

Usage: PORT=9001 ISSUER=… STOCK_URL=… SECRET_ORDERS=… python3 orders.py
"""

import json
import os
import time
from base64 import b64encode
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen


class TokenCache:
    """Keeps one token until shortly before it expires."""

    token = ""
    renew_at = 0.0

    def get(self) -> str:
        if time.monotonic() >= self.renew_at:
            credentials = b64encode(f"orders:{quote(os.environ['SECRET_ORDERS'])}".encode()).decode()
            form = b"grant_type=client_credentials&audience=stock"
            request = Request(f"{os.environ['ISSUER']}/access_token", form, {"Authorization": f"Basic {credentials}"})
            with urlopen(request, timeout=10) as response:
                issued = json.load(response)
            self.token, self.renew_at = issued["access_token"], time.monotonic() + 0.9 * issued["expires_in"]
        return self.token

    def discard(self) -> None:
        self.renew_at = 0.0


TOKENS = TokenCache()


def call_stock(method: str, path: str, may_retry: bool = True) -> object:
    headers = {"Authorization": f"Bearer {TOKENS.get()}"}
    try:
        with urlopen(Request(os.environ["STOCK_URL"] + path, None, headers, method=method), timeout=10) as response:
            return json.load(response)
    except HTTPError as error:
        if error.code != 401 or not may_retry:
            raise
    # The token was revoked or withdrawn.
    TOKENS.discard()
    return call_stock(method, path, may_retry=False)


class Orders(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        try:
            status, body = 200, call_stock(self.command, self.path)
        except HTTPError as error:
            reason = error.headers["WWW-Authenticate"] or error.read().decode()
            status, body = 502, {"url": error.url, "status": error.code, "reason": reason}
        except OSError as error:
            status, body = 502, {"reason": str(error)}
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(f"{json.dumps(body)}\n".encode())

    def do_DELETE(self) -> None:
        self.do_GET()


if __name__ == "__main__":
    HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Orders).serve_forever()
