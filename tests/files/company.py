"""A realm that is configured by files, and the requests that show who has access in it."""

import hashlib
import json
from base64 import urlsafe_b64encode
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import yaml

from tests.harness.browser import Browser
from tests.harness.command_line import CommandLine, Output
from tests.harness.node import LOOPBACK, Node, require
from tests.harness.realm import Realm

from .credentials import Credential, Secret

ADMIN_PASSWORD = "Password-of-the-administrator-1"
USER_PASSWORD = "Correct-horse-7"
CALLBACK = "https://app.invalid/callback"
VERIFIER = "v" * 43
# The tests try many credentials that have ended.
SETTINGS = {
    "QUORATE_ADMIN_PASSWORD": ADMIN_PASSWORD,
    "QUORATE_ATTEMPTS_PER_ACCOUNT_AND_ADDRESS": "0",
    "QUORATE_ATTEMPTS_PER_ADDRESS": "0",
}

# The text of a file, or the sections of one of version 2.
File = str | Mapping[str, Any]


def api(*rules: str | Mapping[str, Any], **fields: object) -> dict[str, Any]:
    """Returns an API whose route needs `read`. A rule grants that scope, and a name stands for a client's rule."""
    access = [{"scopes": ["read"], **({"client": rule} if isinstance(rule, str) else rule)} for rule in rules]

    return {"scopes": ["read"], "access": access, "routes": [{"path": "/items/*", "scopes": ["read"]}], **fields}


def service(**fields: object) -> dict[str, Any]:
    return {"type": "service", **fields}


def application(**fields: object) -> dict[str, Any]:
    return {"type": "app", "redirectUris": [CALLBACK], **fields}


@dataclass(frozen=True)
class Caller:
    """Runs commands in one realm."""

    command_line: CommandLine
    realm: str

    def run(self, *arguments: str, status: int = 0, stdin: str = "") -> Output:
        return self.command_line.run(*arguments, "--realm", self.realm, status=status, stdin=stdin)

    def run_with_file(self, command: str, file: File, *options: str, source: str = "main", status: int = 0) -> Output:
        text = file if isinstance(file, str) else yaml.safe_dump({"version": 2, **json.loads(json.dumps(file))})
        (self.command_line.directory / "file.yaml").write_text(text)

        named_source = ["--source", source] if source else []
        return self.run(command, "file.yaml", *named_source, *options, status=status)

    def apply(self, file: File, *options: str, source: str = "main", status: int = 0) -> Output:
        """With an empty `source`, the source is the file's path."""
        return self.run_with_file("apply", file, *options, source=source, status=status)

    def plan(self, file: File, *options: str, source: str = "main", status: int = 3) -> Output:
        return self.run_with_file("plan", file, *options, source=source, status=status)

    def drift(self, file: File, source: str = "main", status: int = 0) -> Output:
        return self.run_with_file("drift", file, source=source, status=status)

    def with_binary(self, binary: Path) -> "Caller":
        return replace(self, command_line=replace(self.command_line, binary=binary))


class Company(Realm):
    def __init__(self, binary: Path, directory: Path, node: Node, name: str, password: str = ADMIN_PASSWORD):
        super().__init__(node, node.log_in(password), name)
        self.origin = f"http://{LOOPBACK}:{node.port}"

        variables = {"QUORATE_URL": f"{self.origin}/am", "QUORATE_ADMIN_PASSWORD": password}
        self.admin = Caller(CommandLine(binary, directory, variables), name)

    @property
    def issuer(self) -> str:
        return str(self.node.request("GET", f"{self.oauth2}/.well-known/openid-configuration")[1]["issuer"])

    def allow_skipping_consent(self) -> None:
        self.put("realm-config/services/oauth-oidc", {"consent": {"clientsCanSkipConsent": True}})

    def add_users(self, *names: str) -> None:
        for name in names:
            self.put(f"users/{name}", {"userpassword": USER_PASSWORD, "mail": f"{name}@example.com"})

    def client(self, name: str) -> Any:
        return self.send("GET", f"clients/{name}")

    def attributes(self, client: str) -> dict[str, Any]:
        """Returns the attributes of a client in AM's form, without their sections."""
        stored = self.send("GET", f"realm-config/agents/OAuth2Client/{client}")
        sections = [section for name, section in stored.items() if name.endswith("Config")]
        attributes = {name: value for section in sections for name, value in section.items()}

        return {name: value.get("value") if isinstance(value, dict) else value for name, value in attributes.items()}

    def edit(self, client: str, section: str, **attributes: object) -> None:
        """Changes attributes of a client as an administrator does in the console."""
        path = f"realm-config/agents/OAuth2Client/{client}"
        stored = self.send("GET", path)

        self.put(path, {**stored, section: {**stored[section], **attributes}})

    def request_token(self, credential: Credential, **parameters: str) -> tuple[int, Any]:
        form = {"grant_type": "client_credentials", **credential.form(self.issuer), **parameters}

        return self.node.request("POST", f"{self.oauth2}/access_token", form=form)

    def token(self, credential: Credential, scope: str = "api://stock/read") -> str:
        status, response = self.request_token(credential, scope=scope)

        require(status == 200, f"{credential} gets no token: {status} {response}")
        return str(response["access_token"])

    def check(self, token: str, api: str = "stock", path: str = "/items/7") -> int:
        """Returns the status with which a gateway would respond."""
        headers = {"Authorization": f"Bearer {token}"}

        return self.node.request("GET", f"{self.oauth2}/apis/{api}/ext-authz{path}", headers)[0]

    def authenticates(self, credential: Credential) -> bool:
        """Whether the token endpoint accepts the credential, whatever its client may get."""
        status, response = self.request_token(credential, scope="unknown")

        require(status in (400, 401), f"{credential}: {status} {response}")
        return bool(response["error"] != "invalid_client")

    def opens(self, credential: Credential, api: str = "stock") -> bool:
        """Whether the credential gets a token that passes the API's check."""
        status, response = self.request_token(credential, scope=f"api://{api}/read")

        require(status in (200, 400, 401), f"{credential}: {status} {response}")
        return status == 200 and self.check(response["access_token"], api) == 200

    def bearer(self, credential: Secret) -> dict[str, str]:
        """Returns the headers for REST requests of a pipeline."""
        return {"Authorization": f"Bearer {self.token(credential, 'quorate:write')}"}

    def pipeline(self, credential: Secret) -> Caller:
        variables = {
            "QUORATE_URL": f"{self.origin}/am",
            "QUORATE_LOGIN_REALM": self.name,
            "QUORATE_ACCESS_TOKEN": self.token(credential, "quorate:write"),
        }

        return Caller(replace(self.admin.command_line, variables=variables), self.name)

    def authorization_url(self, client: str, scope: str = "openid", **parameters: str) -> str:
        challenge = urlsafe_b64encode(hashlib.sha256(VERIFIER.encode()).digest()).decode().rstrip("=")
        query = {"client_id": client, "response_type": "code", "redirect_uri": CALLBACK, "scope": scope}
        query |= {"code_challenge": challenge, "code_challenge_method": "S256", **parameters}

        return f"{self.origin}{self.oauth2}/authorize?{urlencode(query)}"

    def sign_in(self, browser: Browser, client: str, scope: str = "openid", **parameters: str) -> Any:
        """Returns the token response for a public client, or the error of its authorization request."""
        response = browser.authorize(self.authorization_url(client, scope, **parameters), CALLBACK)
        if "error" in response:
            return response

        form = {"grant_type": "authorization_code", "client_id": client, "code": response["code"]}
        form |= {"redirect_uri": CALLBACK, "code_verifier": VERIFIER}
        return self.node.request("POST", f"{self.oauth2}/access_token", form=form)[1]

    def admits(self, user: str, client: str, api: str = "stock") -> bool:
        """Whether the user signs in to a public client, and its token passes the API's check."""
        response = self.sign_in(Browser(user, USER_PASSWORD), client, f"api://{api}/read")

        return "access_token" in response and self.check(response["access_token"], api) == 200
