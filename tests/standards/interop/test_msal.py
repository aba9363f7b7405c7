"""MSAL for Python and Node.js sign a user in through a client from a file, and get tokens for its APIs."""

import json
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msal  # type: ignore[import-untyped]
import pytest

from tests.harness.node import TIMEOUT_SECONDS, environment, run

from .company import CLIENT, SECRET, TYPED_SERVICE, TYPED_WEB, USER, Company, start_company

pytestmark = pytest.mark.extended

HERE = Path(__file__).parent
REDIRECT_URI = "https://localhost/callback"
# The claims of the ID token. The access token from the code, for the first scope, and one from a refresh, for the last.
Login = tuple[dict[str, Any], list[str]]


@pytest.fixture(scope="module")
def company(binary: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Company]:
    run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], HERE)

    with start_company(binary, tmp_path_factory.mktemp("company"), REDIRECT_URI) as started:
        yield started


def with_python(company: Company, scopes: list[str]) -> Login:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("REQUESTS_CA_BUNDLE", str(company.node.ca.pem))
        application = msal.ConfidentialClientApplication(CLIENT, SECRET, oidc_authority=company.issuer)

        flow = application.initiate_auth_code_flow(scopes, REDIRECT_URI)
        response = company.browser().authorize(flow["auth_uri"], REDIRECT_URI)
        login = application.acquire_token_by_auth_code_flow(flow, response, scopes[:1])
        assert "error" not in login, login

        [account] = application.get_accounts()
        silent = application.acquire_token_silent_with_error(scopes[-1:], account, force_refresh=True)
        assert "error" not in silent, silent

    return login["id_token_claims"], [login["access_token"], silent["access_token"]]


def with_node(company: Company, scopes: list[str]) -> Login:
    settings = {"issuer": company.issuer, "clientId": CLIENT, "clientSecret": SECRET, "redirectUri": REDIRECT_URI}
    command = ["node", str(HERE / "msal-login.js"), json.dumps({**settings, "scopes": scopes})]
    variables = environment({"NODE_EXTRA_CA_CERTS": str(company.node.ca.pem)})

    with subprocess.Popen(command, env=variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
        assert program.stdout is not None
        response = company.browser().authorize(program.stdout.readline().strip(), REDIRECT_URI)
        output, _ = program.communicate(f"{json.dumps(response)}\n", TIMEOUT_SECONDS)

    assert program.returncode == 0, output
    result = json.loads(output)
    return result["claims"], result["tokens"]


@pytest.mark.parametrize("sign_in", [with_python, with_node])
@pytest.mark.parametrize(
    ("scopes", "audiences"),
    [
        (["email"], [CLIENT, CLIENT]),
        (["api://stock/read"], ["stock", "stock"]),
        (["api://stock/read", "api://billing/read"], ["stock", "billing"]),
    ],
    ids=["no API", "one API", "two APIs"],
)
def test_a_user_signs_in(
    company: Company, sign_in: Callable[[Company, list[str]], Login], scopes: list[str], audiences: list[str]
) -> None:
    claims, tokens = sign_in(company, scopes)
    introspected = [company.introspect(token) for token in tokens]

    assert (claims["sub"], claims["iss"]) == (USER, company.issuer)
    assert [token["sub"] for token in introspected] == [USER, USER]
    assert [token.get("aud", CLIENT) for token in introspected] == audiences


@pytest.mark.parametrize("scope", ["api://stock/.default", "api://stock/read"])
def test_the_token_of_a_typed_service_is_cached(company: Company, monkeypatch: pytest.MonkeyPatch, scope: str) -> None:
    monkeypatch.setenv("REQUESTS_CA_BUNDLE", str(company.node.ca.pem))
    application = msal.ConfidentialClientApplication(TYPED_SERVICE, SECRET, oidc_authority=company.issuer)

    first, second = (application.acquire_token_for_client([scope]) for _ in range(2))

    assert (first["token_source"], second["token_source"]) == ("identity_provider", "cache")
    assert company.introspect(second["access_token"])["scope"] == "read"


def test_the_token_of_a_user_is_cached(company: Company, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("REQUESTS_CA_BUNDLE", str(company.node.ca.pem))
    application = msal.ConfidentialClientApplication(TYPED_WEB, SECRET, oidc_authority=company.issuer)
    scopes = ["api://stock/read"]

    flow = application.initiate_auth_code_flow(scopes, REDIRECT_URI)
    login = application.acquire_token_by_auth_code_flow(
        flow, company.browser().authorize(flow["auth_uri"], REDIRECT_URI)
    )
    [account] = application.get_accounts()
    assert application.acquire_token_silent(scopes, account)["access_token"] == login["access_token"]

    refreshed = application.acquire_token_silent(scopes, account, force_refresh=True)
    assert refreshed["access_token"] != login["access_token"]
    assert application.acquire_token_silent(scopes, account)["access_token"] == refreshed["access_token"]
