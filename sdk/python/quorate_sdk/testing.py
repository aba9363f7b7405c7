"""The test double. No other module imports it."""

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from typing import Literal
from unittest.mock import patch
from urllib.parse import quote

from ._auth import BearerAuth
from ._caller import Caller, caller_of
from ._check import Check, Permit
from ._headers import IDENTITY, pick

__all__ = ["mock_caller", "mock_no_caller"]

TOKEN = "test-token"


def mock_caller(
    subject: str = "test-user",
    *,
    subject_type: Literal["user", "client"] = "user",
    client: str = "test-client",
    scopes: Sequence[str] = (),
    groups: Sequence[str] = (),
    actor: str | None = None,
    token: str = TOKEN,
) -> AbstractContextManager[Caller | None]:
    """Permits every request in this process with this caller, and makes token sources return `test-token`."""
    headers = {
        "x-auth-subject": escaped(subject),
        "x-auth-subject-type": subject_type,
        "x-auth-client": escaped(client),
        "x-auth-scope": " ".join(map(escaped, scopes)),
        "x-auth-groups": ",".join(map(escaped, groups)),
        "x-auth-actor": escaped(actor or ""),
    }

    identity = pick(headers, IDENTITY)
    return without_nodes(Permit(caller_of(identity, token), identity))


def mock_no_caller() -> AbstractContextManager[Caller | None]:
    """Like `mock_caller`, but requests pass without a caller, as on a public route."""
    return without_nodes(Permit(None, {}))


@contextmanager
def without_nodes(permit: Permit) -> Iterator[Caller | None]:
    with (
        patch.object(Check, "decide", return_value=permit),
        patch.object(BearerAuth, "token", return_value=TOKEN),
        patch.object(BearerAuth, "sync_token", return_value=TOKEN),
    ):
        yield permit.caller


def escaped(value: str) -> str:
    return quote(value, safe="/:@+")
