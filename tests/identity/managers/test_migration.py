"""What an import leaves to the managers of accounts, and what a SCIM client cannot take."""

import itertools
import json
from collections.abc import Mapping
from functools import partial
from random import Random
from typing import Any
from urllib.parse import parse_qs, urlencode, urlparse

import pytest

from tests.identity.directory.company import ALIASES
from tests.identity.directory.realm import PASSWORD
from tests.identity.directory.servers import PASSWORD as LDAP_PASSWORD

from .browser import Login
from .passkey import Passkey
from .people import People
from .provider import code_for
from .realm import FAILURE, SUCCESS, Journey, Realm, Servers
from .upstreams import PROVIDER_JOURNEY, Directory

PROVIDERS = "realm-config/services/SocialIdentityProviders/oidcConfig"
NUMBERS = itertools.count()

# Links an unknown account at a provider to the user whose password follows.
LINK_JOURNEY: Journey = {
    "select": ("SelectIdPNode", {"includeLocalAuthentication": False}, {"socialAuthentication": "provider"}),
    "provider": ("SocialProviderHandlerNode", {}, {"ACCOUNT_EXISTS": SUCCESS, "NO_ACCOUNT": "name"}),
    "name": ("UsernameCollectorNode", {}, {"outcome": "password"}),
    "password": ("PasswordCollectorNode", {}, {"outcome": "check"}),
    "check": ("DataStoreDecisionNode", {}, {"true": "link", "false": FAILURE}),
    "link": ("PatchObjectNode", {}, {"PATCHED": SUCCESS, "FAILURE": FAILURE}),
}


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


def visit(claims: dict[str, str], url: str) -> str:
    return urlencode({"code": code_for(claims), "state": parse_qs(urlparse(url).query)["state"][0]})


def sign_in(realm: Realm, provider: str, **claims: str) -> str | None:
    """Returns the name of the account."""
    session = Login("Provider", provider=provider, visit_provider=partial(visit, claims)).session(realm)
    return session and realm.names()[realm.account_of(session)]


def finish(realm: Realm, *arguments: str, status: int = 0) -> Any:
    """Returns the users that the command lists."""
    done = realm.command("user", "finish-migration", "--realm", realm.name, "--json", *arguments)

    assert done.returncode == status, done.stderr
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
        query = urlencode({"filter": f'userName eq "{name}"'})
        found = self.node.request("GET", f"{users}?{query}", self.headers)[1]["Resources"]

        method, path = ("PUT", f"{users}/{found[0]['id']}") if found else ("POST", users)
        stored = self.node.request(method, path, self.headers, {"userName": name, "externalId": "1", "active": True})
        self.path = f"{users}/{stored[1]['id']}"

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
    assert [(user["user"], user["account"]) for user in finish(realm, "--end")] == [("ann", True)]
    assert finish(realm) == []
    assert sign_in(realm, "social", sub="private") != "ann"
    assert sign_in(realm, "corp", sub="2") == "bob"


@pytest.mark.parametrize(
    "lookup", [{"scimAttribute": "userName", "scimClaim": "preferred_username"}, {"scimClaim": "oid"}, {}]
)
def test_a_link_that_scim_does_not_confirm_is_not_kept_unseen(realm: Realm, lookup: dict[str, str]) -> None:
    import_eve(realm, corp="stale")
    ScimUser(realm, "eve")
    enable(realm, "corp", scimClient="hr", **lookup)

    for arguments in [("--keep", "--provider", "corp"), ("--keep",), ("--end",)]:
        assert [user["unconfirmedLinks"] for user in finish(realm, *arguments, status=1)] == [["corp-stale"]]
    assert "links to corp" in realm.command("user", "finish-migration", "--realm", realm.name).stdout

    finish(realm, "--end", "--provider", "corp")
    assert sign_in(realm, "corp", sub="stale", oid="2", preferred_username="eve.jones") is None
    assert sign_in(realm, "corp", sub="pairwise" if lookup else "1", oid="1", preferred_username="eve") == "eve"
    assert finish(realm) == []


@pytest.mark.parametrize(("subject", "kept"), [("1", []), ("pairwise", [["corp-pairwise"]])])
def test_scim_or_an_administrator_confirms_a_link(realm: Realm, subject: str, kept: list[list[str]]) -> None:
    import_eve(realm, corp=subject)
    ScimUser(realm, "eve")
    enable(realm, "corp", scimClient="hr")

    assert [user["links"] for user in finish(realm, "--keep", "--provider", "corp", "eve")] == kept
    assert finish(realm) == []


def test_a_login_that_matches_scim_confirms_a_link(realm: Realm) -> None:
    import_eve(realm, corp="pairwise")
    ScimUser(realm, "eve")
    enable(realm, "corp", scimClient="hr", scimClaim="oid")

    assert sign_in(realm, "corp", sub="pairwise", oid="1") == "eve"
    assert finish(realm) == []


def test_a_link_whose_id_is_a_dn_is_listed(realm: Realm) -> None:
    import_eve(realm, social="uid=eve,dc=example")

    assert [user["links"] for user in finish(realm)] == [["social-uid=eve,dc=example"]]


@pytest.mark.parametrize("option", ["--provider", "--attribute"])
def test_a_misspelled_name_is_an_error(realm: Realm, option: str) -> None:
    import_eve(realm, corp="1")

    done = realm.command("user", "finish-migration", "--realm", realm.name, "--keep", option, "Corp")

    assert done.returncode == 1 and "Corp" in done.stderr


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


def import_password(realm: Realm, name: str, link: str = "", password: str = PASSWORD) -> None:
    file = realm.servers.directory / "users.csv"
    file.write_text(f"username,password,{ALIASES}\n{name},{password},{link}\n")

    realm.require_command("import", file, "--plain-passwords", "--realm", realm.name)


def enroll_with_imported_password(realm: Realm, link: str = "") -> Passkey:
    """Imports the user `sam`, who then adds a passkey. The account itself is kept."""
    import_password(realm, "sam", link)
    realm.declare()

    passkey = Passkey()
    assert Login(name="sam", password=PASSWORD, passkey=passkey).session(realm, enrol="passkey")
    assert finish(realm, "--only", "accounts", "--keep")[0]["account"]
    return passkey


@pytest.mark.parametrize("decision", ["--keep", "--end"])
def test_a_passkey_from_an_imported_password_is_kept_or_ended(realm: Realm, decision: str) -> None:
    passkey = enroll_with_imported_password(realm)
    assert finish(realm, "--only", "passwords", "--end")[0]["password"]

    assert [user["factors"] for user in finish(realm, "--end", status=1)] == [True]
    assert Login("Passkey", name="sam", passkey=passkey).session(realm)

    assert [user["factors"] for user in finish(realm, decision, "--only", "factors")] == [True]
    assert finish(realm) == []
    assert bool(Login("Passkey", name="sam", passkey=passkey).session(realm)) == (decision == "--keep")


class SecondPasskey(Passkey):
    """Is registered during a login with the first one."""

    def __init__(self, first: Passkey):
        super().__init__()
        self.first: Passkey | None = first

    def respond(self, options: Mapping[str, str], origin: str) -> str:
        if self.first and options["_action"] != "webauthn_registration":
            return self.first.respond(options, origin)

        self.first = None
        return super().respond(options, origin)


def test_a_passkey_from_a_listed_passkey_ends_with_it(realm: Realm) -> None:
    second = SecondPasskey(enroll_with_imported_password(realm))
    finish(realm, "--only", "passwords", "--end")
    assert Login("Passkey", name="sam", passkey=second).session(realm, enrol="passkey")
    assert Login("Passkey", name="sam", passkey=second).session(realm)

    finish(realm, "--only", "factors", "--end")

    assert not Login("Passkey", name="sam", passkey=second).session(realm)


def test_a_kept_password_does_not_cover_that_of_a_later_import(realm: Realm) -> None:
    import_password(realm, "sam")
    finish(realm, "--keep")
    import_password(realm, "sam")
    assert finish(realm) == []

    import_password(realm, "sam", password=f"{PASSWORD}-other")

    assert [user["password"] for user in finish(realm)] == [True]


def test_an_earlier_export_restores_no_ended_link(realm: Realm) -> None:
    enable(realm, "social", managesUsers=False)
    import_password(realm, "sam", "social-private")
    export = realm.servers.directory / f"{realm.name}.json"
    realm.require_command("export", "--users", "--realm", realm.name, "--out", export)

    finish(realm, "--keep", "--only", "accounts")
    finish(realm, "--end")
    realm.require_command("import", export)

    assert sign_in(realm, "social", sub="private") != "sam"


def test_a_password_that_cannot_sign_in_puts_no_passkey_on_the_list(realm: Realm) -> None:
    people = People(Random(1))
    person = people.hire()
    directory = Directory(realm.servers, people, realm.name)
    directory.update_entries()

    file = realm.servers.directory / "users.ldif"
    entry = f"dn: {directory.entries[person]}\nobjectClass: inetOrgPerson\nuid: {person.name}\n"
    identifier = realm.servers.ldap.tool("ldapsearch", "-LLL", "-b", directory.entries[person], "entryUUID").split()[-1]
    file.write_text(f"{entry}entryUUID: {identifier}\nuserPassword: {PASSWORD}\n")
    realm.require_command("import", file, "--plain-passwords", "--realm", realm.name)

    realm.declare()
    directory.connect(realm)
    directory.synchronize(realm)
    passkey = Passkey()
    assert Login(name=person.name, password=LDAP_PASSWORD, passkey=passkey).session(realm, enrol="passkey")

    assert [(user["password"], user["factors"]) for user in finish(realm, "--end")] == [(True, False)]
    assert finish(realm) == []
    assert Login("Passkey", name=person.name, passkey=passkey).session(realm)


@pytest.mark.parametrize("decision", ["--keep", "--end"])
def test_the_end_of_a_password_leaves_an_own_link_only_if_it_is_kept(realm: Realm, decision: str) -> None:
    import_password(realm, "sam")
    enable(realm, "social", managesUsers=False)
    realm.add_journey("Link", LINK_JOURNEY)
    own = partial(visit, {"sub": "1"})
    assert Login("Link", name="sam", password=PASSWORD, provider="social", visit_provider=own).session(realm)

    finish(realm, "--keep", "--only", "accounts,factors" if decision == "--keep" else "accounts")
    finish(realm, "--end", "--only", "passwords")
    assert (sign_in(realm, "social", sub="1") == "sam") == (decision == "--keep")


@pytest.mark.parametrize("decision", ["--keep", "--end"])
def test_an_own_link_that_scim_does_not_confirm_is_listed(realm: Realm, decision: str) -> None:
    import_password(realm, "sam")
    enable(realm, "corp")
    realm.add_journey("Link", LINK_JOURNEY)
    own = partial(visit, {"sub": "pairwise"})
    assert Login("Link", name="sam", password=PASSWORD, provider="corp", visit_provider=own).session(realm)

    # The link now outlasts the password, as one with the provider's MFA does.
    finish(realm, "--keep", "--only", "factors")
    ScimUser(realm, "sam")
    enable(realm, "corp", scimClient="hr", scimClaim="oid")
    assert sign_in(realm, "corp", sub="pairwise", oid="1") == "sam"
    assert [user["unconfirmedLinks"] for user in finish(realm)] == [["corp-pairwise"]]

    finish(realm, decision, "--provider", "corp", "sam")
    finish(realm, "--end")

    assert sign_in(realm, "corp", sub="pairwise", oid="1") == "sam"


@pytest.mark.parametrize("is_chosen_first", [False, True])
def test_an_own_link_stays_when_its_provider_is_chosen_as_manager(realm: Realm, is_chosen_first: bool) -> None:
    import_password(realm, "sam")
    enable(realm, "corp", managesUsers=True)
    realm.add_journey("Link", LINK_JOURNEY)
    own = partial(visit, {"sub": "1"})
    assert Login("Link", name="sam", password=PASSWORD, provider="corp", visit_provider=own).session(realm)

    if not is_chosen_first:
        finish(realm, "--keep", "--provider", "corp")
    realm.require_command("user", "set-manager", "provider:corp", "sam", "--realm", realm.name)
    finish(realm, "--keep", "--only", "accounts")
    finish(realm, "--end", "--provider", "corp")
    finish(realm, "--end")

    assert sign_in(realm, "corp", sub="1") == "sam"


def test_a_passkey_that_is_added_after_everything_was_kept_is_not_listed(realm: Realm) -> None:
    import_password(realm, "sam", "corp-1")
    realm.declare()
    ScimUser(realm, "sam")
    enable(realm, "corp", scimClient="hr")
    finish(realm, "--keep")

    assert Login(name="sam", password=PASSWORD, passkey=Passkey()).session(realm, enrol="passkey")

    assert finish(realm) == []


def test_the_first_password_of_a_kept_account_is_listed_only_if_it_is_imported(realm: Realm) -> None:
    import_file(realm, "users.csv", "username,title\ncarl,lead\nsam,lead\n")
    finish(realm, "--keep")
    realm.send("PUT", "users/helper", {"userpassword": PASSWORD})
    realm.send("PUT", "groups/desk", {"privileges": {"HelpDesk": True}, "members": {"uniqueMember": ["helper"]}})

    session = Login(name="helper", password=PASSWORD).session(realm)
    headers = {"iPlanetDirectoryPro": str(session), "X-Requested-With": "test"}
    assert realm.node.request("PUT", f"/am/json/{realm.path}/users/carl", headers, {"userpassword": PASSWORD})[0] == 200
    import_password(realm, "sam")

    assert [(user["user"], user["password"]) for user in finish(realm)] == [("sam", True)]


def test_a_passkey_stays_listed_after_a_reset_and_its_end_requires_another(realm: Realm) -> None:
    enroll_with_imported_password(realm)
    realm.send("PUT", "users/sam", {"userpassword": f"{PASSWORD}-new"})

    ended = finish(realm, "--end", "--only", "passwords,factors")
    assert [(user["password"], user["factors"]) for user in ended] == [(False, True)]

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

    assert [user["factors"] for user in finish(realm, "--end", "--only", "links,factors")] == [True]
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
