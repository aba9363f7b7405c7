"""HTTP requests to one node. They use no proxy and follow no redirect, because they carry the caller's token."""

import asyncio
from collections.abc import Coroutine, Mapping
from contextlib import aclosing, closing
from dataclasses import dataclass
from ssl import SSLContext
from time import monotonic
from typing import TypeVar, cast

import httpx2

from ._headers import decoded, encoded, joined
from ._transport import PerLoopTransport

PERSISTENT = httpx2.Limits(max_connections=64, max_keepalive_connections=64, keepalive_expiry=4)
SINGLE_USE = httpx2.Limits(max_connections=64, max_keepalive_connections=0)
MAX_BODY_BYTES = 256 * 1024
# A healthy node may close an idle connection just as it is reused, and the other idle ones with it.
CLOSED_CONNECTION = (httpx2.ReadError, httpx2.WriteError, httpx2.RemoteProtocolError)

T = TypeVar("T")


@dataclass(frozen=True)
class Reply:
    status: int
    headers: Mapping[str, str]
    body: bytes


class AsyncConnections:
    def __init__(self, ssl_context: SSLContext):
        self._persistent = PerLoopTransport(lambda: httpx2.AsyncHTTPTransport(verify=ssl_context, limits=PERSISTENT))
        self._single_use = PerLoopTransport(lambda: httpx2.AsyncHTTPTransport(verify=ssl_context, limits=SINGLE_USE))

    async def get(self, url: str, headers: Mapping[str, str], timeout_seconds: float) -> Reply:
        request = httpx2.Request("GET", url, headers=encoded(headers.items()))

        async with asyncio.timeout(timeout_seconds):
            try:
                return await send(self._persistent, request)
            except CLOSED_CONNECTION:
                return await send(self._single_use, request)


class BlockingConnections:
    """`get` blocks and never suspends, so WSGI can run the same check without an event loop, by `run_blocking`."""

    def __init__(self, ssl_context: SSLContext):
        self._persistent = httpx2.HTTPTransport(verify=ssl_context, limits=PERSISTENT)
        self._single_use = httpx2.HTTPTransport(verify=ssl_context, limits=SINGLE_USE)

    async def get(self, url: str, headers: Mapping[str, str], timeout_seconds: float) -> Reply:
        request = httpx2.Request("GET", url, headers=encoded(headers.items()))
        deadline = monotonic() + timeout_seconds

        try:
            return send_blocking(self._persistent, request, deadline)
        except CLOSED_CONNECTION:
            return send_blocking(self._single_use, request, deadline)


Connections = AsyncConnections | BlockingConnections


def run_blocking(coroutine: Coroutine[object, None, T]) -> T:
    try:
        coroutine.send(None)
    except StopIteration as finished:
        return cast(T, finished.value)

    raise RuntimeError("A blocking check was suspended. Report this as a bug.")


async def send(transport: PerLoopTransport, request: httpx2.Request) -> Reply:
    response = await transport.handle_async_request(request)

    body = b""
    async with aclosing(response):
        async for chunk in response.aiter_raw():
            body = within_limit(body + chunk)

    return Reply(response.status_code, joined(decoded(response.headers.raw)), body)


def send_blocking(transport: httpx2.HTTPTransport, request: httpx2.Request, deadline: float) -> Reply:
    request.extensions["timeout"] = httpx2.Timeout(require_time_left(deadline)).as_dict()
    response = transport.handle_request(request)

    body = b""
    with closing(response):
        for chunk in response.iter_raw():
            require_time_left(deadline)
            body = within_limit(body + chunk)

    return Reply(response.status_code, joined(decoded(response.headers.raw)), body)


def require_time_left(deadline: float) -> float:
    seconds = deadline - monotonic()
    if seconds <= 0:
        raise TimeoutError

    return seconds


def within_limit(body: bytes) -> bytes:
    if len(body) > MAX_BODY_BYTES:
        raise httpx2.TransportError("the response is too large")

    return body
