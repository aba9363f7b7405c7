"""The API `stock`. It has no code for tokens: its gateway has already checked each request, and names the caller.

Usage: PORT=9000 python3 stock.py
"""

import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

COUNTS = {"apples": 12, "pears": 3}


class Stock(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.respond(COUNTS.get(self.item(), 0))

    def do_DELETE(self) -> None:
        COUNTS.pop(self.item(), None)
        self.respond(0)

    def item(self) -> str:
        return self.path.partition("?")[0].removeprefix("/items/")

    def respond(self, count: int) -> None:
        body = json.dumps({"item": self.item(), "count": count, "caller": self.headers["X-Auth-Client"]}) + "\n"
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(body.encode())


if __name__ == "__main__":
    # In production, only the gateway may be able to reach this port: any other caller could set X-Auth-Client.
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Stock).serve_forever()
