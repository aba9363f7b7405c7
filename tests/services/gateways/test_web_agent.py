"""The guide "Replace AM's web agent", with oauth2-proxy and nginx."""

import json
import shlex
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from threading import Thread

import pytest

from tests.harness.browser import Browser
from tests.harness.guide import Guide
from tests.harness.node import LOOPBACK, Node, environment, free_ports, run
from tests.harness.realm import Realm

from .gateway import Gateway, installed_gateway
from .sample_api import SampleApi

pytestmark = pytest.mark.extended

PASSWORD = "changeit-please"
SECRET = "the-secret-of-the-login"


def is_listening(port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex((LOOPBACK, port)) == 0


@contextmanager
def website(binary: Path, node: Node, directory: Path) -> Iterator[str]:
    """Yields the URL of oauth2-proxy."""
    [port] = free_ports(1)
    guide = Guide("web-agents.md", {4180: port, 8080: node.port, 8000: 8000})

    (directory / "intranet.yaml").write_text(guide.block("Turn the URL policies into routes", "yaml"))
    (directory / "secrets").mkdir()
    (directory / "secrets/intranet-login").write_text(SECRET)
    variables = {"QUORATE_URL": f"http://{LOOPBACK}:{node.port}/am", "QUORATE_ADMIN_PASSWORD": PASSWORD}
    run([binary, "apply", "intranet.yaml", "--secrets", "secrets"], directory, variables)

    def as_in_guide(text: str) -> str:
        header = guide.block("Run the proxies", "nginx")
        return text.replace("stock", "intranet").replace("proxy_set_header Authorization $http_authorization;", header)

    with SampleApi() as site:
        Thread(target=site.serve_forever, daemon=True).start()
        ports = [site.server_port, *[node.port] * 6]

        with Gateway(*installed_gateway("nginx"), directory / "nginx", ports, as_in_guide) as nginx:
            [command] = guide.commands("Run the proxies")
            arguments = shlex.split(command.replace(":8000", f":{nginx.port}").replace("refresh=1m", "refresh=1ms"))
            secrets = {"OAUTH2_PROXY_CLIENT_SECRET": SECRET, "OAUTH2_PROXY_COOKIE_SECRET": "k" * 32}

            with subprocess.Popen(arguments, env=environment(secrets)) as proxy:
                try:
                    node.wait_until("both proxies listen", lambda: is_listening(port) and is_listening(nginx.port))
                    yield f"http://{LOOPBACK}:{port}"
                finally:
                    proxy.kill()
                    site.shutdown()


def subject_at(browser: Browser, url: str) -> str | None:
    """Returns the user whom the website sees, or `None` if the request does not reach it."""
    _, page = browser.send(url, None)
    return json.loads(page)["headers"]["x-auth-subject"] if page.startswith('{"port"') else None


def test_routes_decide_about_each_request_of_a_signed_in_user(binary: Path, tmp_path: Path) -> None:
    with Node([binary], tmp_path, {"QUORATE_ADMIN_PASSWORD": PASSWORD}) as node, website(binary, node, tmp_path) as url:
        realm = Realm(node, node.log_in(PASSWORD))
        realm.put("users/ada", {"userpassword": PASSWORD, "mail": ["ada@example.com"]})
        browser = Browser("ada", PASSWORD)
        assert subject_at(browser, f"{url}/news/today") is None

        browser.authorize(f"{url}/oauth2/start?rd=/news/today", f"{url}/news/today")
        assert subject_at(browser, f"{url}/news/today") == "ada"
        assert subject_at(browser, f"{url}/salaries/all") is None
        assert subject_at(browser, f"{url}/without-a-route") is None

        for change, subject in [("add", "ada"), ("remove", None)]:
            realm.send("POST", "users/ada/groups?_action=editMemberships", {change: ["hr"]})
            assert subject_at(browser, f"{url}/salaries/all") == subject

        assert subject_at(browser, f"{url}/news/today") == "ada"
        realm.put("users/ada", {"inetUserStatus": ["Inactive"]})
        assert subject_at(browser, f"{url}/news/today") is None
