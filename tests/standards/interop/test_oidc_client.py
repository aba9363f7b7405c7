"""oidc-client-ts signs a user in and out through a client from a file."""

import json
import subprocess
from pathlib import Path
from urllib.parse import urlencode

import pytest

from tests.harness.node import environment, run

from .company import USER, start_company

pytestmark = pytest.mark.extended

HERE = Path(__file__).parent
ORIGIN = "https://app.invalid"
FILE = f"""
version: 2
clients:
  spa:
    type: app
    redirectUris: ["{ORIGIN}/callback"]
    logoutRedirectUris: ["{ORIGIN}/"]
    origins: ["{ORIGIN}"]
    consent: skip
apis:
  notes:
    scopes: [read]
    introspectors: [web]
    access: [{{client: spa, user: "*", scopes: [read]}}]
"""
SETTINGS = {
    "client_id": "spa",
    "redirect_uri": f"{ORIGIN}/callback",
    "post_logout_redirect_uri": f"{ORIGIN}/",
    "scope": "openid profile email api://notes/read",
}
REDIRECTS = 4


def test_a_user_signs_in_and_out(binary: Path, tmp_path: Path) -> None:
    run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], HERE)

    with start_company(binary, tmp_path, ORIGIN) as company:
        company.apply("spa.yaml", FILE)
        browser = company.browser()
        command = ["node", str(HERE / "oidc-client-login.js"), json.dumps({"authority": company.issuer, **SETTINGS})]
        variables = environment({"NODE_EXTRA_CA_CERTS": str(company.node.ca.pem)})

        with subprocess.Popen(command, env=variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as app:
            assert app.stdin and app.stdout
            for _ in range(REDIRECTS):
                url = app.stdout.readline().strip()
                assert url, "the application has failed"
                print(f"{ORIGIN}/?{urlencode(browser.authorize(url, ORIGIN))}", file=app.stdin, flush=True)

            result = json.loads(app.stdout.readline())

        assert (result["profile"]["preferred_username"], result["profile"]["email"]) == (USER, f"{USER}@example.com")
        assert company.introspect(result["token"])["aud"] == "notes"
        assert (result["again"], result["userState"], result["afterLogout"]) == (USER, "signed out", "login_required")

        preflight = {"Origin": ORIGIN, "Access-Control-Request-Method": "POST"}
        response = company.node.send("OPTIONS", f"{company.realm.oauth2}/access_token", preflight)
        assert response.headers["Access-Control-Allow-Origin"] == ORIGIN
