"""Step-up with two real nodes: one protects an API, and the other is its OpenID provider."""

import json
import secrets
import time
from base64 import urlsafe_b64decode
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest

from tests.harness.accounts import challenge_parameters, enrol, totp
from tests.harness.browser import Browser
from tests.harness.node import Node, free_ports, require, run
from tests.harness.realm import Realm

PASSWORD = secrets.token_hex(16)
CALLBACK = "https://web.example.com/callback"
MFA = "urn:quorate:acr:mfa"
PROVIDER = "realm-config/services/SocialIdentityProviders/oidcConfig/employer"
SUCCESS = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0"
FAILURE = "e301438c-0bd0-429c-ab0c-66126501069a"
HANDLER = "5c0f8a3e-6f0b-4a57-9d3c-0d6f4a1b2c01"


class Server(Realm):
    def __init__(self, node: Node, directory: Path):
        super().__init__(node, node.log_in(PASSWORD))
        self.directory = directory

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.node.port}/am"

    def command(self, binary: Path, *arguments: str) -> None:
        run([binary, *arguments], self.directory, {"QUORATE_URL": self.url, "QUORATE_ADMIN_PASSWORD": PASSWORD})


@contextmanager
def server(binary: Path, directory: Path) -> Iterator[Server]:
    directory.mkdir()
    ports = free_ports()
    settings = {
        "QUORATE_ADMIN_PASSWORD": PASSWORD,
        "QUORATE_BASE_URL": f"http://127.0.0.1:{ports[0]}",
        "QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK": "true",
    }
    with Node([binary], directory, settings, ports) as node:
        yield Server(node, directory)


def add_client(to: Server, name: str, redirect_uri: str) -> None:
    client = {
        "coreOAuth2ClientConfig": {"userpassword": PASSWORD, "redirectionUris": [redirect_uri], "scopes": ["openid"]},
        "advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": "client_secret_post"},
    }
    to.put(f"realm-config/agents/OAuth2Client/{name}", client)


@dataclass(frozen=True)
class Company:
    """`ada` has a password and an authenticator app at `provider`, and only a link to that account at `api`."""

    api: Server
    provider: Server
    browser: Browser

    def tokens(self, parameters: Mapping[str, str]) -> dict[str, str]:
        client = {"client_id": "web", "redirect_uri": CALLBACK}
        query = urlencode({**client, **parameters, "response_type": "code", "service": "Employer"})
        response = self.browser.authorize(f"{self.api.url}/oauth2/authorize?{query}", CALLBACK)
        require("code" in response, f"the authorization failed: {response}")

        form = {**client, "client_secret": PASSWORD, "grant_type": "authorization_code", "code": response["code"]}
        return dict(self.api.node.request("POST", "/am/oauth2/access_token", form=form)[1])

    def id_token(self, **parameters: str) -> dict[str, Any]:
        payload = self.tokens({"scope": "openid", **parameters})["id_token"].split(".")[1]
        return dict(json.loads(urlsafe_b64decode(f"{payload}==")))

    def pay(self, tokens: Mapping[str, str]) -> tuple[int, str]:
        headers = {"Authorization": f"Bearer {tokens['access_token']}"}
        response = self.api.node.send("POST", "/am/oauth2/apis/payments/ext-authz/payments", headers)
        return response.status, response.headers.get("WWW-Authenticate", "")

    def entered_at_provider(self) -> list[str]:
        assert all(port == self.provider.node.port for port, _ in self.browser.entered), self.browser.entered
        return [what for _, what in self.browser.entered]


@pytest.fixture
def company(binary: Path, tmp_path: Path) -> Iterator[Company]:
    with server(binary, tmp_path / "api") as api, server(binary, tmp_path / "provider") as provider:
        add_client(provider, "api", f"{api.url}/UI/Login")
        # The provider asks for the second factor only on request.
        provider.put("realm-config/authentication", {"general": {"mfaPolicy": "off"}})
        provider.put("users/ada", {"userpassword": PASSWORD})
        secret = enrol(provider.node, "ada", PASSWORD).secret

        settings = {
            "clientId": "api",
            "clientSecret": PASSWORD,
            "scopes": ["openid"],
            "wellKnownEndpoint": f"{provider.url}/oauth2/.well-known/openid-configuration",
            "trustedMfaAcrValues": [MFA],
        }
        api.put(PROVIDER, settings)
        api.put("users/ada", {"userpassword": PASSWORD, "iplanet-am-user-alias-list": ["employer-ada"]})

        trees = "realm-config/authentication/authenticationtrees"
        outcomes = {"ACCOUNT_EXISTS": SUCCESS, "NO_ACCOUNT": FAILURE}
        handler = {"displayName": "Employer", "nodeType": "SocialProviderHandlerNode", "connections": outcomes}
        api.put(f"{trees}/nodes/SocialProviderHandlerNode/{HANDLER}", {})
        api.put(f"{trees}/trees/Employer", {"entryNodeId": HANDLER, "nodes": {HANDLER: handler}})

        add_client(api, "web", CALLBACK)
        access = [
            {"client": "web", "user": "*", "scopes": ["read"]},
            {"client": "web", "user": "*", "scopes": ["send"], "mfa": True, "maxAge": 300},
        ]
        routes = [{"path": "/payments", "scopes": ["send"]}]
        api.put("apis/payments", {"scopes": ["read", "send"], "access": access, "routes": routes})

        yield Company(api, provider, Browser("ada", PASSWORD, lambda: totp(secret, steps_ahead=1)))


def test_a_challenge_leads_to_the_second_factor_at_the_provider(company: Company) -> None:
    status, challenge = company.pay(company.tokens({"scope": "api://payments/read"}))
    assert (status, company.entered_at_provider()) == (401, ["password"])

    assert company.pay(company.tokens(challenge_parameters(challenge))) == (200, "")
    assert company.entered_at_provider() == ["password", "code"]


def test_the_mfa_policy_is_met_at_the_provider(company: Company) -> None:
    company.api.put("realm-config/authentication", {"general": {"mfaPolicy": "required"}})

    assert "mfa" in company.id_token()["amr"]
    assert company.entered_at_provider() == ["password", "code"]


def test_the_time_of_the_login_is_that_of_the_provider(company: Company) -> None:
    first = company.id_token()["auth_time"]
    time.sleep(2)

    company.browser.cookies[company.api.node.port].clear()
    assert company.id_token(max_age="3600")["auth_time"] == first
    assert company.entered_at_provider() == []

    assert company.id_token(prompt="login")["auth_time"] >= first + 2
    assert company.entered_at_provider() == ["password"]


@pytest.mark.parametrize("command", ["import", "apply"])
def test_an_export_keeps_the_trust(company: Company, binary: Path, command: str) -> None:
    settings = {"trustedMfaAmrValues": ["mfa"], "mfaParameters": ["acr_values=gold"], "assumeFreshLogin": True}
    exported = company.api.put(PROVIDER, settings)
    assert exported.items() >= {**settings, "trustedMfaAcrValues": [MFA]}.items()
    company.api.command(binary, "export", "--out", "export.json")

    cleared = {"trustedMfaAmrValues": [], "trustedMfaAcrValues": [], "mfaParameters": [], "assumeFreshLogin": False}
    assert company.api.put(PROVIDER, cleared).items() >= cleared.items()
    company.api.command(binary, command, "export.json")

    assert company.api.send("GET", PROVIDER) | {"_rev": ""} == exported | {"_rev": ""}
