"""A typed client has one source, and a report says what stays in force."""

import json

import pytest

from .company import Company, api, service
from .credentials import Secret

ORDERS = Secret("orders", "secret-of-orders")
CLIENTS = {"clients": {"orders": service(secret=ORDERS.value)}}


def test_the_conclusion_names_what_has_left_the_files(company: Company) -> None:
    company.admin.apply({**CLIENTS, "apis": {"stock": api()}})
    without = {"apis": {"stock": api()}}

    for output in (company.admin.plan(without, status=0), company.admin.apply(without, "--strict")):
        assert "orders" in output.line("no longer in the files, but still in force")
    assert company.authenticates(ORDERS)

    assert "still in force" not in company.admin.apply(without, "--prune").text
    assert not company.authenticates(ORDERS)


@pytest.mark.extended
def test_a_typed_client_is_not_shared(company: Company) -> None:
    company.admin.apply(CLIENTS, source="first")
    assert company.client("orders")["sources"] == ["first"]

    assert "--take-over" in company.admin.apply(CLIENTS, source="second", status=1).text
    company.admin.apply(CLIENTS, "--take-over", source="second")
    assert company.client("orders")["sources"] == ["second"]

    company.admin.apply({"clients": {}}, "--prune", source="first")
    assert company.authenticates(ORDERS)
    company.admin.apply({"clients": {}}, "--prune", source="second")
    assert not company.authenticates(ORDERS)


@pytest.mark.extended
def test_a_shared_client_gets_a_type_only_by_a_take_over(company: Company) -> None:
    for source in ("first", "second"):
        company.admin.apply({"clients": {"orders": {"secret": ORDERS.value}}}, source=source)
    assert sorted(company.client("orders")["sources"]) == ["first", "second"]

    assert "--take-over" in company.admin.apply(CLIENTS, source="first", status=1).text
    company.admin.apply(CLIENTS, "--take-over", source="first")
    assert company.client("orders")["sources"] == ["first"]


def test_a_copy_of_a_file_withdraws_a_rule(company: Company) -> None:
    company.admin.apply({**CLIENTS, "apis": {"stock": api("orders")}}, source="")
    sources = company.client("orders")["sources"]

    directory = company.admin.command_line.directory
    (directory / "copy.yaml").write_text(json.dumps({"version": 2, **CLIENTS, "apis": {"stock": api()}}))
    company.admin.run("apply", "copy.yaml")

    assert not company.opens(ORDERS)
    assert company.client("orders")["sources"] == sources
