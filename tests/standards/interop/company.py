"""A realm with two APIs, clients from a file, and one user."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.harness.browser import Browser
from tests.harness.https import HttpsNode
from tests.harness.node import run
from tests.harness.realm import Realm

# A client without a type, and two with one. All have the same secret.
CLIENT = "web"
TYPED_WEB = "portal"
TYPED_SERVICE = "orders"
SECRET = "a-secret-of-the-application"
USER = "ada"
PASSWORD = "Correct-horse-7"
FILE = """
version: 2
clients:
  web: {{secret: {secret}, redirectUris: ["{redirect_uri}"]}}
  portal: {{type: web, secret: {secret}, redirectUris: ["{redirect_uri}"]}}
  orders: {{type: service, secret: {secret}}}
apis:
  stock:
    # MSAL does not reuse a token in its last five minutes.
    tokenLifetime: 900
    scopes: [read]
    introspectors: [web]
    access:
      - {{client: web, user: "*", scopes: [read]}}
      - {{client: portal, user: "*", scopes: [read]}}
      - {{client: orders, scopes: [read]}}
  billing:
    scopes: [read]
    introspectors: [web]
    access: [{{client: web, user: "*", scopes: [read]}}]
"""


@dataclass(frozen=True)
class Company:
    binary: Path
    node: HttpsNode
    realm: Realm

    @property
    def issuer(self) -> str:
        return f"{self.node.url}{self.realm.oauth2}"

    def quorate(self, *arguments: str) -> str:
        """Runs a command as the administrator."""
        variables = {
            "QUORATE_URL": f"{self.node.url}/am",
            "QUORATE_ADMIN_PASSWORD": self.node.password,
            "SSL_CERT_FILE": str(self.node.ca.pem),
            "XDG_CONFIG_HOME": str(self.node.directory),
        }
        return run([self.binary, *arguments, "--realm", self.realm.name], self.node.directory, variables)

    def apply(self, name: str, text: str) -> None:
        """Applies a file, and creates the realm with the first one."""
        (self.node.directory / name).write_text(text)

        self.quorate("apply", name, "--strict", "--create-realm", self.realm.name)

    def browser(self) -> Browser:
        return Browser(USER, PASSWORD, tls=self.node.tls)

    def introspect(self, token: str) -> Any:
        form = {"client_id": CLIENT, "client_secret": SECRET, "token": token}

        return self.node.request("POST", f"{self.realm.oauth2}/introspect", form=form)[1]


@contextmanager
def start_company(
    binary: Path, directory: Path, redirect_uri: str, settings: Mapping[str, str] | None = None
) -> Iterator[Company]:
    with HttpsNode(binary, directory, settings) as node:
        company = Company(binary, node, Realm(node, node.log_in(node.password), "company"))
        company.apply("company.yaml", FILE.format(secret=SECRET, redirect_uri=redirect_uri))
        company.realm.put(f"users/{USER}", {"userpassword": PASSWORD, "mail": f"{USER}@example.com"})

        yield company
