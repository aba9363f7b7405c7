"""Measures `user finish-migration` beside gateway checks: python3 -m bench.finish_migration BINARY [--users N]

Each imported user has a password, an attribute that a route compares, and two groups. The command lists them, and then
ends all of it, while each of three nodes gets one check after another. The status is 1 if the list takes more than a
minute, or a permit more than 250 ms.
"""

import argparse
import json
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event
from typing import Any

from bench.import_users import stored
from tests.harness.cluster import Cluster
from tests.harness.node import LOOPBACK, Node, require, run
from tests.harness.realm import Realm

MAX_LIST_SECONDS = 60
MAX_PERMIT_SECONDS = 0.25
PAUSE_SECONDS = 0.005
PASSWORD = "changeit-please"

API = {
    "scopes": ["read"],
    "tokenLifetime": 7200,
    "access": [{"client": "orders", "scopes": ["read"]}],
    "routes": [
        {"path": "/items", "scopes": ["read"]},
        {"path": "/departments/{name}", "scopes": ["read"], "when": [{"params": {"name": "user.departmentNumber"}}]},
    ],
}


class Benchmark:
    def __init__(self, binary: Path, directory: Path, nodes: list[Node]):
        self.binary = binary
        self.directory = directory
        self.nodes = nodes

        realm = Realm(nodes[0], nodes[0].log_in(PASSWORD))
        realm.put_client("orders", PASSWORD, ["client_credentials"])
        realm.put("apis/stock", API)

        client = {"client_id": "orders", "client_secret": PASSWORD}
        form = {"grant_type": "client_credentials", "scope": "api://stock/read", **client}
        self.token = nodes[0].request("POST", "/am/oauth2/access_token", form=form)[1]["access_token"]

    def command(self, *arguments: str | Path) -> str:
        variables = {"QUORATE_URL": f"http://{LOOPBACK}:{self.nodes[0].port}/am", "QUORATE_ADMIN_PASSWORD": PASSWORD}
        return run([self.binary, *arguments], self.directory, variables)

    def import_users(self, count: int) -> None:
        file = self.directory / "users.csv"
        with file.open("w") as output:
            output.write("username,departmentNumber,groups,passwordHash\n")
            output.writelines(f"u{n},d{n % 10},all|g{n % 100},{stored(n)}\n" for n in range(count))

        self.command("import", file)

    def longest_permit(self, node: Node, done: Event) -> float:
        longest = 0.0
        headers = {"Authorization": f"Bearer {self.token}"}

        while not done.wait(PAUSE_SECONDS):
            start = time.monotonic()
            status, _ = node.request("GET", "/am/oauth2/apis/stock/ext-authz/items", headers)
            longest = max(longest, time.monotonic() - start)
            require(status == 200, f"a check gets {status}")

        return longest

    def measure(self, *options: str) -> tuple[Any, float, float]:
        """Returns the command's report and duration, and the longest permit."""
        done = Event()

        with ThreadPoolExecutor(len(self.nodes)) as pool:
            checks = [pool.submit(self.longest_permit, node, done) for node in self.nodes]
            start = time.monotonic()
            try:
                output = self.command("user", "finish-migration", "--json", *options)
            finally:
                done.set()
            seconds = time.monotonic() - start

        longest = max(check.result() for check in checks)
        print(f"{' '.join(options) or 'list'}: {seconds:.1f} s; longest permit: {longest * 1000:.0f} ms", flush=True)
        return json.loads(output), seconds, longest


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--users", type=int, default=100_000)
    options = parser.parse_args()
    binary = options.binary.resolve()

    with (
        tempfile.TemporaryDirectory() as directory,
        Cluster(binary, Path(directory), {"QUORATE_ADMIN_PASSWORD": PASSWORD}) as cluster,
    ):
        benchmark = Benchmark(binary, Path(directory), list(cluster.start_all()))
        benchmark.import_users(options.users)

        report, seconds, while_listing = benchmark.measure()
        complete = [user for user in report["users"] if user["account"] and user["password"] and user["attributes"]]
        memberships = sum(len(group["members"]) for group in report["groups"])
        require((len(complete), memberships) == (options.users, 2 * options.users), "the list is incomplete")

        _, _, while_ending = benchmark.measure("--end")
        rest, _, _ = benchmark.measure()
        require(not rest["users"] and not rest["groups"], "something has not ended")

    sys.exit(seconds > MAX_LIST_SECONDS or max(while_listing, while_ending) > MAX_PERMIT_SECONDS)


if __name__ == "__main__":
    main()
