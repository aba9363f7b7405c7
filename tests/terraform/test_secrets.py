"""Secrets are write-only."""

import base64
import json
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.files.company import ADMIN_PASSWORD, Company
from tests.files.credentials import CLUSTER_URL, Key, Secret

from .objects import ORDERS, service
from .tofu import Tofu

pytestmark = pytest.mark.extended

NEXT = Secret("orders", "second-secret-of-orders")


def texts_in(directory: Path) -> Iterator[tuple[str, bytes]]:
    """Yields each file, each member of a plan, and the provider's private state."""
    for file in filter(Path.is_file, directory.iterdir()):
        yield file.name, file.read_bytes()

        if zipfile.is_zipfile(file):
            with zipfile.ZipFile(file) as plan:
                yield from ((f"{file.name}/{name}", plan.read(name)) for name in plan.namelist())

    for resource in json.loads((directory / "terraform.tfstate").read_text())["resources"]:
        private = json.loads(base64.b64decode(resource["instances"][0]["private"]))
        yield f"private state of {resource['name']}", base64.b64decode(private["memory"])


def test_no_secret_is_in_the_state_the_plan_or_the_logs(company: Company, tofu: Tofu) -> None:
    values = {"first": ORDERS.value, "second": NEXT.value, "token": "token-for-the-keys", "bad": "line-break-secret\n"}
    variables = {"variable": {name: {"type": "string", "ephemeral": True} for name in values}}

    tofu = tofu.with_variables(TF_LOG="trace", TF_LOG_PATH="trace.log")
    tofu = tofu.with_variables(**{f"TF_VAR_{name}": value for name, value in values.items()})
    printed = []
    texts: list[tuple[str, bytes]] = []

    def apply(version: int, status: int = 0, **secret: Any) -> None:
        client = {"type": "service", "secret_wo_version": version, **secret}
        issuer = {"issuer": CLUSTER_URL, "bearer_token_wo": "${var.token}", "bearer_token_wo_version": 1}
        tofu.declare({"client.orders": client, "workload_issuer.cluster": issuer}, others=variables)

        printed.append(tofu.plan(f"-out=plan{version}"))
        printed.append(tofu.run("show", "-json", f"plan{version}").text)
        printed.append(tofu.apply(f"plan{version}", status=status))
        texts.extend(texts_in(tofu.directory))

    apply(1, secret_wo="${var.first}")
    apply(2, secrets_wo=["${var.second}", "${var.first}"])
    apply(3, secret_wo="${var.bad}", status=1)

    assert [company.authenticates(secret) for secret in (ORDERS, NEXT)] == [True, True]
    assert "ends with a line break" in printed[-1]

    texts += [("output", "".join(printed).encode()), ("node", company.node.log.read_bytes())]
    secrets = [value.strip().encode() for value in [*values.values(), ADMIN_PASSWORD]]

    assert b"ApplyResourceChange" in dict(texts)["trace.log"]
    assert "plan2/tfplan" in dict(texts)
    assert [name for name, text in texts if any(secret in text for secret in secrets)] == []


def test_the_version_decides_when_a_secret_is_sent(company: Company, tofu: Tofu) -> None:
    def working_after(client: dict[str, Any]) -> list[Secret]:
        tofu.declare({"client.orders": client})
        tofu.apply()
        return [secret for secret in (ORDERS, NEXT) if company.authenticates(secret)]

    rotation = {"type": "service", "secrets_wo": [NEXT.value, ORDERS.value], "secret_wo_version": 2}

    assert working_after(service(ORDERS)) == [ORDERS]
    assert working_after(service(NEXT, origins=["https://shop.invalid"])) == [ORDERS]
    assert working_after(rotation) == [ORDERS, NEXT]
    assert working_after(service(NEXT, 3)) == [NEXT]
    assert working_after({"type": "service"}) == []
    tofu.expect_empty_plan()


def test_a_removed_secret_is_drift_and_does_not_return(company: Company, tofu: Tofu) -> None:
    tofu.declare({"client.orders": service(ORDERS)})
    tofu.apply()
    company.put("clients/orders", {"type": "service", "secret": None})

    assert tofu.changed_attributes() == {"client.orders": {"secret_wo_version"}}
    tofu.apply(status=1)
    assert not company.authenticates(ORDERS)


def test_an_added_secret_is_drift_until_it_is_kept_or_removed(company: Company, tofu: Tofu) -> None:
    tofu.declare({"client.orders": {"type": "service"}})
    tofu.apply()
    company.edit("orders", "coreOAuth2ClientConfig", userpassword=ORDERS.value)

    rejected = tofu.apply(status=1)
    assert "`secret_wo_version = 0`" in rejected
    assert '`keep = ["secret"]`' in rejected

    tofu.declare({"client.orders": {"type": "service", "keep": ["secret"], "origins": ["https://shop.invalid"]}})
    tofu.apply()
    assert company.authenticates(ORDERS)

    key = Key("orders")
    tofu.declare({"client.orders": {"type": "service", "secret_wo_version": 0, "keys": json.dumps([key.public])}})
    tofu.confirming("orders").apply()

    assert [company.authenticates(credential) for credential in (ORDERS, key)] == [False, True]
    tofu.expect_empty_plan()
