"""A file and Terraform do not overwrite each other's objects, and an import takes one over."""

from collections.abc import Callable

import pytest

from tests.files import company as files
from tests.files.company import Company
from tests.files.credentials import CLUSTER_URL, Secret

from .objects import ORDERS, api, inventory, service, shop
from .tofu import Tofu, name_of

pytestmark = pytest.mark.extended

FILE = {
    "clients": {"orders": files.service(secret=ORDERS.value)},
    "groups": {"staff": {}},
    "teams": {"shop": {"prefix": "shop-"}},
    "workloadIssuers": {"cluster": {"issuer": CLUSTER_URL, "bearerToken": "token-for-the-keys"}},
    "apis": {"stock": files.api("orders")},
    "restrictions": {"closed": {"apis": ["stock"], "routes": [{"path": "/items/9"}]}},
}
SAME_AS_FILE = {
    "client.orders": {"type": "service"},
    "group.staff": {},
    "team.shop": {"prefix": "shop-"},
    "workload_issuer.cluster": {"issuer": CLUSTER_URL},
    "api.stock": api(name_of("client.orders")),
    "restriction.closed": {"apis": [name_of("api.stock")], "routes": [{"path": "/items/9"}]},
}
IMPORTS = [{"to": f"quorate_{address}", "id": address.partition(".")[2]} for address in SAME_AS_FILE]


def test_existing_objects_are_not_overwritten(company: Company, tofu: Tofu) -> None:
    company.admin.apply(FILE)
    company.put("apis/wiki", files.api())

    independent = {"api.stock": api(), "api.wiki": api("orders"), "restriction.closed": {"clients": ["other"]}}
    tofu.declare({**SAME_AS_FILE, **independent})
    errors = tofu.errors()

    assert len(errors) == 7
    assert all("exists already" in error["summary"] and "import it" in error["detail"] for error in errors)
    company.admin.drift(FILE)
    assert company.send("GET", "apis/wiki")["access"] == []


def test_files_with_the_same_source_name_are_another_source(company: Company, tofu: Tofu) -> None:
    file = {"apis": {"wiki": files.api()}}
    company.admin.apply(file, source="shop")

    tofu.declare({"api.stock": api(), "api.wiki": api(token_lifetime=60)}, {"source_name": "shop"})
    assert [error["summary"] for error in tofu.errors()] == ["The API wiki exists already"]

    company.admin.apply({"apis": {"stock": files.api()}}, source="shop", status=1)
    company.admin.apply(file, "--prune", source="shop")
    assert inventory(company)["apis"] == ["stock", "wiki"]


def test_a_workspace_neither_overwrites_nor_destroys_the_objects_of_another(company: Company, tofu: Tofu) -> None:
    tofu.declare({**shop(), "group.staff": {}})
    tofu.apply()
    before = inventory(company)

    tofu.run("workspace", "new", "preview")
    tofu.declare({"client.orders": service(Secret("orders", "secret-of-the-preview")), "group.staff": {}})
    assert ["another workspace" in error["detail"] for error in tofu.errors()] == [True, True]
    tofu.destroy()

    assert company.opens(ORDERS)
    assert inventory(company) == before


def test_a_failed_run_with_create_before_destroy_leaves_no_deletion_behind(company: Company, tofu: Tofu) -> None:
    client = {"client.orders": service(ORDERS, lifecycle={"create_before_destroy": True})}
    tofu.declare({**shop(), **client})
    tofu.apply()

    tofu.declare({**shop(token_lifetime=0), **client})
    tofu.apply("-replace=quorate_client.orders", status=1)

    tofu.declare({**shop(), **client})
    tofu.apply()
    assert company.opens(ORDERS)


def test_an_import_takes_over_at_the_apply_and_keeps_secrets(company: Company, tofu: Tofu) -> None:
    company.admin.apply(FILE)
    tofu.declare(SAME_AS_FILE, others={"import": IMPORTS})

    tofu.plan()
    company.admin.plan(FILE, status=0)

    tofu.apply()
    tofu.expect_empty_plan()
    assert company.admin.apply(FILE, status=1).text.count("it was applied from") == len(SAME_AS_FILE)

    tofu.declare({**SAME_AS_FILE, "client.orders": {"type": "service", "scopes": ["other"]}})
    tofu.apply()
    assert company.opens(ORDERS)
    assert company.send("GET", "workload-issuers/cluster")["hasBearerToken"]


def test_what_a_file_has_taken_over_is_neither_changed_nor_destroyed(company: Company, tofu: Tofu) -> None:
    tofu.declare(shop())
    tofu.apply()

    file = {"apis": {"stock": files.api("orders", tokenLifetime=60)}}
    company.admin.apply(file, status=1)
    company.admin.apply(file, "--take-over")

    rejected = tofu.apply(status=1)
    assert "import it" in rejected
    assert "--take-over" not in rejected
    assert "removed block" in tofu.destroy(status=1)

    tofu.declare(shop(), {"source_name": "renamed"})
    tofu.apply(status=1)

    company.admin.drift(file)
    assert company.client("orders")["sources"] == ["terraform:renamed"]


def test_a_resource_may_change_its_address_or_be_replaced(company: Company, tofu: Tofu) -> None:
    tofu.declare({"api.stock": api()})
    tofu.apply()

    tofu.declare({"api.renamed": api(name="stock")})
    assert "add a moved block" in tofu.plan()
    tofu.apply()
    tofu.apply("-replace=quorate_api.renamed")

    assert inventory(company)["apis"] == ["stock"]
    tofu.expect_empty_plan()

    tofu.declare({"api.first": api(name="wiki"), "api.second": api(name="wiki")})
    assert "Two resources declare the API wiki" in tofu.apply(status=1)


def test_a_replaced_client_inherits_no_rule(company: Company, tofu: Tofu) -> None:
    tofu.declare(shop())
    tofu.apply()

    assert "inherits no rule" in tofu.apply("-replace=quorate_client.orders")
    assert not company.opens(ORDERS)

    tofu.apply()
    assert company.opens(ORDERS)

    tofu.declare({**shop(), "client.orders": {"type": "service", "name": "checkout"}})
    assert "inherits no rule" in tofu.plan()

    tofu.apply()
    tofu.expect_empty_plan()


def test_another_realm_replaces_the_objects(company: Company, new_tofu: Callable[..., Tofu]) -> None:
    tofu = new_tofu(**company.admin.command_line.variables)
    tofu.declare({"group.staff": {}}, {"realm": "/"})
    tofu.apply()

    tofu.declare({"group.staff": {}}, {"realm": company.name})
    assert "1 added, 0 changed, 1 destroyed" in tofu.apply()
    assert "staff" in inventory(company)["groups"]
