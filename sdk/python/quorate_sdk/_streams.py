"""Decides when an open stream has to end. sdk/conformance/README.md specifies this."""

from collections.abc import Awaitable, Callable, Iterable

from ._connections import Reply
from ._headers import Header

MAX_FAILED_CHECKS = 3
MAX_DPOP_INTERVALS = 30
STREAM_TYPES = ("text/event-stream", "application/x-ndjson")


class AccessEndedError(ConnectionAbortedError):
    def __init__(self) -> None:
        super().__init__("Quorate no longer permits this stream. The client has to open a new one.")


class Recheck:
    def __init__(self, interval_seconds: float, ask: Callable[[], Awaitable[Reply | None]] | None):
        """`ask` repeats the check. It is None for DPoP, whose proof is accepted once."""
        self.interval_seconds = interval_seconds
        self._ask = ask
        self._limit = MAX_FAILED_CHECKS if ask else MAX_DPOP_INTERVALS
        self._undecided = 0

    async def may_continue(self) -> bool:
        """Call this after each interval."""
        reply = await self._ask() if self._ask else None
        if reply is None:
            self._undecided += 1
            return self._undecided < self._limit

        self._undecided = 0
        return reply.status == 200


def is_stream(response_headers: Iterable[Header]) -> bool:
    types = (value.partition(";")[0] for name, value in response_headers if name.lower() == "content-type")
    return any(media_type.strip().lower() in STREAM_TYPES for media_type in types)
