"""A realm that receives imports, as its users, applications and administrator see it."""

import base64
import hmac
import itertools
import json
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from tests.harness import realm
from tests.harness.node import LOOPBACK, Node, environment

from .exports import CALLBACK, PASSWORD, SECRET, Export, Json

ADMIN_PASSWORD = "changeit-please"
PROVIDER = "realm-config/services/oauth-oidc"
WIKI = "realm-config/agents/OAuth2Client/wiki"
NUMBERS = itertools.count()


@dataclass(frozen=True)
class Server:
    binary: Path
    directory: Path
    node: Node
    admin: dict[str, str]


@dataclass(frozen=True)
class Report:
    status: int
    text: str


class Realm(realm.Realm):
    admin = realm.Realm.send

    def __init__(self, server: Server):
        super().__init__(server.node, server.admin, f"shop{next(NUMBERS)}")
        self.server = server
        # A code works once, so each login takes that of the next period.
        self.periods: dict[str, int] = {}

        self.create()
        grants = ["authorization_code", "refresh_token", "client_credentials", "password"]
        self.admin("PUT", PROVIDER, {"advancedOAuth2Config": {"tokensEndWithSession": "true", "grantTypes": grants}})

    def edit_wiki(self, **settings: object) -> None:
        client = self.admin("GET", WIKI)
        del client["_rev"]
        client["coreOAuth2ClientConfig"].update(settings)
        self.admin("PUT", WIKI, client)

    def run_import(self, export: Export, *options: str, port: int | None = None) -> Report:
        file = self.server.directory / "export.json"
        file.write_text(json.dumps(export.realm | {"realm": export.name or self.name}))
        return self.run("import", "--strict", "--realm", self.name, *options, str(file), port=port)

    def run(self, *arguments: str, port: int | None = None) -> Report:
        """Runs a command against the node."""
        return self.run_exactly([*arguments, "--url", f"http://{LOOPBACK}:{port or self.node.port}/am"])

    def run_exactly(self, arguments: list[str]) -> Report:
        command = [str(self.server.binary), *arguments]
        variables = environment({"QUORATE_ADMIN_PASSWORD": ADMIN_PASSWORD})
        done = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=300, check=False)
        return Report(done.returncode, done.stdout + done.stderr)

    def authenticate(self, headers: dict[str, str], body: Json) -> Json:
        headers = {"Accept-API-Version": "resource=2.1", **headers}
        step: Json = self.node.request("POST", f"{self.rest}/authenticate", headers, body)[1]
        return step

    def first_step(self, user: str = "ann", password: str = PASSWORD) -> Json:
        return self.authenticate({"X-OpenAM-Username": user, "X-OpenAM-Password": password}, {})

    def session(self, user: str = "ann", password: str = PASSWORD) -> str | None:
        """Signs in with a password alone."""
        return self.first_step(user, password).get("tokenId")

    def accepts_password(self, password: str = PASSWORD) -> bool:
        """Whether the password gives a session, or leads to a further step."""
        return bool({"tokenId", "authId"} & self.first_step(password=password).keys())

    def session_with_app(self, secret: str) -> str | None:
        step = self.first_step()
        if "Enter verification code" not in json.dumps(step):
            return None

        period = max(int(time.time()) // 30, self.periods.get(secret, 0) + 1)
        self.periods[secret] = period
        digest = hmac.digest(secret.encode(), period.to_bytes(8), "sha1")
        number = int.from_bytes(digest[digest[-1] & 15 :][:4]) & 0x7FFFFFFF
        step["callbacks"][0]["input"][0]["value"] = f"{number % 10**6:06}"
        return self.authenticate({}, step).get("tokenId")

    def is_valid(self, session: str | None) -> bool:
        assert session is not None
        return self.node.request("GET", f"{self.rest}/users/ann", {"iPlanetDirectoryPro": session})[0] == 200

    def as_wiki(self, endpoint: str, secret: str = SECRET, **form: str) -> Json:
        headers = {"Authorization": "Basic " + base64.b64encode(f"wiki:{secret}".encode()).decode()}
        response: Json = self.node.request("POST", f"{self.oauth2}/{endpoint}", headers, form=form)[1]
        return response

    def service_token(self, secret: str = SECRET) -> str | None:
        return self.as_wiki("access_token", secret, grant_type="client_credentials").get("access_token")

    def password_grant(self, user: str = "ann", **form: str) -> Json:
        return self.as_wiki("access_token", grant_type="password", username=user, password=PASSWORD, **form)

    def tokens(self, scope: str = "openid", redirect_uri: str = CALLBACK, user: str = "ann") -> Json:
        """Signs a user in to `wiki`. The result is empty if there is no code."""
        return self.tokens_of(self.session(user), scope, redirect_uri)

    def tokens_of(self, session: str | None, scope: str = "openid", redirect_uri: str = CALLBACK) -> Json:
        session = session or ""
        request = {"client_id": "wiki", "response_type": "code", "redirect_uri": redirect_uri, "scope": scope}
        form = {**request, "decision": "allow", "csrf": session}
        cookie = {"Cookie": f"iPlanetDirectoryPro={session}"}
        response = self.node.send("POST", f"{self.oauth2}/authorize", cookie, form=form)

        codes = parse_qs(urlsplit(response.headers.get("Location", "")).query).get("code")
        if not codes:
            return {}
        return self.as_wiki("access_token", grant_type="authorization_code", code=codes[0], redirect_uri=redirect_uri)

    def granted_scopes(self, scope: str, user: str = "ann") -> set[str]:
        """Returns each scope that the token response or one of its tokens has. The user must get tokens."""
        tokens = self.tokens(scope, user=user)
        described = [self.as_wiki("introspect", token=tokens[kind]) for kind in ("access_token", "refresh_token")]

        return {name for holder in (tokens, *described) for name in holder["scope"].split()}

    def claims(self, scope: str = "openid", user: str = "ann") -> Json:
        """Returns the claims of an ID token, which the user must get."""
        payload = self.tokens(scope, user=user)["id_token"].split(".")[1]
        claims: Json = json.loads(base64.urlsafe_b64decode(payload + "=="))
        return claims

    def roles(self, user: str = "ann") -> list[str]:
        return sorted(self.claims(user=user).get("roles") or [])

    def groups(self, user: str = "ann") -> list[str]:
        """Returns all groups that access rules see."""
        found = self.admin("GET", f"users/{user}/groups?_queryFilter=true&indirect=true")["result"]
        return [group["groupname"] for group in found]
