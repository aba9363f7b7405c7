"""Counts the instructions that one node runs for tokens, introspection, gateway checks and a policy decision.

Give the last release first and today's build second, both built with the same options. Needs valgrind.
Ends with status 1 if the second one needs more than --tolerance above the first.
"""

import argparse
import http.client
import json
import os
import secrets
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bench import stages

PASSWORD = secrets.token_hex(16)
CLIENT = f"client_id=shop&client_secret={PASSWORD}"
EXCHANGE = "urn:ietf:params:oauth:grant-type:token-exchange"
GRANTS = ["client_credentials", "password", "refresh_token", EXCHANGE]
RESOURCE = "https://warehouse.example.com:443/stock"


class Connection:
    """One connection to a node. It stays open, so that accepting it is not counted."""

    def __init__(self, port):
        self.http = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
        self.session = {}

    def send(self, path, body, method="POST", headers=None):
        if isinstance(body, str):
            headers = {"Content-Type": "application/x-www-form-urlencoded"}
        else:
            body = None if body is None else json.dumps(body)
            headers = {"Content-Type": "application/json", "X-Requested-With": "bench", **(headers or self.session)}
        self.http.request(method, f"/am{path}", body, headers)
        response = self.http.getresponse()
        text = response.read()
        if response.status >= 300:
            raise OSError(f"{path}: {response.status} {text.decode()}")
        return json.loads(text) if text else response.headers["X-Auth-Scope"]

    def sign_in(self, node):
        for _ in range(240):
            if node.poll() is not None:
                break
            try:
                login = {"X-OpenAM-Username": "amAdmin", "X-OpenAM-Password": PASSWORD}
                self.session = {"iPlanetDirectoryPro": self.send("/json/authenticate", {}, headers=login)["tokenId"]}
                return
            except OSError:
                self.http.close()
                time.sleep(0.5)
        raise OSError("the node does not start: try `serve` with this binary under valgrind")


def user_operations(send: Callable[..., dict[str, str]]) -> dict[str, Callable[[], object]]:
    """Sets up a user, and an API that the client calls for that user."""
    send("/json/realm-config/services/oauth-oidc", {"advancedOAuth2Config": {"grantTypes": GRANTS}}, "PUT")
    send("/json/users/user", {"username": "user", "userpassword": PASSWORD}, "PUT")

    rule = {"client": "shop", "user": "*", "scopes": ["read"]}
    send("/json/apis/shop", {"scopes": ["read"], "access": [rule], "tokenLifetime": 3600}, "PUT")

    def request(form: str) -> dict[str, str]:
        return send("/oauth2/access_token", f"{CLIENT}&{form}")

    tokens = request(f"grant_type=password&scope=api://shop/read&username=user&password={PASSWORD}")
    subject = f"subject_token_type=urn:ietf:params:oauth:token-type:access_token&subject_token={tokens['access_token']}"

    def refresh() -> bool:
        tokens.update(request(f"grant_type=refresh_token&refresh_token={tokens['refresh_token']}"))
        return tokens["scope"] == "read"

    return {
        "refresh": refresh,
        "exchange": lambda: request(f"grant_type={EXCHANGE}&scope=api://shop/read&{subject}")["scope"] == "read",
    }


def operations(send):
    """Sets up a client and a policy. Returns requests by name; each tells whether its answer was right."""
    send(
        "/json/realm-config/agents/OAuth2Client/shop",
        {
            "coreOAuth2ClientConfig": {"userpassword": PASSWORD, "scopes": ["read"]},
            "advancedOAuth2ClientConfig": {
                "grantTypes": GRANTS,
                "tokenEndpointAuthMethod": "client_secret_post",
            },
        },
        "PUT",
    )
    send(
        "/json/resourcetypes?_action=create",
        {"uuid": "stock", "name": "stock", "patterns": [RESOURCE], "actions": {"GET": True}},
    )
    send(
        "/json/applications?_action=create",
        {"name": "stock", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["stock"]},
    )
    send(
        "/json/policies?_action=create",
        {
            "name": "read",
            "active": True,
            "applicationName": "stock",
            "resourceTypeUuid": "stock",
            "resources": [RESOURCE],
            "actionValues": {"GET": True},
            "subject": {"type": "JwtClaim", "claimName": "sub", "claimValue": "shop"},
        },
    )
    question = {"application": "stock", "resources": [RESOURCE], "subject": {"claims": {"sub": "shop"}}}

    def issue():
        return send("/oauth2/access_token", f"{CLIENT}&grant_type=client_credentials&scope=read")["access_token"]

    def of_api(name: str) -> dict[str, Callable[[], object]]:
        """Declares an API with the token format `name`."""
        send(
            f"/json/apis/{name}",
            {
                "scopes": {"read": "Read"},
                "access": [{"client": "shop", "scopes": ["read"]}],
                "tokenFormat": name,
                "routes": [{"methods": ["GET"], "path": "/items/*", "scopes": ["read"]}],
                "tokenLifetime": 3600,
            },
            "PUT",
        )
        form = f"{CLIENT}&grant_type=client_credentials&scope=api://{name}/read"
        bearer = send("/oauth2/access_token", form)["access_token"]
        headers = {"Authorization": f"Bearer {bearer}", "X-Forwarded-Method": "GET", "X-Forwarded-Uri": "/items/7"}
        return {
            f"{name} token": lambda: send("/oauth2/access_token", form)["scope"] == "read",
            f"{name} check": lambda: send(f"/oauth2/apis/{name}/forward-auth", None, "GET", headers) == "read",
        }

    token = issue()
    return {
        **of_api("jwt"),
        **of_api("opaque"),
        **user_operations(send),
        "issue": issue,
        "introspect": lambda: send("/oauth2/introspect", f"{CLIENT}&token={token}")["active"],
        "decide": lambda: send("/json/policies?_action=evaluate", question)[0]["actions"].get("GET"),
    }


def count(binary, requests):
    """Returns the cost of all requests, on all threads, by operation and stage."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    with tempfile.TemporaryDirectory() as directory:
        node = subprocess.Popen(
            [
                "valgrind",
                "--tool=callgrind",
                "--instr-atstart=no",
                *stages.CALLGRIND_OPTIONS,
                f"--callgrind-out-file={directory}/count",
                binary,
                "serve",
                "--data-dir",
                f"{directory}/data",
                "--http",
                f"127.0.0.1:{port}",
            ],
            env={**os.environ, "QUORATE_ADMIN_PASSWORD": PASSWORD},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

        def control(flag):
            subprocess.run(["callgrind_control", flag, str(node.pid)], check=True, capture_output=True, timeout=60)

        try:
            connection = Connection(port)
            connection.sign_in(node)
            prepared, counts = operations(connection.send), {}
            control("--instr=on")
            for dump, (name, request) in enumerate(prepared.items(), start=1):
                for times, then in [(50, "--zero"), (requests, "--dump")]:
                    if not all(request() for _ in range(times)):
                        raise OSError(f"{name}: a wrong answer")
                    control(then)
                counts[name] = stages.by_stage(Path(f"{directory}/count.{dump}"))
            return counts
        finally:
            node.kill()
            node.wait()


def measure(binary: str, requests: int, prints_stages: bool) -> dict[str, int]:
    """Returns the instructions of one request, by operation."""
    counts = count(binary, requests)
    if prints_stages:
        stages.print_table(counts, requests)

    return {name: sum(it.instructions for it in costs.values()) // requests for name, costs in counts.items()}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("before")
    parser.add_argument("after", nargs="?")
    parser.add_argument("--requests", type=int, default=1000)
    parser.add_argument("--tolerance", type=float, default=5, help="percent (default: 5)")
    parser.add_argument("--stages", action="store_true", help="also print the cost of each stage")
    args = parser.parse_args()
    if not shutil.which("valgrind"):
        sys.exit("valgrind is missing: apt-get install -y valgrind")
    try:
        before = measure(args.before, args.requests, args.stages)
        after = args.after and measure(args.after, args.requests, args.stages)
    except OSError as error:
        sys.exit(str(error))
    for name, instructions in before.items():
        print(f"{name:12}{instructions:10}" + (f"{after[name]:10}{after[name] / instructions:7.2f} ×" if after else ""))
    if after and any(after[name] > before[name] * (1 + args.tolerance / 100) for name in before):
        sys.exit(f"more than {args.tolerance:g} % above the first binary")


if __name__ == "__main__":
    main()
