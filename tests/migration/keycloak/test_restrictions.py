"""Restrictions that an export states in an unusual way, or that have no counterpart. Each holds, or is reported."""

import time

import pytest

from .exports import CALLBACK, PASSWORD, SECRET, Export, Json, app, flow, password
from .realm import WIKI, Realm

pytestmark = pytest.mark.extended

FORM = "REQUIRED auth-username-password-form"


def add_user(export: Export, name: str, **members: object) -> None:
    export.realm["users"].append({"username": name, "enabled": True, "credentials": [password(PASSWORD)], **members})


@pytest.mark.parametrize("is_own_flow", [True, False])
def test_a_flow_without_the_cookie_needs_a_new_login(realm: Realm, is_own_flow: bool) -> None:
    export = Export()
    realm.run_import(export)
    session = realm.session()
    assert realm.tokens_of(session)

    export.realm["authenticationFlows"] = [flow("again" if is_own_flow else "browser", FORM)]
    export.wiki["authenticationFlowBindingOverrides"] = {"browser": "again"} if is_own_flow else {}
    report = realm.run_import(export)
    assert report.status == 1 and "requires a new login each time" in report.text, report.text

    time.sleep(2)
    assert not realm.tokens_of(session) and realm.is_valid(session)


@pytest.mark.parametrize("text", ["$(env:WIKI)", "{{ wiki }}", "$WIKI_SECRET", "?UUID?", "<secret>", "%WIKI%"])
def test_a_variable_is_no_secret_and_no_password(realm: Realm, text: str) -> None:
    export = Export()
    export.wiki["secret"] = text
    export.ann["credentials"] = [{"type": "password", "value": text}]

    report = realm.run_import(export, "--plain-passwords")
    assert report.status == 1 and "its secret, which the file does not have" in report.text, report.text
    assert not realm.service_token(text) and not realm.accepts_password(text)


def test_a_client_that_has_a_variable_as_its_secret_is_deactivated(realm: Realm) -> None:
    export = Export()
    export.wiki["secret"] = "?UUID?"
    realm.run_import(export)
    realm.edit_wiki(userpassword="?UUID?")
    assert realm.service_token("?UUID?")

    realm.run_import(export)
    assert not realm.service_token("?UUID?")


@pytest.mark.parametrize("secret", ["a" * 5000, "{SSHA}abc", "a&{b}c"], ids=["long", "hash", "unfilled"])
def test_a_secret_that_is_rejected_does_not_keep_a_client_active(realm: Realm, secret: str) -> None:
    export = Export()
    realm.run_import(export)
    export.wiki.update(secret=secret, enabled=False)

    report = realm.run_import(export)
    assert report.status == 1 and not realm.service_token(), report.text


def test_flags_and_numbers_count_in_either_type(realm: Realm) -> None:
    export = Export()
    export.realm.update(verifyEmail="true", accessTokenLifespan="60")
    export.wiki["attributes"] = {"use.refresh.tokens": False}
    realm.run_import(export)
    tokens = realm.tokens()
    assert tokens["expires_in"] <= 60 and "refresh_token" not in tokens and not realm.session("bob")


@pytest.mark.parametrize(
    "change",
    [
        {"enabled": "False"},
        {"attributes": {"dpop.bound.access.tokens": True}},
        {"attributes": {"tls.client.certificate.bound.access.tokens": True}},
    ],
)
def test_a_restriction_of_a_client_counts_in_either_type(realm: Realm, change: Json) -> None:
    export = Export()
    export.wiki.update(change)
    assert " 0 failed" in realm.run_import(export).text
    assert not realm.service_token()


@pytest.mark.parametrize(
    ("of_realm", "of_client", "message"),
    [
        ({"verifyEmail": "yes"}, {}, "`verifyEmail` must be true or false"),
        ({"accessTokenLifespan": "${LIFESPAN}"}, {}, "`accessTokenLifespan` must be a whole number"),
        ({}, {"enabled": ""}, "client wiki: `enabled` must be true or false"),
        ({}, {"attributes": {"use.refresh.tokens": "no"}}, "`use.refresh.tokens` must be true or false"),
    ],
)
def test_an_unreadable_value_stops_the_import(realm: Realm, of_realm: Json, of_client: Json, message: str) -> None:
    export = Export()
    export.realm.update(of_realm)
    export.wiki.update(of_client)

    report = realm.run_import(export)
    assert report.status == 1 and message in report.text, report.text
    assert not realm.session() and not realm.service_token()


@pytest.mark.parametrize(
    "change", [{"allowAll": False}, {"attributes": {"allowAll": "false"}}, {"attributes": {"dpop.allowAll": "x"}}]
)
def test_what_is_unknown_in_a_client_is_reported(realm: Realm, change: Json) -> None:
    export = Export()
    export.wiki.update(change)
    report = realm.run_import(export)
    assert report.status == 1 and "allowAll" in report.text, report.text


def test_a_scope_for_certain_roles_is_left_out(realm: Realm) -> None:
    export = Export()
    export.wiki["optionalClientScopes"] = ["phone", "offline_access"]
    for user in export.realm["users"]:
        user["realmRoles"] = ["offline_access"]
    realm.run_import(export)
    assert realm.granted_scopes("openid phone offline_access", "bob") >= {"phone", "offline_access"}

    export.realm["scopeMappings"] = [{"clientScope": "phone", "roles": ["direct"]}]
    export.realm["users"][1]["realmRoles"] = []
    report = realm.run_import(export)
    assert report.status == 1 and "phone offline_access, which only users with certain roles" in report.text
    assert realm.granted_scopes("openid email phone offline_access", "bob") == {"openid", "email"}


def test_what_keycloak_allows_and_was_added_here_stays(realm: Realm) -> None:
    export = Export()
    export.realm["roles"]["realm"].append({"name": "of-client"})
    export.wiki.update(
        rootUrl="https://wiki.example.com",
        redirectUris=["/*"],
        webOrigins=["+"],
        attributes={"post.logout.redirect.uris": "/bye/*"},
        defaultClientScopes=["roles"],
        optionalClientScopes=["orders"],
        protocolMappers=[],
    )
    realm.run_import(export, "--no-token-profile")

    # Each list gets a value that Keycloak allows, and one that it does not.
    additions = {
        "redirectionUris": (CALLBACK, "https://other.example.com/cb"),
        "scopes": ("orders", "payments"),
        "javascriptOrigins": ("https://wiki.example.com", "https://wiki.example"),
        "postLogoutRedirectUri": ("https://wiki.example.com/bye/now", CALLBACK),
        "roleGroups": ("client-role/wiki/of-client=of-client", "staff=admin"),
    }

    def values(client: Json, name: str) -> list[str]:
        found: list[str] = next(section[name]["value"] for section in client.values() if name in section)
        return found

    client = realm.admin("GET", WIKI)
    del client["_rev"]
    for name, pair in additions.items():
        values(client, name).extend(value for value in pair if value not in values(client, name))
    realm.admin("PUT", WIKI, client)

    realm.run_import(export)
    client = realm.admin("GET", WIKI)
    for name, (allowed, other) in additions.items():
        assert allowed in values(client, name) and other not in values(client, name), name
    assert "of-client" in realm.claims("openid orders")["roles"]
    assert " 0 updated" in realm.run_import(export).text


def test_a_local_group_is_not_taken_over(realm: Realm) -> None:
    for name in ("payments", "readers"):
        realm.admin("PUT", f"groups/{name}", {})
    owned = {"owners": [{"group": "payments"}], "coreOAuth2ClientConfig": {"userpassword": SECRET}}
    realm.admin("PUT", "realm-config/agents/OAuth2Client/pay", owned)

    export = Export()
    export.realm["groups"] += [{"name": "Payments"}, {"name": "readers"}]
    export.ann["groups"] = ["/Payments", "/readers"]
    for _ in range(2):
        assert " 2 failed" in realm.run_import(export).text
        assert not {"payments", "readers"} & set(realm.groups())

    accepted = realm.admin("POST", "groups?_action=import", {"items": [{"name": "payments"}, {"name": "readers"}]})
    assert [item["result"] for item in accepted["results"]] == ["failed", "unchanged"]
    realm.run_import(export)
    assert {"payments", "readers"} & set(realm.groups()) == {"readers"}


@pytest.mark.parametrize(
    ("groups", "cy"),
    [
        ([], {"realmRoles": ["direct "]}),
        ([], {"realmRoles": ["Direct"]}),
        ([{"name": "staff "}], {"groups": ["/staff "]}),
        ([{"name": "staff/sales"}], {"groups": ["/staff/sales"]}),
        ([{"name": "staff/sales"}], {"groups": ["/staff~/sales"]}),
    ],
)
def test_similar_names_are_not_merged(realm: Realm, groups: list[Json], cy: Json) -> None:
    export = Export()
    export.realm["groups"] += groups
    add_user(export, "cy", **cy)

    report = realm.run_import(export)
    assert report.status == 1 and realm.groups("cy") == [], report.text


def test_a_move_to_a_similar_name_withdraws_the_role(realm: Realm) -> None:
    export = Export()
    realm.run_import(export)
    export.realm["roles"]["realm"] += [{"name": "Direct"}, {"name": "Of-Group"}]
    export.ann["realmRoles"] = ["Direct"]
    export.sales["realmRoles"] = ["Of-Group"]

    assert "would have the same name" in realm.run_import(export).text
    assert realm.roles() == ["of-client", "of-parent"]


@pytest.mark.parametrize("has_rule", [True, False])
def test_new_users_without_the_realms_file_are_active_only_if_it_had_no_rule(realm: Realm, has_rule: bool) -> None:
    export = Export()
    export.realm["verifyEmail"] = has_rule
    realm.run_import(export)
    add_user(export, "cy", emailVerified=True)
    whole = export.realm

    export.keep_only_users()
    realm.run_import(export)
    assert bool(realm.session("cy")) != has_rule and realm.session()

    export.realm = whole
    realm.run_import(export)
    assert realm.session("cy")


def test_a_service_account_that_is_not_in_the_files_is_reported(realm: Realm) -> None:
    export = Export()
    del export.realm["users"]
    report = realm.run_import(export)
    assert report.status == 1 and "confirm that its service account is enabled" in report.text, report.text


def with_subflows(parent: Json, requirement: str, *aliases: str) -> Json:
    parent["authenticationExecutions"] += [{"requirement": requirement, "flowAlias": alias} for alias in aliases]
    return parent


def test_a_client_whose_own_flow_has_a_step_up_is_kept_out(realm: Realm) -> None:
    level = "REQUIRED conditional-level-of-authentication"
    export = Export()
    export.realm["authenticationFlows"] = [
        with_subflows(flow("own", "ALTERNATIVE auth-cookie"), "ALTERNATIVE", "levels"),
        with_subflows(flow("levels"), "CONDITIONAL", "one", "two"),
        flow("one", level, FORM),
        flow("two", level, "REQUIRED auth-otp-form"),
    ]
    export.realm["authenticatorConfig"] = [{"alias": level.split()[1], "config": {"loa-max-age": "36000"}}]
    export.wiki["authenticationFlowBindingOverrides"] = {"browser": "own"}

    report = realm.run_import(export)
    assert report.status == 1 and realm.session() and not realm.tokens(), report.text


def test_a_cookie_under_a_condition_counts_as_none(realm: Realm) -> None:
    export = Export()
    export.realm["authenticationFlows"] = [
        with_subflows(flow("browser"), "ALTERNATIVE", "sso", "forms"),
        with_subflows(flow("sso"), "CONDITIONAL", "unless"),
        flow("unless", "REQUIRED conditional-user-role", "REQUIRED auth-cookie"),
        flow("forms", FORM),
    ]
    condition = {"condUserRole": "direct", "negate": "true"}
    export.realm["authenticatorConfig"] = [{"alias": "conditional-user-role", "config": condition}]

    report = realm.run_import(export)
    assert report.status == 1 and "requires a new login each time" in report.text, report.text


@pytest.mark.parametrize(
    ("config", "message"),
    [
        ({}, None),
        ({"user.attribute": "corp"}, "the mapper address of the scope email"),
        ({"claim.name": "sub"}, "the mapper address of the scope email"),
        ({"id.token.claim": "false"}, "the scope email gives no claim email"),
        ({"userinfo.token.claim": "false"}, "the scope email gives no claim email"),
    ],
)
def test_a_change_of_a_built_in_scope_is_reported(realm: Realm, config: Json, message: str | None) -> None:
    usual = {"user.attribute": "email", "claim.name": "email", "id.token.claim": "true"}
    mapper = {"name": "address", "protocolMapper": "oidc-usermodel-attribute-mapper", "config": usual | config}
    verified = mapper | {"config": usual | {"user.attribute": "emailVerified", "claim.name": "email_verified"}}
    export = Export()
    export.realm["clientScopes"] = [{"name": "email", "protocolMappers": [mapper, verified]}]

    report = realm.run_import(export, "--no-token-profile")
    if message is None:
        assert report.status == 0, report.text
    else:
        assert report.status == 1 and message in report.text, report.text


@pytest.mark.parametrize("scope", ["service_account", "microprofile-jwt", "organization", "groups", "offline_access"])
def test_a_mapper_that_was_added_to_any_built_in_scope_is_reported(realm: Realm, scope: str) -> None:
    mapper = {"name": "limit", "protocolMapper": "oidc-hardcoded-claim-mapper", "config": {"claim.name": "read_only"}}
    export = Export()
    export.wiki["defaultClientScopes"] = [scope]
    export.realm["clientScopes"] = [{"name": scope, "protocolMappers": [mapper]}]

    report = realm.run_import(export, "--no-token-profile")
    assert report.status == 1 and f"the mapper limit of the scope {scope}" in report.text, report.text


def test_a_variable_is_no_secret_of_an_app(realm: Realm) -> None:
    variable = "${ANN_OTP_SECRET_VALUE}"
    export = Export()
    export.ann["credentials"].append(app(variable))

    realm.run_import(export)
    assert not realm.session_with_app(variable) and not realm.session()


def test_a_disabled_account_console_is_reported(realm: Realm) -> None:
    export = Export()
    export.realm["clients"].append({"clientId": "account", "enabled": False})

    report = realm.run_import(export)
    assert report.status == 1 and "the client `account` was disabled" in report.text, report.text
