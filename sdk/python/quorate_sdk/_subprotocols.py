"""A browser cannot set Authorization for a WebSocket, so it offers its token as a subprotocol."""

from base64 import urlsafe_b64decode
from collections.abc import Iterable
from contextlib import suppress

SUBPROTOCOLS = "sec-websocket-protocol"
TOKEN_PREFIX = "base64url.bearer.quorate."


def entries(lines: Iterable[str]) -> list[str]:
    trimmed = (entry.strip(" \t") for line in lines for entry in line.split(","))
    return [entry for entry in trimmed if entry]


def offered_token(header: str) -> str:
    for entry in entries([header]):
        if entry.startswith(TOKEN_PREFIX):
            with suppress(ValueError):
                return urlsafe_b64decode(entry.removeprefix(TOKEN_PREFIX) + "==").decode()

    return ""


def without_token(lines: Iterable[str]) -> list[str]:
    return [entry for entry in entries(lines) if not entry.startswith(TOKEN_PREFIX)]
