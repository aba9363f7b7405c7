"""Absent names, dependents and edits have the same rules for every kind of object."""

from typing import Any

import pytest

from .company import Company, api, application, service
from .credentials import CLUSTER, Secret, Workload, binding
from .teams import PIPELINES, Teams, replace_owners

POD = Workload("shop-orders", "pod:shop:orders")
POD_FILE = {"clients": {POD.client: service(workloads=[binding(POD.subject)])}}


def members(company: Company, group: str) -> list[str]:
    return sorted(company.send("GET", f"groups/{group}?asFile=true")["members"]["uniqueMember"])


def test_renaming_a_group_that_another_source_names_needs_confirmation(company: Company) -> None:
    company.add_users("ada")
    company.admin.apply({"groups": {"support": {"members": ["ada"]}}}, source="platform")
    payments = {"clients": {"desk": application()}, "apis": {"stock": api({"client": "desk", "group": "support"})}}
    company.admin.apply(payments, source="payments")
    renamed = {"groups": {"customer-care": {"members": ["ada"]}}}

    failure = company.admin.apply(renamed, "--prune", source="platform", status=1)
    assert "--confirm support" in failure.text
    assert "stock" in failure.text
    assert company.admits("ada", "desk")

    company.admin.apply(renamed, "--prune", "--confirm", "support", source="platform")
    assert not company.admits("ada", "desk")


@pytest.mark.extended
def test_renaming_an_issuer_that_teams_use_needs_confirmation(company: Company) -> None:
    teams = Teams(company)
    teams.pipeline("shop").apply(POD_FILE, source="shop")
    company.admin.apply({"workloadIssuers": {"cluster": CLUSTER}}, "--take-over", source="issuers")
    renamed = {"workloadIssuers": {"kubernetes": CLUSTER}}

    failure = company.admin.apply(renamed, "--prune", source="issuers", status=1)
    assert "--confirm cluster" in failure.text
    assert POD.client in failure.text
    assert company.authenticates(POD)

    company.admin.apply(renamed, "--prune", "--confirm", "cluster", source="issuers")
    assert not company.authenticates(POD)


@pytest.mark.extended
def test_a_group_that_nobody_else_names_is_pruned_without_confirmation(company: Company) -> None:
    clients = {"desk": application()}
    named = {"clients": clients, "groups": {"old": {}}, "apis": {"stock": api({"client": "desk", "group": "old"})}}
    company.admin.apply(named)

    company.admin.apply({"clients": clients, "apis": {"stock": api()}}, "--prune", "--strict")
    assert company.node.request("GET", f"{company.rest}/groups/old", company.headers)[0] == 404


@pytest.mark.extended
def test_deletions_by_rest_warn_of_dependents(company: Company) -> None:
    Teams(company).pipeline("shop").apply(POD_FILE, source="shop")
    rule = {"client": "desk", "group": "support"}
    company.admin.apply({"groups": {"support": {}}, "clients": {"desk": application()}, "apis": {"stock": api(rule)}})

    for path, dependent in [("groups/support", "stock"), ("workload-issuers/cluster", POD.client)]:
        response = company.node.send("DELETE", f"{company.rest}/{path}", company.headers)

        assert response.status == 200
        assert dependent in response.headers.get("Warning", ""), path


def test_a_handover_that_stops_a_workload_needs_confirmation(company: Company) -> None:
    teams = Teams(company)
    teams.pipeline("shop").apply(POD_FILE, source="shop")
    teams.subjects["pay"].append(POD.subject)

    failure = teams.platform.apply(teams.file(), source="platform", status=1)
    assert "--confirm pay" in failure.text
    assert POD.client in failure.text
    assert company.authenticates(POD)

    teams.platform.apply(teams.file(), "--confirm", "pay", source="platform")
    assert not company.authenticates(POD)


@pytest.mark.extended
def test_a_platform_client_changes_only_the_owning_teams(company: Company) -> None:
    teams = Teams(company)
    teams.pipeline("shop").apply({**POD_FILE, "apis": {"shop-api": api()}}, source="shop")
    company.admin.apply({"clients": {"central": service()}, "apis": {"ledger": api()}, "groups": {"friends": {}}})
    both = replace_owners({"team": "shop"}, {"team": "pay"})

    for path, other_change in [
        (f"clients/{POD.client}", {"operation": "replace", "field": "/secret", "value": "chosen-by-the-platform"}),
        ("apis/shop-api", {"operation": "replace", "field": "/enforcement", "value": "report"}),
    ]:
        before = company.send("GET", path)
        assert teams.patch(path, other_change)[0] in (403, 404)
        assert teams.patch(path, both, other_change)[0] in (403, 404)
        assert teams.patch(path, replace_owners({"group": "friends"}))[0] == 403
        assert teams.patch(path, both, by=PIPELINES["pay"])[0] in (403, 404)
        assert company.send("GET", path) == before

        assert teams.patch(path, both)[0] == 200
        assert sorted(owner["team"] for owner in company.send("GET", path)["owners"]) == ["pay", "shop"]

    for path in ("clients/central", "apis/ledger"):
        assert teams.patch(path, both)[0] in (403, 404)


def test_a_leaver_does_not_block_other_withdrawals(company: Company) -> None:
    company.add_users("leo", "mia")
    company.admin.apply({"groups": {"sales": {"members": ["leo"]}, "finance": {"members": ["mia"]}}})
    company.send("DELETE", "users/leo")

    applied = company.admin.apply({"groups": {"sales": {"members": ["leo"]}, "finance": {"members": []}}}, "--strict")

    assert "leo" in applied.text
    assert members(company, "finance") == []


@pytest.mark.extended
def test_deleted_names_are_left_out_of_every_list(company: Company) -> None:
    company.put("groups/gone", {})
    company.put("clients/left", service())
    both = [{"group": "gone"}, {"client": "left"}]
    routes = [{"path": "/items/*", "scopes": ["read"], "when": both}]
    file = {
        "clients": {"desk": application(owners=both)},
        "apis": {"stock": api("left", {"client": "desk", "group": "gone"}, routes=routes, owners=both)},
        "groups": {"outer": {"subgroups": ["gone"]}},
        "teams": {"shop": {"prefix": "shop-", "members": both}},
        "workloadIssuers": {"cluster": {**CLUSTER, "clients": [{"client": "left", "claims": {"sub": "pod:left"}}]}},
    }
    company.admin.apply(file)

    company.send("DELETE", "groups/gone")
    company.send("DELETE", "clients/left")
    applied = company.admin.apply(file, "--strict")
    assert "gone" in applied.text
    assert "left" in applied.text

    stock = company.send("GET", "apis/stock")
    assert (stock["access"], stock["routes"][0]["when"], stock.get("owners", [])) == ([], [], [])
    assert company.client("desk")["owners"] == []
    assert company.send("GET", "teams/shop")["members"] == []
    assert company.send("GET", "workload-issuers/cluster")["clients"] == []


@pytest.mark.extended
@pytest.mark.parametrize(
    "file",
    [
        {"groups": {"sales": {"members": ["stranger"]}}},
        {"groups": {"sales": {"subgroups": ["stranger"]}}},
        {"teams": {"shop": {"prefix": "shop-", "members": [{"group": "stranger"}]}}},
        {"apis": {"stock": api(owners=[{"client": "stranger"}])}},
    ],
    ids=["members", "subgroups", "team", "owners"],
)
def test_a_name_that_never_existed_is_an_error(company: Company, file: dict[str, Any]) -> None:
    assert "stranger" in company.admin.apply(file, status=1).line("file.yaml: line")


def test_only_a_withdrawn_rule_needs_confirmation(company: Company) -> None:
    orders, reports = Secret("orders", "secret-of-orders"), Secret("reports", "secret-of-reports")

    def file(*callers: str) -> dict[str, Any]:
        clients = {one.client: service(secret=one.value) for one in (orders, reports)}
        return {"clients": clients, "apis": {"stock": api(*callers)}}

    company.admin.apply(file("orders"))
    company.admin.run("api", "withdraw", "stock", "--client", "orders")

    assert "--confirm stock" in company.admin.apply(file("orders", "reports"), status=1).text
    company.admin.apply(file("reports"), "--strict")
    assert (company.opens(orders), company.opens(reports)) == (False, True)


@pytest.mark.extended
def test_a_wider_rule_than_the_withdrawn_one_needs_confirmation(company: Company) -> None:
    def file(rule: dict[str, str]) -> dict[str, Any]:
        groups = {"sales": {"members": ["ada"]}}
        return {"groups": groups, "clients": {"desk": application()}, "apis": {"stock": api(rule)}}

    company.add_users("ada")
    company.admin.apply(file({"client": "desk", "user": "ada"}))
    company.admin.run("api", "withdraw", "stock", "--for", "ada")

    for rule in [{"client": "desk", "user": "*"}, {"client": "desk", "group": "sales"}]:
        assert "--confirm stock" in company.admin.apply(file(rule), status=1).text
    assert not company.admits("ada", "desk")


@pytest.mark.extended
def test_only_a_removed_member_needs_confirmation(company: Company) -> None:
    def file(*names: str) -> dict[str, Any]:
        return {"groups": {"sales": {"members": names}}}

    company.add_users("leo", "mia", "noah")
    company.admin.apply(file("leo", "mia"))
    company.send("DELETE", "users/leo")
    company.send("POST", "users/mia/groups?_action=editMemberships", {"remove": ["sales"]})

    assert "--confirm sales" in company.admin.apply(file("mia", "noah"), status=1).text
    company.admin.apply(file("noah"), "--strict")
    assert members(company, "sales") == ["noah"]
