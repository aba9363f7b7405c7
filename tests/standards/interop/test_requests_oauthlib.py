"""requests-oauthlib, which rejects a response with other scopes than it has requested, gets tokens."""

from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlencode

import pytest
from oauthlib.oauth2 import BackendApplicationClient
from requests_oauthlib import OAuth2Session

from .company import SECRET, TYPED_SERVICE, TYPED_WEB, USER, Company, start_company

pytestmark = pytest.mark.extended

REDIRECT_URI = "https://localhost/callback"
SCOPE = "api://stock/read"


@pytest.fixture(scope="module")
def company(binary: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Company]:
    with (
        start_company(binary, tmp_path_factory.mktemp("company"), REDIRECT_URI) as started,
        pytest.MonkeyPatch.context() as patch,
    ):
        patch.setenv("REQUESTS_CA_BUNDLE", str(started.node.ca.pem))
        yield started


def test_a_service_gets_a_token(company: Company) -> None:
    session = OAuth2Session(client=BackendApplicationClient(TYPED_SERVICE), scope=[SCOPE])

    token = session.fetch_token(f"{company.issuer}/access_token", client_secret=SECRET, scope=[SCOPE])

    introspected = company.introspect(token["access_token"])
    assert (introspected["sub"], introspected["aud"], introspected["scope"]) == (TYPED_SERVICE, "stock", "read")


def test_a_user_gets_a_token_and_refreshes_it(company: Company) -> None:
    endpoint = f"{company.issuer}/access_token"
    session = OAuth2Session(TYPED_WEB, redirect_uri=REDIRECT_URI, scope=["openid", SCOPE], pkce="S256")

    url, _ = session.authorization_url(f"{company.issuer}/authorize")
    callback = f"{REDIRECT_URI}?{urlencode(company.browser().authorize(url, REDIRECT_URI))}"
    first = session.fetch_token(endpoint, authorization_response=callback, client_secret=SECRET)["access_token"]
    second = session.refresh_token(endpoint, auth=(TYPED_WEB, SECRET))["access_token"]

    assert first != second
    introspected = company.introspect(second)
    assert (introspected["sub"], introspected["aud"]) == (USER, "stock")
