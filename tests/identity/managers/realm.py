"""A realm with an API whose routes depend on groups and on an attribute, and what its accounts can reach."""

import subprocess
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.harness.node import LOOPBACK, Node, require
from tests.identity.directory.company import command, node_settings
from tests.identity.directory.realm import PASSWORD
from tests.identity.directory.servers import OpenLdap
from tests.released.jose import encode

from . import provider
from .people import DEPARTMENTS, GROUPS

PATHS = ["/payroll", "/auditors", "/wiki", *(f"/departments/{name}" for name in DEPARTMENTS)]
OAUTH2_SCOPE = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b"
TREES = "realm-config/authentication/authenticationtrees"
SUCCESS = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
FAILURE = "e301438c-0bd0-429c-ab0c-66126501069a"
FORMAT_LEVEL_OF_MANAGERS = 7

NODE_SETTINGS = node_settings(LOOPBACK) | {
    "QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK": "true",
    "QUORATE_DECISIONS_DRY_RUNS_PER_MINUTE": "1000000",
    # All people have the same address, and the logins of leavers fail.
    "QUORATE_ATTEMPTS_PER_ADDRESS": "0",
    "QUORATE_ATTEMPTS_PER_ACCOUNT_AND_ADDRESS": "0",
}

# The type, settings and connections of each node, by its id. The first node is the entry.
Journey = Mapping[str, tuple[str, Mapping[str, object], Mapping[str, str]]]

PASSKEY_JOURNEY: Journey = {
    "name": ("UsernameCollectorNode", {}, {"outcome": "passkey"}),
    "passkey": (
        "WebAuthnAuthenticationNode",
        {"asScript": False, "userVerificationRequirement": "REQUIRED"},
        {"success": SUCCESS} | dict.fromkeys(["failure", "noDevice", "unsupported", "error"], FAILURE),
    ),
}

SCOPES = ["payroll", "auditors", "wiki", "read"]
API = {
    "scopes": SCOPES,
    "tokenLifetime": 7200,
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

    def has_managers(self) -> bool:
        """Release 0.5 has none, and rejects their settings and commands."""
        return self.node.metric("quorate_format_level") >= FORMAT_LEVEL_OF_MANAGERS

    def can_finish_migrations(self) -> bool:
        """Release 0.6 cannot, so the properties show what that leaves."""
        return command(self.binary, self.node, "user", "finish-migration", "--help").returncode == 0


@contextmanager
def running(binary: Path, directory: Path) -> Iterator[Servers]:
    ldap = OpenLdap(directory)

    with ldap.running(), provider.running() as url, Node([binary], directory, NODE_SETTINGS) as node:
        yield Servers(binary, directory, node, node.log_in(PASSWORD), ldap, url)


class Realm:
    def __init__(self, servers: Servers, name: str):
        self.servers = servers
        self.name = name
        self.path = f"realms/root/realms/{name}"

    @property
    def node(self) -> Node:
        return self.servers.node

    def origin(self) -> str:
        _, metadata = self.node.request("GET", "/am/oauth2/.well-known/openid-configuration")
        return str(metadata["issuer"]).removesuffix("/am/oauth2")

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
        realm_id = encode(f"/{self.name}".encode())
        status, response = self.node.request(
            "DELETE", f"/am/json/global-config/realms/{realm_id}", self.servers.session
        )
        require(status == 200, f"the realm is not deleted: {status} {response}")

    def declare(self) -> None:
        """Creates the groups that no import has created, the API, and the journey for passkeys."""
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

        self.add_journey("Passkey", PASSKEY_JOURNEY)

    def add_journey(self, name: str, journey: Journey) -> None:
        nodes = {}
        for node_id, (node_type, settings, connections) in journey.items():
            self.send("PUT", f"{TREES}/nodes/{node_type}/{node_id}", settings)
            nodes[node_id] = {"displayName": node_id, "nodeType": node_type, "connections": connections}

        self.send("PUT", f"{TREES}/trees/{name}", {"entryNodeId": next(iter(nodes)), "nodes": nodes})

    def let_groups_expire(self) -> None:
        """Ends the lifetime of all memberships that providers have given so far."""

        def set_lifetime(seconds: int) -> None:
            self.send("PUT", "realm-config/authentication", {"security": {"providerGroupsLifetime": seconds}})

        def has_groups(name: str) -> bool:
            groups = self.send("GET", f"users/{name}/groups?_queryFilter=true")["result"]
            return any(source.startswith("provider:") for group in groups for source in group["sources"])

        names = self.names().values()
        set_lifetime(1)
        self.node.wait_until("the groups expire", lambda: not any(map(has_groups, names)))
        set_lifetime(3600)

    def account_of(self, token: str) -> str:
        """Returns the universal id of a session's user."""
        headers = {"iPlanetDirectoryPro": token, "X-Requested-With": "test"}
        return str(self.node.request("POST", f"/am/json/{self.path}/users?_action=idFromSession", headers, {})[1]["dn"])

    def names(self) -> dict[str, str]:
        """Returns the present name of each account."""
        users = self.send("GET", "users?_queryFilter=true")["result"]
        return {user["universalid"][0]: user["username"] for user in users}

    def access(self, name: str, paths: Iterable[str] = PATHS) -> set[str]:
        """Returns the paths for which a user passes the gateway."""

        def passes(path: str) -> bool:
            question = {"client": "web", "user": name, "method": "GET", "path": path}
            return bool(self.send("POST", "apis/intranet?_action=explain", question)["check"]["passes"])

        return set(filter(passes, paths))
