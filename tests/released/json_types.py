"""Records the JSON types of a release's default objects in json-types.json, for test_json_types.py.

Usage: python3 -m tests.released.json_types BINARY --write
"""

import argparse
import json
import secrets
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.harness.node import Node, require

RECORD = Path(__file__).with_name("json-types.json")
NAMES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number"}


def types_of(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: types_of(inner) for name, inner in value.items()}
    return NAMES.get(type(value), "null")


def default_objects(node: Node, headers: dict[str, str]) -> Iterator[tuple[str, Any]]:
    """Yields the template of each kind of agent and service, the global services, and objects made from nothing."""

    def send(method: str, path: str, body: object = None) -> Any:
        status, response = node.request(method, f"/am/json/{path}", headers, body)
        require(status in (200, 201), f"{method} {path}: {status} {response}")
        return response

    def kinds(collection: str) -> list[str]:
        return [f"{collection}/{kind['_id']}" for kind in send("POST", f"{collection}?_action=getAllTypes")["result"]]

    for path in [*kinds("realm-config/agents"), *kinds("realm-config/services"), "users", "global-config/realms"]:
        yield f"{path} (template)", send("POST", f"{path}?_action=template")
    for path in kinds("global-config/services"):
        yield path, send("GET", path)
    password = secrets.token_hex(16)
    created: dict[str, object] = {
        "realm-config/agents/OAuth2Client/example": {"coreOAuth2ClientConfig": {"userpassword": password}},
        "realm-config/agents/groups/OAuth2Client/examples": {},
        "realm-config/agents/WebAgent/web": {"userpassword": password},
        "realm-config/agents/IdentityGatewayAgent/gateway": {"userpassword": password},
        "users/alice": {"userPassword": password},
        "groups/example": {},
        "apis/example": {"scopes": ["read"]},
        "teams/example": {"prefix": "example-"},
    }
    for path, body in created.items():
        send("PUT", path, body)
        yield path, send("GET", path)
    yield "OAuth2Client (query)", send("GET", "realm-config/agents/OAuth2Client?_queryFilter=true")["result"][0]


def changes(released: Any, current: Any, path: str) -> Iterator[str]:
    """Yields the attributes that are gone or have another type. New attributes are no change."""
    if isinstance(released, dict) and isinstance(current, dict):
        for name, expected in released.items():
            yield from changes(expected, current.get(name, "missing"), f"{path}/{name}")
    elif released != current:
        yield f"{path} is {current}, expected {released}"


def default_types(binary: Path) -> Any:
    password = secrets.token_hex(16)
    with (
        tempfile.TemporaryDirectory() as directory,
        Node([binary], Path(directory), {"QUORATE_ADMIN_PASSWORD": password}) as node,
    ):
        # AM's clients name a version of its API.
        headers = node.log_in(password) | {"Accept-API-Version": "protocol=2.1"}
        return types_of(dict(default_objects(node, headers)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--write", action="store_true", required=True)
    current = default_types(parser.parse_args().binary.resolve())

    lines = (f"{json.dumps(name)}: {json.dumps(types, sort_keys=True)}" for name, types in sorted(current.items()))
    RECORD.write_text("{\n" + ",\n".join(lines) + "\n}\n", encoding="utf-8")


if __name__ == "__main__":
    main()
