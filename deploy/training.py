"""Sends typical requests to three nodes, for the profile of deploy/reorder: python3 -m deploy.training BINARY"""

import json
import secrets
import sys
import tempfile
from base64 import b64encode
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlencode

from tests.harness.cluster import Cluster
from tests.harness.node import LOOPBACK, TIMEOUT_SECONDS, Node, require

SECRET = secrets.token_hex(16)
EXCHANGE = "urn:ietf:params:oauth:grant-type:token-exchange"
ACCESS_TOKEN = "urn:ietf:params:oauth:token-type:access_token"
GRANTS = ["client_credentials", "password", "refresh_token", EXCHANGE]

# Each is the name of a client, and of an API with tokens in that format.
FORMATS = ["jwt", "opaque"]
ISSUER_PATHS = ["/am/oauth2", "/am/oauth2/realms/root"]
ROUNDS = 100


def set_up(node: Node, password: str) -> None:
    objects: dict[str, object] = {
        "realm-config/services/oauth-oidc": {"advancedOAuth2Config": {"grantTypes": GRANTS}},
        "users/user": {"username": "user", "userpassword": SECRET},
    }
    for name in FORMATS:
        objects[f"clients/{name}"] = {"secret": SECRET, "grantTypes": GRANTS}
        objects[f"apis/{name}"] = {
            "scopes": ["read"],
            "tokenFormat": name,
            "tokenLifetime": 3600,
            "access": [{"client": name, "scopes": ["read"]}, {"client": name, "user": "*", "scopes": ["read"]}],
            "routes": [{"methods": ["GET"], "path": "/items/*", "scopes": ["read"]}],
        }

    admin = node.log_in(password)
    for path, body in objects.items():
        status, response = node.request("PUT", f"/am/json/realms/root/{path}", admin, body)
        require(status in (200, 201), f"PUT {path}: {status} {response}")


class Service:
    """A client with its API and gateway, on one connection."""

    def __init__(self, node: Node, issuer_path: str, name: str):
        self.connection = HTTPConnection(LOOPBACK, node.port, timeout=TIMEOUT_SECONDS)
        self.issuer_path = issuer_path
        self.name = name

    def send(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]) -> bytes:
        self.connection.request(method, f"{self.issuer_path}/{path}", body, headers)
        response = self.connection.getresponse()
        content = response.read()

        require(response.status == 200, f"{path}: {response.status} {content.decode()}")
        return content

    def post(self, path: str, **form: str) -> bytes:
        credentials = b64encode(f"{self.name}:{SECRET}".encode()).decode()
        headers = {"Authorization": f"Basic {credentials}", "Content-Type": "application/x-www-form-urlencoded"}

        return self.send("POST", path, urlencode(form).encode(), headers)

    def tokens(self, grant_type: str, **form: str) -> dict[str, str]:
        tokens: dict[str, str] = json.loads(self.post("access_token", grant_type=grant_type, **form))
        return tokens

    def use(self, token: str) -> None:
        bearer = {"Authorization": f"Bearer {token}"}
        forwarded = {"X-Forwarded-Method": "GET", "X-Forwarded-Uri": "/items/7", "X-Forwarded-Host": "api.example.com"}

        self.send("GET", f"apis/{self.name}/forward-auth", None, bearer | forwarded)
        self.send("GET", f"apis/{self.name}/ext-authz/items/7", None, bearer)
        self.post("introspect", token=token)

    def run(self) -> None:
        scope = f"api://{self.name}/read"

        with closing(self.connection):
            of_user = self.tokens("password", scope=scope, username="user", password=SECRET)

            for _ in range(ROUNDS):
                own = self.tokens("client_credentials", scope=scope)
                of_user = self.tokens("refresh_token", refresh_token=of_user["refresh_token"])
                subject = of_user["access_token"]
                exchanged = self.tokens(EXCHANGE, scope=scope, subject_token=subject, subject_token_type=ACCESS_TOKEN)

                for tokens in (own, of_user, exchanged):
                    self.use(tokens["access_token"])
                self.post("token/revoke", token=own["access_token"])


def main(binary: Path) -> None:
    with tempfile.TemporaryDirectory() as directory, Cluster(binary, Path(directory)) as cluster:
        nodes = cluster.start_all()
        set_up(nodes[0], cluster.password)

        services = [Service(node, path, name) for node in nodes for path in ISSUER_PATHS for name in FORMATS]
        with ThreadPoolExecutor(len(services)) as pool:
            list(pool.map(Service.run, services))

        # A node writes its profile when it exits.
        for node in nodes:
            node.stop()


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
