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

PREVIEW = Secret("orders", "secret-of-the-preview")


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


def is_claim(body: str) -> bool:
    return bool(json.loads(body)["takeOver"])


def fail_to_apply(company: Company, tofu: Tofu, fails: Callable[[str], bool], is_written: bool) -> None:
    """Runs an apply in which some requests get 500, after or before they reach the node."""
    with proxy(
        company.node, lambda body, status: 500 if fails(body) else status, lambda body: fails(body) and not is_written
    ) as url:
        assert "Apply again" in tofu.with_variables(QUORATE_URL=url).apply(status=1)


@pytest.mark.parametrize("is_moved", [True, False], ids=["response lost", "request lost"])
def test_a_creation_converges_if_its_second_request_fails(company: Company, tofu: Tofu, is_moved: bool) -> None:
    tofu.declare(shop())
    fail_to_apply(company, tofu, is_claim, is_written=is_moved)

    assert "exists already" not in tofu.apply()
    tofu.expect_empty_plan()

    assert company.opens(ORDERS)
    assert list(company.send("GET", "realm-config/applied")["last"]["sources"]) == ["terraform:terraform"]


def test_another_workspace_does_not_adopt_a_pending_object(company: Company, tofu: Tofu) -> None:
    tofu.declare({"client.orders": service(ORDERS)})
    fail_to_apply(company, tofu, is_claim, is_written=False)
    assert ORDERS.value not in (tofu.directory / "terraform.tfstate").read_text()

    tofu.run("workspace", "new", "preview")
    tofu.declare({"client.orders": service(PREVIEW)})
    assert "exists already" in tofu.apply(status=1)
    tofu.destroy()

    assert company.authenticates(ORDERS)
    assert not company.authenticates(PREVIEW)


def test_a_lost_creation_does_not_adopt_the_object_of_another_workspace(company: Company, tofu: Tofu) -> None:
    tofu.declare({"client.orders": service(PREVIEW)})
    fail_to_apply(company, tofu, lambda _: True, is_written=False)

    tofu.run("workspace", "new", "production")
    tofu.declare({"client.orders": service(ORDERS)})
    tofu.apply()

    tofu.run("workspace", "select", "default")
    tofu.apply("-destroy", "-refresh=false", status=1)
    tofu.destroy()

    assert company.authenticates(ORDERS)


def test_destroy_removes_what_failed_creations_have_written(company: Company, tofu: Tofu) -> None:
    before = inventory(company)
    lone = Secret("lone", "secret-of-the-lone-one")

    tofu.declare({**shop(), "client.lone": service(lone)})
    fail_to_apply(company, tofu, lambda body: '"apis"' in body or '"lone"' in body, is_written=True)
    assert company.authenticates(lone)

    tofu.destroy()
    assert inventory(company) == before
    assert not company.authenticates(lone)


def test_a_pending_object_is_destroyed_although_its_state_depends_on_it(company: Company, tofu: Tofu) -> None:
    tofu.declare({"client.orders": service(ORDERS)})
    fail_to_apply(company, tofu, lambda _: True, is_written=True)

    tofu.declare({"client.orders": service(ORDERS), "api.stock": api("orders")})
    tofu.apply("-target=quorate_api.stock")
    tofu.apply("-destroy", "-target=quorate_client.orders")

    assert not company.authenticates(ORDERS)


def test_an_untainted_resource_keeps_its_pending_object(company: Company, tofu: Tofu) -> None:
    tofu.declare({"client.orders": service(ORDERS, lifecycle={"create_before_destroy": True})})
    fail_to_apply(company, tofu, lambda _: True, is_written=True)

    tofu.run("untaint", "quorate_client.orders")
    fail_to_apply(company, tofu, is_claim, is_written=True)
    tofu.apply()

    assert company.authenticates(ORDERS)
    assert company.client("orders")["sources"] == ["terraform:terraform"]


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
