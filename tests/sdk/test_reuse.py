"""Runs sdk/conformance/reuse.json against each middleware, as sdk/conformance/README.md describes."""

import json
import sys
from dataclasses import dataclass, replace
from http.client import HTTPResponse
from operator import itemgetter
from pathlib import Path
from secrets import token_hex
from socket import create_connection
from time import monotonic, sleep
from typing import Any

import pytest

from tests.gateways.expectations import bearer
from tests.gateways.gateway import Response
from tests.harness.node import TIMEOUT_SECONDS, run

from .mock_server import DENIAL, PERMIT, MockServer, Reply
from .realm import CONFORMANCE
from .registry import SERVICES
from .service import Service
from .streams import EVENTS, expect_end, open_stream

Case = dict[str, Any]
DATA = json.loads((CONFORMANCE / "reuse.json").read_text("utf-8"))

REUSE = "X-Quorate-Reuse"
# The longest offer, less a margin for clocks that count whole milliseconds.
MAX_RUN_SECONDS = 0.49
MAX_RUNS = 100
IDENTITY = {**PERMIT.headers, "X-Auth-Subject-Type": "client", "X-Auth-Scope": "read a%20b"}
# The first two share their code for reuse with another service, and the last needs Java.
EXTENDED = ("http-server", "wsgi", "spring")


@dataclass(frozen=True)
class Outcome:
    response: Response
    checks: int


@pytest.fixture(
    params=[pytest.param(name, marks=pytest.mark.extended) if name in EXTENDED else name for name in SERVICES]
)
def service_name(request: pytest.FixtureRequest) -> str:
    return str(request.param)


def offering(*lines: str) -> Reply:
    # The letter case lets a mapping have the header twice.
    offer = dict(zip((REUSE, REUSE.lower()), lines, strict=False))
    return Reply(200, {**IDENTITY, **DENIAL.headers, **offer})


def encode(changes: Case, token: str) -> bytes:
    request = DATA["request"] | changes
    target = request["target"].ljust(request.get("pathBytes", 0), "a")
    lines = [f"{request['method']} {target} HTTP/1.1", f"Host: {request['host']}"]

    for template in request["authorization"]:
        value = template.format(token=token).ljust(request.get("authorizationBytes", 0), "a")
        lines.append(f"Authorization: {value}")

    lines.extend(f"{name}: {value}" for name, value in request["headers"])
    return "\r\n".join([*lines, "", ""]).encode("latin-1")


def send(service: Service, mock: MockServer, request: bytes, *replies: Reply) -> Outcome:
    """Uses a socket, because http.client sends only ASCII in a target."""
    mock.play(*replies)

    with create_connection(("127.0.0.1", service.port), TIMEOUT_SECONDS) as connection:
        connection.sendall(request)

        with HTTPResponse(connection) as response:
            response.begin()
            text = response.read().decode(errors="replace")

    return Outcome(Response(response.status, response.headers, text), len(mock.requests))


def run_in_time(case: Case, service: Service, mock: MockServer) -> tuple[Outcome, Outcome]:
    """Repeats a run in which the permit may have expired only because the machine is slow."""
    reply = replace(offering(*case["offer"]), status=case.get("status", 200), delay_ms=case.get("delayMs", 0))

    for _ in range(MAX_RUNS):
        token = token_hex(8)
        start = monotonic()

        first = send(service, mock, encode(case.get("first", {}), token), reply)
        sleep(case.get("pauseMs", 0) / 1000)
        second = send(service, mock, encode(case.get("second", {}), token), DENIAL)

        if monotonic() - start < MAX_RUN_SECONDS:
            return first, second

    pytest.fail(f"None of {MAX_RUNS} runs ended before a permit expires.")


def identity_in(response: Response) -> object:
    received = response.received()
    headers = {name: value for name, value in received["headers"].items() if name.startswith("x-auth-")}
    return received["caller"], headers


@pytest.mark.parametrize("case", DATA["cases"], ids=itemgetter("name"))
def test_case(case: Case, service_with_mock: Service, mock: MockServer) -> None:
    first, second = run_in_time(case, service_with_mock, mock)

    rejected = [(400, 0)] if case.get("mayReject") else []
    assert (first.response.status, first.checks) in [(case.get("status", 200), 1), *rejected]

    if case["reused"]:
        assert (second.response.status, second.checks) == (200, 0)
        assert identity_in(second.response) == identity_in(first.response)
    else:
        assert (second.response.status, second.checks) in [(401, 1), *rejected]

    for response in (first.response, second.response):
        assert REUSE not in response.headers
        assert REUSE.lower() not in response.text
        assert "forged" not in response.text


def test_the_time_counts_from_the_first_attempt(service_with_mock: Service, mock: MockServer) -> None:
    request = encode({}, token_hex(8))

    assert send(service_with_mock, mock, request, Reply(429, delay_ms=60), offering("50")).response.status == 200
    assert send(service_with_mock, mock, request, DENIAL).response.status == 401


def test_the_recheck_of_a_stream_asks_a_node(service_with_mock: Service, mock: MockServer) -> None:
    for _ in range(MAX_RUNS):
        mock.release.clear()
        mock.play(offering("500"), DENIAL.held())
        start = monotonic()

        with open_stream(service_with_mock.port, EVENTS, bearer(token_hex(8))) as stream:
            mock.release.set()
            expect_end(stream)

        if monotonic() - start < MAX_RUN_SECONDS:
            return

    pytest.fail(f"None of {MAX_RUNS} streams ended before its permit expired.")


def test_the_limits_of_time_and_memory(packages: Path) -> None:
    """Go and Spring Boot have the same cases in their unit tests."""
    run(["node", Path(__file__).with_name("reuse-limits.test.cjs")], packages)
    run([sys.executable, "-m", "unittest", "reuse_limits"], packages)
