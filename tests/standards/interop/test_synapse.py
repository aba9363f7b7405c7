"""Synapse signs a user in through a client from a file, and signs her out when her session at Quorate ends."""

import json
import secrets
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import httpx
import pytest

from tests.harness.browser import Browser
from tests.harness.node import LOOPBACK, TIMEOUT_SECONDS, environment, free_ports, run

from .company import PASSWORD, SECRET, USER, Company, start_company

pytestmark = pytest.mark.extended

RELEASE = "matrix-synapse[oidc]==1.163.2"
# Its dependencies differ from those of the tests.
ENVIRONMENT = Path(__file__).resolve().parents[3] / "target/synapse"
CHAT_APP = "https://chat.invalid/"
FILE = """
version: 2
groups:
  staff: {{members: [{user}]}}
clients:
  synapse:
    type: web
    secret: {secret}
    redirectUris: ["{url}/_synapse/client/oidc/callback"]
    logoutRedirectUris: ["{chat_app}"]
    backchannelLogoutUri: {url}/_synapse/client/oidc/backchannel_logout
    allowedGroups: [staff]
    consent: skip
"""


def install() -> Path:
    python = ENVIRONMENT / "bin/python"
    if not python.exists():
        run([sys.executable, "-m", "venv", ENVIRONMENT], Path.cwd())

    run([python, "-m", "pip", "install", "--quiet", RELEASE], Path.cwd())
    return python


class Synapse:
    def __init__(self, company: Company, directory: Path):
        self.company = company
        self.directory = directory
        [self.port] = free_ports(1)
        self.url = f"http://{LOOPBACK}:{self.port}"

    def settings(self) -> dict[str, Any]:
        listener = {"port": self.port, "bind_addresses": [LOOPBACK], "type": "http"}
        provider = {
            "idp_id": "quorate",
            "idp_name": "Quorate",
            "issuer": self.company.issuer,
            "client_id": "synapse",
            "client_secret": SECRET,
            "scopes": ["openid", "profile", "email"],
            "backchannel_logout_enabled": True,
            "user_mapping_provider": {"config": {"localpart_template": "{{ user.preferred_username }}"}},
        }

        return {
            "server_name": "localhost",
            "public_baseurl": f"{self.url}/",
            "listeners": [{**listener, "resources": [{"names": ["client"]}]}],
            "database": {"name": "sqlite3", "args": {"database": ":memory:"}},
            "macaroon_secret_key": secrets.token_hex(),
            "signing_key": f"ed25519 a_test {secrets.token_hex()[:43]}",
            "oidc_providers": [provider],
            "sso": {"client_whitelist": [CHAT_APP]},
            # It contacts no other server.
            "report_stats": False,
            "trusted_key_servers": [],
            "federation_domain_whitelist": [],
        }

    @contextmanager
    def running(self, python: Path) -> Iterator[None]:
        self.directory.mkdir()
        (self.directory / "homeserver.yaml").write_text(json.dumps(self.settings()))
        command: list[str | Path] = [python, "-m", "synapse.app.homeserver", "--config-path", "homeserver.yaml"]
        variables = environment({"SSL_CERT_FILE": str(self.company.node.ca.pem), "no_proxy": "*"})

        with subprocess.Popen(command, cwd=self.directory, env=variables) as process:
            try:
                self.company.node.wait_until("Synapse responds", lambda: process.poll() is not None or self.responds())
                assert process.poll() is None, "Synapse has not started"
                yield
            finally:
                process.kill()

    def responds(self) -> bool:
        with suppress(httpx.TransportError):
            return self.api("GET", "login").is_success
        return False

    def api(self, method: str, path: str, token: str = "", body: object = None) -> httpx.Response:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        url = f"{self.url}/_matrix/client/v3/{path}"

        return httpx.request(method, url, headers=headers, json=body, timeout=TIMEOUT_SECONDS)


def test_a_user_signs_in_and_out(binary: Path, tmp_path: Path) -> None:
    python = install()

    with start_company(binary, tmp_path, CHAT_APP, {"QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK": "true"}) as company:
        synapse = Synapse(company, tmp_path / "synapse")
        company.apply("synapse.yaml", FILE.format(user=USER, secret=SECRET, url=synapse.url, chat_app=CHAT_APP))
        company.realm.put("users/eve", {"userpassword": PASSWORD})
        start = f"{synapse.url}/_matrix/client/v3/login/sso/redirect?{urlencode({'redirectUrl': CHAT_APP})}"

        with synapse.running(python):
            outsider = Browser("eve", PASSWORD, tls=company.node.tls)
            assert outsider.authorize(start, f"{synapse.url}/_synapse")["error"] == "access_denied"

            browser = company.browser()
            login = {"type": "m.login.token", "token": browser.authorize(start, CHAT_APP)["loginToken"]}
            token = synapse.api("POST", "login", body=login).json()["access_token"]
            assert synapse.api("GET", "account/whoami", token).json()["user_id"] == f"@{USER}:localhost"

            query = urlencode({"client_id": "synapse", "post_logout_redirect_uri": CHAT_APP})
            browser.authorize(f"{company.issuer}/connect/endSession?{query}", CHAT_APP)
            company.node.wait_until(
                "Synapse has signed the user out",
                lambda: synapse.api("GET", "account/whoami", token).status_code == 401,
            )
