"""What REST has created behaves the same in a realm that gets its `get -o yaml`, unless that names a gap.

tests/browser/round-trip.test.js checks the same for objects that are created in the console.
"""

from collections.abc import Callable
from typing import Any

import pytest
import yaml

from tests.harness.browser import Browser

from .company import CALLBACK, USER_PASSWORD, Company, api, application, service
from .credentials import CLUSTER, Key, Secret, Workload, binding

pytestmark = pytest.mark.extended

KEY = Key("billing")
STOPPED = Key("stopped")
DEPLOY = Workload("deploy", "job:shop")
POD = Workload("shop-orders", "pod:shop:orders")
MISSING = "# Not in this file: "

# The section, the REST collection and the word for `quorate get` of each kind.
KINDS = [
    ("groups", "groups", "groups"),
    ("clients", "clients", "clients"),
    ("workloadIssuers", "workload-issuers", "workload-issuers"),
    ("teams", "teams", "teams"),
    ("apis", "apis", "apis"),
    ("restrictions", "restrictions", "restrictions"),
]


def put_group(company: Company, name: str, group: object) -> None:
    headers = {**company.headers, "Accept-API-Version": "protocol=2.1,resource=4.1"}
    status, response = company.node.request("PUT", f"{company.rest}/groups/{name}", headers, group)

    assert status == 201, response


def fill(company: Company) -> None:
    """Makes objects of all six kinds."""
    put_group(company, "sales", {"members": {"uniqueMember": ["ada"]}})
    put_group(company, "staff", {"members": {"uniqueMember": ["bob"]}, "subgroups": ["sales"]})

    wiki = application(consent="skip", allowedGroups=["staff"], logoutRedirectUris=["https://app.invalid/"])
    company.put("clients/wiki", {**wiki, "origins": ["https://app.invalid"], "scopes": ["openid", "email", "groups"]})
    company.put("clients/payroll", application(mfa=True, backchannelLogoutUri="https://app.invalid/logout"))
    company.put("clients/tv", {"type": "device"})
    company.put("clients/deploy", service(scopes=["quorate:write"]))
    for key in (KEY, STOPPED):
        company.put(f"clients/{key.client}", service(keys=[key.public]))

    bindings = [{"client": DEPLOY.client, "claims": {"sub": DEPLOY.subject}}]
    company.put("workload-issuers/cluster", {**CLUSTER, "clients": bindings, "maxTokenLifetime": 3600})

    team = {"prefix": "shop-", "hosts": ["shop.invalid"], "members": [{"client": "deploy"}], "allowedGroups": []}
    company.put("teams/shop", {**team, "allowedWorkloads": [binding("pod:shop:*")]})
    company.put(f"clients/{POD.client}", service(owners=[{"team": "shop"}], workloads=[binding(POD.subject)]))

    defaults = company.send("GET", "realm-config/files")["apiDefaults"]
    stock = api(KEY.client, STOPPED.client, POD.client, {"client": "wiki", "group": "sales"}, tokenLifetime=60)
    company.put("apis/stock", {**defaults, **stock, "description": "Costs &{price}", "owners": [{"team": "shop"}]})

    company.put("restrictions/leak", {"clients": [STOPPED.client], "reason": "Leaked key", "expires": "2077-01-01"})
    company.put("restrictions/closed", {"apis": ["stock"], "routes": [{"path": "/items/9"}]})


def behavior(company: Company) -> dict[str, Any]:
    token = company.token(KEY)
    deploy = {"Authorization": f"Bearer {company.token(DEPLOY, 'quorate:write')}"}
    logins = {user: company.sign_in(Browser(user, USER_PASSWORD), "wiki") for user in ("ada", "bob", "eve")}

    return {
        "callers": [company.opens(credential) for credential in (KEY, STOPPED, POD)],
        "paths": [company.check(token, path=path) for path in ("/items/7", "/items/7;x=1", "/items/9", "/other")],
        "logins": [login.get("error") for login in logins.values()],
        "users": [company.admits(user, "wiki") for user in ("ada", "bob")],
        "team": [
            company.node.request("PUT", f"{company.rest}/apis/{name}", deploy, api())[0] for name in ("shop-a", "pay-a")
        ],
    }


def read(company: Company, *kinds: str) -> str:
    """Returns one file with all objects of these kinds, without their realm."""
    texts = [company.admin.run("get", kind, "-o", "yaml").stdout for kind in kinds]

    return "---\n".join(texts).replace(f"realm: /{company.name}\n", "")


@pytest.fixture
def realms(new_company: Callable[[], Company]) -> tuple[Company, Company]:
    first, second = new_company(), new_company()
    for company in (first, second):
        company.allow_skipping_consent()
        company.add_users("ada", "bob", "eve")

    return first, second


def test_all_kinds_behave_the_same(realms: tuple[Company, Company]) -> None:
    original, copy = realms
    fill(original)

    text = read(original, *(kind for _, _, kind in KINDS))
    assert MISSING not in text
    copy.admin.apply(text, "--strict")

    for client in original.send("GET", "clients?_queryFilter=true")["result"]:
        assert copy.attributes(client["_id"]) == original.attributes(client["_id"])
    assert read(copy, *(kind for _, _, kind in KINDS)) == text
    original.admin.plan(text, status=0)

    expected = {
        "callers": [True, False, True],
        "paths": [200, 403, 403, 403],
        "logins": [None, None, "access_denied"],
        "users": [True, False],
        "team": [201, 403],
    }
    assert behavior(original) == expected
    assert behavior(copy) == expected


def test_the_console_shows_the_file_that_get_writes(realms: tuple[Company, Company]) -> None:
    company = realms[0]
    fill(company)
    headers = {**company.headers, "Accept-API-Version": "protocol=2.1,resource=4.1"}

    for section, collection, kind in KINDS:
        for name, fields in yaml.safe_load(read(company, kind))[section].items():
            path = f"realm-config/agents/OAuth2Client/{name}" if section == "clients" else f"{collection}/{name}"
            stored = company.node.request(
                "GET", f"{company.rest}/{path}", headers if section == "groups" else company.headers
            )[1]

            body = {"section": section, "name": name, "object": stored}
            text = company.send("POST", "realm-config/files?_action=format", body)["text"]
            assert yaml.safe_load(text)[section] == {name: fields}


def test_the_output_names_what_a_file_cannot_carry(realms: tuple[Company, Company]) -> None:
    original, copy = realms
    secret = Secret("wiki", "secret-of-the-wiki")

    original.put("clients/wiki", {"type": "web", "secret": secret.value, "redirectUris": [CALLBACK]})
    original.edit("wiki", "coreOAuth2ClientConfig", accessTokenLifetime=60, status="Inactive")
    original.edit("wiki", "coreOpenIDClientConfig", acceptedAcrValues=["gold"], claimMappings=["job=title"])
    original.put("clients/legacy", {"public": True, "redirectUris": [CALLBACK]})
    original.edit("legacy", "coreOpenIDClientConfig", allowedGroups=["admins"])
    put_group(original, "admins", {"description": "They administer", "privileges": {"RealmAdmin": True}})
    original.put("workload-issuers/cluster", {"issuer": CLUSTER["issuer"], "bearerToken": secret.value})

    for kind, name, missing in [
        ("client", "wiki", ["secret", "accessTokenLifetime", "status", "acceptedAcrValues", "claimMappings"]),
        ("client", "legacy", ["allowedGroups"]),
        ("group", "admins", ["description", "RealmAdmin"]),
        ("workload-issuer", "cluster", ["bearerToken"]),
    ]:
        output = original.admin.run("get", kind, name, "-o", "yaml")

        assert [setting for setting in missing if setting not in output.line(MISSING)] == []
        assert secret.value not in output.text

    text = read(original, "clients", "groups")
    original.admin.plan(text, status=0)
    copy.admin.apply(text)
