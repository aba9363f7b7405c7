"""A client with a `type` is complete, and the same from a file, `create` and REST."""

import json
from base64 import urlsafe_b64decode
from typing import Any
from urllib.parse import urlencode

import pytest

from tests.harness.accounts import enrol, totp
from tests.harness.browser import Browser

from .company import CALLBACK, USER_PASSWORD, Company, api, application, service
from .credentials import Secret
from .teams import Teams

pytestmark = pytest.mark.extended

ORDERS = Secret("orders", "secret-of-orders")
DEVICE_CODE = "urn:ietf:params:oauth:grant-type:device_code"
LOGIN_SCOPES = {"openid", "profile", "email"}
GOODBYE = "https://app.invalid/goodbye"


def claims(token: str) -> Any:
    return json.loads(urlsafe_b64decode(token.split(".")[1] + "=="))


@pytest.mark.parametrize(
    ("fields", "is_public", "grants", "scopes"),
    [
        ({"type": "service"}, False, {"client_credentials"}, set()),
        ({"type": "web", "redirectUris": [CALLBACK]}, False, {"authorization_code", "refresh_token"}, LOGIN_SCOPES),
        (application(origins=["https://app.invalid"]), True, {"authorization_code", "refresh_token"}, LOGIN_SCOPES),
        ({"type": "device"}, True, {DEVICE_CODE, "refresh_token"}, LOGIN_SCOPES),
    ],
    ids=["service", "web", "app", "device"],
)
def test_a_type_has_the_same_defaults_on_every_path(
    company: Company, fields: dict[str, Any], is_public: bool, grants: set[str], scopes: set[str]
) -> None:
    with_secret = fields if is_public else {**fields, "secret": ORDERS.value}
    arguments = [f"{name}={json.dumps(value)}" for name, value in fields.items() if name != "type"]

    company.admin.apply({"clients": {"filed": with_secret}}, "--strict")
    company.admin.run("create", "client", "created", "--type", fields["type"], *arguments)
    company.put("clients/sent", with_secret)

    attributes = company.attributes("filed")
    assert company.attributes("created") == attributes
    assert company.attributes("sent") == attributes

    read = company.client("filed")
    assert (read["type"], read["public"]) == (fields["type"], is_public)
    assert (set(read["grantTypes"]), set(read["scopes"])) == (grants, scopes)
    assert attributes["scopeClaimsInIdToken"] == (fields["type"] != "service")
    assert attributes["refreshTokenGracePeriod"] == (30 if "origins" in fields else 0)


def test_a_file_declares_a_whole_login(company: Company) -> None:
    company.allow_skipping_consent()
    company.add_users("ada", "bob")
    wiki = application(consent="skip", allowedGroups=["staff"], logoutRedirectUris=[GOODBYE])
    file = {"groups": {"staff": {"members": ["ada"]}}, "clients": {"wiki": wiki, "asking": application()}}
    company.admin.apply(file, "--strict")
    company.admin.drift(file)

    ada = Browser("ada", USER_PASSWORD)
    id_token = company.sign_in(ada, "wiki", "openid email profile")["id_token"]
    assert (claims(id_token)["email"], claims(id_token)["preferred_username"]) == ("ada@example.com", "ada")
    assert "id_token" in company.sign_in(ada, "wiki", prompt="none")
    assert company.sign_in(ada, "asking", prompt="none")["error"] == "consent_required"
    assert company.sign_in(Browser("bob", USER_PASSWORD), "wiki")["error"] == "access_denied"

    query = urlencode({"id_token_hint": id_token, "post_logout_redirect_uri": GOODBYE})
    assert ada.send(f"{company.issuer}/connect/endSession?{query}", None)[0] == GOODBYE
    assert company.sign_in(ada, "wiki", prompt="none")["error"] == "login_required"


def test_mfa_asks_for_the_second_factor(company: Company) -> None:
    company.add_users("ada")
    secret = enrol(company.node, "ada", USER_PASSWORD, company.path).secret
    company.admin.apply({"clients": {"plain": application(), "payroll": application(mfa=True)}})
    ada = Browser("ada", USER_PASSWORD, lambda: totp(secret, 1))

    assert "id_token" in company.sign_in(ada, "plain")
    assert [entered for _, entered in ada.entered] == ["password"]

    assert "id_token" in company.sign_in(ada, "payroll")
    assert "code" in [entered for _, entered in ada.entered]


@pytest.mark.parametrize(
    ("name", "value", "removal"),
    [
        ("allowedGroups", ["staff"], []),
        ("mfa", True, False),
        ("consent", "skip", "ask"),
        ("backchannelLogoutUri", "https://app.invalid/logout", None),
    ],
)
def test_a_restricting_field_is_stated_or_kept(company: Company, name: str, value: object, removal: object) -> None:
    def file(**fields: object) -> dict[str, Any]:
        return {"groups": {"staff": {}}, "clients": {"wiki": application(**fields)}}

    company.allow_skipping_consent()
    company.admin.apply(file(**{name: value}))

    assert name in company.admin.apply(file(), status=1).line("file.yaml: line")
    company.admin.apply(file(**{name: {"keep": True}}), "--strict")
    assert company.client("wiki")[name] == value

    company.admin.apply(file(**{name: removal}))
    assert company.client("wiki").get(name, removal) == removal
    company.admin.drift(file())


def test_omitted_logout_uris_are_removed(company: Company) -> None:
    company.admin.apply({"clients": {"wiki": application(logoutRedirectUris=[GOODBYE])}})
    assert company.attributes("wiki")["postLogoutRedirectUri"] == [GOODBYE]

    company.admin.apply({"clients": {"wiki": application()}})
    assert company.attributes("wiki")["postLogoutRedirectUri"] == []


def test_a_team_sets_nothing_that_only_administrators_set(company: Company) -> None:
    company.allow_skipping_consent()
    company.put("groups/staff", {})
    shop = Teams(company).pipeline("shop")
    forbidden = {
        "consent": application(consent="skip"),
        "backchannelLogoutUri": application(backchannelLogoutUri="https://app.invalid/logout"),
        "mfa": application(mfa=True),
        "allowedGroups": application(allowedGroups=["staff"]),
        "keys": service(keys="https://app.invalid/keys"),
    }

    for name, fields in forbidden.items():
        assert name in shop.apply({"clients": {"shop-web": fields}}, status=1).line("file.yaml: line")

    shop.apply({"clients": {"shop-web": application(logoutRedirectUris=[GOODBYE])}}, "--strict")


def test_a_deleted_group_stays_in_allowed_groups(company: Company) -> None:
    company.add_users("bob")
    company.admin.run("create", "group", "staff")
    file = {"clients": {"wiki": application(allowedGroups=["staff"])}}
    company.admin.apply(file)

    company.admin.run("delete", "group", "staff")
    company.admin.apply(file)

    assert company.client("wiki")["allowedGroups"] == ["staff~~0"]
    assert company.sign_in(Browser("bob", USER_PASSWORD), "wiki")["error"] == "access_denied"


def test_adding_a_type_removes_no_grant(company: Company) -> None:
    untyped = {"secret": ORDERS.value, "redirectUris": [CALLBACK]}
    company.admin.apply({"clients": {"orders": untyped}, "apis": {"stock": api("orders")}})
    token = company.token(ORDERS)

    failure = company.admin.apply({"clients": {"orders": {**untyped, "type": "web"}}}, status=1)
    assert "client_credentials" in failure.line("grantTypes")

    grants = ["authorization_code", "refresh_token", "client_credentials"]
    company.admin.apply({"clients": {"orders": {**untyped, "type": "web", "grantTypes": grants}}})
    assert company.opens(ORDERS)
    assert company.check(token) == 200


def test_adding_a_type_keeps_what_somebody_has_set(company: Company) -> None:
    fields = {"redirectUris": [CALLBACK], "origins": ["https://app.invalid"]}
    company.admin.apply({"clients": {"tuned": {"public": True, **fields}, "plain": {"public": True, **fields}}})
    company.edit("tuned", "advancedOAuth2ClientConfig", refreshTokenGracePeriod=5)

    company.admin.apply({"clients": {"tuned": application(**fields), "plain": application(**fields)}})

    assert company.attributes("tuned")["refreshTokenGracePeriod"] == 5
    assert company.attributes("plain")["refreshTokenGracePeriod"] == 30


def test_removing_the_type_names_what_stays(company: Company) -> None:
    groups: dict[str, Any] = {"staff": {}}
    company.admin.apply({"groups": groups, "clients": {"wiki": application(allowedGroups=["staff"], mfa=True)}})
    untyped = {"groups": groups, "clients": {"wiki": {"public": True, "redirectUris": [CALLBACK]}}}

    remark = company.admin.plan(untyped).line("stay")
    assert "allowedGroups" in remark
    assert "mfa" in remark

    company.admin.apply(untyped)
    assert "type" not in company.client("wiki")
    assert company.attributes("wiki")["allowedGroups"] == ["staff"]


def test_a_response_spells_scopes_as_the_request_did(company: Company) -> None:
    untyped = Secret("legacy", "secret-of-legacy")
    clients = {"orders": service(secret=ORDERS.value), "legacy": {"secret": untyped.value}}
    company.admin.apply({"clients": clients, "apis": {"stock": api("orders", "legacy")}})

    for request, spelled in [
        ({"scope": "api://stock/read"}, "api://stock/read"),
        ({"scope": "api://stock/.default"}, "api://stock/.default"),
        ({"scope": "read", "audience": "stock"}, "read"),
        ({"audience": "stock"}, "api://stock/read"),
    ]:
        response = company.request_token(ORDERS, **request)[1]

        assert (response["scope"], claims(response["access_token"])["scope"]) == (spelled, "read")
        assert company.request_token(untyped, **request)[1]["scope"] == "read"


def test_a_response_never_names_a_denied_scope(company: Company) -> None:
    stock = api("orders", scopes=["read", "write"])
    company.admin.apply({"clients": {"orders": service(secret=ORDERS.value)}, "apis": {"stock": stock}})

    response = company.request_token(ORDERS, scope="api://stock/read api://stock/write")[1]
    assert response["scope"] == "api://stock/read"
