"""After a lost response or a killed leader, the next apply converges."""

import json
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.files.company import SETTINGS, Company
from tests.files.credentials import Secret
from tests.harness.cluster import Cluster
from tests.harness.node import LOOPBACK

from .objects import ORDERS, api, inventory, service, shop
from .proxy import proxy
from .tofu import Tofu, name_of

pytestmark = pytest.mark.extended


def test_a_request_without_a_response_is_repeated(company: Company, tofu: Tofu) -> None:
    seen: set[str] = set()

    def drop_first_response(body: str, status: int) -> int | None:
        is_first = body not in seen
        seen.add(body)
        return None if is_first else status

    before = inventory(company)
    tofu.declare(shop())

    with proxy(company.node, drop_first_response) as url:
        tofu = tofu.with_variables(QUORATE_URL=url)
        tofu.apply()
        tofu.expect_empty_plan()
        assert company.opens(ORDERS)

        tofu.destroy()

    # Each object is created, moved from its pending source, and deleted.
    assert len(seen) == 6
    assert inventory(company) == before


def test_the_next_apply_converges_after_one_that_has_failed_but_written(company: Company, tofu: Tofu) -> None:
    before = inventory(company)
    rotated = Secret("orders", "second-secret-of-orders")

    def fail_and_converge(*arguments: str) -> None:
        with proxy(company.node, lambda *_: 500) as url:
            assert "Apply again" in tofu.with_variables(QUORATE_URL=url).apply(*arguments, status=1)
        tofu.apply(*arguments)

    tofu.declare(shop())
    fail_and_converge()
    assert company.opens(ORDERS)

    tofu.declare({**shop(token_lifetime=60), "client.orders": service(rotated, 2)})
    fail_and_converge()
    assert company.opens(rotated)
    tofu.expect_empty_plan()

    fail_and_converge("-destroy")
    assert inventory(company) == before


@pytest.mark.parametrize("is_moved", [True, False], ids=["response lost", "request lost"])
def test_a_creation_converges_if_its_second_request_fails(company: Company, tofu: Tofu, is_moved: bool) -> None:
    def fail_second_request(body: str, status: int) -> int:
        request = json.loads(body)
        if request["takeOver"] and not is_moved:
            company.send("POST", "files?_action=apply", {**request, "source": f"{request['source']} (pending)"})

        return 500 if request["takeOver"] else status

    tofu.declare(shop())
    with proxy(company.node, fail_second_request) as url:
        assert "may still be pending" in tofu.with_variables(QUORATE_URL=url).apply()

    tofu.apply()
    tofu.expect_empty_plan()

    assert company.opens(ORDERS)
    assert list(company.send("GET", "realm-config/applied")["last"]["sources"]) == ["terraform:terraform"]


@pytest.mark.timed
def test_an_apply_continues_at_another_node_when_the_leader_is_killed(
    binary: Path, tmp_path: Path, new_tofu: Callable[..., Tofu]
) -> None:
    with Cluster(binary, tmp_path, SETTINGS) as cluster:
        cluster.start_all()
        leader = cluster.nodes[cluster.leader(1)]
        others = [node for node in cluster.nodes.values() if node is not leader]
        company = Company(binary, tmp_path, others[0], "")
        before = inventory(company)

        def kill_at_first_api(body: str, status: int) -> int | None:
            if '"apis"' not in body:
                return status
            leader.kill()
            return None

        with proxy(leader, kill_at_first_api) as url:
            fallbacks = [f"http://{LOOPBACK}:{node.port}" for node in others]
            resources = {**shop(), **{f"api.other{number}": api(name_of("client.orders")) for number in range(5)}}

            tofu = new_tofu(QUORATE_URL=url, QUORATE_ADMIN_PASSWORD=cluster.password)
            tofu.declare(resources, {"fallback_urls": fallbacks})
            tofu.apply()

        assert leader.process.poll() is not None
        tofu.expect_empty_plan()
        assert company.opens(ORDERS)

        tofu.destroy()
        assert inventory(company) == before
