"""Runs a WSGI application, and ends its WebSocket or event stream when the access ends."""

import socket
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from threading import Event, Thread
from typing import Any
from wsgiref.types import StartResponse, WSGIApplication, WSGIEnvironment

from ._connections import run_blocking
from ._headers import Header
from ._streams import AccessEndedError, Recheck, is_stream


class WatchedResponse:
    def __init__(self, recheck: Recheck, environ: WSGIEnvironment, start_response: StartResponse):
        self._recheck = recheck
        self._environ = environ
        self._start_response = start_response

        self._body: Iterable[bytes] = ()
        self._has_started = False
        self._is_watched = False
        self._has_ended = False
        self._closed = Event()

    def run(self, app: WSGIApplication, is_handshake: bool) -> Iterable[bytes]:
        if is_handshake:
            self._start_watching()

        try:
            self._body = app(self._environ, self._start)
        except BaseException:
            self.close()
            raise

        # The server can send a file efficiently only if it is not wrapped.
        is_ordinary = self._has_started and not self._is_watched
        return self._body if is_ordinary else self

    def __iter__(self) -> Iterator[bytes]:
        return map(self._unless_ended, self._body)

    def close(self) -> None:
        self._closed.set()
        if hasattr(self._body, "close"):
            self._body.close()

    def _start(self, status: str, headers: list[Header], *exc_info: Any, **named: Any) -> Callable[[bytes], object]:
        self._has_started = True
        if not self._is_watched and is_stream(headers):
            self._start_watching()

        write = self._start_response(status, headers, *exc_info, **named)
        return lambda chunk: write(self._unless_ended(chunk))

    def _unless_ended(self, chunk: bytes) -> bytes:
        if self._has_ended:
            raise AccessEndedError

        return chunk

    def _start_watching(self) -> None:
        self._is_watched = True
        Thread(target=self._watch, name="quorate-stream", daemon=True).start()

    def _watch(self) -> None:
        while not self._has_ended and not self._closed.wait(self._recheck.interval_seconds):
            self._has_ended = not run_blocking(self._recheck.may_continue())

        # WSGI cannot interrupt a handler, but these servers provide the connection.
        connection = self._environ.get("gunicorn.socket") or self._environ.get("werkzeug.socket")
        if connection and not self._closed.is_set():
            # Through a duplicate, because an SSLSocket would drop its TLS state while the handler still writes.
            with suppress(OSError), socket.fromfd(connection.fileno(), connection.family, connection.type) as plain:
                plain.shutdown(socket.SHUT_RDWR)
