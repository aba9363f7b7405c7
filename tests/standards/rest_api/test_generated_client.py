"""A client that is generated from the committed OpenAPI document works with a running node."""

import importlib
import json
import sys
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from tests.harness.node import LOOPBACK, run

from . import document
from .server import REALM, Server

pytestmark = pytest.mark.extended

PACKAGE = "quorate_client"
HOSTS = ["stock.example.com", "old.example.com"]
SESSION_HEADER = "iPlanetDirectoryPro"


def generate(directory: Path) -> None:
    """Generates the client. Any part of the document that the generator would skip is an error."""
    # The default hooks only format the code.
    (directory / "config.json").write_text(json.dumps({"post_hooks": []}))

    options = ["--meta", "none", "--config", "config.json", "--output-path", PACKAGE, "--fail-on-warning"]
    run([sys.executable, "-m", "openapi_python_client", "generate", "--path", document.PATH, *options], directory)


def generated(module: str) -> Any:
    return importlib.import_module(f"{PACKAGE}.{module}")


def call(operation: str, client: object, *ids: str, **arguments: object) -> Any:
    module = generated(f"api.{operation}")
    return module.sync(*ids, client=client, realm=f"/{REALM}", accept_api_version="resource=1.0", **arguments)


def test_it_creates_and_reads_a_team_an_api_and_an_access_request(
    server: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    generate(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    models = generated("models")

    url = f"http://{LOOPBACK}:{server.node.port}/am"
    connect = partial(generated("client").AuthenticatedClient, url, raise_on_unexpected_status=True)
    server.create_client("pipeline", ["quorate:write"])

    # The administrator has a session.
    with connect(server.admin[SESSION_HEADER], prefix="", auth_header_name=SESSION_HEADER) as admin:
        members = [models.Owner(client="pipeline")]
        call("teams.teams_create", admin, body=models.Team(name="shop", prefix="shop-", members=members, hosts=HOSTS))

    server.create("PUT", f"realm-config/agents/OAuth2Client/shop-web?realm=/{REALM}", {"owners": [{"team": "shop"}]})
    declaration = models.Api(
        scopes=models.ApiScopes.from_dict({"read": "Read stock levels"}),
        token_format=models.ApiTokenFormat.OPAQUE,
        hosts=["stock.example.com", models.HostWithBasePath(host="old.example.com", base_path="/stock")],
        routes=[models.Route(path="/items", scopes=["read"])],
    )
    wanted = models.NewAccessRequest(api="shop-stock", client="shop-web", scopes=["read"], reason="Shows items")

    # The team's pipeline has an access token.
    with connect(server.token("pipeline", "quorate:write")) as pipeline:
        call("ap_is.apis_instance_put", pipeline, "shop-stock", body=declaration)
        created = call("access_requests.access_requests_create", pipeline, body=wanted)

        team = call("teams.teams_instance_read", pipeline, "shop")
        api = call("ap_is.apis_instance_read", pipeline, "shop-stock")
        request = call("access_requests.access_requests_instance_read", pipeline, created.field_id)

        # These actions share their paths with others, and need no body.
        catalog = call("access_requests.access_requests_action_list_apis", pipeline)
        results = call("ap_is.apis_instance_action_test", pipeline, "shop-stock")
        proposal = call("ap_is.apis_instance_action_propose_rules", pipeline, "shop-stock")

    assert isinstance(created, models.AccessRequest)
    assert isinstance(catalog, models.ApiCatalog)
    assert isinstance(results, models.ApiTestResults)
    assert isinstance(proposal, models.RuleProposal)

    assert isinstance(team, models.Team)
    assert (team.prefix, team.members) == ("shop-", members)

    assert isinstance(api, models.Api)
    assert api.hosts == declaration.hosts
    assert api.token_format is models.ApiTokenFormat.OPAQUE
    assert (api.scopes["read"], api.routes[0].path, api.owners[0].team) == ("Read stock levels", "/items", "shop")

    assert isinstance(request, models.AccessRequest)
    assert request.status is models.AccessRequestStatus.PENDING
    assert (request.api, request.rule.scopes, request.rule.reason) == ("shop-stock", ["read"], "Shows items")
    assert isinstance(request.requested_at, datetime)

    # The generator keeps there what the document does not declare.
    assert [it.additional_properties for it in (team, api, request)] == [{}, {}, {}]
