"""Logins of users, with and without an authenticator app, and the challenges that ask for them."""

import hmac
import json
import re
import time
from base64 import b32decode
from dataclasses import dataclass
from typing import Any
from urllib.request import parse_http_list, parse_keqv_list

from .node import CheckFailedError, Node

AUTHENTICATE = "/am/json/authenticate"
VERSION = {"Accept-API-Version": "resource=2.1"}
STEP_SECONDS = 30


@dataclass(frozen=True)
class Enrolment:
    # A session with the second factor.
    session: str
    secret: bytes


def totp(secret: bytes, steps_ahead: int = 0) -> str:
    """Returns the code of an authenticator app (RFC 6238). A node also accepts that of the next time step."""
    counter = int(time.time()) // STEP_SECONDS + steps_ahead
    digest = hmac.digest(secret, counter.to_bytes(8), "sha1")
    offset = digest[-1] & 0xF
    number = int.from_bytes(digest[offset : offset + 4]) & 0x7FFF_FFFF
    return f"{number % 1_000_000:06}"


def password_login(node: Node, name: str, password: str, query: str = "", realm: str = "") -> dict[str, Any]:
    """Returns the response to a user's name and password: a session, or the next step. `realm` is a `Realm.path`."""
    headers = {**VERSION, "X-OpenAM-Username": name, "X-OpenAM-Password": password}
    return dict(node.request("POST", f"/am/json{realm}/authenticate{query}", headers, {})[1])


def enrol(node: Node, name: str, password: str, realm: str = "") -> Enrolment:
    """Signs a user in who has no second factor yet, and enrols an authenticator app."""

    def submit(step: dict[str, Any]) -> dict[str, Any]:
        return dict(node.request("POST", f"/am/json{realm}/authenticate", VERSION, step)[1])

    registration = submit(password_login(node, name, password, "?mfa=true", realm))
    found = re.search(r"secret=([A-Z2-7]+)", json.dumps(registration))
    if found is None:
        raise CheckFailedError(f"no enrolment was offered: {registration}")
    secret = b32decode(found[1] + "=" * (-len(found[1]) % 8))

    confirmation = submit(registration)
    confirmation["callbacks"][0]["input"][0]["value"] = totp(secret)
    recovery_codes = submit(confirmation)
    return Enrolment(submit(recovery_codes)["tokenId"], secret)


def challenge_parameters(challenge: str) -> dict[str, str]:
    """Returns the parameters of `WWW-Authenticate` that a client copies into its authorization request."""
    parameters = parse_keqv_list(parse_http_list(challenge.partition(" ")[2]))
    return {name: parameters[name] for name in ("scope", "acr_values", "max_age") if name in parameters}
