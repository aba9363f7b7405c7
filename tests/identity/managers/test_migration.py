"""What an import leaves to the managers of accounts, and what a SCIM client cannot take."""

import itertools
import json
from random import Random
from typing import Any
from urllib.parse import parse_qs, urlencode, urlparse

import pytest

from tests.identity.directory.company import ALIASES
from tests.identity.directory.realm import PASSWORD

from .browser import Login
from .passkey import Passkey
from .people import People
from .provider import code_for
from .realm import Realm, Servers
from .upstreams import PROVIDER_JOURNEY, Directory

PROVIDERS = "realm-config/services/SocialIdentityProviders/oidcConfig"
NUMBERS = itertools.count()


@pytest.fixture
def realm(servers: Servers) -> Realm:
    created = Realm(servers, f"company{next(NUMBERS)}")
    created.create()
    created.add_journey("Provider", PROVIDER_JOURNEY)
    return created


def import_file(realm: Realm, name: str, text: str) -> None:
    file = realm.servers.directory / name
    file.write_text(text)

    realm.require_command("import", file, "--realm", realm.name)


def import_links(realm: Realm, export: dict[str, Any], links: dict[str, str]) -> None:
    """Imports an export of Keycloak whose first user has these accounts at providers."""
    config = {"clientId": "us", "tokenUrl": f"{realm.servers.provider_url}/t"}

    export["identityProviders"] = [{"alias": alias, "providerId": "oidc", "config": config} for alias in links]
    export["users"][0]["federatedIdentities"] = [{"identityProvider": it, "userId": links[it]} for it in links]
    import_file(realm, "realm.json", json.dumps(export))


def import_eve(realm: Realm, **links: str) -> None:
    import_links(realm, {"realm": realm.name, "enabled": True, "users": [{"username": "eve", "enabled": True}]}, links)


def enable(realm: Realm, provider: str, **settings: object) -> None:
    url = realm.servers.provider_url
    endpoints = {"authorizationEndpoint": f"{url}/a", "tokenEndpoint": f"{url}/t", "userInfoEndpoint": f"{url}/u"}
    registration = {"enabled": True, "clientId": "us", "clientSecret": PASSWORD, "scopes": []}

    realm.send("PUT", f"{PROVIDERS}/{provider}", {**registration, **endpoints, **settings})


def sign_in(realm: Realm, provider: str, **claims: str) -> str | None:
    """Returns the name of the account."""

    def visit(url: str) -> str:
        return urlencode({"code": code_for(claims), "state": parse_qs(urlparse(url).query)["state"][0]})

    session = Login("Provider", provider=provider, visit_provider=visit).session(realm)
    return session and realm.names()[realm.account_of(session)]


def finish(realm: Realm, *arguments: str) -> Any:
    """Returns the users that the command lists."""
    done = realm.command("user", "finish-migration", "--realm", realm.name, "--json", *arguments)

    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["users"]


class ScimUser:
    """A user of the SCIM client `hr`."""

    def __init__(self, realm: Realm, name: str):
        client = {
            "coreOAuth2ClientConfig": {"userpassword": PASSWORD, "scopes": ["quorate:scim"]},
            "advancedOAuth2ClientConfig": {
                "grantTypes": ["client_credentials"],
                "tokenEndpointAuthMethod": "client_secret_post",
            },
        }
        realm.send("PUT", "realm-config/agents/OAuth2Client/hr", client)

        form = {"grant_type": "client_credentials", "scope": "quorate:scim"}
        form |= {"client_id": "hr", "client_secret": PASSWORD}
        token = realm.node.request("POST", f"/am/oauth2/{realm.path}/access_token", form=form)[1]["access_token"]

        self.node = realm.node
        self.headers = {"Authorization": f"Bearer {token}"}

        users = f"/am/scim/v2/{realm.path}/Users"
        created = self.node.request("POST", users, self.headers, {"userName": name, "externalId": "1", "active": True})
        self.path = f"{users}/{created[1]['id']}"

    def patch(self, **values: object) -> int:
        operations = [{"op": "replace", "path": path, "value": value} for path, value in values.items()]
        return self.node.request("PATCH", self.path, self.headers, {"Operations": operations})[0]

    def delete(self) -> int:
        return self.node.request("DELETE", self.path, self.headers)[0]


def test_an_administrator_says_which_imported_provider_is_the_employer(realm: Realm) -> None:
    import_eve(realm, auth0="private", corp="2")
    enable(realm, "auth0")
    assert sign_in(realm, "auth0", sub="private") == "eve"
    assert finish(realm)[0]["account"]

    enable(realm, "corp", managesUsers=True)
    assert sign_in(realm, "auth0", sub="private") is None
    assert sign_in(realm, "corp", sub="2") == "eve"
    assert [(user["account"], user["links"]) for user in finish(realm)] == [(False, ["auth0-private"])]


def test_choosing_a_provider_as_the_manager_confirms_nobody(realm: Realm) -> None:
    import_eve(realm, corp="2")
    enable(realm, "corp", managesUsers=True)

    realm.require_command("user", "set-manager", "provider:corp", "eve", "--realm", realm.name)
    assert finish(realm)[0]["account"]

    assert sign_in(realm, "corp", sub="2") == "eve"
    assert [(user["account"], user["upstreamLinks"]) for user in finish(realm)] == [(False, ["corp-2"])]


def test_links_to_providers_that_manage_users_by_default_need_a_decision(realm: Realm) -> None:
    realm.send("PUT", "realm-config/authentication", {"security": {"providersManageUsers": True}})
    enable(realm, "social")
    enable(realm, "corp")
    import_file(realm, "users.csv", f"username,{ALIASES}\nann,social-private\nbob,corp-2\n")
    assert (sign_in(realm, "social", sub="private"), sign_in(realm, "corp", sub="2")) == ("ann", "bob")

    undecided = realm.command("user", "finish-migration", "--realm", realm.name, "--end")
    assert undecided.returncode == 1 and "--provider" in undecided.stdout

    assert [user["links"] for user in finish(realm, "--keep", "--provider", "corp")] == [["corp-2"]]
    assert [user["links"] for user in finish(realm, "--end", "--provider", "social")] == [["social-private"]]
    assert finish(realm) == []
    assert sign_in(realm, "social", sub="private") != "ann"
    assert sign_in(realm, "corp", sub="2") == "bob"


def test_what_an_administrator_adds_later_is_not_listed(realm: Realm) -> None:
    enable(realm, "social", managesUsers=False)
    import_file(realm, "users.csv", "username,title\nann,lead\n")
    realm.declare()
    finish(realm, "--keep")

    realm.send("PUT", "users/ann", {ALIASES: ["social-private"], "departmentNumber": ["north"]})

    assert finish(realm) == []


@pytest.mark.parametrize("decision", ["--keep", "--end"])
def test_a_link_that_avoids_the_directory_is_kept_or_ended(realm: Realm, decision: str) -> None:
    people = People(Random(1))
    person = people.hire()
    directory = Directory(realm.servers, people, realm.name)
    export = json.loads(directory.former_system().read_text())

    import_links(realm, export, {"social": "private"})
    directory.connect(realm)
    enable(realm, "social")
    assert directory.login(person).session(realm)
    assert sign_in(realm, "social", sub="private") == person.name

    assert [user["links"] for user in finish(realm, "--only", "links", decision)] == [["social-private"]]
    import_links(realm, export, {"social": "private"})

    assert finish(realm) == []
    assert (sign_in(realm, "social", sub="private") == person.name) == (decision == "--keep")
    assert directory.login(person).session(realm)


def test_a_link_among_the_attributes_of_a_file_is_ended(realm: Realm) -> None:
    enable(realm, "social", managesUsers=False)
    import_file(realm, "users.csv", "username,iplanet-am-user-alias-list\nann,social-private\n")
    assert sign_in(realm, "social", sub="private") == "ann"

    assert [user["links"] for user in finish(realm, "--only", "links", "--end")] == [["social-private"]]
    assert sign_in(realm, "social", sub="private") != "ann"


def enroll_with_imported_password(realm: Realm, link: str = "") -> Passkey:
    """Imports the user `sam`, who then adds a passkey. The account itself is kept."""
    file = realm.servers.directory / "users.csv"
    file.write_text(f"username,password,{ALIASES}\nsam,{PASSWORD},{link}\n")
    realm.require_command("import", file, "--plain-passwords", "--realm", realm.name)
    realm.declare()

    passkey = Passkey()
    assert Login(name="sam", password=PASSWORD, passkey=passkey).session(realm, enrol="passkey")
    assert finish(realm, "--only", "accounts", "--keep")[0]["account"]
    return passkey


@pytest.mark.parametrize("decision", ["--keep", "--end"])
def test_a_passkey_from_an_imported_password_is_kept_or_ended(realm: Realm, decision: str) -> None:
    passkey = enroll_with_imported_password(realm)
    assert finish(realm, "--only", "passwords", "--end")[0]["password"]

    assert [user["factors"] for user in finish(realm, decision)] == [True]
    assert finish(realm) == []
    assert bool(Login("Passkey", name="sam", passkey=passkey).session(realm)) == (decision == "--keep")


def test_a_passkey_stays_listed_after_a_reset_and_its_end_requires_another(realm: Realm) -> None:
    enroll_with_imported_password(realm)
    realm.send("PUT", "users/sam", {"userpassword": f"{PASSWORD}-new"})

    assert [(user["password"], user["factors"]) for user in finish(realm, "--end")] == [(False, True)]

    headers = {"X-OpenAM-Username": "sam", "X-OpenAM-Password": f"{PASSWORD}-new", "X-Requested-With": "test"}
    status, step = realm.node.request("POST", f"/am/json/{realm.path}/authenticate", headers, {})
    assert (status, "callbacks" in step, "tokenId" in step) == (200, True, False)


@pytest.mark.parametrize("removed", ["link", "provider"])
def test_a_passkey_stays_listed_when_an_administrator_ends_an_imported_link(realm: Realm, removed: str) -> None:
    enable(realm, "social", managesUsers=False)
    passkey = enroll_with_imported_password(realm, "social-private")
    finish(realm, "--only", "passwords", "--keep")

    if removed == "link":
        realm.send("PUT", "users/sam", {ALIASES: []})
    else:
        realm.send("DELETE", f"{PROVIDERS}/social")

    assert [user["factors"] for user in finish(realm, "--end")] == [True]
    assert not Login("Passkey", name="sam", passkey=passkey).session(realm)


@pytest.mark.parametrize("edited", [["north", "east", "south"], ["north"]])
def test_an_edit_of_an_imported_list_hides_no_value(realm: Realm, edited: list[str]) -> None:
    entry = "dn: uid=ann,dc=example\nobjectClass: inetOrgPerson\nuid: ann\n"
    import_file(realm, "users.ldif", f"{entry}departmentNumber: north\ndepartmentNumber: east\n")
    realm.declare()

    realm.send("PUT", "users/ann", {"departmentNumber": edited})
    finish(realm, "--only", "attributes", "--end")

    assert realm.access("ann") == {"/wiki"}


@pytest.mark.parametrize("decision", ["--keep", "--end"])
def test_an_address_from_a_later_import_is_listed(realm: Realm, decision: str) -> None:
    route = {"path": "/{address}", "scopes": ["read"], "when": [{"params": {"address": "user.mail"}}]}
    realm.send("PUT", "apis/mailboxes", {"scopes": ["read"], "routes": [route]})
    import_file(realm, "users.csv", "username,mail\nann,ann@example.com\n")
    finish(realm, decision)

    import_file(realm, "users.csv", "username,mail,title\nann,ann@example.com,lead\n")
    assert finish(realm) == []

    import_file(realm, "users.csv", "username,mail\nann,boss@example.com\n")
    assert [user["attributes"] for user in finish(realm, "--end")] == [["mail"]]
    assert realm.send("GET", "users/ann")["unverifiedMail"] == ["boss@example.com"]


def test_a_second_value_does_not_hide_an_imported_one(realm: Realm) -> None:
    import_file(realm, "users.csv", "username,departmentNumber\nann,north\n")
    realm.declare()

    realm.send("PUT", "users/ann", {"departmentNumber": ["north", "south"]})

    assert [user["attributes"] for user in finish(realm, "--only", "attributes")] == [["departmentNumber"]]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("users.csv", "username,title\nann,lead\n"),
        ("users.csv", "username,departmentNumber,title\nann,,lead\n"),
        ("users.ldif", "dn: uid=ann,dc=example\nobjectClass: inetOrgPerson\nuid: ann\ntitle: lead\n"),
    ],
    ids=["no column", "empty column", "LDIF"],
)
def test_a_value_that_a_later_import_leaves_is_still_imported(realm: Realm, name: str, text: str) -> None:
    import_file(realm, "users.csv", "username,departmentNumber\nann,north\n")
    realm.declare()

    import_file(realm, name, text)
    assert realm.send("GET", "users/ann")["title"] == ["lead"]
    assert "/departments/north" in realm.access("ann")

    assert [user["attributes"] for user in finish(realm, "--only", "attributes", "--end")] == [["departmentNumber"]]
    assert realm.access("ann") == {"/wiki"}


@pytest.mark.parametrize("has_signed_in", [False, True])
def test_scim_gives_an_administrator_to_no_namesake(realm: Realm, has_signed_in: bool) -> None:
    boss = ScimUser(realm, "boss")
    enable(realm, "corp", scimClient="hr", scimAttribute="userName", scimClaim="preferred_username")
    realm.send("PUT", "groups/admins", {"privileges": {"RealmAdmin": True}, "members": {"uniqueMember": ["boss"]}})
    if has_signed_in:
        assert sign_in(realm, "corp", sub="1", preferred_username="boss") == "boss"

    assert boss.patch(active=False) == 200
    assert boss.patch(active=True, displayName="New") == (200 if has_signed_in else 403)
    assert sign_in(realm, "corp", sub="2", preferred_username="boss") is None


def test_a_former_scim_client_does_not_adopt_the_account_again(realm: Realm) -> None:
    carl = ScimUser(realm, "carl")
    assert carl.patch(active=False) == 200
    realm.require_command("user", "set-manager", "administrator", "carl", "--realm", realm.name)
    realm.require_command("user", "unlock", "carl", "--realm", realm.name)

    assert (carl.patch(userName="deleted-carl"), carl.delete()) == (404, 404)
    assert realm.send("GET", "users/carl")["inetUserStatus"] == ["Active"]
