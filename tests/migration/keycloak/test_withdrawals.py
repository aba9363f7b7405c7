"""Import an export, use what it grants, and import one in which that is withdrawn. Then it no longer works. Where an
import cannot know or cannot apply the change, the report names it, and `--strict` exits with 1.

The table has a row for everything in an export that grants access."""

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from .application import decoded
from .exports import (
    APP,
    CALLBACK,
    NEW_APP,
    NEW_PASSWORD,
    NEW_SECRET,
    OTHER_CALLBACK,
    PASSWORD,
    Export,
    app,
    flow,
    password,
)
from .realm import Realm

pytestmark = pytest.mark.extended

Change = Callable[[Export], object]
Probe = Callable[[Realm], object]

FORM = "REQUIRED auth-username-password-form"
PASSKEY = {"type": "webauthn"}
RECOVERY_CODES = {"type": "recovery-authn-codes"}
TOO_LONG = "x" * 5000


@dataclass(frozen=True)
class Case:
    withdraw: Change
    # Its result is true before the withdrawal.
    works: Probe
    # Part of the report, if the import only names the change.
    reported: str | None = None
    # Additions to the first export, and changes that are made here after its import.
    grant: Change = lambda _: None
    prepare: Probe = lambda _: None


def ann(**members: object) -> Change:
    return lambda export: export.ann.update(members)


def wiki(**members: object) -> Change:
    return lambda export: export.wiki.update(members)


def settings(**members: object) -> Change:
    return lambda export: export.realm.update(members)


def factors(*credentials: object) -> Change:
    return ann(credentials=[password(PASSWORD), *credentials])


def both(*changes: Change) -> Change:
    return lambda export: [change(export) for change in changes]


def browser_flow(*steps: str) -> Change:
    return lambda export: export.set_browser_flow(*steps)


def has_app(realm: Realm) -> object:
    return realm.session_with_app(APP)


def has_app_or_needs_none(realm: Realm) -> object:
    return realm.session() or realm.session_with_app(APP)


def has_role(name: str) -> Probe:
    return lambda realm: name in realm.roles()


def is_in(group: str) -> Probe:
    return lambda realm: group in realm.groups()


def has_clearance(realm: Realm) -> object:
    return realm.admin("GET", "users/ann").get("custom-clearance") == ["secret"]


def has_verified_address(realm: Realm) -> object:
    claims = realm.claims("openid email")
    return claims.get("email") == "ann@example.com" and claims.get("email_verified")


def has_password_grant(realm: Realm) -> object:
    return realm.password_grant().get("access_token")


def has_setting(name: str, value: object) -> Probe:
    def probe(realm: Realm) -> object:
        sections = realm.admin("GET", "realm-config/agents/OAuth2Client/wiki").values()
        return any(value in section[name]["value"] for section in sections if name in section)

    return probe


def add_provider(realm: Realm) -> None:
    provider = {"clientId": "quorate", "clientSecret": "a-secret", "wellKnownEndpoint": "https://127.0.0.1:1/openid"}
    realm.admin("PUT", "realm-config/services/SocialIdentityProviders/oidcConfig/corp", provider)


def has_provider(realm: Realm) -> object:
    return realm.admin("GET", "realm-config/services/SocialIdentityProviders/oidcConfig/corp")["enabled"]


def add_bob_to_sales(realm: Realm) -> None:
    realm.admin("POST", "users/bob?_action=setGroups", {"groups": ["staff/sales"]})


def keys_at(path: str) -> Change:
    attributes = {"use.jwks.url": "true", "jwks.url": f"https://127.0.0.1:1/{path}"}
    return wiki(clientAuthenticatorType="client-jwt", attributes=attributes)


def is_wiki_active(realm: Realm) -> object:
    client = realm.admin("GET", "realm-config/agents/OAuth2Client/wiki")
    return client["coreOAuth2ClientConfig"]["status"]["value"] == "Active"


USERS = {
    "disabled": Case(ann(enabled=False), Realm.session),
    "disabled, with a value that the command rejects": Case(ann(enabled=False, lastName="\0"), Realm.session),
    "disabled, with a value that the server rejects": Case(ann(enabled=False, lastName=TOO_LONG), Realm.session),
    "disabled and renamed": Case(ann(enabled=False, username="ann-left"), Realm.session),
    "deleted": Case(lambda export: export.realm["users"].remove(export.ann), Realm.session, "user ann\n"),
    "deleted, and the name is taken again": Case(ann(id="id-of-another"), Realm.session, "has another subject"),
    "password changed": Case(ann(credentials=[password(NEW_PASSWORD)]), Realm.accepts_password),
    "password reset": Case(
        ann(credentials=[password(NEW_PASSWORD)], requiredActions=["UPDATE_PASSWORD"]), Realm.accepts_password
    ),
    "password changed, in an unknown scheme": Case(
        ann(credentials=[password(NEW_PASSWORD, "scrypt")]), Realm.accepts_password
    ),
    "password changed, in an invalid record": Case(
        ann(credentials=[password(NEW_PASSWORD)], lastName=TOO_LONG), Realm.accepts_password
    ),
    "password changed and renamed": Case(
        ann(credentials=[password(NEW_PASSWORD)], username="anna"), Realm.accepts_password
    ),
    "password deleted": Case(ann(credentials=[]), Realm.accepts_password),
    "password not in the file": Case(ann(credentials=None), Realm.session, "keeps the password of an earlier import"),
    "password moved to a directory": Case(
        ann(credentials=[], federationLink="ldap"), Realm.session, "keeps the password of an earlier import"
    ),
    "app deleted": Case(factors(), has_app, grant=factors(app(APP))),
    "app replaced": Case(factors(app(NEW_APP)), has_app, grant=factors(app(APP))),
    "one of two apps deleted": Case(factors(app(NEW_APP)), has_app, grant=factors(app(APP), app(NEW_APP))),
    "app replaced by a passkey": Case(factors(PASSKEY), has_app_or_needs_none, grant=factors(app(APP))),
    "app deleted, recovery codes left": Case(
        factors(RECOVERY_CODES), has_app_or_needs_none, grant=factors(app(APP), RECOVERY_CODES)
    ),
    "app deleted, enrollment required": Case(
        both(factors(), ann(requiredActions=["CONFIGURE_TOTP"])), has_app_or_needs_none, grant=factors(app(APP))
    ),
    "app deleted, the flow requires one": Case(
        factors(), has_app_or_needs_none, grant=both(factors(app(APP)), browser_flow(FORM, "REQUIRED auth-otp-form"))
    ),
    "app deleted, the flow is unknown": Case(
        both(factors(), Export.keep_only_users), has_app_or_needs_none, grant=factors(app(APP))
    ),
    "app not in the file": Case(ann(credentials=None), has_app, "keeps the authenticator app", factors(app(APP))),
    "app added": Case(factors(app(APP)), Realm.session),
    "passkey added": Case(factors(PASSKEY), Realm.session),
    **{
        f"action {action}": Case(ann(requiredActions=[action]), Realm.session)
        for action in ("UPDATE_PASSWORD", "CONFIGURE_TOTP", "webauthn-register", "TERMS_AND_CONDITIONS")
    },
    "action VERIFY_EMAIL": Case(ann(requiredActions=["VERIFY_EMAIL"], emailVerified=False), Realm.session),
    "address unverified": Case(ann(emailVerified=False), has_verified_address),
    "address changed": Case(ann(email="anna@example.com"), lambda realm: realm.session("ann@example.com")),
    "address deleted": Case(lambda export: export.ann.pop("email"), has_verified_address),
    "attribute changed": Case(ann(attributes={"clearance": ["none"]}), has_clearance),
    "attribute deleted": Case(ann(attributes={}), has_clearance),
    "group left": Case(ann(groups=[]), is_in("staff/sales")),
    "realm role taken": Case(ann(realmRoles=["composite"]), has_role("direct")),
    "client role taken": Case(ann(clientRoles={}), has_role("of-client")),
    "role taken and renamed": Case(ann(realmRoles=[], username="anna"), has_role("direct")),
}

GROUPS_AND_ROLES = {
    "role taken from a group": Case(lambda export: export.sales.pop("realmRoles"), has_role("of-group")),
    "role taken from a parent": Case(lambda export: export.staff.pop("realmRoles"), has_role("of-parent")),
    "role taken from a composite": Case(lambda export: export.composite.pop("composites"), has_role("included")),
    "composite not in the file": Case(
        lambda export: export.realm["roles"]["realm"].remove(export.composite),
        has_role("included"),
        "keeps its subgroup role/composite",
    ),
    "role deleted": Case(lambda export: export.delete_role("direct"), has_role("direct")),
    "composite deleted": Case(lambda export: export.delete_role("composite"), has_role("included")),
    "group moved": Case(Export.move_sales_to_the_top, has_role("of-parent")),
    "group deleted": Case(Export.delete_groups, has_role("of-group")),
    "group deleted, with a member from here": Case(
        Export.delete_groups,
        lambda realm: "of-group" in realm.roles("bob"),
        "group staff/sales\n",
        prepare=add_bob_to_sales,
    ),
}

CLIENTS = {
    "disabled": Case(wiki(enabled=False), Realm.service_token),
    "deleted": Case(settings(clients=[]), Realm.service_token, "OAuth2Client wiki\n"),
    "secret changed": Case(wiki(secret=NEW_SECRET), Realm.service_token),
    "secret expired": Case(wiki(attributes={"client.secret.expiration.time": "1"}), Realm.service_token),
    "secret not in the file": Case(wiki(secret="**********"), Realm.service_token, "its secret"),
    "secret replaced by keys": Case(keys_at("keys"), Realm.service_token),
    "keys changed": Case(keys_at("new"), is_wiki_active, grant=keys_at("old")),
    "no longer public": Case(wiki(publicClient=False), is_wiki_active, grant=wiki(publicClient=True)),
    "bearer only": Case(wiki(bearerOnly=True), Realm.service_token),
    "service account turned off": Case(wiki(serviceAccountsEnabled=False), Realm.service_token),
    "service account disabled": Case(lambda export: export.service.update(enabled=False), Realm.service_token),
    "role taken from the service account": Case(
        lambda export: export.service.pop("realmRoles"),
        lambda realm: "direct" in decoded(realm.service_token() or "").get("roles", []),
        grant=lambda export: export.service.update(realmRoles=["direct"]),
    ),
    "standard flow turned off": Case(wiki(standardFlowEnabled=False), Realm.tokens),
    "direct grants turned off": Case(wiki(directAccessGrantsEnabled=False), has_password_grant),
    "refresh tokens turned off": Case(
        wiki(attributes={"use.refresh.tokens": "false"}), lambda realm: realm.tokens().get("refresh_token")
    ),
    "consent required": Case(wiki(consentRequired=True), has_password_grant),
    "PKCE required": Case(wiki(attributes={"pkce.code.challenge.method": "S256"}), Realm.tokens),
    "PAR required": Case(wiki(attributes={"require.pushed.authorization.requests": "true"}), Realm.tokens),
    "DPoP required": Case(wiki(attributes={"dpop.bound.access.tokens": "true"}), Realm.service_token),
    **{
        f"own flow with {step}": Case(
            both(
                wiki(authenticationFlowBindingOverrides={"browser": "own"}),
                settings(authenticationFlows=[flow("own", FORM, f"REQUIRED {step}")]),
            ),
            Realm.tokens,
        )
        for step in ("auth-otp-form", "deny-access-authenticator")
    },
    "redirect URI removed": Case(wiki(redirectUris=[CALLBACK]), lambda realm: realm.tokens("openid", OTHER_CALLBACK)),
    "logout URI removed": Case(
        # Without the attribute, Keycloak accepts the redirect URIs.
        wiki(attributes={"post.logout.redirect.uris": "-"}),
        has_setting("postLogoutRedirectUri", CALLBACK),
        grant=wiki(attributes={"post.logout.redirect.uris": "+"}),
    ),
    "origin removed": Case(
        wiki(webOrigins=[]), has_setting("javascriptOrigins", "https://wiki.example.com"), grant=wiki(webOrigins=["+"])
    ),
    "optional scope removed": Case(
        wiki(optionalClientScopes=[]), lambda realm: "phone" in realm.granted_scopes("openid phone")
    ),
    "all default scopes removed": Case(
        wiki(defaultClientScopes=[], protocolMappers=[]),
        lambda realm: "email" in realm.password_grant().get("scope", ""),
    ),
    "role mappers removed": Case(wiki(protocolMappers=[]), has_role("direct")),
    "group mapper removed": Case(
        lambda export: export.wiki["protocolMappers"].pop(),
        lambda realm: realm.claims().get("groups"),
    ),
    "full scope turned off": Case(wiki(fullScopeAllowed=False), has_role("direct")),
}

REALM = {
    "disabled": Case(settings(enabled=False), Realm.session, "deactivate the realm"),
    "provider disabled": Case(
        settings(identityProviders=[{"alias": "corp", "enabled": False}]),
        has_provider,
        "review the identity providers corp",
        settings(identityProviders=[{"alias": "corp", "enabled": True}]),
        add_provider,
    ),
    "provider deleted": Case(
        settings(identityProviders=[]),
        has_provider,
        "review the identity providers corp",
        settings(identityProviders=[{"alias": "corp", "enabled": True}]),
        add_provider,
    ),
    "sign-in by email turned off": Case(
        settings(loginWithEmailAllowed=False), lambda realm: realm.session("ann@example.com"), "remove mail from"
    ),
    "addresses must be verified": Case(settings(verifyEmail=True), Realm.session, grant=ann(emailVerified=False)),
    "passwords expire": Case(settings(passwordPolicy="forceExpiredPasswordChange(30)"), Realm.session),
    "second factor required": Case(browser_flow(FORM, "REQUIRED auth-otp-form"), Realm.session),
    "access denied": Case(browser_flow(FORM, "REQUIRED deny-access-authenticator"), Realm.session),
    "default provider": Case(
        both(
            browser_flow("ALTERNATIVE identity-provider-redirector", "ALTERNATIVE auth-username-password-form"),
            settings(
                authenticatorConfig=[{"alias": "identity-provider-redirector", "config": {"defaultProvider": "corp"}}]
            ),
        ),
        Realm.accepts_password,
    ),
    "direct grants need a code": Case(
        settings(authenticationFlows=[flow("direct grant", FORM, "REQUIRED direct-grant-validate-otp")]),
        has_password_grant,
    ),
    "shorter tokens": Case(settings(accessTokenLifespan=60), lambda realm: realm.tokens()["expires_in"] > 60),
    "lockout": Case(
        settings(bruteForceProtected=True, failureFactor=2),
        lambda realm: [realm.session(password=guess) for guess in ("wrong", "wrong", PASSWORD)][-1],
    ),
}

TABLES = {"user": USERS, "groups": GROUPS_AND_ROLES, "client": CLIENTS, "realm": REALM}
CASES = {f"{topic}: {name}": case for topic, table in TABLES.items() for name, case in table.items()}


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_what_is_withdrawn_ends_or_is_reported(realm: Realm, case: Case) -> None:
    export = Export()
    case.grant(export)
    first = realm.run_import(export)
    assert " 0 failed" in first.text, first.text
    case.prepare(realm)
    assert case.works(realm), first.text

    case.withdraw(export)
    second = realm.run_import(export)
    if case.reported is None:
        assert not case.works(realm), second.text
    else:
        assert second.status == 1 and case.reported in second.text, second.text

    if case in USERS.values():
        assert realm.first_step("bob").keys() & {"tokenId", "authId"}, second.text


def test_nothing_ends_or_is_reported_without_a_withdrawal(realm: Realm) -> None:
    """Otherwise the table would pass for an import that ends or reports everything."""
    assert realm.run_import(Export()).status == 0
    session = realm.session()
    refresh_token = realm.tokens()["refresh_token"]

    report = realm.run_import(Export())
    assert report.status == 0 and " 0 created, 0 updated" in report.text, report.text
    assert realm.is_valid(session)
    assert "access_token" in realm.as_wiki("access_token", grant_type="refresh_token", refresh_token=refresh_token)
    assert len(realm.roles()) == 6 and has_clearance(realm) and has_verified_address(realm) and realm.service_token()


def test_without_the_token_profile_the_scope_groups_ends_with_its_mapper(realm: Realm) -> None:
    export = Export()
    realm.run_import(export, "--no-token-profile")
    assert realm.claims("openid groups")["groups"] == ["sales"]

    export.wiki["protocolMappers"].pop()
    report = realm.run_import(export)
    assert not realm.tokens("openid groups") and "groups" not in realm.claims(), report.text
