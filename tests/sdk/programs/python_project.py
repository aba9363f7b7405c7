"""Uses the package as a project does. test_projects.py runs these tests with the URLs of its mocks."""

import asyncio
import os
from concurrent.futures import ThreadPoolExecutor

import flask
import httpx
import httpx2
import pytest
from quorate_sdk import Protect, ProtectWSGI, TokenSource
from quorate_sdk.httpx import HttpxAuth
from quorate_sdk.testing import mock_caller, mock_no_caller
from starlette.applications import Starlette
from starlette.middleware.cors import CORSMiddleware
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.testclient import TestClient
from werkzeug.test import Client

API = os.environ["API"]
NODES = [os.environ["DENYING_NODE"]]
PREFLIGHT = {"Origin": "https://localhost", "Access-Control-Request-Method": "GET"}

tokens = TokenSource(os.environ["ISSUER"], "orders", secret="secret")
stock = tokens.api("stock", API)


@pytest.mark.parametrize("threads", [1, 4])
def test_one_client_works_in_any_loop(threads: int) -> None:
    with ThreadPoolExecutor(threads) as pool:
        responses = pool.map(lambda _: asyncio.run(stock.post("/loops")), range(4))

    assert [response.status_code for response in responses] == [200] * 4


def test_the_auth_works_in_own_clients() -> None:
    auth = tokens.auth("stock", API)

    async def call() -> httpx2.Response:
        async with httpx2.AsyncClient(auth=auth, trust_env=False, timeout=60) as client:
            return await client.get(API)

    for response in (asyncio.run(call()), httpx2.get(API, auth=auth, trust_env=False, timeout=60)):
        assert response.request.headers["Authorization"] == "Bearer A"


def test_httpx_repeats_a_request_with_an_invalid_token() -> None:
    sent = []

    def reject(request: httpx.Request) -> httpx.Response:
        sent.append(request.headers["Authorization"])
        return httpx.Response(401, headers={"WWW-Authenticate": "Bearer error=invalid_token"})

    auth = HttpxAuth(tokens.auth("stock", API))
    transport = httpx.MockTransport(reject)

    with mock_caller(), httpx.Client(auth=auth, transport=transport) as client:
        client.post(API, content="body")
        asyncio.run(httpx.AsyncClient(auth=auth, transport=transport).get(API))

        with pytest.raises(ValueError, match="only for"):
            client.get(NODES[0])

    assert sent == ["Bearer test-token"] * 4


@pytest.mark.parametrize(("passes", "status", "origin"), [(True, 200, "*"), (False, 204, None)])
def test_a_preflight_reaches_inner_cors_only_if_it_may_pass(passes: bool, status: int, origin: str | None) -> None:
    asgi = CORSMiddleware(Starlette(), allow_origins=["*"])
    wsgi = flask.Response("hidden", headers={"Access-Control-Allow-Origin": "*"})
    nodes = [os.environ["PERMITTING_NODE"]]

    for client in (
        TestClient(Protect(asgi, api="stock", nodes=nodes, pass_preflights=passes)),
        Client(ProtectWSGI(wsgi, api="stock", nodes=nodes, pass_preflights=passes)),
    ):
        response = client.options("/", headers=PREFLIGHT)

        assert (response.status_code, response.text) == (status, "")
        assert response.headers.get("Access-Control-Allow-Origin") == origin


def test_the_double_replaces_the_nodes_in_asgi() -> None:
    async def handler(request: Request) -> Response:
        caller = request.state.caller
        return JSONResponse(caller and [caller.subject, *caller.groups, await stock.token()])

    app = Starlette()
    app.add_route("/", handler)
    client = TestClient(Protect(app, api="stock", nodes=NODES))

    with mock_caller(groups=["a,%b"]):
        assert client.get("/").json() == ["test-user", "a,%b", "test-token"]
    with mock_no_caller():
        assert client.get("/").json() is None

    assert client.get("/").status_code == 401


def test_the_double_replaces_the_nodes_in_wsgi() -> None:
    app = flask.Flask(__name__)
    app.add_url_rule("/", view_func=lambda: flask.request.environ["quorate.caller"].subject)
    client = Client(ProtectWSGI(app, api="stock", nodes=NODES))

    with mock_caller("ada"):
        assert client.get("/").text == "ada"
        assert tokens.sync_api("stock", API).token() == "test-token"

    assert client.get("/").status_code == 401


def test_a_token_from_a_subprotocol_is_that_of_the_caller() -> None:
    app = flask.Flask(__name__)
    app.add_url_rule("/", view_func=lambda: flask.request.environ["quorate.caller"].token.reveal())
    client = Client(ProtectWSGI(app, api="stock", nodes=[os.environ["PERMITTING_NODE"]]))

    assert client.get("/", headers={"Sec-WebSocket-Protocol": "a, base64url.bearer.quorate.c2VudA"}).text == "sent"


def test_wsgi_checks_the_path_that_is_served() -> None:
    client = Client(ProtectWSGI(flask.Flask(__name__), api="stock", nodes=NODES, probe_paths=["/livez"]))

    assert client.get("/livez").status_code == 404
    assert client.get("/livez", environ_overrides={"PATH_INFO": "/admin"}).status_code == 401
    assert client.get("/livez", environ_overrides={"SCRIPT_NAME": "/admin"}).status_code == 401


@pytest.mark.parametrize("paths", ["/", ["/health/*"], ["livez"]])
def test_a_probe_is_an_exact_path(paths: list[str]) -> None:
    with pytest.raises(ValueError, match="exact paths"):
        ProtectWSGI(flask.Flask(__name__), api="stock", nodes=NODES, probe_paths=paths)
