"""New realms and APIs get the server's defaults, whoever creates them. AM's resources keep theirs."""

import json
from pathlib import Path
from typing import Any

import pytest

from tests.harness.accounts import enrol, password_login
from tests.harness.node import Node
from tests.harness.realm import Realm

from .company import ADMIN_PASSWORD, USER_PASSWORD, Company, api, service
from .credentials import Secret

RECOMMENDED = {"ownKeys": True, "mfaPolicy": "optional", "skipsConsent": True, "savesConsent": True}
OF_AM = {"ownKeys": False, "mfaPolicy": "off", "skipsConsent": False, "savesConsent": False}


def settings(realm: Realm) -> dict[str, Any]:
    realms = realm.node.request("GET", "/am/json/global-config/realms?_queryFilter=true", realm.headers)[1]["result"]
    [own] = [one for one in realms if one["name"] == realm.name]

    status, provider = realm.node.request("GET", f"{realm.rest}/realm-config/services/oauth-oidc", realm.headers)
    consent = {"clientsCanSkipConsent": False} if status == 404 else provider["consent"]

    return {
        "ownKeys": own.get("ownKeys", False),
        "mfaPolicy": realm.send("GET", "realm-config/authentication")["general"].get("mfaPolicy", "off"),
        "skipsConsent": consent["clientsCanSkipConsent"],
        "savesConsent": bool(consent.get("savedConsentAttribute")),
    }


def test_an_enrolled_factor_is_asked_for_in_the_top_level_realm(node: Node) -> None:
    Realm(node, node.log_in(ADMIN_PASSWORD)).put("users/careful", {"userpassword": USER_PASSWORD})
    assert "tokenId" in password_login(node, "careful", USER_PASSWORD)

    enrol(node, "careful", USER_PASSWORD)
    assert "callbacks" in password_login(node, "careful", USER_PASSWORD)


@pytest.mark.extended
def test_every_path_creates_the_same_realm(binary: Path, tmp_path: Path, node: Node) -> None:
    created, filed, from_console = (Company(binary, tmp_path, node, name) for name in ("created", "filed", "console"))

    outputs = [
        created.admin.command_line.run("create", "realm", created.name),
        filed.admin.apply({"apis": {"stock": api()}}, "--create-realm", filed.name),
    ]
    path = "/am/json/global-config/realms?_action=create&recommended=true"
    told = node.request("POST", path, from_console.headers, from_console.definition)[1]["_recommended"]

    assert [settings(realm) for realm in (created, filed, from_console)] == [RECOMMENDED] * 3
    assert told
    assert all(text in output.text for text in told for output in outputs)


@pytest.mark.extended
def test_other_paths_keep_the_defaults_of_am(binary: Path, tmp_path: Path, company: Company) -> None:
    unversioned = Company(binary, tmp_path, company.node, "unversioned")
    unversioned.admin.apply("apis: {stock: {scopes: [read]}}", "--create-realm", unversioned.name)
    company.admin.apply({"apis": {"stock": api()}}, "--create-realm", company.name)

    assert [settings(realm) for realm in (unversioned, company)] == [OF_AM] * 2


@pytest.mark.extended
def test_every_path_creates_an_api_with_strict_paths(company: Company) -> None:
    orders = Secret("orders", "secret-of-orders")
    defaults = company.send("GET", "realm-config/files")["apiDefaults"]
    fields = api(orders.client)

    company.admin.apply({"clients": {"orders": service(secret=orders.value)}, "apis": {"filed": fields}})
    company.admin.run("create", "api", "created", *(f"{name}={json.dumps(value)}" for name, value in fields.items()))
    company.put("apis/console", {**defaults, **fields})
    company.put("apis/rest", fields)

    for name, status in {"filed": 403, "created": 403, "console": 403, "rest": 200}.items():
        assert company.check(company.token(orders, f"api://{name}/read"), name, "/items/7;x=1") == status, name
