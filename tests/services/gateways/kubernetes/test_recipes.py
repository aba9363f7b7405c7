"""The recipes for Kubernetes meet the expectations for the shipped gateways, in front of three nodes.

The checks that need an idle machine are in tests/services/gateways/test_cluster.py.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import pytest

from tests.services.gateways.check import CHECKS
from tests.services.gateways.cluster import ApiCluster
from tests.services.gateways.expectations import READ, bearer, expect, wait_for_service, wait_until
from tests.services.gateways.failures import revoked_token, uses
from tests.services.gateways.gateway import CALLER, Gateway
from tests.services.gateways.pool import PoolWatch

from .proxy import RecipeGateway
from .recipe import NAMES, Recipe

pytestmark = pytest.mark.extended


@pytest.fixture(scope="module")
def cluster(binary: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ApiCluster]:
    nodes = ApiCluster(binary, tmp_path_factory.mktemp("nodes"))
    try:
        nodes.start()
        yield nodes
    finally:
        nodes.stop()


@pytest.fixture(scope="module")
def ports(cluster: ApiCluster, backends: Mapping[str, int]) -> list[int]:
    return cluster.ports_behind_gateway(backends["stock"])


@pytest.fixture(autouse=True)
def reset(cluster: ApiCluster) -> None:
    """Undoes what an earlier test has changed, also if it has failed."""
    cluster.start_missing_nodes()
    cluster.declare("hr")
    cluster.declare("stock")


def run_all(
    cluster: ApiCluster, ports: list[int], directory: Path, health_checks: bool
) -> Iterator[dict[str, Gateway]]:
    cluster.declare("stock")

    with ExitStack() as stack:
        started: dict[str, Gateway] = {}
        for name in NAMES:
            gateway = RecipeGateway(Recipe.read(name), directory / name, ports, health_checks)
            started[name] = stack.enter_context(gateway)
            wait_for_service(gateway, cluster.token(READ))
        yield started


@pytest.fixture(scope="module")
def gateways(
    cluster: ApiCluster, ports: list[int], tmp_path_factory: pytest.TempPathFactory
) -> Iterator[dict[str, Gateway]]:
    yield from run_all(cluster, ports, tmp_path_factory.mktemp("recipes"), health_checks=False)


@pytest.fixture(scope="module")
def probing(
    cluster: ApiCluster, ports: list[int], tmp_path_factory: pytest.TempPathFactory
) -> Iterator[dict[str, Gateway]]:
    """Gateways with health checks. Their pools can be empty at any time, so wait for each expected status."""
    yield from run_all(cluster, ports, tmp_path_factory.mktemp("probing"), health_checks=True)


def is_rejected(gateway: Gateway, token: str, expected: int) -> bool:
    """The only other statuses that may occur are those of a check that has found no node in time."""
    status = gateway.send("GET", "/items/1", bearer(token)).status
    assert status in (expected, 429, 502, 503, 504), gateway.name
    return status == expected


@pytest.mark.timed
@pytest.mark.parametrize("check", CHECKS)
@pytest.mark.parametrize("name", NAMES)
def test_expectation(
    name: str, check: Callable[[Gateway, ApiCluster], None], gateways: Mapping[str, Gateway], cluster: ApiCluster
) -> None:
    check(gateways[name], cluster)


@pytest.mark.parametrize(
    ("name", "patches", "status"), [("envoy-gateway", "EnvoyPatchPolicy", 401), ("istio", "EnvoyFilter", 403)]
)
def test_the_token_of_another_api_is_rejected_if_no_patch_applies(
    name: str, patches: str, status: int, cluster: ApiCluster, ports: list[int], tmp_path: Path
) -> None:
    recipe = Recipe.read(name)
    recipe.remove(patches)

    with RecipeGateway(recipe, tmp_path / name, ports, health_checks=False) as gateway:
        cluster.declare("hr", more={"hosts": ["127.0.0.1"]})
        wait_until("the check finds an API", lambda: gateway.status_of("/items/1") == 401)

        headers = [*bearer(cluster.token("api://hr/read")), ("X-Auth-Api", "stock")]
        expect(gateway.send("GET", "/items/1", headers), status, "a token for hr")


@pytest.mark.parametrize("displaced", [["SecurityPolicy"], ["SecurityPolicy", "ClientTrafficPolicy"]], ids="+".join)
def test_envoy_gateway_rejects_requests_that_were_not_checked(
    displaced: list[str], cluster: ApiCluster, ports: list[int], tmp_path: Path
) -> None:
    recipe = Recipe.read("envoy-gateway")
    recipe.remove("Backend", *displaced)
    # Its patches of the check fail if there is none.
    recipe.objects.remove(recipe.named("EnvoyPatchPolicy", "quorate"))

    with RecipeGateway(recipe, tmp_path / "gateway", ports) as gateway:
        wait_until("the gateway responds", lambda: gateway.status_of("/items/1"))

        forged = [("X-Auth-Api", "stock")]
        websocket = [("Connection", "Upgrade"), ("Upgrade", "websocket")]
        for headers in ([], bearer(cluster.token(READ)), forged, forged * 2, forged + websocket):
            expect(gateway.send("GET", "/items/1", headers), 403, f"no check, with {headers}")


def test_envoy_gateway_removes_forged_headers_without_its_traffic_policy(
    cluster: ApiCluster, ports: list[int], tmp_path: Path
) -> None:
    recipe = Recipe.read("envoy-gateway")
    recipe.remove("ClientTrafficPolicy")

    token = cluster.token(READ)
    names = ["X.Auth.Groups", "X-Auth-Groups", "Forwarded", "X-Real-IP", "X-Rewrite-URL"]
    names += [f"X-Forwarded-{part}" for part in ("Host", "Method", "Uri", "Port", "Prefix")]
    names += [f"X-Original-{part}" for part in ("Method", "Uri", "URL")]
    forged = [(name, "forged") for name in names * 2]

    with RecipeGateway(recipe, tmp_path / "gateway", ports, health_checks=False) as gateway:
        wait_for_service(gateway, token)
        response = gateway.send("GET", "/items/1", [*bearer(token), *forged])

    received = expect(response, 200, "forged headers").received()["headers"]
    assert "forged" not in str(received)
    assert received["x-forwarded-for"] == CALLER


@pytest.mark.parametrize(
    ("entry_point", "rule"),
    [("quorate", "PathPrefix(`/am/oauth2/apis/`)"), ("websecure", "Host(`127.0.0.1`) && PathPrefix(`/items`)")],
)
def test_a_longer_rule_does_not_take_over_a_route_of_traefik(
    entry_point: str, rule: str, cluster: ApiCluster, ports: list[int], tmp_path: Path
) -> None:
    recipe = Recipe.read("traefik")
    route = {"match": rule, "services": [{"name": "stock", "port": 9000}]}
    other = {
        "metadata": {"name": "other", "namespace": "stock"},
        "spec": {"entryPoints": [entry_point], "routes": [route]},
    }
    recipe.objects.append(recipe.one("IngressRoute") | other)

    with RecipeGateway(recipe, tmp_path / "traefik", ports, health_checks=False) as gateway:
        wait_for_service(gateway, cluster.token(READ))
        expect(gateway.send("GET", "/items/1"), 401, "no token")


def test_a_hanging_node_leaves_the_pool_and_returns(probing: Mapping[str, Gateway], cluster: ApiCluster) -> None:
    valid = cluster.token(READ)
    revoked = revoked_token(cluster)
    follower = (cluster.leader() + 1) % 3
    node = cluster.nodes[follower]
    pools = [PoolWatch(gateway) for gateway in probing.values()]

    def wait_until_used() -> None:
        for gateway in probing.values():
            wait_until(f"{gateway.name} uses the node", partial(uses, gateway, node, valid))

    wait_until_used()
    node.pause()
    try:
        for pool in pools:
            wait_until(f"{pool.gateway.name} removes the node", partial(pool.has_removed, follower))
            wait_for_service(pool.gateway, valid)
            wait_until("a revoked token gets 401", partial(is_rejected, pool.gateway, revoked, 401))
    finally:
        node.resume()

    wait_until_used()


def test_no_request_passes_without_a_quorum(probing: Mapping[str, Gateway], cluster: ApiCluster) -> None:
    token = cluster.token(READ)
    cluster.kill_any_node()
    cluster.kill_any_node()
    last = cluster.any_node()
    last.wait_until("it cannot decide", lambda: last.request("GET", "/am/oauth2/apis/stock/ready")[0] == 503)

    # Until Traefik has noticed the failures, it passes on the status of its last attempt.
    for gateway in probing.values():
        wait_until(f"{gateway.name} responds with 503", partial(is_rejected, gateway, token, 503))

    cluster.start_missing_nodes()
    for gateway in probing.values():
        wait_for_service(gateway, token)
