"""Adapts `BearerAuth` to httpx. No other module imports it, so httpx is not a dependency."""

from collections.abc import AsyncGenerator, Generator
from dataclasses import replace
from typing import cast

import httpx

from ._auth import BearerAuth

__all__ = ["HttpxAuth"]


class HttpxAuth(httpx.Auth):
    """The `auth` for an `httpx.Client` or `httpx.AsyncClient`."""

    def __init__(self, auth: BearerAuth):
        self._auth = cast(httpx.Auth, replace(auth, repeatable_body=httpx.ByteStream))

    def sync_auth_flow(self, request: httpx.Request) -> Generator[httpx.Request, httpx.Response, None]:
        return self._auth.sync_auth_flow(request)

    def async_auth_flow(self, request: httpx.Request) -> AsyncGenerator[httpx.Request, httpx.Response]:
        return self._auth.async_auth_flow(request)
