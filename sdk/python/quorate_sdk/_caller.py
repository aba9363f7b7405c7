"""The identity that a handler gets."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal
from urllib.parse import unquote


class Secret:
    """A credential that logs and serializers cannot read by accident."""

    # Serializers such as FastAPI's read `__dict__`, which stays empty.
    __slots__ = ("__dict__", "_value")

    def __init__(self, value: str):
        self._value = value

    def reveal(self) -> str:
        return self._value


@dataclass(frozen=True)
class Caller:
    """The identity that Quorate has verified for a request."""

    # The user's ID, or the client's subject. A user and a client can have the same one: also compare `subject_type`.
    subject: str
    subject_type: Literal["user", "client"]
    # The client that requested the token.
    client: str
    # The token's scopes that are still granted.
    scopes: tuple[str, ...]
    # The user's current groups, if the API has `forwardGroups`.
    groups: tuple[str, ...]
    # The actor of an exchanged token, if it names one.
    actor: str | None
    token: Secret


def caller_of(identity: Mapping[str, str], token: str) -> Caller | None:
    """Reads the caller from the headers of a permit. Without a valid token, there is none."""
    subject = identity.get("x-auth-subject")
    if not subject:
        return None

    return Caller(
        subject=unquote(subject),
        subject_type="user" if identity.get("x-auth-subject-type") == "user" else "client",
        client=unquote(identity.get("x-auth-client", "")),
        scopes=items(identity.get("x-auth-scope", ""), " "),
        groups=items(identity.get("x-auth-groups", ""), ","),
        actor=unquote(identity.get("x-auth-actor", "")) or None,
        token=Secret(token),
    )


def items(text: str, separator: str) -> tuple[str, ...]:
    return tuple(unquote(item) for item in text.split(separator) if item)
