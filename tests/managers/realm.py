"""A realm with an API whose routes depend on groups and on an attribute, and what its accounts can reach."""

import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.directory.company import command
from tests.directory.servers import OpenLdap
from tests.harness.node import Node, require

from .people import DEPARTMENTS, GROUPS

PATHS = ["/payroll", "/auditors", "/wiki", *(f"/departments/{name}" for name in DEPARTMENTS)]
OAUTH2_SCOPE = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b"

API = {
    "scopes": ["payroll", "auditors", "wiki", "read"],
    "access": [
        {"client": "web", "group": "payroll", "scopes": ["payroll"]},
        {"client": "web", "group": "auditors", "scopes": ["auditors"]},
        {"client": "web", "user": "*", "scopes": ["wiki", "read"]},
    ],
    "routes": [
        *({"path": f"/{scope}", "scopes": [scope]} for scope in ["payroll", "auditors", "wiki"]),
        {"path": "/departments/{name}", "scopes": ["read"], "when": [{"params": {"name": "user.departmentNumber"}}]},
    ],
}


@dataclass
class Servers:
    """What all cases share."""

    binary: Path
    directory: Path
    node: Node
    session: dict[str, str]
    ldap: OpenLdap
    provider_url: str


class Realm:
    def __init__(self, servers: Servers, name: str):
        self.servers = servers
        self.node = servers.node
        self.name = name
        self.path = f"realms/root/realms/{name}"

    def request(self, method: str, path: str, body: object = None) -> tuple[int, Any]:
        return self.node.request(method, f"/am/json/{self.path}/{path}", self.servers.session, body)

    def send(self, method: str, path: str, body: object = None) -> Any:
        status, response = self.request(method, path, body)
        require(status < 300, f"{method} {path}: {status} {response}")
        return response

    def command(self, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
        return command(self.servers.binary, self.node, *arguments)

    def require_command(self, *arguments: str | Path) -> None:
        done = self.command(*arguments)
        require(done.returncode == 0, f"quorate {arguments[0]}: {done.stdout}{done.stderr}")

    def create(self) -> None:
        body = {"name": self.name, "parentPath": "/", "active": True, "aliases": []}
        path = "/am/json/global-config/realms?_action=create"
        self.node.wait_until(
            "the realm exists", lambda: self.node.request("POST", path, self.servers.session, body)[0] == 201
        )

    def delete(self) -> None:
        self.require_command("delete", "realm", self.name, "--confirm", self.name)

    def declare(self) -> None:
        """Creates the groups that no import has created, and the API."""
        for group in [*GROUPS, "auditors"]:
            if self.request("GET", f"groups/{group}")[0] == 404:
                self.send("PUT", f"groups/{group}", {"username": group})

        client = {"coreOAuth2ClientConfig": {"clientType": "Public", "redirectionUris": ["https://web.example/back"]}}
        self.send("PUT", "realm-config/agents/OAuth2Client/web", client)
        self.send("PUT", "apis/intranet", API)

        contractors = f"id=contractors,ou=group,o={self.name},ou=services,ou=am-config"
        denial = {
            "name": "no-contractors",
            "active": True,
            "applicationName": "intranet",
            "resourceTypeUuid": OAUTH2_SCOPE,
            "resources": ["api://intranet/wiki"],
            "actionValues": {"GRANT": False},
            "subject": {"type": "Identity", "subjectValues": [contractors]},
        }
        self.send("PUT", "policies/no-contractors", denial)

    def account_of(self, token: str) -> str:
        """Returns the universal id of a session's user."""
        headers = {"iPlanetDirectoryPro": token, "X-Requested-With": "test"}
        return str(self.node.request("POST", f"/am/json/{self.path}/users?_action=idFromSession", headers, {})[1]["dn"])

    def names(self) -> dict[str, str]:
        """Returns the present name of each account."""
        users = self.send("GET", "users?_queryFilter=true")["result"]
        return {user["universalid"][0]: user["username"] for user in users}

    def access(self, name: str) -> set[str]:
        """Returns the paths for which a user passes the gateway."""

        def passes(path: str) -> bool:
            question = {"client": "web", "user": name, "method": "GET", "path": path}
            return bool(self.send("POST", "apis/intranet?_action=explain", question)["check"]["passes"])

        return set(filter(passes, PATHS))
