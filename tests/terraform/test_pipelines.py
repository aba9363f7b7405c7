"""The provider signs in as the command does, and a team's pipeline has the same rights with both."""

import json
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

from tests.files import company as files
from tests.files.company import Company
from tests.files.credentials import CLUSTER, Workload
from tests.files.teams import PIPELINES, Teams
from tests.harness.https import HttpsNode
from tests.harness.node import LOOPBACK

from .objects import ISSUER, api, inventory
from .tofu import Tofu, name_of

pytestmark = pytest.mark.extended

DEPLOY = Workload("deploy", "job:deploy")
INSPECT = Workload("inspect", "job:inspect")
OWN_OBJECTS = {"client.shop-orders": {"type": "service"}, "api.shop-stock": api(name_of("client.shop-orders"))}

# What the team `shop` must not do: as a resource, and as the section of a file.
FORBIDDEN: dict[str, tuple[dict[str, Any], str, dict[str, Any]]] = {
    "api.pay-new": (api(), "apis", files.api()),
    "api.shop-host": (api(hosts=[{"host": "pay.invalid"}]), "apis", files.api(hosts=["pay.invalid"])),
    "client.shop-admin": (
        {"type": "service", "scopes": ["quorate:platform"]},
        "clients",
        files.service(scopes=["quorate:platform"]),
    ),
    "client.shop-pod": (
        {"type": "service", "workloads": [{"issuer": "cluster", "claims": {"sub": "pod:pay:1"}}]},
        "clients",
        files.service(workloads=[{"issuer": "cluster", "claims": {"sub": "pod:pay:1"}}]),
    ),
    "group.shop-staff": ({}, "groups", {}),
    "team.mine": ({"prefix": "mine-"}, "teams", {"prefix": "mine-"}),
    "workload_issuer.shop-own": (ISSUER, "workloadIssuers", CLUSTER),
    "restriction.shop-stop": ({"clients": ["deploy-pay"]}, "restrictions", {"clients": ["deploy-pay"]}),
}


def test_a_team_has_no_right_that_it_lacks_with_files(company: Company, new_tofu: Callable[..., Tofu]) -> None:
    teams = Teams(company)
    others_file = {"apis": {"pay-api": files.api()}}
    teams.pipeline("pay").apply(others_file, source="terraform:terraform")

    pipeline = company.pipeline(PIPELINES["shop"])
    tofu = new_tofu(**pipeline.command_line.variables)
    before = inventory(company)

    for address, (_, section, fields) in FORBIDDEN.items():
        pipeline.apply({section: {address.partition(".")[2]: fields}}, status=1)

    tofu.declare({"api.pay-api": api("deploy-shop"), **{address: entry[0] for address, entry in FORBIDDEN.items()}})
    assert len(tofu.errors()) == len(FORBIDDEN) + 1

    tofu.declare(
        {"api.pay-api": api("deploy-shop")}, others={"import": [{"to": "quorate_api.pay-api", "id": "pay-api"}]}
    )
    assert "Cannot read the API pay-api" in tofu.apply(status=1)

    assert inventory(company) == before
    teams.pipeline("pay").drift(others_file, source="terraform:terraform")


def test_a_team_manages_its_objects_within_holds(company: Company, new_tofu: Callable[..., Tofu]) -> None:
    Teams(company)
    tofu = new_tofu(**company.pipeline(PIPELINES["shop"]).command_line.variables)
    tofu.declare({**OWN_OBJECTS, "client.shop-old": {"type": "service"}})

    tofu.apply()
    tofu.expect_empty_plan()
    assert company.send("GET", "apis/shop-stock")["owners"] == [{"team": "shop"}]

    company.put("apis/shop-stock", {**company.send("GET", "apis/shop-stock"), "tokenLifetime": 60})
    company.send("DELETE", "clients/shop-old")

    assert len(tofu.confirming("shop-stock", "shop-old").errors()) == 2
    assert company.send("GET", "apis/shop-stock")["tokenLifetime"] == 60

    tofu.declare({**OWN_OBJECTS, "api.shop-stock": {**OWN_OBJECTS["api.shop-stock"], "token_lifetime": 60}})
    tofu.expect_empty_plan()


@pytest.fixture
def job(company: Company, new_tofu: Callable[..., Tofu]) -> Tofu:
    """The working directory of a team, without credentials."""
    scopes = {DEPLOY: "quorate:write", INSPECT: "quorate:read"}
    bindings = [{"client": workload.client, "claims": {"sub": workload.subject}} for workload in scopes]

    company.admin.apply(
        {
            "clients": {workload.client: files.service(scopes=[scope]) for workload, scope in scopes.items()},
            "workloadIssuers": {"cluster": {**CLUSTER, "clients": bindings}},
            "teams": {"shop": {"prefix": "shop-", "members": [{"client": workload.client} for workload in scopes]}},
        }
    )

    tofu = new_tofu(QUORATE_URL=company.origin, QUORATE_LOGIN_REALM=company.name)
    tofu.declare(OWN_OBJECTS)
    return tofu


def token_of(workload: Workload, audience: str) -> str:
    return workload.form(audience)["client_assertion"]


def test_a_workload_signs_in_with_a_variable_or_a_file(company: Company, job: Tofu, tmp_path: Path) -> None:
    reader = job.with_variables(QUORATE_WORKLOAD_TOKEN=token_of(INSPECT, company.issuer))
    stranger = job.with_variables(QUORATE_WORKLOAD_TOKEN=token_of(Workload("", "job:other"), company.issuer))

    assert "has no credentials" in job.plan(status=1)
    assert "the binding of the workload" in stranger.plan(status=1)
    assert "Quorate's plan for the client shop-orders" in reader.plan()
    assert "needs the scope quorate:write" in reader.apply(status=1)

    (tmp_path / "token").write_text(token_of(DEPLOY, company.issuer) + "\n")
    job.with_variables(QUORATE_WORKLOAD_TOKEN_FILE=str(tmp_path / "token")).apply()
    reader.expect_empty_plan()


def test_a_job_of_github_actions_fetches_its_token(company: Company, job: Tofu) -> None:
    class Endpoint(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            [audience] = parse_qs(urlsplit(self.path).query)["audience"]

            self.send_response(200 if self.headers["Authorization"] == "Bearer of-the-job" else 403)
            self.end_headers()
            self.wfile.write(json.dumps({"value": token_of(DEPLOY, audience)}).encode())

    with HTTPServer((LOOPBACK, 0), Endpoint) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://{LOOPBACK}:{server.server_port}/token?api-version=2.0"
        try:
            job.with_variables(ACTIONS_ID_TOKEN_REQUEST_URL=url, ACTIONS_ID_TOKEN_REQUEST_TOKEN="of-the-job").apply()
        finally:
            server.shutdown()

    assert inventory(company)["apis"] == ["shop-stock"]


def test_a_private_ca_must_be_named(binary: Path, tmp_path: Path, new_tofu: Callable[..., Tofu]) -> None:
    with HttpsNode(binary, tmp_path) as node:
        (tmp_path / "password").write_text(node.password + "\n")
        tofu = new_tofu(QUORATE_URL=node.url)
        tofu.declare({"group.staff": {}}, {"password_file": str(tmp_path / "password")})

        assert "ca_file for a private CA" in tofu.plan(status=1)
        tofu.with_variables(QUORATE_CA=str(node.ca.pem)).apply()

        sessions = node.request("GET", "/am/json/sessions?_queryFilter=realm+eq+%22/%22", node.log_in(node.password))[1]
        assert len(sessions["result"]) == 1, "the provider ends its sessions"


def test_the_url_may_come_from_a_resource_of_the_same_run(company: Company, tofu: Tofu) -> None:
    tofu.declare(OWN_OBJECTS, {"url": "${terraform_data.cluster.output}"})
    (tofu.directory / "cluster.tf").write_text(f'resource "terraform_data" "cluster" {{ input = "{company.origin}" }}')

    tofu.apply()

    assert inventory(company)["apis"] == ["shop-stock"]
    tofu.expect_empty_plan()
