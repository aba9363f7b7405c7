"""The three ways in which a realm learns about the people: a provider's logins, SCIM, and a directory."""

import json
from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, quote, urlencode, urlparse

from tests.harness.node import require
from tests.identity.directory.realm import PASSWORD
from tests.identity.directory.servers import DOMAIN
from tests.identity.directory.servers import PASSWORD as LDAP_PASSWORD

from .browser import Login
from .people import GROUPS, People, Person
from .provider import code_for
from .realm import SUCCESS, Journey, Realm, Servers

ENTERPRISE = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
PROBE = "probe"
FORMER_PASSWORD = "of-the-former-system-7"
GROUP_CLAIMS: dict[str, object] = {"groupsClaim": "groups", "groupMappings": [f"{it}={it}" for it in GROUPS]}

PROVIDER_JOURNEY: Journey = {
    "select": ("SelectIdPNode", {"includeLocalAuthentication": False}, {"socialAuthentication": "provider"}),
    "provider": ("SocialProviderHandlerNode", {}, {"ACCOUNT_EXISTS": SUCCESS, "NO_ACCOUNT": "create"}),
    "create": ("ProvisionDynamicAccountNode", {}, {"outcome": SUCCESS}),
}


def former_password(person: Person) -> str:
    """An import leaves out a password that several users have."""
    return f"{FORMER_PASSWORD}-{person.id}"


def address(person: Person) -> str:
    return f"{person.name}@example.test"


class Upstream(ABC):
    # Whether the realm learns of a leaver who does not try to sign in.
    reports_leavers = True
    # If not, the accounts belong to their users, who keep them when they leave.
    manages_users = True
    import_options: tuple[str, ...] = ()

    def __init__(self, servers: Servers, people: People, name: str):
        self.servers = servers
        self.people = people
        self.name = name

    @abstractmethod
    def former_system(self) -> Path:
        """Returns a file with the present people, as the former system exports them."""

    def keycloak_export(self, users: list[dict[str, object]], **settings: object) -> Path:
        groups = [{"name": group, "path": f"/{group}"} for group in [*GROUPS, "auditors"]]
        export = {"realm": self.name, "enabled": True, "groups": groups, "users": users, **settings}

        file = self.servers.directory / f"{self.name}-realm.json"
        file.write_text(json.dumps(export))
        return file

    def former_name(self, person: Person) -> str:
        return person.name

    def import_people(self, realm: Realm) -> None:
        realm.require_command("import", self.former_system(), "--realm", realm.name, *self.import_options)

    @abstractmethod
    def connect(self, realm: Realm) -> None:
        """Configures a realm, with the secrets that no export has."""

    @abstractmethod
    def synchronize(self, realm: Realm) -> None:
        """Returns when the realm has all that it gets without logins."""

    @abstractmethod
    def login(self, person: Person, *, is_complete: bool = True) -> Login:
        """Returns how a person signs in through this system."""


class Provider(Upstream):
    reports_leavers = False
    provider = "employer"
    import_options: tuple[str, ...] = ("--map", "custom-department=departmentNumber", "--plain-passwords")

    def link(self, person: Person) -> str:
        return f"{self.provider}-{person.id}"

    def former_system(self) -> Path:
        """Keycloak, which has brokered the logins of most people."""

        def user(person: Person) -> dict[str, object]:
            return {
                "username": person.name,
                "enabled": True,
                "credentials": [{"type": "password", "value": former_password(person)}],
                "federatedIdentities": [{"identityProvider": self.provider, "userId": person.id}] * person.had_link,
                "attributes": {"department": [person.department]},
                "groups": [f"/{group}" for group in self.people.imported_groups(person)],
            }

        config = {"clientId": "us", "tokenUrl": f"{self.servers.provider_url}/t"}
        providers = [{"alias": self.provider, "providerId": "oidc", "config": config}]

        return self.keycloak_export(list(map(user, self.people.employed())), identityProviders=providers)

    def settings(self) -> dict[str, object]:
        return GROUP_CLAIMS | ({"managesUsers": self.manages_users} if self.servers.has_managers() else {})

    def registration(self) -> tuple[str, dict[str, object]]:
        """Returns the type of the provider, and the settings with which a realm reaches it."""
        url = self.servers.provider_url
        endpoints = {"authorizationEndpoint": f"{url}/a", "tokenEndpoint": f"{url}/t", "userInfoEndpoint": f"{url}/u"}

        return "oidcConfig", {"enabled": True, "clientId": "us", "clientSecret": PASSWORD, "scopes": [], **endpoints}

    def connect(self, realm: Realm) -> None:
        provider_type, registration = self.registration()
        path = f"realm-config/services/SocialIdentityProviders/{provider_type}/{self.provider}"

        realm.send("PUT", path, registration | self.settings())
        realm.add_journey("Employer", PROVIDER_JOURNEY)

    def synchronize(self, realm: Realm) -> None:
        """A provider says nothing between logins."""

    def login(self, person: Person, *, is_complete: bool = True) -> Login:
        # A newcomer cannot register a leaver's name.
        claims: dict[str, object] = {"sub": person.id, "preferred_username": f"{person.name}.{person.id}"}
        claims |= {"groups": sorted(person.groups)} if is_complete else {"_claim_names": {"groups": "src1"}}

        def visit(url: str) -> str:
            [state] = parse_qs(urlparse(url).query)["state"]
            return urlencode({"code": code_for(claims), "state": state})

        return Login("Employer", passkey=person.passkey, provider=self.provider, visit_provider=visit)


class PartnerProvider(Provider):
    """A provider that gives groups, but does not manage its users."""

    manages_users = False
    provider = "partner"


class Scim(Provider):
    """A client that sends whole users and groups, as Okta does. Its users sign in at the provider."""

    reports_leavers = True
    # If so, the former system has other names, and the client finds users by their address, as Entra ID can.
    matches_by_address = True

    def __init__(self, servers: Servers, people: People, name: str):
        super().__init__(servers, people, name)
        self.ids: dict[tuple[str, str], str] = {}

    def former_name(self, person: Person) -> str:
        return f"{person.name}.old" if self.matches_by_address else person.name

    def former_system(self) -> Path:
        def row(person: Person) -> str:
            groups = "|".join(self.people.imported_groups(person))
            fields = [self.former_name(person), address(person), groups, person.department, former_password(person)]
            return ",".join(fields) + "\n"

        file = self.servers.directory / f"{self.name}.csv"
        file.write_text("username,mail,groups,departmentNumber,password\n" + "".join(map(row, self.people.employed())))
        return file

    def settings(self) -> dict[str, object]:
        return {"scimClient": "hr"}

    def connect(self, realm: Realm) -> None:
        core = {"userpassword": PASSWORD, "scopes": ["quorate:scim"]}
        advanced = {"grantTypes": ["client_credentials"], "tokenEndpointAuthMethod": "client_secret_post"}
        client = {"coreOAuth2ClientConfig": core, "advancedOAuth2ClientConfig": advanced}

        realm.send("PUT", "realm-config/agents/OAuth2Client/hr", client)
        super().connect(realm)

    def synchronize(self, realm: Realm) -> None:
        form = {
            "grant_type": "client_credentials",
            "scope": "quorate:scim",
            "client_id": "hr",
            "client_secret": PASSWORD,
        }
        token = realm.node.request("POST", f"/am/oauth2/{realm.path}/access_token", form=form)[1]["access_token"]

        def request(method: str, path: str, body: object = None) -> tuple[int, Any]:
            headers = {"Authorization": f"Bearer {token}"}
            return realm.node.request(method, f"/am/scim/v2/{realm.path}/{path}", headers, body)

        def send(method: str, path: str, body: object = None) -> Any:
            status, response = request(method, path, body)
            require(status < 300, f"SCIM: {method} {path}: {status} {response}")
            return response

        def find_or_create(endpoint: str, match: str, body: dict[str, object]) -> str:
            for found in send("GET", f"{endpoint}?filter={quote(match)}")["Resources"]:
                if request("PUT", f"{endpoint}/{found['id']}", body)[0] != 409:
                    return str(found["id"])

                # As the guides say, an administrator deletes the blocked account of an earlier namesake.
                require(realm.send("GET", f"users/{found['userName']}").get("blockedBy"), f"SCIM: 409 for {found}")
                realm.send("DELETE", f"users/{found['userName']}")

            return str(send("POST", endpoint, body)["id"])

        def write(endpoint: str, own_id: str, match: str, body: dict[str, object]) -> None:
            if (realm.name, own_id) not in self.ids:
                self.ids[realm.name, own_id] = find_or_create(endpoint, match, body)

            send("PUT", f"{endpoint}/{self.ids[realm.name, own_id]}", body)

        for person in self.people.all:
            if not person.is_employed and (realm.name, person.id) in self.ids:
                send("DELETE", f"Users/{self.ids.pop((realm.name, person.id))}")

        for person in self.people.employed():
            by_address = f'emails[type eq "work"].value eq "{address(person)}"'
            match = by_address if self.matches_by_address else f'userName eq "{person.name}"'

            emails = [{"type": "work", "value": address(person)}]
            attributes = {"userName": person.name, "externalId": person.id, "active": True, "emails": emails}
            write("Users", person.id, match, attributes | {ENTERPRISE: {"department": person.department}})

        for group in GROUPS:
            members = [{"value": self.ids[realm.name, person.id]} for person in self.people.members(group)]
            write("Groups", group, f'displayName eq "{group}"', {"displayName": group, "members": members})


class ScimWithClaims(Scim):
    """The provider also reports the groups at each login."""

    matches_by_address = False

    def settings(self) -> dict[str, object]:
        return super().settings() | GROUP_CLAIMS


class Directory(Upstream):
    """OpenLDAP, with a unit for each case."""

    import_options = ("--map", "custom-department=departmentNumber")

    def __init__(self, servers: Servers, people: People, name: str):
        super().__init__(servers, people, name)
        self.unit = f"ou={name},{DOMAIN}"
        self.entries: dict[Person, str] = {}

        servers.ldap.add_unit(self.unit)
        servers.ldap.add_person(PROBE, self.unit)
        for group in GROUPS:
            servers.ldap.add_group(f"cn={group},{self.unit}")

    def update_entries(self) -> None:
        ldap = self.servers.ldap
        for person in [person for person in self.entries if not person.is_employed]:
            ldap.delete(self.entries.pop(person))

        changes = []
        for person in self.people.employed():
            dn = f"uid={person.name},{self.unit}"
            if person not in self.entries:
                ldap.add_person(person.name, self.unit)
            elif self.entries[person] != dn:
                ldap.move(self.entries[person], f"uid={person.name}")

            self.entries[person] = dn
            changes.append(
                f"dn: {dn}\nchangetype: modify\nreplace: departmentNumber\ndepartmentNumber: {person.department}\n"
            )

        for group in GROUPS:
            members = [ldap.administrator, *(self.entries[person] for person in self.people.members(group))]
            lines = "".join(f"member: {member}\n" for member in members)
            changes.append(f"dn: cn={group},{self.unit}\nchangetype: modify\nreplace: member\n{lines}")
        ldap.apply("\n".join(changes))

    def replace_group(self, group: str) -> None:
        """Deletes a group, and creates another one with its DN."""
        self.servers.ldap.delete(f"cn={group},{self.unit}")
        self.servers.ldap.add_group(f"cn={group},{self.unit}")

    def bind_mapping(self, realm: Realm, group: str) -> None:
        if self.servers.has_managers():
            dn = f"cn={group},{self.unit}"
            realm.require_command("mapping", "bind", dn, "--directory", "ldap/directory", "--realm", realm.name)

    def former_system(self) -> Path:
        """Keycloak, with a user federation."""
        self.update_entries()

        def user(person: Person) -> dict[str, object]:
            dn = self.entries[person]
            entry = self.servers.ldap.tool("ldapsearch", "-LLL", "-b", dn, "-s", "base", "entryUUID")
            attributes = {"LDAP_ID": [entry.split("entryUUID: ")[1].strip()], "LDAP_ENTRY_DN": [dn]}
            groups = [f"/{group}" for group in self.people.imported_groups(person)]

            return {
                "username": person.name,
                "enabled": True,
                "federationLink": "ldap",
                "attributes": attributes | {"department": [person.department]},
                "groups": groups,
            }

        return self.keycloak_export(list(map(user, self.people.employed())))

    def connect(self, realm: Realm) -> None:
        self.update_entries()

        ldap = self.servers.ldap
        module = {
            "primaryLdapServer": [f"{ldap.host}:{ldap.port}"],
            "userSearchStartDN": [self.unit],
            "userBindDN": ldap.reader,
            "userBindPassword": LDAP_PASSWORD,
            "userProfileRetrievalAttribute": "uid",
            "userSearchAttributes": ["uid"],
            "profileAttributeMappings": ["departmentNumber|departmentNumber"],
            "groupMappings": [f"cn={group},{self.unit}={group}" for group in GROUPS],
            "accountCheckSeconds": 1,
        }
        realm.send("PUT", "realm-config/authentication/modules/ldap/directory", module)
        realm.send("PUT", "realm-config/authentication", {"userprofile": {"dynamicProfileCreation": "true"}})
        realm.send("PUT", "realm-config/services/managedUsers", {"passwordDirectory": "directory"})

    def synchronize(self, realm: Realm) -> None:
        self.update_entries()
        require(Login(name=PROBE, password=LDAP_PASSWORD).session(realm), "the probe cannot sign in")

        # A whole round of the check lies between these two results.
        for status in ["Inactive", "Active"]:
            self.servers.ldap.set_locked(f"uid={PROBE},{self.unit}", is_locked=status == "Inactive")
            self.wait_for_probe(realm, status)

    def wait_for_probe(self, realm: Realm, status: str) -> None:
        realm.node.wait_until(
            f"the probe is {status}", lambda: realm.send("GET", f"users/{PROBE}")["inetUserStatus"] == [status]
        )

    def login(self, person: Person, *, is_complete: bool = True) -> Login:
        self.update_entries()

        password = LDAP_PASSWORD if is_complete else "a wrong password"
        return Login(name=person.name, password=password, passkey=person.passkey)
