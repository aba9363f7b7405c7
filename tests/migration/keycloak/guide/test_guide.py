"""The guide "Migrate: import, connect, switch, finish", with its commands and the real Keycloak."""

import json
import os
import re
import time
from functools import partial
from pathlib import Path

import pytest

from tests.harness import accounts
from tests.harness.guide import Guide
from tests.harness.keycloak import KeycloakServer, install, keycloak_server
from tests.harness.namespaces import only_loopback
from tests.harness.node import LOOPBACK, Node, free_ports, run
from tests.harness.realm import Realm
from tests.identity.directory.realm import PASSWORD
from tests.identity.managers.keycloak import submit_login_form

from .company import SECRET, TOKEN_SECONDS, Proxy, Traffic, export_realm, realms, user

pytestmark = [pytest.mark.extended, pytest.mark.timed]

ROOT = Path(__file__).resolve().parents[4]
REVIEW = "global-config/security-review"
SETTINGS = {"QUORATE_ADMIN_PASSWORD": PASSWORD, "QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK": "true"}


class Migration:
    def __init__(self, binary: Path, directory: Path, node: Node, keycloak: KeycloakServer, proxy: Proxy):
        self.directory = directory
        self.node = node
        self.keycloak = keycloak
        self.proxy = proxy
        self.guide = Guide("migration.md", {})
        self.realm = Realm(node, node.log_in(PASSWORD), "acme")

        (directory / "bin").mkdir()
        (directory / "bin/quorate").symlink_to(binary)
        (directory / "deploy").symlink_to(ROOT / "deploy")

    def shell(self, command: str) -> str:
        variables = SETTINGS | {
            "PATH": f"{self.directory}/bin:{os.environ['PATH']}",
            "QUORATE_URL": f"http://{LOOPBACK}:{self.node.port}/am",
            "KEYCLOAK": self.keycloak.url,
        }
        session = f". {ROOT}/examples/session.sh /; R=$R/realms/acme; O=$O/realms/acme"
        command = command.replace("https://sso.example.com", self.proxy.url).replace("SECRET", SECRET)

        output = run(["bash", "-o", "pipefail", "-c", f"{session}; {command}"], self.directory, variables)
        assert not (command.startswith("admin ") and output), output
        return output

    def follow(self, heading: str) -> list[str]:
        return [self.shell(command) for command in self.guide.commands(heading)]

    def export(self) -> None:
        export_realm(self.directory / "keycloak", self.directory / "export")

    def has_password(self, name: str) -> bool:
        headers = {**accounts.VERSION, "X-OpenAM-Username": name, "X-OpenAM-Password": PASSWORD}
        return "tokenId" in self.node.request("POST", f"{self.realm.rest}/authenticate", headers, {})[1]

    def sign_in_at_provider(self, name: str) -> str:
        """Returns the name of the account here."""
        post = partial(self.node.request, "POST", headers=accounts.VERSION)
        start = "authIndexType=service&authIndexValue=ProviderLogin&idp=corp"
        _, step = post(f"{self.realm.rest}/authenticate?{start}", body={})

        query = submit_login_form(name, step["callbacks"][0]["output"][0]["value"])
        _, done = post(f"{self.realm.rest}/authenticate?{query}", body=step)

        own = Realm(self.node, {"iPlanetDirectoryPro": done["tokenId"], "X-Requested-With": "test"}, "acme")
        return str(own.send("POST", "users?_action=idFromSession", {})["id"])

    def groups(self, name: str) -> set[str]:
        found = self.realm.send("GET", f"users/{name}/groups?_queryFilter=true&indirect=true")["result"]
        return {group["groupname"] for group in found}

    def create_emergency_account(self) -> bytes:
        (self.directory / "emergency.txt").write_text(PASSWORD)
        self.follow("Create an emergency account")

        return accounts.enrol(self.node, "emergency", PASSWORD).secret

    def switch(self, traffic: Traffic) -> None:
        def wait_for_keys() -> None:
            # The first fetch may precede the reload of nginx.
            fetches = traffic.key_fetches + 2
            self.node.wait_until("the API has fetched the keys", lambda: traffic.key_fetches >= fetches)

        self.node.wait_until("the service calls the API", lambda: traffic.accepted)
        self.follow("Switch")
        [location] = re.findall(r"```nginx\n(.*?)```", self.guide.text, re.DOTALL)
        location = location.replace("/etc/nginx", str(self.directory))
        self.proxy.route(self.keycloak.port, location)
        wait_for_keys()

        self.export()
        self.shell(self.guide.commands("Import")[0])

        self.proxy.route(self.node.port, location)
        self.node.wait_until("the service has a token of Quorate", lambda: len(traffic.accepted) == 2)
        time.sleep(TOKEN_SECONDS)

        self.proxy.route(self.node.port)
        wait_for_keys()

    def finish(self) -> None:
        assert self.sign_in_at_provider("lovelace") == "ada"
        assert self.realm.send("GET", "users/ada")["subject"] == "a-ada"
        assert all(map(self.has_password, ["ada", "lea", "carl"]))

        plan, *_ = self.follow("Finish")
        assert re.search(r"^accounts +3 .* carl, dan, lea$", plan, re.MULTILINE), plan

        assert [self.has_password(name) for name in ["ada", "lea", "carl"]] == [False, False, True]
        assert self.sign_in_at_provider("lovelace") == "ada"
        assert (self.groups("ada"), self.groups("lea")) == ({"sales", "role/seller"}, set())
        assert "unfinishedMigration" not in json.dumps(Realm(self.node, self.realm.headers).send("GET", REVIEW))

    def use_emergency_account(self, secret: bytes) -> None:
        step = accounts.password_login(self.node, "emergency", PASSWORD)
        step["callbacks"][0]["input"][0]["value"] = accounts.totp(secret)
        session = self.node.request("POST", accounts.AUTHENTICATE, accounts.VERSION, step)[1]["tokenId"]

        realm = Realm(self.node, {"iPlanetDirectoryPro": session, "X-Requested-With": "test"}, "acme")
        realm.put("users/ada", {"inetUserStatus": ["Inactive"]})


def test_a_company_migrates_and_no_call_fails(namespaces: None, binary: Path, tmp_path: Path) -> None:
    installation = install()

    with only_loopback(), Node([binary], tmp_path, SETTINGS) as node:
        [port] = free_ports(1)
        proxy = Proxy(tmp_path, node.port)
        traffic = Traffic(f"{proxy.url}/realms/acme")

        try:
            proxy.route(port)
            with keycloak_server(installation, tmp_path, realms(f"http://{LOOPBACK}:{port}", proxy.url), port) as old:
                migration = Migration(binary, tmp_path, node, old, proxy)
                secret = migration.create_emergency_account()
                migration.export()
                migration.follow("Import")
                migration.follow("Connect")

                old.admin("POST", "/acme/users", user("dan"))
                traffic.start()
                migration.switch(traffic)
                migration.finish()

            # The provider is down now.
            migration.use_emergency_account(secret)
        finally:
            traffic.stopped.set()
            if traffic.ident:
                traffic.join()
            proxy.stop()

    assert traffic.failures == [] and len(traffic.accepted) == 2
