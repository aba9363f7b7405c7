"""`{realm}/files` applies a part of a source, with the rules of `quorate apply`."""

import json
from typing import Any

import pytest

from .company import Company, api, service
from .credentials import Secret
from .teams import PIPELINES, Teams

ORDERS = Secret("orders", "secret-of-orders")
SHOP = {"clients": {"orders": service(secret=ORDERS.value)}, "apis": {"stock": api("orders")}}


def send(company: Company, action: str, sections: Any = None, headers: Any = None, **members: Any) -> tuple[int, Any]:
    body = {"source": "shop", **members, **({"document": {"version": 2, **sections}} if sections else {})}

    return company.node.request("POST", f"{company.rest}/files?_action={action}", headers or company.headers, body)


def apply(company: Company, sections: Any = None, **members: Any) -> Any:
    status, report = send(company, "apply", sections, **members)

    assert status == 200, report
    return report


def failure(company: Company, sections: Any = None, **members: Any) -> Any:
    """Returns the report of the object at which an apply fails."""
    status, error = send(company, "apply", sections, **members)

    assert status == 400, error
    return next(it for it in error["detail"]["objects"] if it["action"] == "failed" or "cause" in it)


def exists(company: Company, path: str) -> bool:
    return company.node.request("GET", f"{company.rest}/{path}", company.headers)[0] == 200


def test_a_plan_changes_nothing_and_an_apply_leaves_the_other_objects(company: Company) -> None:
    status, plan = send(company, "plan", SHOP)
    assert (status, plan["result"], exists(company, "apis/stock")) == (200, "differs", False)
    assert "Gains: client `orders`" in plan["text"]
    assert ORDERS.value not in json.dumps(plan)

    assert apply(company, SHOP)["result"] == "applied"
    assert apply(company, {"apis": {"billing": api()}})["result"] == "applied"
    assert apply(company, SHOP)["result"] == "matches"
    assert company.opens(ORDERS)

    company.admin.plan({**SHOP, "apis": {**SHOP["apis"], "billing": api()}}, "--prune", source="shop", status=0)


def test_only_dependents_of_other_sources_need_confirmation(company: Company) -> None:
    apply(company, {**SHOP, "groups": {"sales": {}, "staff": {"subgroups": ["sales"]}}})
    company.admin.apply({"apis": {"billing": api("orders")}})

    rejected = failure(company, delete={"clients": ["orders"]})
    assert (rejected["cause"], [it["name"] for it in rejected["dependents"]]) == ("unconfirmed", ["billing"])

    company.admin.apply({"apis": {"billing": api()}})
    apply(company, delete={"clients": ["orders"], "groups": ["sales"]})
    assert (company.authenticates(ORDERS), exists(company, "apis/stock")) == (False, True)

    assert apply(company, {"apis": SHOP["apis"]})["objects"][0]["incomplete"] is True
    for _ in range(2):
        apply(company, delete={"apis": ["stock"], "groups": ["staff"]})
    assert list(company.send("GET", "realm-config/applied")["last"]["sources"]) == ["main"]


def test_objects_of_others_need_a_take_over(company: Company) -> None:
    company.admin.apply(SHOP)
    company.put("apis/by-hand", api())

    assert failure(company, {"apis": {"stock": api()}})["cause"] == "otherSource"
    for name in ("stock", "by-hand"):
        assert failure(company, delete={"apis": [name]})["cause"] == "otherSource"
    assert company.opens(ORDERS)

    apply(company, {"apis": {"stock": api()}}, delete={"apis": ["by-hand"]}, takeOver=True)
    assert (company.opens(ORDERS), exists(company, "apis/by-hand")) == (False, False)
    company.admin.apply(SHOP, status=1)


def test_a_withdrawal_outlasts_the_other_requests_of_its_source(company: Company) -> None:
    clients = {"orders": service(secret=ORDERS.value), "reports": service()}
    apply(company, {"clients": clients, "apis": {"stock": api("orders", "reports")}})
    company.admin.run("api", "withdraw", "stock", "--client", "orders")

    apply(company, {"apis": {"billing": api()}}, delete={"clients": ["reports"]})
    assert failure(company, {"apis": SHOP["apis"]})["cause"] == "unconfirmed"
    assert not company.opens(ORDERS)

    apply(company, {"apis": SHOP["apis"]}, confirm=["stock"])
    assert company.opens(ORDERS)


def test_values_are_literal(company: Company) -> None:
    secret = Secret("orders", "&{secret:orders}")
    description = "&{price|1} &{char:amp}"

    apply(company, {"clients": {"orders": service(secret=secret.value)}, "apis": {"a": api(description=description)}})

    assert company.authenticates(secret)
    assert company.send("GET", "apis/a")["description"] == description


def test_errors_name_their_field_and_change_nothing(company: Company) -> None:
    apply(company, SHOP)

    for sections, field in [
        ({"apis": {"new": api(tokenLifetime="soon")}}, "tokenLifetime"),
        ({"apis": {"new": api("unknown")}}, "access[0].client"),
        ({"clients": {"orders": service()}}, "secret"),
    ]:
        assert failure(company, {"groups": {"staff": {}}, **sections})["field"] == field

    malformed: list[tuple[Any, dict[str, Any]]] = [
        ({"policy": {"p": {}}}, {}),
        ({"version": 1, **SHOP}, {}),
        ({"realm": "/", **SHOP}, {}),
        (SHOP, {"delete": {"clients": ["orders"]}}),
        (SHOP, {"source": ""}),
        (None, {"delete": {"users": ["ada"]}}),
        (None, {"prune": True}),
    ]
    for content, members in malformed:
        assert send(company, "apply", content, **members)[0] == 400, (content, members)
    assert (company.opens(ORDERS), exists(company, "groups/staff")) == (True, False)


@pytest.mark.extended
def test_a_pipeline_has_the_rights_that_it_has_with_files(company: Company) -> None:
    Teams(company).pipeline("pay").apply({"apis": {"pay-a": api()}}, source="pay")
    shop = company.bearer(PIPELINES["shop"])

    apply(company, {"apis": {"shop-a": api()}}, headers=shop)

    for sections, deletions in [
        ({"apis": {"pay-b": api()}}, {}),
        ({"clients": {"shop-admin": service(scopes=["quorate:write", "quorate:platform"])}}, {}),
        ({"teams": {"other": {"prefix": "other-"}}}, {}),
        (None, {"apis": ["pay-a"]}),
    ]:
        assert failure(company, sections, delete=deletions, takeOver=True, headers=shop)["action"] == "failed"
    assert exists(company, "apis/pay-a")


@pytest.mark.extended
def test_a_token_that_can_only_read_can_only_plan(company: Company) -> None:
    reader = Secret("reader", "secret-of-the-reader")
    team = {"prefix": "shop-", "members": [{"client": "reader"}]}
    client = service(secret=reader.value, scopes=["quorate:read"])
    company.admin.apply({"clients": {"reader": client}, "teams": {"shop": team}})

    headers = {"Authorization": f"Bearer {company.token(reader, 'quorate:read')}"}
    status, plan = send(company, "plan", {"apis": {"shop-a": api()}}, headers)

    assert (status, plan["result"], plan["secretsCompared"]) == (200, "differs", False)
    assert send(company, "apply", {"apis": {"shop-a": api()}}, headers)[0] == 403
