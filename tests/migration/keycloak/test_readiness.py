"""The report says whether each application works, and its commands make it work."""

import json
import shlex
from collections.abc import Callable

import pytest

from .application import PKCE, Application
from .exports import SECRET, Export, Json, mapper
from .realm import PROVIDER, Realm


def applications(realm: Realm, export: Export, *options: str) -> dict[str, Json]:
    report = realm.run_import(export, "--keycloak-paths", "--json", *options)
    return {application["client"]: application for application in json.loads(report.text)["applications"]}


def commands(application: Json) -> list[str]:
    return [command for step in application["steps"] for command in step["commands"]]


def paste(realm: Realm, command: str) -> int:
    program, *arguments = shlex.split(command)
    assert program == "quorate"
    return realm.run_exactly(arguments).status


def public(name: str, *uris: str) -> Json:
    attributes = {"pkce.code.challenge.method": "S256"}
    return {"clientId": name, "enabled": True, "publicClient": True, "redirectUris": uris, "attributes": attributes}


def test_a_wildcard_needs_one_command_which_outlasts_the_next_import(realm: Realm) -> None:
    export = Export()
    export.realm["clients"].append(public("it's web", "https://app.example.com/*"))
    web = Application(realm, "it's web", None, "https://app.example.com/home")

    report = applications(realm, export)
    assert [report[name]["state"] for name in ("wiki", web.id)] == ["ready", "notReady"]
    assert web.authorize(realm.session(), **PKCE) == {}

    [command] = commands(report[web.id])
    assert paste(realm, command) == 2, "PATH is a placeholder"
    assert paste(realm, command.replace("PATH", "home")) == 0

    assert applications(realm, export)[web.id]["state"] == "review", "it may return to other pages"
    assert "access_token" in web.sign_in()

    assert applications(realm, export, "--redirect-prefixes")[web.id] == {
        "client": web.id,
        "state": "ready",
        "steps": [],
    }


@pytest.mark.parametrize(("version", "origin", "advice"), [("22.0.5", "+", "useNonce"), ("26.0.0", "*", "origins *")])
def test_an_old_library_or_any_origin_is_a_step(realm: Realm, version: str, origin: str, advice: str) -> None:
    export = Export()
    export.realm["keycloakVersion"] = version
    export.realm["attributes"]["acr.loa.map"] = "[]"
    export.realm["clients"].append(public("web", "https://app.example.com/cb") | {"webOrigins": [origin]})
    report = applications(realm, export)

    [step] = report["web"]["steps"]
    assert advice in step["text"]
    assert [report[name]["state"] for name in ("wiki", "web")] == ["ready", "review"]


def test_native_apps_arrive(realm: Realm) -> None:
    export = Export()
    export.realm["clients"] += [
        public("desktop", "http://127.0.0.1"),
        public("mixed", "http://127.0.0.1/a", "http://127.0.0.1:7000/b"),
        public("phone", "shop://android.example.com"),
    ]
    report = applications(realm, export)

    assert report["desktop"]["state"] == "ready"
    assert "access_token" in Application(realm, "desktop", None, "http://127.0.0.1:50123").sign_in()

    assert Application(realm, "mixed", None, "http://127.0.0.1:7001/b").authorize(realm.session(), **PKCE) == {}
    assert commands(report["mixed"])[0].endswith("--any-loopback-port")

    assert report["phone"]["state"] == "notReady"
    assert "compat.redirect_schemes_without_dot" in report["phone"]["steps"][0]["text"]


def test_a_public_client_does_without_pkce_only_after_its_command(realm: Realm) -> None:
    export = Export()
    export.wiki["publicClient"] = True
    report = applications(realm, export)["wiki"]
    assert "useNonce" in json.dumps(report["steps"])

    # Like some frameworks, it sends a secret although it has none.
    wiki = Application(realm, secret="ignored")
    assert report["state"] == "review" and wiki.authorize(realm.session())["error"] == "invalid_request"

    assert paste(realm, commands(report)[0]) == 0
    code = wiki.authorize(realm.session())["code"]
    assert wiki.post("token", grant_type="authorization_code", code=code, redirect_uri=wiki.callback).status == 200

    realm.admin("PUT", PROVIDER, {"advancedOAuth2Config": {"codeVerifierEnforced": "true"}})
    assert wiki.authorize(realm.session())["error"] == "invalid_request"


def test_a_masked_secret_is_set_from_a_file(realm: Realm) -> None:
    export = Export()
    export.wiki["secret"] = "**********"
    report = applications(realm, export)["wiki"]
    assert report["state"] == "notReady" and not realm.service_token()

    file = realm.server.directory / "secret.txt"
    file.write_text(f"{SECRET}\r\n")
    assert paste(realm, commands(report)[0].replace("FILE", str(file))) == 0
    assert realm.service_token()
    assert not any("--secret-file" in command for command in commands(applications(realm, export)["wiki"]))


def test_the_password_grant_is_turned_on_only_on_request(realm: Realm) -> None:
    realm.admin("PUT", PROVIDER, {"advancedOAuth2Config": {"grantTypes": ["authorization_code", "refresh_token"]}})
    export = Export()
    export.wiki.update(standardFlowEnabled=False, serviceAccountsEnabled=False)

    assert applications(realm, export)["wiki"]["state"] == "notReady" and "error" in realm.password_grant()
    assert applications(realm, export, "--password-grant")["wiki"]["state"] == "ready"
    assert "access_token" in realm.password_grant()


def map_attribute_of_group(export: Export) -> None:
    export.staff["attributes"] = {"tenant": ["acme"]}
    declared = mapper("usermodel-attribute", "tenant")
    declared["config"]["user.attribute"] = "tenant"
    export.wiki["protocolMappers"].append(declared)


# Each change of the export, by the words with which the report names what is lost.
LOSSES: dict[str, Callable[[Export], None]] = {
    "claim tenant": map_attribute_of_group,
    "role/included": lambda it: it.realm.update(defaultRole={"name": "composite"}),
    "staff/sales": lambda it: it.realm.update(defaultGroups=["/staff/sales"]),
    "of.a.later.release": lambda it: it.wiki.update(attributes={"of.a.later.release": "true"}),
    "id.token.signed.response.alg": lambda it: it.wiki.update(attributes={"id.token.signed.response.alg": "HS256"}),
    "as long as the session": lambda it: it.wiki.update(attributes={"access.token.lifespan": "-1"}),
    "`registrations`": lambda it: it.realm.update(registrationAllowed=True),
    "defaultSignatureAlgorithm": lambda it: it.realm.update(defaultSignatureAlgorithm="ES256"),
    "${APP}/cb": lambda it: it.wiki["redirectUris"].append("${APP}/cb"),
    "scopes email phone": lambda it: it.realm.update(clientScopes=[], attributes={}),
    "identity providers corp": lambda it: it.realm.update(identityProviders=[{"alias": "corp"}]),
    "user ann": lambda it: it.ann.update(requiredActions=["TERMS_AND_CONDITIONS"]),
    "`roles` without mappers": lambda it: it.realm.update(clientScopes=[{"name": "roles"}]),
}


@pytest.mark.parametrize("words", LOSSES)
def test_an_application_that_has_lost_anything_is_not_ready(realm: Realm, words: str) -> None:
    export = Export()
    LOSSES[words](export)

    wiki = applications(realm, export)["wiki"]
    assert wiki["state"] == "review" and words in json.dumps(wiki["steps"]), wiki


def test_an_application_that_manages_keycloak_does_not_work(realm: Realm) -> None:
    export = Export()
    export.service.update(clientRoles={"realm-management": ["view-users"]})

    wiki = applications(realm, export)["wiki"]
    assert wiki["state"] == "notReady" and "Admin REST API" in json.dumps(wiki["steps"]), wiki


def test_a_client_that_has_less_than_the_export_is_not_ready(realm: Realm) -> None:
    export = Export()
    export.wiki["serviceAccountsEnabled"] = False
    assert applications(realm, export)["wiki"]["state"] == "ready"

    wiki = applications(realm, Export())["wiki"]
    assert wiki["state"] == "review" and "grantTypes" in json.dumps(wiki["steps"])


def test_a_client_without_a_list_of_origins_has_those_of_its_redirect_uris(realm: Realm) -> None:
    applications(realm, Export())

    response = realm.node.send(
        "POST", Application(realm).path("token"), {"Origin": "https://wiki.example.com"}, form={}
    )
    assert response.headers["Access-Control-Allow-Origin"] == "https://wiki.example.com"
