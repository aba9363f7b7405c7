"""Runs sdk/conformance/cases.json against each middleware, as docs/reference/check.md describes."""

import json
from operator import itemgetter
from typing import Any

import pytest

from tests.services.gateways.expectations import expect
from tests.services.gateways.gateway import Response

from .mock_server import MockServer, Reply, mock_server
from .realm import CONFORMANCE, Realm
from .registry import Installed
from .service import Service

Case = dict[str, Any]
CASES: dict[str, list[Case]] = json.loads((CONFORMANCE / "cases.json").read_text("utf-8"))
TIMEOUT_CASES = [case for case in CASES["nodes"] if case["replies"][0].get("fault") in ("hang", "stall")]
IMMEDIATE_CASES = [case for case in CASES["nodes"] if case not in TIMEOUT_CASES]


def expect_result(case: Case, response: Response) -> None:
    expect(response, case["status"], case["name"])

    for name, part in case.get("responseHeaders", {}).items():
        assert part in response.headers.get(name, ""), response

    if response.status == 200:
        assert response.received()["caller"] == case["caller"]
        assert "forged" not in response.text


@pytest.mark.parametrize("case", CASES["requests"], ids=itemgetter("name"))
def test_request(case: Case, service: Service, realm: Realm) -> None:
    tokens = {"read": realm.token("api://stock/read"), "wiki": realm.token("api://wiki/read")}
    headers = [(name, value.format(**tokens)) for name, value in case["headers"]]

    # See the case's note.
    if service.name in case.get("statusOf", {}):
        case = {**case, "status": case["statusOf"][service.name]}

    expect_result(case, service.send(case["method"], case["target"], headers))


def expect_attempts(case: Case, service: Service, mock: MockServer) -> None:
    mock.play(*(Reply(**reply) for reply in case["replies"]))

    expect_result(case, service.send("GET", "/items/7"))
    assert [check.path for check in mock.requests] == ["/am/oauth2/apis/stock/forward-auth"] * case["attempts"]


@pytest.mark.parametrize("case", IMMEDIATE_CASES, ids=itemgetter("name"))
def test_node(case: Case, service_with_mock: Service, mock: MockServer) -> None:
    expect_attempts(case, service_with_mock, mock)


@pytest.mark.extended
def test_node_that_exceeds_the_default_timeout(service_name: str, installed: Installed) -> None:
    assert TIMEOUT_CASES

    with mock_server() as mock, Service(service_name, installed(service_name), [mock.server_port]) as service:
        # The first check loads modules, which could take a slow machine longer than one attempt.
        service.send("GET", "/items/7")

        for case in TIMEOUT_CASES:
            expect_attempts(case, service, mock)
            assert {check.headers["X-Quorate-Timeout-Ms"] for check in mock.requests} == {"2000"}
