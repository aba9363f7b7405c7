"""`quorate user finish-migration`."""

import json
import subprocess

from tests.harness.node import LOOPBACK, environment

from .exports import PASSWORD, Export, Json
from .realm import Realm, Report

OAUTH2_SCOPE = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b"


def finish(realm: Realm, *arguments: str) -> Report:
    return realm.run("user", "finish-migration", "--realm", realm.name, *arguments)


def listed(realm: Realm, *arguments: str) -> Json:
    report: Json = json.loads(finish(realm, "--json", *arguments).text.rpartition("are done\n")[2])
    return report


def findings(realm: Realm) -> list[str]:
    review = realm.node.request("GET", "/am/json/global-config/security-review", realm.headers)[1]
    return [it["setting"] for it in review["findings"] if it.get("realm") == f"/{realm.name}"]


def import_table(realm: Realm, rows: list[str]) -> None:
    file = realm.server.directory / "users.csv"
    file.write_text("\n".join(["username,groups,password", *rows]))

    report = realm.run("import", "--realm", realm.name, "--plain-passwords", str(file))
    assert report.status == 0, report.text


def test_a_plan_changes_nothing_and_a_decision_ends_the_finding(realm: Realm) -> None:
    realm.run_import(Export())
    groups = realm.groups()

    plan = listed(realm)
    assert [user["user"] for user in plan["users"] if user["account"] and user["password"]] == ["ann", "bob"]
    assert any(group["subgroups"] for group in plan["groups"])
    assert listed(realm) == plan and findings(realm).count("unfinishedMigration") == 1

    assert finish(realm, "ann", "--keep").status == 0
    assert finish(realm, "--only", "subgroups", "--keep").status == 0
    assert finish(realm, "--end").status == 0
    assert listed(realm) == {"decision": None, "users": [], "groups": []}
    assert "unfinishedMigration" not in findings(realm)

    realm.run_import(Export())
    assert realm.session() and realm.groups() == groups
    assert not realm.session("bob") and realm.groups("bob") == []


def test_it_lists_all_pages_and_continues_after_an_interruption(realm: Realm) -> None:
    import_table(realm, [f"user{number:03},staff," for number in range(520)])
    assert len(listed(realm)["users"]) == 520

    # The first request of a command that was interrupted.
    realm.admin("POST", "users?_action=reviewImported", {"decision": "end"})

    rest = listed(realm, "--end")
    assert (len(rest["users"]), len(rest["groups"][0]["members"])) == (20, 520)
    assert listed(realm)["users"] == []


def test_a_realm_from_an_export_has_the_same_facts(realm: Realm) -> None:
    import_table(realm, ["ann,staff,", "bob,staff,"])
    finish(realm, "bob", "--keep")
    plan = listed(realm)

    file = str(realm.server.directory / "realm.json")
    assert realm.run("export", "--users", "--realm", realm.name, "--out", file).status == 0
    assert realm.run("delete", "realm", realm.name, "--confirm", realm.name).status == 0
    assert realm.run("import", file).status == 0

    assert listed(realm) == plan and plan["groups"][0]["members"] == ["ann"]


def test_an_empty_or_wrong_selection_ends_nothing(realm: Realm) -> None:
    realm.run_import(Export())
    plan = listed(realm)
    empty = realm.server.directory / "nobody.txt"
    empty.write_text("\n")

    assert finish(realm, "--end", "--users-file", str(empty)).status == 0
    assert finish(realm, "--end", "ann", "misspelled").status == 1
    assert listed(realm) == plan


def test_it_never_locks_out_the_last_administrator(realm: Realm) -> None:
    import_table(realm, [f"ann,it,{PASSWORD}", f"bob,it,{PASSWORD}"])
    realm.admin("PUT", "groups/it", {"privileges": {"RealmAdmin": True}})

    def as_ann(*arguments: str) -> int:
        url = f"http://{LOOPBACK}:{realm.node.port}/am"
        login = ["--url", url, "--user", "ann", "--login-realm", realm.name, "--realm", realm.name]
        command = [str(realm.server.binary), "user", "finish-migration", *login, *arguments]
        variables = environment({"QUORATE_ADMIN_PASSWORD": PASSWORD})
        return subprocess.run(command, env=variables, check=False, timeout=120).returncode

    report = finish(realm, "--end")
    assert report.status == 1 and "administrators" in report.text, report.text
    assert realm.session("bob") and "it" in realm.groups("bob")

    assert as_ann("--end", "ann", "bob") == 1
    assert as_ann("--end", "--group", "it") == 1
    assert not realm.session("bob") and realm.groups("bob") == []
    assert as_ann("--keep") == 0 and "it" in realm.groups()


def test_a_membership_that_restricts_ends_only_if_it_is_named(realm: Realm) -> None:
    import_table(realm, ["ann,interns,"])
    realm.admin("PUT", "groups/contractors", {"subgroups": ["interns"]})
    realm.admin("PUT", "apis/wiki", {"scopes": ["read"]})

    contractors = f"id=contractors,ou=group,o={realm.name},ou=services,ou=am-config"
    denial = {
        "name": "no-contractors",
        "active": True,
        "applicationName": "wiki",
        "resourceTypeUuid": OAUTH2_SCOPE,
        "resources": ["api://wiki/read"],
        "actionValues": {"GRANT": False},
        "subject": {"type": "Identity", "subjectValues": [contractors]},
    }
    realm.admin("PUT", "policies/no-contractors", denial)

    report = finish(realm, "--end")
    assert report.status == 1 and "restricts access" in report.text and "interns" in realm.groups(), report.text
    assert finish(realm, "--end", "--group", "interns").status == 0 and realm.groups() == []
