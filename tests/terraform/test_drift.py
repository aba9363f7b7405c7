"""An edit in the console is drift, and a routine apply undoes no withdrawal. The edits are the console's requests."""

import pytest

from tests.files.company import Company
from tests.files.credentials import Secret

from .objects import ISSUER, ORDERS, api, service, shop
from .proxy import proxy
from .tofu import Resources, Tofu, name_of

pytestmark = pytest.mark.extended

GROUPS_VERSION = {"Accept-API-Version": "protocol=2.1,resource=4.1"}


def edit(company: Company, path: str, **fields: object) -> None:
    company.put(path, {**company.send("GET", path), **fields})


def set_members(company: Company, group: str, *members: str) -> None:
    headers = {**company.headers, **GROUPS_VERSION}
    status, body = company.node.request(
        "PUT", f"{company.rest}/groups/{group}", headers, {"members": {"uniqueMember": members}}
    )

    assert status == 200, body


def test_an_edit_of_each_kind_shows_only_in_its_attribute(company: Company, tofu: Tofu) -> None:
    company.add_users("ada", "bob")
    others: Resources = {
        "group.staff": {"members": ["ADA"]},
        "team.shop": {"prefix": "shop-", "hosts": ["Shop.invalid"]},
        "workload_issuer.cluster": ISSUER,
        "restriction.leak": {"clients": ["other"], "expires": "2077-01-01"},
    }
    tofu.declare({**shop(), **others})
    tofu.apply()

    edit(company, "apis/stock", tokenLifetime=900)
    company.edit("orders", "advancedOAuth2ClientConfig", javascriptOrigins=["https://shop.invalid"])
    set_members(company, "staff", "ada", "bob")
    edit(company, "teams/shop", description="Edited")
    edit(company, "workload-issuers/cluster", description="Edited")
    edit(company, "restrictions/leak", reason="Edited")

    assert tofu.changed_attributes() == {
        "api.stock": {"token_lifetime"},
        "client.orders": {"origins"},
        "group.staff": {"members"},
        "team.shop": {"description"},
        "workload_issuer.cluster": {"description"},
        "restriction.leak": {"reason"},
    }

    tofu.confirming("shop", "cluster", "leak").apply()
    tofu.expect_empty_plan()
    assert company.client("orders")["origins"] == []


def test_a_withdrawn_rule_returns_only_with_a_confirmation(company: Company, tofu: Tofu) -> None:
    tofu.declare(shop())
    tofu.apply()
    company.admin.run("api", "withdraw", "stock", "--client", "orders")

    assert "Quorate would now reject the API stock" in tofu.plan()
    for scope in ("first", "second"):
        # The apply of another object of the source must not clear the record of the withdrawal.
        tofu.declare({**shop(), "client.orders": service(ORDERS, scopes=[scope])})
        rejected = tofu.apply(status=1)

        assert "QUORATE_CONFIRM=stock" in rejected
        assert "--confirm" not in rejected
        assert not company.opens(ORDERS)

    tofu.declare({**shop(), "client.orders": service(ORDERS, scopes=[])}, {"confirm": ["stock"]})
    tofu.apply()
    assert company.opens(ORDERS)


def test_a_withdrawal_after_the_plan_is_not_undone(company: Company, tofu: Tofu) -> None:
    tofu.declare(shop())
    tofu.apply()
    tofu.declare(shop(description="Changed"))
    tofu.plan("-out=plan")

    company.admin.run("api", "withdraw", "stock", "--client", "orders")

    tofu.apply("plan", status=1)
    assert not company.opens(ORDERS)


def test_a_deleted_client_and_a_removed_member_do_not_return(company: Company, tofu: Tofu) -> None:
    company.add_users("ada")
    tofu.declare({"client.orders": service(ORDERS), "group.staff": {"members": ["ada"]}})
    tofu.apply()

    company.send("DELETE", "clients/orders")
    set_members(company, "staff")

    assert ["QUORATE_CONFIRM" in error["detail"] for error in tofu.errors()] == [True, True]
    assert not company.authenticates(ORDERS)


def test_restrictions_stay(company: Company, tofu: Tofu) -> None:
    closed = {"apis": [name_of("api.stock")], "routes": [{"path": "/items/9"}]}
    tofu.declare({**shop(), "restriction.closed": closed})
    tofu.apply()
    token = company.token(ORDERS)

    edit(company, "restrictions/closed", routes=[{"path": "/items/9"}, {"path": "/items/8"}])
    assert "QUORATE_CONFIRM=closed" in tofu.apply(status=1)
    assert "QUORATE_CONFIRM=closed" in tofu.destroy(status=1)
    assert [company.check(token, path=f"/items/{item}") for item in (7, 8, 9)] == [200, 403, 403]

    company.put("restrictions/incident", {"clients": ["orders"]})
    tofu.declare(shop(description="Changed"))
    tofu.confirming("closed").apply()
    assert company.check(token) == 401


def test_a_suspension_and_a_replaced_secret_outlast_an_update(company: Company, tofu: Tofu) -> None:
    replaced = Secret("orders", "set-in-the-incident")
    tofu.declare(shop())
    tofu.apply()
    company.edit("orders", "coreOAuth2ClientConfig", userpassword=replaced.value, status="Inactive")

    tofu.declare({**shop(), "client.orders": service(ORDERS, scopes=["other"])})
    tofu.apply()
    assert company.client("orders")["status"] == "Inactive"

    company.edit("orders", "coreOAuth2ClientConfig", status="Active")
    assert [company.authenticates(secret) for secret in (ORDERS, replaced)] == [False, True]


def test_a_replacement_restores_no_leaked_secret(company: Company, tofu: Tofu) -> None:
    tofu.declare({"client.orders": service(ORDERS)})
    tofu.apply()
    company.edit("orders", "coreOAuth2ClientConfig", userpassword="set-in-the-incident", status="Inactive")

    output = tofu.apply("-replace=quorate_client.orders", status=1)

    assert "has replaced this secret" in " ".join(output.split())
    assert not company.authenticates(ORDERS)


def test_an_omitted_rule_is_drift_until_its_client_exists(company: Company, tofu: Tofu) -> None:
    caller = Secret("pay-checkout", "secret-of-the-checkout")
    company.put("teams/pay", {"prefix": "pay-"})
    tofu.declare({"api.stock": api(caller.client)})

    assert "Quorate warns of the API stock" in tofu.apply()
    assert "access" in tofu.changed_attributes()["api.stock"]

    company.put(f"clients/{caller.client}", {"type": "service", "secret": caller.value})
    tofu.apply()

    assert company.opens(caller)
    tofu.expect_empty_plan()


def test_an_edit_right_after_the_write_is_drift(company: Company, tofu: Tofu) -> None:
    def edit_at_once(_: str, status: int) -> int:
        edit(company, "apis/stock", enforcement="report")
        return status

    tofu.declare({"api.stock": api()})
    with proxy(company.node, edit_at_once) as url:
        tofu.with_variables(QUORATE_URL=url).apply()

    assert "enforcement" in tofu.changed_attributes()["api.stock"]


def test_kept_attributes_and_omitted_owners_are_no_drift(company: Company, tofu: Tofu) -> None:
    company.add_users("ada")
    company.put("teams/shop", {"prefix": "shop-"})
    tofu.declare({"group.staff": {"keep": ["members"]}, "api.stock": api()})
    tofu.apply()

    set_members(company, "staff", "ada")
    edit(company, "apis/stock", owners=[{"team": "shop"}])
    tofu.expect_empty_plan()

    tofu.declare({"group.staff": {"keep": ["members"], "subgroups": []}})
    tofu.apply()
    assert "ada" in company.admin.run("get", "group", "staff", "-o", "yaml").stdout
