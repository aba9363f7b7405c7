"""A proxy in front of a node, with which a test acts between an apply and its response."""

import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from tests.harness.node import LOOPBACK, Node

# Gets the body of an apply and the status from the node. Returns the status to send, or None for no response.
AfterApply = Callable[[str, int], int | None]


@contextmanager
def proxy(node: Node, after_apply: AfterApply, rejects: Callable[[str], bool] = lambda _: False) -> Iterator[str]:
    """Yields the URL of the service. An apply whose body it `rejects` gets 500, and does not reach the node."""

    class Handler(BaseHTTPRequestHandler):
        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
            is_apply = self.path.endswith("_action=apply")
            if is_apply and rejects(body.decode()):
                self.send_error(500)
                return

            try:
                with closing(node.connect()) as connection:
                    connection.request(self.command, self.path, body, dict(self.headers))
                    response = connection.getresponse()
                    content = response.read()
            except OSError:
                return

            status = after_apply(body.decode(), response.status) if is_apply else response.status
            if status is None:
                return

            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(content if status == response.status else b"")

        do_GET = do_POST = forward  # noqa: N815

        def log_message(self, format: str, *args: object) -> None:
            """Logs nothing."""

    with ThreadingHTTPServer((LOOPBACK, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://{LOOPBACK}:{server.server_port}/am"
        finally:
            server.shutdown()
