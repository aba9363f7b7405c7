"""HTTP transports that work in any process and event loop."""

import asyncio
from collections.abc import AsyncGenerator, Callable
from typing import NamedTuple

import httpx2

from ._process import PerProcess


class PerProcessTransport(httpx2.BaseTransport):
    def __init__(self, create: Callable[[], httpx2.HTTPTransport]):
        self._transport = PerProcess(create)

    def handle_request(self, request: httpx2.Request) -> httpx2.Response:
        return self._transport.get().handle_request(request)

    def close(self) -> None:
        self._transport.get().close()


class LoopEntry(NamedTuple):
    transport: httpx2.AsyncHTTPTransport
    # A loop closes its suspended generators before it ends. This one then closes the transport.
    closer: AsyncGenerator[None, None]


class PerLoopTransport(httpx2.AsyncBaseTransport):
    """Flask, Django and test clients start a loop for each request."""

    def __init__(self, create: Callable[[], httpx2.AsyncHTTPTransport]):
        self._create = create
        self._loops: PerProcess[dict[asyncio.AbstractEventLoop, LoopEntry]] = PerProcess(dict)

    @property
    def _entries(self) -> dict[asyncio.AbstractEventLoop, LoopEntry]:
        return self._loops.get()

    async def handle_async_request(self, request: httpx2.Request) -> httpx2.Response:
        loop = asyncio.get_running_loop()
        entry = self._entries.get(loop) or await self._open(loop)
        return await entry.transport.handle_async_request(request)

    async def aclose(self) -> None:
        if entry := self._entries.pop(asyncio.get_running_loop(), None):
            await entry.closer.aclose()

    async def _open(self, loop: asyncio.AbstractEventLoop) -> LoopEntry:
        for other in self._entries.copy():
            if other.is_closed():
                self._entries.pop(other, None)

        transport = self._create()
        entry = LoopEntry(transport, keep_open(transport))
        self._entries[loop] = entry

        await anext(entry.closer)
        return entry


async def keep_open(transport: httpx2.AsyncHTTPTransport) -> AsyncGenerator[None, None]:
    try:
        yield
    finally:
        await transport.aclose()
