"""A node permits a CORS preflight at any path, so it gets only the status and the CORS headers of a handler."""

import re
from collections.abc import Callable, Iterable
from typing import Any
from wsgiref.types import StartResponse, WSGIApplication, WSGIEnvironment

from ._asgi_stream import Message, Send
from ._connections import Reply
from ._headers import Header, decoded, encoded

NO_CONTENT = Reply(204, {}, b"")
CORS_HEADER = re.compile("access-control-.*|allow|cache-control|vary", re.IGNORECASE)


def cors_headers(headers: Iterable[Header]) -> list[Header]:
    return [(name, value) for name, value in headers if CORS_HEADER.fullmatch(name)]


def send_without_body(send: Send) -> Send:
    async def filtered(message: Message) -> None:
        if message["type"] == "http.response.start":
            headers = cors_headers(decoded(message.get("headers", ())))
            await send({"type": message["type"], "status": message["status"], "headers": encoded(headers)})
        elif message["type"] in ("http.response.body", "http.response.pathsend", "http.response.zerocopysend"):
            await send({"type": "http.response.body", "body": b"", "more_body": message.get("more_body", False)})

    return filtered


def run_without_body(app: WSGIApplication, environ: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    def start(status: str, headers: list[Header], *exc_info: Any, **named: Any) -> Callable[[bytes], object]:
        start_response(status, cors_headers(headers), *exc_info, **named)
        return lambda _chunk: None

    body = app(environ, start)
    try:
        # A generator starts its response only when it is read.
        next(iter(body), None)
    finally:
        if hasattr(body, "close"):
            body.close()

    return []
