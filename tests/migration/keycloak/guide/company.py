"""A company before its migration: Keycloak behind nginx, its provider, and a service that calls an API."""

import json
import shutil
import subprocess
import time
from collections import Counter
from pathlib import Path
from threading import Event, Thread

import httpx
from jwcrypto.common import JWException
from jwcrypto.jwk import JWKSet
from jwcrypto.jwt import JWT

from tests.harness.keycloak import QUICK_START, without_dbus
from tests.harness.node import LOOPBACK, TIMEOUT_SECONDS, free_ports, run
from tests.identity.directory.realm import PASSWORD
from tests.identity.managers.keycloak import GROUPS_MAPPER
from tests.services.gateways.gateway import NGINX_GLOBALS

from ..exports import Json

SECRET = "the-secret-of-a-client"
TOKEN_SECONDS = 20
KEY_CACHE_SECONDS = 3


def user(name: str, **members: object) -> Json:
    profile = {"firstName": name, "lastName": "Example", "email": f"{name}@example.test", "emailVerified": True}
    credentials = [{"type": "password", "value": PASSWORD}]

    return {"username": name, "enabled": True, "credentials": credentials, **profile, **members}


def realms(keycloak: str, public: str) -> list[Json]:
    """Lea has left `corp`, and is still enabled in `acme`. Carl is a contractor. Ada's names differ."""
    redirects = [f"{public}/am/UI/Login"]
    corp = {
        "realm": "corp",
        "enabled": True,
        "groups": [{"name": "sales"}],
        "users": [user("lovelace", id="c-ada", groups=["/sales"])],
        "clients": [
            {"clientId": "sso", "secret": SECRET, "redirectUris": redirects, "protocolMappers": [GROUPS_MAPPER]}
        ],
    }

    paths = {"authorizationUrl": "auth", "tokenUrl": "token", "userInfoUrl": "userinfo", "jwksUrl": "certs"}
    config = {name: f"{keycloak}/realms/corp/protocol/openid-connect/{path}" for name, path in paths.items()}
    config |= {"issuer": f"{keycloak}/realms/corp", "clientId": "sso", "clientSecret": SECRET}

    def employee(name: str) -> Json:
        link = {"identityProvider": "corp", "userId": f"c-{name}", "userName": name}
        return user(name, id=f"a-{name}", groups=["/sales"], federatedIdentities=[link])

    audience = {"included.custom.audience": "stock", "access.token.claim": "true"}
    mapper = {"name": "a", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper", "config": audience}
    acme = {
        "realm": "acme",
        "enabled": True,
        "accessTokenLifespan": TOKEN_SECONDS,
        "attributes": {"frontendUrl": public},
        "roles": {"realm": [{"name": "seller"}]},
        "groups": [{"name": "sales", "realmRoles": ["seller"]}],
        "identityProviders": [{"alias": "corp", "providerId": "oidc", "enabled": True, "config": config}],
        "users": [employee("ada"), employee("lea"), user("carl")],
        "clients": [
            {"clientId": "orders", "secret": SECRET, "serviceAccountsEnabled": True, "protocolMappers": [mapper]}
        ],
    }
    return [corp, acme]


def export_realm(home: Path, target: Path) -> None:
    """Exports from a copy of the database, because the running server has locked its files."""
    copy = home.with_name("keycloak-copy")
    shutil.rmtree(copy, ignore_errors=True)
    shutil.copytree(home, copy, symlinks=True, ignore=shutil.ignore_patterns("*.lock.db", "import"))

    variables = without_dbus(copy) | QUICK_START
    run(["bin/kc.sh", "export", "--optimized", "--realm", "acme", "--dir", target], copy, variables)


class Proxy:
    """nginx at the public address."""

    def __init__(self, directory: Path, node_port: int):
        self.directory = directory
        self.node_port = node_port
        [self.port] = free_ports(1)
        self.url = f"http://{LOOPBACK}:{self.port}"
        self.process: subprocess.Popen[bytes] | None = None

    def route(self, realm_port: int, further: str = "") -> None:
        temporary = " ".join(f"{it}_temp_path temp;" for it in ["client_body", "proxy", "fastcgi", "scgi", "uwsgi"])
        server = f"""listen {LOOPBACK}:{self.port};
            proxy_set_header Host $http_host;
            proxy_buffer_size 32k; proxy_buffers 4 32k;
            location /am/ {{ proxy_pass http://{LOOPBACK}:{self.node_port}; }}
            location /realms/acme/ {{ proxy_pass http://{LOOPBACK}:{realm_port}; }}
            {further}"""
        configuration = f"pid nginx.pid; events {{}} http {{ access_log off; {temporary} server {{ {server} }} }}"
        (self.directory / "nginx.conf").write_text(configuration)

        command = ["nginx", "-e", "stderr", "-p", ".", "-c", "nginx.conf", "-g", NGINX_GLOBALS]
        if self.process is None:
            self.process = subprocess.Popen(command, cwd=self.directory)
        else:
            run([*command, "-s", "reload"], self.directory)

    def stop(self) -> None:
        if self.process is not None:
            self.process.terminate()
            self.process.wait(TIMEOUT_SECONDS)


class Traffic(Thread):
    """A service, and an API that verifies its tokens offline. An unknown key does not make the API fetch the keys."""

    def __init__(self, issuer: str):
        super().__init__(daemon=True)
        self.issuer = issuer
        self.stopped = Event()
        self.failures: list[str] = []
        # The accepted calls, by the key of their token.
        self.accepted: Counter[str] = Counter()
        self.key_fetches = 0

    def fetch(self, path: str, form: dict[str, str] | None = None) -> httpx.Response:
        url = f"{self.issuer}/protocol/openid-connect/{path}"
        method = "POST" if form else "GET"
        return httpx.request(method, url, data=form, timeout=TIMEOUT_SECONDS, trust_env=False).raise_for_status()

    def run(self) -> None:
        form = {"grant_type": "client_credentials", "client_id": "orders", "client_secret": SECRET}
        required = {"iss": self.issuer, "aud": "stock", "azp": "orders", "exp": None}
        keys_expire = token_expires = 0.0

        while not self.stopped.wait(0.1):
            try:
                if time.monotonic() > keys_expire:
                    keys = JWKSet.from_json(self.fetch("certs").text)
                    keys_expire = time.monotonic() + KEY_CACHE_SECONDS
                    self.key_fetches += 1
                if time.monotonic() > token_expires:
                    old_token = self.fetch("token", form).json()["access_token"]
                    token_expires = time.monotonic() + TOKEN_SECONDS / 2

                # One instance of the service reuses its token, and another one has just started.
                for token in [old_token, self.fetch("token", form).json()["access_token"]]:
                    verified = JWT(jwt=token, key=keys, algs=["RS256"], check_claims=required)
                    self.accepted[json.loads(verified.header)["kid"]] += 1
            except (JWException, httpx.HTTPError) as error:
                self.failures.append(repr(error))
