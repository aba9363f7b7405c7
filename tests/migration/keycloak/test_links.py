"""Links to identity providers are imported, and count only at the issuer of the export."""

import pytest

from .exports import Export, Json
from .realm import Realm

ISSUER = "https://127.0.0.1:1/corp"
OTHER_ISSUER = "https://127.0.0.1:1/other"
PROVIDER = "realm-config/services/SocialIdentityProviders/oidcConfig/corp"
ALL_PROVIDERS = "realm-config/services/SocialIdentityProviders?_action=nextdescendents"
ALIASES = "iplanet-am-user-alias-list"


def brokered(**provider: object) -> Export:
    config = {"issuer": ISSUER, "clientId": "sso", "clientSecret": "the-secret-of-keycloak"}

    export = Export()
    export.realm["identityProviders"] = [{"alias": "corp", "providerId": "oidc", "config": config, **provider}]
    export.ann["federatedIdentities"] = [{"identityProvider": "corp", "userId": "a-17"}]
    return export


def links(realm: Realm) -> list[str]:
    user: Json = realm.admin("GET", "users/ann")
    return list(user.get(ALIASES, []))


def test_the_import_creates_a_disabled_provider_that_guards_the_issuer(realm: Realm) -> None:
    report = realm.run_import(brokered())

    provider = realm.admin("GET", PROVIDER)
    assert (provider["enabled"], provider["issuer"], provider["clientId"]) == (False, ISSUER, "sso"), report.text
    assert links(realm) == ["corp-a-17"]

    assert realm.node.request("PUT", f"{realm.rest}/{PROVIDER}", realm.headers, {"issuer": OTHER_ISSUER})[0] == 409


def test_a_provider_with_another_issuer_gets_no_link(realm: Realm) -> None:
    realm.admin("PUT", PROVIDER, {"clientId": "sso", "issuer": OTHER_ISSUER})

    report = realm.run_import(brokered())
    assert links(realm) == [] and "it has another issuer here" in report.text, report.text


def test_links_are_left_out_if_nobody_signs_in_with_them(realm: Realm) -> None:
    for export in [brokered(enabled=False), brokered(linkOnly=True), brokered(providerId="saml")]:
        realm.run_import(export)
        assert links(realm) == []


def test_a_repeated_import_follows_the_source_and_keeps_what_was_changed_here(realm: Realm) -> None:
    export = brokered()
    realm.run_import(Export())
    realm.admin("PUT", "users/ann", {ALIASES: ["other-1"]})

    realm.run_import(export)
    assert links(realm) == ["other-1", "corp-a-17"]

    realm.run_import(export, "--map", "federatedIdentities=")
    assert links(realm) == ["other-1"]

    realm.run_import(export)
    realm.admin("PUT", "users/ann", {ALIASES: []})
    realm.run_import(export)
    assert links(realm) == []


def test_no_link_gets_a_second_holder(realm: Realm) -> None:
    realm.admin("PUT", "users/second", {"userpassword": None, ALIASES: ["corp-a-17"]})

    report = realm.run_import(brokered())
    assert links(realm) == [] and "another user has it" in report.text, report.text


@pytest.mark.parametrize(
    ("provider", "config"),
    [
        ({}, {"filteredByClaim": "true"}),
        ({}, {"settingOfLaterRelease": "staff"}),
        ({"providerId": "google"}, {"hostedDomain": "example.test"}),
        ({"firstBrokerLoginFlowAlias": "only existing users"}, {}),
    ],
)
def test_no_provider_is_created_without_its_restrictions(realm: Realm, provider: Json, config: Json) -> None:
    export = brokered(**provider)
    export.realm["identityProviders"][0]["config"] |= config

    report = realm.run_import(export)
    assert f"are not imported: {next(iter(config or provider))};" in report.text, report.text
    assert realm.admin("POST", ALL_PROVIDERS, {})["result"] == [] and links(realm) == []


@pytest.mark.parametrize(
    ("creation", "other_step", "is_created"),
    [
        ("ALTERNATIVE", "idp-confirm-link", True),
        ("DISABLED", "idp-confirm-link", False),
        ("ALTERNATIVE", "deny-access-authenticator", False),
    ],
)
def test_the_steps_of_the_first_login_count(realm: Realm, creation: str, other_step: str, is_created: bool) -> None:
    steps = [
        {"authenticator": "idp-create-user-if-unique", "requirement": creation},
        {"authenticator": other_step, "requirement": "ALTERNATIVE"},
    ]
    export = brokered()
    export.realm["authenticationFlows"] = [
        *(flow for flow in export.realm.get("authenticationFlows", []) if flow["alias"] != "first broker login"),
        {"alias": "first broker login", "authenticationExecutions": [{"flowAlias": "own", "requirement": "REQUIRED"}]},
        {"alias": "own", "authenticationExecutions": steps},
    ]

    report = realm.run_import(export)

    assert bool(links(realm)) == is_created, report.text
    assert ("are not imported: firstBrokerLoginFlowAlias" in report.text) != is_created


def test_a_restricted_provider_gets_its_links_once_an_administrator_has_created_it(realm: Realm) -> None:
    realm.admin("PUT", PROVIDER, {"clientId": "sso", "issuer": ISSUER})

    report = realm.run_import(brokered(config={"issuer": ISSUER, "filteredByClaim": "true"}))
    assert links(realm) == ["corp-a-17"] and "filteredByClaim" in report.text, report.text


def test_the_defaults_of_keycloak_restrict_nothing(realm: Realm) -> None:
    config = {"issuer": ISSUER, "clientId": "sso", "filteredByClaim": "false", "syncMode": "LEGACY", "prompt": ""}

    report = realm.run_import(brokered(config=config, firstBrokerLoginFlowAlias="first broker login", trustEmail=True))
    assert links(realm) == ["corp-a-17"], report.text
