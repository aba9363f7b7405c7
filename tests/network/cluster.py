"""A cluster with mTLS and default timeouts, with each node on its own host of a `Wan`."""

import secrets
from base64 import b64encode
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from tests.harness.node import Node, require, run
from tests.network.wan import Wan, address, enter

PASSWORD = secrets.token_hex(16)
HOSTS = range(1, 6)


class Host(Node):
    """Clients always reach it, whatever happens between the nodes."""

    peer_host = "0.0.0.0"

    def __init__(self, namespace: int, binary: Path, directory: Path, settings: Mapping[str, str]):
        self.namespace = namespace
        with enter(namespace):
            super().__init__([binary], directory, settings, (8080, 8090))

    def request(self, *arguments: Any, **options: Any) -> tuple[int, Any]:
        with enter(self.namespace):
            return super().request(*arguments, **options)

    def post(self, endpoint: str, **form: str) -> tuple[int, Any]:
        return self.request(
            "POST", f"/am/oauth2/{endpoint}", form={"client_id": "app", "client_secret": PASSWORD, **form}
        )

    def token(self) -> str:
        """Returns a new token, or an empty text."""
        return str(self.post("access_token", grant_type="client_credentials")[1].get("access_token", ""))

    def is_active(self, token: str) -> Any:
        """Returns None if the node gives no result."""
        return self.post("introspect", token=token)[1].get("active")

    def serves(self) -> bool:
        token = self.token()
        return bool(token and self.is_active(token))


class Cluster:
    """Call `close` in any case."""

    def __init__(self, binary: Path, directory: Path):
        self.binary, self.directory = binary, directory
        run([binary, "certs", "init", "certs"], directory)
        run([binary, "certs", "node", "certs", "node", "--host", "node.example.com"], directory)
        self.settings = {
            "QUORATE_PEER_TLS_CA": f"{directory}/certs/ca.pem",
            "QUORATE_PEER_TLS_CERT": f"{directory}/certs/node.pem",
            "QUORATE_PEER_TLS_KEY": f"{directory}/certs/node.key",
            "QUORATE_ADMIN_PASSWORD": PASSWORD,
            "QUORATE_MASTER_KEY": b64encode(secrets.token_bytes(32)).decode(),
        }
        self.nodes: dict[int, Host] = {}
        self.wan = Wan(HOSTS)

    def list_members(self, *ids: int) -> None:
        self.settings["QUORATE_CLUSTER"] = ",".join(f"{node}={address(node)}:8090" for node in ids)

    def create(self, *ids: int) -> None:
        """Starts these voters, and registers the client `app`."""
        self.list_members(*ids)
        for node in [self.start(node) for node in ids]:
            node.wait_until("it is ready", node.is_ready)
        client = {
            "coreOAuth2ClientConfig": {"userpassword": PASSWORD, "scopes": ["read"], "defaultScopes": ["read"]},
            "advancedOAuth2ClientConfig": {
                "grantTypes": ["client_credentials"],
                "tokenEndpointAuthMethod": "client_secret_post",
            },
        }
        path = "/am/json/realm-config/agents/OAuth2Client/app"
        status, body = node.request("PUT", path, node.log_in(PASSWORD), client)
        require(status == 201, f"cannot create the client: {status} {body}")

    def start(self, node: int, **settings: str) -> Host:
        directory = self.directory / str(node)
        directory.mkdir(exist_ok=True)
        settings = {**self.settings, "QUORATE_NODE_ID": str(node), **settings}
        self.nodes[node] = Host(self.wan.namespaces[node], self.binary, directory, settings)
        return self.nodes[node]

    def command(self, node: int, *words: str) -> str:
        """Runs `quorate cluster …` on a host."""
        with enter(self.wan.namespaces[node]):
            return run([self.binary, "cluster", *words], self.directory / str(node), self.settings)

    def leader(self, at: int) -> Any:
        return self.nodes[at].request("GET", "/readyz")[1].get("leader")

    def close(self) -> None:
        for node in self.nodes.values():
            node.kill()
        self.wan.close()
