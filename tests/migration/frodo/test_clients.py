"""Exports clients with frodo, and imports them into the same realm and into another.

It installs frodo with npm.
"""

import json
import secrets
import time
from pathlib import Path
from typing import Any

import pytest

from tests.harness.node import Node, require, run
from tests.harness.realm import Realm

HERE = Path(__file__).resolve().parent
CLIENTS = "realm-config/agents/OAuth2Client"
PASSWORD = secrets.token_hex(16)
SCRIPT_ID = "7f0c7d1e-5d0a-4a57-9d5e-0c2b6f6f3a11"
SCRIPT = {"name": "may act", "language": "JAVASCRIPT", "context": "OAUTH2_MAY_ACT", "script": "Ly8gbm8gb25l"}
OVERRIDES = {
    "plain": {},
    "scripted": {"providerOverridesEnabled": True, "accessTokenMayActScript": SCRIPT_ID, "issueRefreshToken": False},
}


class Server(Realm):
    def __init__(self, node: Node, directory: Path):
        # As the command line, which is shown `null` for an override that is not set.
        super().__init__(node, node.log_in(PASSWORD) | {"X-Requested-With": "quorate"})
        self.directory = directory
        # With a recent entry in this cache, frodo does not look for newer versions on the internet.
        (directory / ".frodo").mkdir()
        versions = {"last_checked": int(time.time()), "github": None, "npm": None}
        (directory / ".frodo/Versions.json").write_text(json.dumps(versions), encoding="utf-8")

    def frodo(self, realm: str, *arguments: str) -> None:
        login = ["--type", "classic", f"http://127.0.0.1:{self.node.port}/am", realm, "amAdmin", PASSWORD]
        run([HERE / "node_modules/.bin/frodo", *arguments, *login], self.directory, {"HOME": str(self.directory)})

    def clients(self, realm: str) -> dict[str, Any]:
        found = self.send("GET", f"{realm}/{CLIENTS}?_queryFilter=true")["result"]
        return {client["_id"]: {name: value for name, value in client.items() if name != "_rev"} for client in found}

    def issues_token(self, realm: str, client: str) -> bool:
        form = {"grant_type": "client_credentials", "client_id": client, "client_secret": PASSWORD}
        return self.node.request("POST", f"/am/oauth2/{realm}/access_token", form=form)[0] == 200


def check(server: Server) -> None:
    for realm in ("alpha", "beta"):
        Realm(server.node, server.headers, realm).create()
    server.send("PUT", f"alpha/scripts/{SCRIPT_ID}", SCRIPT)
    for name, overrides in OVERRIDES.items():
        client = {
            "coreOAuth2ClientConfig": {"userpassword": PASSWORD, "scopes": ["api"], "defaultScopes": ["api"]},
            "advancedOAuth2ClientConfig": {
                "grantTypes": ["client_credentials"],
                "tokenEndpointAuthMethod": "client_secret_post",
            },
            "overrideOAuth2ClientConfig": overrides,
        }
        server.send("PUT", f"alpha/{CLIENTS}/{name}", client)
    original = server.clients("alpha")

    server.frodo("alpha", "oauth", "client", "export", "--all", "--file", "clients.json")
    exported = json.loads((server.directory / "clients.json").read_bytes())
    require(exported["application"].keys() == OVERRIDES.keys(), f"exported clients: {list(exported['application'])}")
    require(SCRIPT_ID in exported["script"], "the script of a client was not exported")

    server.frodo("alpha", "oauth", "client", "import", "--all", "--file", "clients.json")
    require(server.clients("alpha") == original, "importing an export has changed the clients")
    require(all(server.issues_token("alpha", name) for name in OVERRIDES), "a client has lost its secret")

    server.frodo("beta", "oauth", "client", "import", "--all", "--file", "clients.json")
    copies = server.clients("beta")
    require(copies.keys() == OVERRIDES.keys(), f"imported clients: {list(copies)}")
    require(copies["scripted"]["overrideOAuth2ClientConfig"].items() >= OVERRIDES["scripted"].items(), "lost overrides")
    require(server.send("GET", f"beta/scripts/{SCRIPT_ID}")["name"] == SCRIPT["name"], "the script was not imported")


@pytest.mark.extended
def test_export_and_import(binary: Path, tmp_path: Path) -> None:
    run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], HERE)

    with Node([binary], tmp_path, {"QUORATE_ADMIN_PASSWORD": PASSWORD}) as node:
        check(Server(node, tmp_path))
