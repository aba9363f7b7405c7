"""Requests and responses of a running node match the committed OpenAPI document, and have no undeclared members."""

from collections.abc import Mapping
from typing import Any
from urllib.parse import urlencode

import pytest
from jsonschema import ValidationError

from . import document
from .server import REALM, Server

ISSUER = "/oauth2/realms/root/realms/{realm}"
HOST = "stock.example.com"

TEAM = {
    "name": "shop",
    "description": "Sells things",
    "prefix": "shop-",
    "hosts": ["*.shop.example.com"],
    "members": [{"group": "staff"}, {"client": "shop-web"}],
    "allowedGroups": ["staff", "tenant-*"],
    "allowedAttributes": ["departmentNumber"],
    "allowedWorkloads": [{"issuer": "ci", "claims": {"sub": "repo:shop:*"}}],
}

RULE = {"client": "shop-web", "scopes": ["read"], "expires": "2099-01-01T00:00:00Z", "reason": "Shows items"}

API = {
    "name": "stock",
    "description": "Stock levels",
    "resources": ["https://stock.example.com", "https://stock.example.com/v1"],
    "scopes": {"read": "Read", "write": "Write"},
    "tokenFormat": "opaque",
    "tokenLifetime": 600,
    "access": [
        RULE,
        {"client": "shop-web", "group": "staff", "scopes": ["write"], "mfa": True, "maxAge": 600},
        {"selfRegistered": True, "user": "*", "scopes": ["read"]},
    ],
    "routes": [
        {"methods": ["GET"], "path": "/items", "scopes": ["read"], "subjectType": "client", "allowUpgrade": False},
        {"path": "/orders", "anyOf": [["write"]], "mfa": True, "maxAge": 60},
        {"path": "/users/{id}", "scopes": [], "when": [{"params": {"id": "user.name"}, "group": "staff"}]},
        {"path": "/health", "public": True},
        {"path": "/internal", "deny": True},
    ],
    "implementedBy": ["billing"],
    "introspectors": ["shop-web"],
    "hosts": ["stock.example.com", {"host": "old.example.com", "basePath": "/stock"}],
    "basePath": "/v1",
    "allowPreflight": True,
    "allowEncodedSlashes": True,
    "allowEncodedDelimiters": True,
    "strictPaths": True,
    "server": "express",
    "forwardGroups": ["staff"],
    "maxStaleSeconds": 5,
    "tests": [
        {"name": "Lists", "client": "shop-web", "method": "GET", "path": "/v1/items", "expect": "allow"},
        {"method": "GET", "host": "stock.example.com", "path": "/v1/items", "expect": 401, "outcome": "no_token"},
    ],
    "owners": [{"group": "staff"}],
}

# The fields that would be in the way of the requests to `API`.
OTHER_API = {"scopes": {"read": ""}, "enforcement": "report", "senderConstraint": "dpop", "requireSecondPerson": True}


class Client:
    """Sends requests to the paths of the document, and validates them and their responses."""

    def __init__(self, server: Server, headers: Mapping[str, str] | None = None):
        self.server = server
        self.headers = headers or server.admin

    def send(
        self, method: str, template: str, body: object = None, *, ids: str = "", status: int = 200, **query: str
    ) -> Any:
        """`ids` replaces the one parameter in the path."""
        path = "/".join(ids if element.startswith("{") else element for element in template.split("/"))
        target = f"/am{path}?{urlencode({'realm': f'/{REALM}', **query})}"
        response = self.server.node.send(method, target, self.headers, body)
        assert response.status == status, response.body

        key = document.actions(template)[query["_action"]] if "_action" in query else template
        if body is not None and status < 400:
            document.validate_request(method, key, body)
        document.validate_response(method, key, status, response.body)
        return response.body

    def act(self, template: str, action: str, body: object, schema: str, ids: str = "") -> Any:
        """Runs an action whose result has the type `schema`."""
        assert action in document.actions(template)

        result = self.send("POST", template, body, ids=ids, _action=action)
        document.validate_as(result, schema)
        return result

    def as_gateway(self, endpoint: str, status: int, headers: Mapping[str, str] | None = None, path: str = "") -> None:
        template = ISSUER + endpoint
        target = "/am" + template.format(realm=REALM, api="stock", path=path)
        response = self.server.node.send("GET", target, {"Host": HOST, **(headers or {})})
        assert response.status == status, response.body

        document.validate_response("GET", template, status, response.body)
        declared = document.DOCUMENT["paths"][template]["get"]["responses"][str(status)].get("headers", {})
        assert {name.lower() for name in response.headers if name.lower().startswith("x-auth-")} == set(declared)


def forwarded(path: str, token: str | None = None) -> dict[str, str]:
    credentials = {"Authorization": f"Bearer {token}"} if token else {}
    return {"X-Forwarded-Method": "GET", "X-Forwarded-Host": HOST, "X-Forwarded-Uri": path, **credentials}


@pytest.fixture(scope="module")
def client(server: Server) -> Client:
    server.create("PUT", f"groups/staff?realm=/{REALM}", {})
    server.create_client("shop-web", [])
    server.create_client("billing", [])

    issuer = {
        "issuer": "https://ci.example.com",
        "jwksUri": "https://ci.example.com/keys",
        "bearerToken": "token",
        "clients": [{"client": "billing", "claims": {"sub": "repo:billing"}}],
    }
    client = Client(server)
    client.send("PUT", "/json/workload-issuers/{id}", issuer, ids="ci", status=201)
    client.send("POST", "/json/teams", TEAM, status=201)
    client.send("PUT", "/json/apis/{id}", API, ids="stock", status=201)
    return client


def test_an_undeclared_member_is_detected() -> None:
    with pytest.raises(ValidationError, match="colour"):
        document.validate_as({"members": [{"group": "staff", "colour": "red"}]}, "Team")


def test_every_field_of_a_team_and_an_api_is_shown_as_it_was_written(client: Client) -> None:
    other = client.send("PUT", "/json/apis/{id}", OTHER_API, ids="other", status=201)
    api = client.send("GET", "/json/apis/{id}", ids="stock")
    team = client.send("GET", "/json/teams/{id}", ids="shop")

    assert team.items() >= TEAM.items()
    assert api.items() >= API.items()
    assert other.items() >= OTHER_API.items()

    assert set(team) == set(document.SCHEMAS["Team"]["properties"])
    assert {*api, *other} == set(document.SCHEMAS["Api"]["properties"])


@pytest.mark.parametrize("collection", ["teams", "apis", "clients", "workload-issuers", "client-access"])
def test_queries(client: Client, collection: str) -> None:
    assert client.send("GET", f"/json/{collection}", _queryFilter="true")["result"]
    assert client.send("GET", f"/json/{collection}", _queryFilter="true", _fields="_id")["result"]


def test_errors(client: Client) -> None:
    client.send("GET", "/json/teams/{id}", ids="nobody", status=404)
    client.send("POST", "/json/teams", TEAM, status=409)
    error = client.send("PUT", "/json/teams/{id}", {"prefx": "hr-"}, ids="hr", status=400)

    assert "unknown field; use one of name, description, prefix, hosts, members, allowedGroups" in error["message"]


def test_access_requests(client: Client) -> None:
    request = {"api": "stock", "client": "shop-web", "group": "staff", "scopes": ["write"], "reason": "Takes orders"}
    instance = "/json/access-requests/{id}"

    weakening = client.send("POST", "/json/access-requests", request, status=201)
    assert weakening["weakens"]
    client.act(instance, "reject", {"comment": "Keep MFA"}, "AccessRequest", weakening["_id"])

    client.send("PUT", "/json/apis/{id}", {"scopes": {"write": ""}}, ids="orders", status=201)
    approved = client.send("POST", "/json/access-requests", {**request, "api": "orders"}, status=201)
    client.act(instance, "approve", {"expires": "2099-01-01"}, "AccessRequest", approved["_id"])

    history = client.act("/json/apis/{id}", "history", {}, "History", "orders")
    assert len(history["current"]["access"]) == 1
    assert [version["content"]["access"] for version in history["result"]] == [[]]

    client.act("/json/access-requests", "listApis", {}, "ApiCatalog")
    client.send("GET", "/json/access-requests", _queryFilter="true")
    client.send("DELETE", instance, ids=weakening["_id"])
    assert "put" not in document.DOCUMENT["paths"][instance]


def test_actions_of_apis(client: Client, server: Server) -> None:
    instance = "/json/apis/{id}"

    client.act(instance, "explain", {"client": "shop-web", "path": "/v1/items"}, "ApiExplanation", "stock")
    client.act(instance, "test", {}, "ApiTestResults", "stock")
    for token in (server.token("shop-web", "api://stock/read"), "no token"):
        client.act("/json/apis", "inspectToken", {"token": token}, "InspectedToken")


def test_decisions_are_lists(client: Client) -> None:
    resource = "http://localhost/"

    assert client.send("POST", "/json/policies", {"resources": [resource]}, _action="evaluate")
    assert client.send("POST", "/json/policies", {"resource": resource}, _action="evaluateTree")


def test_a_realm_administrator_lists_the_outcomes_of_a_node(server: Server) -> None:
    administrator = Client(server, server.log_in_member("administrators", ["RealmAdmin"]))
    nodes = "/json/realm-config/authentication/authenticationtrees/nodes/{type}"

    outcomes = administrator.send("POST", nodes, {}, ids="UsernameCollectorNode", _action="listOutcomes")

    assert [outcome["id"] for outcome in outcomes] == ["outcome"]


def test_what_a_member_of_a_team_sees(client: Client, server: Server) -> None:
    member = Client(server, server.log_in_member("buyers", []))
    client.send("POST", "/json/teams", {"name": "buy", "prefix": "buy-", "members": [{"group": "buyers"}]}, status=201)

    owned = {"owners": [{"team": "buy"}]}
    client.send("PUT", "/json/realm-config/agents/OAuth2Client/{id}", owned, ids="buy-web", status=201)

    teams = member.send("GET", "/json/teams", _queryFilter="true")
    explanation = member.act("/json/apis/{id}", "explain", {"client": "buy-web"}, "ApiExplanation", "stock")

    assert teams["filteredByOwnership"]
    assert explanation["filteredByOwnership"]


def test_the_descriptor_of_a_client_lists_every_member(client: Client) -> None:
    collection = "/json/realm-config/agents/OAuth2Client"
    instance = collection + "/{id}"
    workloads = [{"issuer": "ci", "claims": {"sub": "repo:shop:jobs"}}]

    content = {"_id": "shop-jobs", "owners": [{"team": "shop"}], "workloads": workloads}
    created = client.send("POST", collection, content, status=201)
    assert created.items() >= content.items()

    _, descriptor = client.server.node.request("GET", f"/am{collection}?_api", client.headers)
    put = descriptor["paths"][instance.replace("/json", "/realms/root")]["put"]
    schema = put["requestBody"]["content"]["application/json"]["schema"]
    assert schema["properties"].pop("removeSecret")["writeOnly"]
    assert schema["properties"].pop("secondSecret")["writeOnly"]
    assert set(created) - {"_id", "_rev", "_type"} == set(schema["properties"])

    assert "workloads" not in client.send("PUT", instance, {"workloads": []}, ids="shop-jobs")


def test_a_request_can_have_a_custom_attribute_of_a_user(client: Client) -> None:
    content = {"username": "tenant", "userpassword": "a password of some length", "custom-tenant": ["north"]}

    assert client.send("PUT", "/json/users/{id}", content, ids="tenant", status=201)["custom-tenant"] == ["north"]


def test_a_user_that_was_read_can_be_written_back(client: Client) -> None:
    instance = "/json/users/{id}"
    client.send("PUT", instance, {"userpassword": "a password of some length"}, ids="edited", status=201)

    user = client.send("GET", instance, ids="edited")

    assert client.send("PUT", instance, {**user, "cn": ["Edited"]}, ids="edited")["cn"] == ["Edited"]


def test_a_client_that_was_read_can_be_written_back(client: Client) -> None:
    instance = "/json/realm-config/agents/OAuth2Client/{id}"
    content = {"advancedOAuth2ClientConfig": {"dpop_bound_access_tokens": True}}
    client.send("PUT", instance, content, ids="bound", status=201)

    read = client.send("GET", instance, ids="bound")

    assert client.send("PUT", instance, read, ids="bound") == read


def test_history(client: Client) -> None:
    instance = "/json/teams/{id}"
    client.send("PUT", instance, {"prefix": "old-"}, ids="renamed", status=201)
    client.send("PUT", instance, {"prefix": "new-"}, ids="renamed")

    history = client.act(instance, "history", {}, "History", "renamed")

    assert history["current"]["prefix"] == "new-"
    assert [version["content"]["prefix"] for version in history["result"]] == ["old-"]


def test_search_of_the_audit_trail(client: Client) -> None:
    conditions = {"topics": ["config"], "object": "stock", "from": "2020-01-31T12:00:00Z"}

    client.act("/json/realm-audit/trail", "search", {}, "AuditEvents")
    client.act("/json/realm-audit/trail", "search", conditions, "AuditEvents")

    assert document.SCHEMAS["AuditSearch"]["properties"].keys().isdisjoint({"realm", "objectHolders", "personHolders"})


def test_keys(client: Client) -> None:
    keys = "/json/global-config/keys"

    assert client.send("POST", keys, {"realm": "/", "keepSeconds": 60}, _action="rotate", realm="/")["keys"]
    assert client.send("POST", keys, {"realm": f"/{REALM}"}, _action="listSecrets", realm="/")["secrets"]
    assert client.send("GET", keys, realm="/")["keySets"]


def test_rotation_of_a_secret(client: Client, server: Server) -> None:
    secret = "/json/realm-config/agents/OAuth2Client/{client}/secret"
    server.create_client("rotated", [])

    status = client.send("GET", secret, ids="rotated")
    document.validate_as(status, "SecretStatus")

    rotation = {"secret": "the next secret", "keepFormerSeconds": 60, "revision": status["revision"]}
    assert client.act(secret, "rotate", rotation, "FormerSecret", "rotated")["formerValidUntil"]
    assert client.act(secret, "endFormer", {}, "FormerSecret", "rotated")["formerValidUntil"] is None


def test_relations_of_groups_and_users(client: Client, server: Server) -> None:
    server.log_in_member("guests", [])
    groups = "/json/realm-audit/groups"

    assert client.act(groups, "summarize", {"groups": ["guests"]}, "GroupSummaries")["result"]
    assert client.act(groups + "/{id}", "relations", {}, "GroupWithMembers", "guests")["members"]
    assert client.act("/json/apis", "reachable", {"user": "member-of-guests"}, "ReachableApis")["result"]


def test_holds_and_the_caller(client: Client) -> None:
    holds = "/json/apis/{name}/holds"

    assert client.act(holds, "hold", {"settings": ["tokenLifetime"]}, "Holds", "stock")["held"]
    client.send("GET", holds, ids="stock")
    client.send("GET", "/json/serverinfo/caller")


def test_gateway_endpoints_and_the_usage_that_they_record(client: Client, server: Server) -> None:
    token = server.token("shop-web", "api://stock/read")
    assert server.token("billing", "api://stock/read") is None

    for scope in ("/apis/{api}", "/gateway"):
        client.as_gateway(f"{scope}/forward-auth", 200, forwarded("/v1/items", token))
        client.as_gateway(f"{scope}/forward-auth", 401, forwarded("/v1/items"))
        client.as_gateway(f"{scope}/forward-auth", 403, forwarded("/v1/orders", token))
        client.as_gateway(f"{scope}/ready", 200)
        client.as_gateway(f"{scope}/.well-known/oauth-protected-resource/{{path}}", 200, path="v1")

    original = {"X-Original-Method": "GET", "X-Original-URL": "https://stock.example.com/v1/items"}
    client.as_gateway("/apis/{api}/auth-url", 401, original)
    client.as_gateway("/apis/{api}/ext-authz/{path}", 200, path="v1/health")
    client.as_gateway("/gateway/forward-auth", 403, forwarded("/of/no/api"))

    usage = client.send("GET", "/json/apis/{name}/usage", ids="stock")
    assert all(usage[name] for name in ("grants", "denials", "calls", "deniedChecks", "deniedCallers"))
    assert client.send("GET", "/json/api-usage")["unmatchedRequests"]["hosts"]
    assert client.send("GET", "/json/client-access/{id}", ids="shop-web")["apis"]
    assert client.send("GET", "/json/realm-audit/checks")["apis"]
    assert client.act("/json/apis/{id}", "proposeRules", {}, "RuleProposal", "stock")["rules"]
    assert client.act("/json/apis/{id}", "plan", {"delete": True}, "WritePlan", "stock")["dependents"]


def test_no_resource_runs_a_standard_action_that_it_does_not_declare(server: Server) -> None:
    """These names have a right at every resource, so only this test finds a missing declaration."""
    names = ["schema", "template", "getType", "getAllTypes", "getCreatableTypes", "nextdescendents"]
    names += ["validate", "listOutputs", "copy", "move", "clone"]

    undeclared = []
    for template in {key.partition("?")[0] for key in document.DOCUMENT["paths"]}:
        post = document.DOCUMENT["paths"].get(template, {}).get("post")

        # A handler that is no resource does not list its actions.
        is_listed = post is None or post["summary"] == "Create" or document.actions(template)
        if not template.startswith("/json") or "{" in template or not is_listed:
            continue

        for name in set(names) - set(document.actions(template)):
            status, _ = server.node.request("POST", f"/am{template}?_action={name}", server.admin, {})
            if status < 400:
                undeclared.append(f"{template}?_action={name}")

    assert undeclared == []
