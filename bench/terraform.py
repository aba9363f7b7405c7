"""Measures the provider on three nodes: python3 -m bench.terraform BINARY [--resources 200]

Half of the resources are clients with a secret, and the others APIs with two callers each. OpenTofu applies ten at a
time. The first apply, with its plan, must take at most a minute. The status is 1 if it does not. Needs `go` and `tofu`.
"""

import argparse
import secrets
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from tests.files.credentials import Secret
from tests.harness.cluster import Cluster
from tests.harness.node import LOOPBACK, run
from tests.terraform.objects import api, service
from tests.terraform.tofu import ROOT, Resources, Tofu, name_of

MAX_SECONDS = 60


def resources(count: int, secret: str, token_lifetime: int) -> Resources:
    clients = {f"client.client{n}": service(Secret(f"client{n}", secret)) for n in range(count // 2)}
    names = [name_of(address) for address in clients]

    apis = {
        f"api.api{n}": api(names[n % len(names)], names[(n + 1) % len(names)], token_lifetime=token_lifetime)
        for n in range(count - len(clients))
    }
    return {**clients, **apis}


def measure(step: str, command: Callable[[], object]) -> float:
    started = time.perf_counter()
    command()

    seconds = time.perf_counter() - started
    print(f"{step}: {seconds:.1f} s")
    return seconds


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--resources", type=int, default=200)
    options = parser.parse_args()
    if options.resources < 4:
        parser.error("choose at least 4 resources")

    with tempfile.TemporaryDirectory() as name, Cluster(options.binary.resolve(), Path(name)) as cluster:
        directory, secret = Path(name), secrets.token_hex(16)
        run([ROOT / "deploy/terraform-mirror", "mirror", "0.0.1"], directory)

        url = f"http://{LOOPBACK}:{cluster.start_all()[0].port}/am"
        tofu = Tofu(directory / "mirror", directory, {"QUORATE_URL": url, "QUORATE_ADMIN_PASSWORD": cluster.password})

        tofu.declare(resources(options.resources, secret, 300))
        tofu.run("validate")
        seconds = measure(f"apply of {options.resources} new resources (target: at most {MAX_SECONDS} s)", tofu.apply)
        measure("plan without changes", tofu.expect_empty_plan)

        tofu.declare(resources(options.resources, secret, 60))
        measure("apply of a change to each API", tofu.apply)
        measure("destroy", tofu.destroy)

    return 0 if seconds <= MAX_SECONDS else 1


if __name__ == "__main__":
    sys.exit(main())
