"""Runs the command line of each of two releases against the server of the other, before and after finalization.

Usage: python3 -m tests.released.commands OLD NEW

OLD is the binary of release 0.6, which knows no typed clients.
"""

import argparse
import tempfile
from pathlib import Path
from typing import Any

from tests.files.company import ADMIN_PASSWORD, CALLBACK, SETTINGS, Caller, Company, api, application, service
from tests.files.credentials import CLUSTER, Key, Secret, binding
from tests.harness.node import Node, free_ports, require, run

FILE = (Path(__file__).with_name("pipelines") / "0.6.yaml").read_text()
FIRST, SECOND = Secret("depot-orders", "first-secret-of-orders"), Secret("depot-orders", "second-secret-of-orders")
KINDS = ["apis", "clients", "groups", "teams", "workload-issuers", "restrictions"]

OLD_SECRET, NEW_SECRET = Secret("typed", "the-old-secret"), Secret("typed", "the-new-secret")
KEY = Key("signing")
TYPED = {
    "groups": {"staff": {}},
    "clients": {
        "typed": service(secrets=[NEW_SECRET.value, OLD_SECRET.value]),
        "signing": service(keys=[KEY.public]),
        "wiki": application(allowedGroups=["staff"], mfa=True),
    },
    "apis": {"ledger": api("typed", "signing")},
}


def check_files_of_0_6(company: Company, caller: Caller) -> None:
    """Applies, changes, reads and prunes a file of 0.6, whose clients must behave as in that release."""
    caller.apply(FILE, "--strict")
    caller.drift(FILE)
    require(company.request_token(FIRST, scope="api://stock/read")[1]["scope"] == "read", "the scope is respelled")
    token = company.token(FIRST)
    require((company.check(token), company.check(token, path="/items/9")) == (200, 403), "the file has another effect")

    changed = FILE.replace(FIRST.value, SECOND.value)
    caller.plan(changed, "--markdown", "-")
    caller.apply(changed, "--strict")
    require(company.opens(SECOND) and not company.authenticates(FIRST), "the secret is not replaced")
    require(company.check(token) == 401, "a token outlasts its secret")

    for kind in KINDS:
        caller.run("get", kind)
    caller.plan(caller.run("get", "client", FIRST.client, "-o", "yaml").stdout, status=0)

    caller.run("create", "client", "created", "--secret-file", "-", stdin=FIRST.value)
    caller.run("client", "update", "created", "--add-redirect-uri", CALLBACK)
    require(company.authenticates(Secret("created", FIRST.value)), "the created client does not work")
    caller.run("delete", "client", "created")

    caller.apply({"apis": {}}, "--prune", "--confirm", "closed")
    require(not company.authenticates(SECOND), "the client is not pruned")


def check_types_before_finalization(company: Company) -> None:
    failure = company.admin.apply(TYPED, source="typed", status=1)
    require("quorate cluster upgrade" in failure.text, f"the error names no remedy:\n{failure.text}")
    require(not company.authenticates(NEW_SECRET), "a rejected file has created a client")

    company.admin.run("create", "client", "early", "--type", "app", f"redirectUris={CALLBACK}", "mfa=true")
    attributes = company.attributes("early")
    require(attributes["clientType"] == "Public" and attributes["acceptedAcrValues"], "`create` has lost a field")
    require(not attributes.get("declaredType"), "the type is stored below its format level")


def check_old_commands_beside_typed_clients(company: Company, old: Caller) -> None:
    company.admin.apply(TYPED, "--strict", source="typed")
    check_files_of_0_6(company, old)

    old.run("client", "update", "typed", "--add-scope", "extra")
    old.run("client", "update", "wiki", "--add-logout-uri", CALLBACK)
    old.run("api", "explain", "ledger", "--client", "typed")
    old.command_line.run("export", "--out", "export", "--realm", company.name)
    old.command_line.run("plan", "export", "--only", company.name)
    old.apply(old.run("get", "clients", "-o", "yaml").stdout, source="read-by-0.6")

    require(company.client("wiki")["allowedGroups"] == ["staff"], "an old command has removed the allowed groups")
    require(company.client("typed").get("type") == "service", "an old command has removed the type")
    for credential in (OLD_SECRET, NEW_SECRET, KEY):
        require(company.opens(credential, "ledger"), f"an old command has ended {credential}")


def check_old_plans_with_new_dependents(company: Company, old: Caller) -> None:
    """The server now names the dependents of groups, issuers and handovers, which 0.6 must be able to read."""

    def platform(subjects: list[str]) -> dict[str, Any]:
        teams = {
            "shop": {"prefix": "shop-", "allowedWorkloads": [binding("pod:shop:*")]},
            "pay": {"prefix": "pay-", "allowedWorkloads": [binding(subject) for subject in subjects]},
        }
        return {"groups": {"support": {}}, "teams": teams, "workloadIssuers": {"cluster": CLUSTER}}

    pod = service(owners=[{"team": "shop"}], workloads=[binding("pod:shop:orders")])
    desk = api({"client": "desk", "group": "support"})
    old.apply(platform([]), source="platform")
    company.admin.apply({"clients": {"shop-orders": pod, "desk": application()}, "apis": {"desk": desk}}, source="shop")

    old.plan(platform(["pod:shop:orders"]), source="platform")
    teams = {name: {"prefix": f"{name}-"} for name in ("shop", "pay")}
    old.apply({"teams": teams}, "--prune", "--confirm", "shop", source="platform")


def check(old: Path, new: Path, directory: Path) -> None:
    ports = free_ports()

    def company(node: Node, name: str) -> Company:
        created = Company(new, directory, node, name, ADMIN_PASSWORD)
        created.create()
        return created

    with Node([old], directory, SETTINGS, ports) as node:
        print("the new commands, and the old server")
        realm = company(node, "old-server")
        check_files_of_0_6(realm, realm.admin)
        realm.admin.apply(TYPED, source="typed", status=1)
        require(not realm.authenticates(NEW_SECRET), "a rejected file has created a client")
        realm.admin.command_line.run("create", "realm", "by-new-commands")

        lasting = company(node, "lasting")
        lasting.admin.with_binary(old).apply(FILE)

    with Node([new], directory, SETTINGS, ports) as node:
        lasting = Company(new, directory, node, lasting.name)

        for stage in ("before", "after"):
            print(f"both commands, and the new server {stage} finalization")
            for name, binary in [("old", old), ("new", new)]:
                lasting.admin.with_binary(binary).drift(FILE)
                realm = company(node, f"{name}-{stage}")
                check_files_of_0_6(realm, realm.admin.with_binary(binary))

            if stage == "before":
                check_types_before_finalization(company(node, "early"))
                run([new, "cluster", "upgrade", "--data-dir", "quorate-data"], directory)

        print("the old commands beside typed clients")
        for check_old_commands in (check_old_commands_beside_typed_clients, check_old_plans_with_new_dependents):
            realm = company(node, check_old_commands.__name__.replace("_", "-"))
            check_old_commands(realm, realm.admin.with_binary(old))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path)
    parser.add_argument("new", type=Path)
    arguments = parser.parse_args()

    with tempfile.TemporaryDirectory(prefix="quorate-commands-") as directory:
        check(arguments.old.resolve(), arguments.new.resolve(), Path(directory))
    print("passed")


if __name__ == "__main__":
    main()
