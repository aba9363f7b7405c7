"""A secret rotates on three nodes while its callers keep working."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event
from typing import Any

import pytest

from tests.harness.cluster import Cluster

from .company import ADMIN_PASSWORD, Company, api, service
from .credentials import Secret

pytestmark = [pytest.mark.extended, pytest.mark.timed]

SECRETS = [Secret("orders", f"secret-number-{number}") for number in range(4)]
CALLS_PER_STEP = 10


def file(*secrets: Secret) -> dict[str, Any]:
    client = service(secrets=[secret.value for secret in secrets])

    return {"clients": {"orders": client}, "apis": {"stock": api("orders", tokenLifetime=3600)}}


class Instance:
    """An instance of the service, which uses its first token and a new one at one node, until it is stopped."""

    def __init__(self, company: Company):
        self.company = company
        self.secret = SECRETS[0]
        self.first_token = company.token(self.secret)
        self.calls = 0

    def work(self, stop: Event) -> None:
        while not stop.is_set():
            assert self.company.check(self.company.token(self.secret)) == 200
            assert self.company.check(self.first_token) == 200
            self.calls += 1


def test_no_request_fails(binary: Path, tmp_path: Path) -> None:
    settings = {"QUORATE_ADMIN_PASSWORD": ADMIN_PASSWORD, "QUORATE_BASE_URL": "http://127.0.0.1"}

    with Cluster(binary, tmp_path, settings) as cluster, ThreadPoolExecutor() as pool:
        companies = [Company(binary, tmp_path, node, "shop") for node in cluster.start_all()]
        companies[0].create()
        companies[0].admin.apply(file(SECRETS[0]))

        stop = Event()
        instances = [Instance(company) for company in companies]
        workers = [pool.submit(instance.work, stop) for instance in instances]

        def wait_for_calls() -> None:
            goals = [(instance, instance.calls + CALLS_PER_STEP) for instance in instances]
            companies[0].node.wait_until(
                "all instances have made further calls",
                lambda: any(worker.done() for worker in workers) or all(one.calls >= goal for one, goal in goals),
            )

        try:
            for company, old, new in zip(companies, SECRETS, SECRETS[1:], strict=False):
                company.admin.apply(file(new, old), "--strict")
                for instance in instances:
                    instance.secret = new
                    wait_for_calls()

                company.admin.apply(file(new), "--strict")
                assert not any(other.authenticates(old) for other in companies)
                wait_for_calls()
        finally:
            stop.set()

        for worker in workers:
            worker.result()
