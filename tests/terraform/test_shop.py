"""The example shop in HCL, behind nginx."""

import shutil
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from tests.files.company import SETTINGS, Company
from tests.files.credentials import Secret
from tests.harness.command_line import CommandLine
from tests.harness.node import Node
from tests.services.gateways.expectations import bearer, wait_until
from tests.services.gateways.gateway import Gateway, installed_gateway
from tests.services.gateways.sample_api import SampleApi

from .objects import inventory
from .tofu import ROOT, Tofu

WEB = Secret("web", "secret-of-the-web-shop")
ORDERS = Secret("orders", "secret-of-the-orders")
RULE = '    { client = quorate_client.web.name, scopes = ["read"] },\n'


@pytest.fixture
def shop(binary: Path, tmp_path: Path) -> Iterator[Company]:
    """The top-level realm of a new node."""
    with Node([binary], tmp_path, SETTINGS) as node:
        yield Company(binary, tmp_path, node, "")


@pytest.fixture
def gateway(shop: Company, tmp_path: Path) -> Iterator[Gateway]:
    with SampleApi() as stock:
        threading.Thread(target=stock.serve_forever, daemon=True).start()

        with Gateway(
            *installed_gateway("nginx"), tmp_path / "nginx", [stock.server_port, *[shop.node.port] * 6]
        ) as nginx:
            wait_until("nginx listens", lambda: nginx.status_of("/items"))
            yield nginx
        stock.shutdown()


def expect_objects_of_yaml_example(command_line: CommandLine) -> None:
    example = yaml.safe_load((ROOT / "examples/shop/shop.yaml").read_text())
    # Terraform sorts a set.
    example["apis"]["stock"]["access"].sort(key=lambda rule: rule["client"])
    (command_line.directory / "shop.yaml").write_text(yaml.safe_dump(example))

    secrets = [f"--set=secret:{secret.client}={secret.value}" for secret in (WEB, ORDERS)]
    command_line.run("plan", "shop.yaml", "--source", "terraform:shop", *secrets)


def test_a_request_passes_until_its_rule_is_removed(
    shop: Company, gateway: Gateway, new_tofu: Callable[..., Tofu]
) -> None:
    command_line = shop.admin.command_line
    tofu = new_tofu(**command_line.variables, TF_VAR_web_secret=WEB.value, TF_VAR_orders_secret=ORDERS.value)
    file = Path(shutil.copy(ROOT / "examples/terraform/shop.tf", tofu.directory))
    before = inventory(shop)

    tofu.apply()
    tofu.expect_empty_plan()

    token = bearer(shop.token(WEB))
    assert gateway.send("GET", "/items", token).received()["headers"]["x-auth-client"] == "web"

    expect_objects_of_yaml_example(command_line)

    file.write_text(file.read_text().replace(RULE, ""))
    assert "Quorate's plan for the API stock" in tofu.apply()
    assert gateway.send("GET", "/items", token).status == 401

    tofu.destroy()
    assert inventory(shop) == before
