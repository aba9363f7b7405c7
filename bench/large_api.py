"""Measures checks while a large API is applied to three nodes: python3 -m bench.large_api BINARY [--routes 5000]

The API has an owner, and each of its routes has a condition. It is created, and then all its routes are changed.
Meanwhile, each node gets checks of another API that pass, checks that are denied, and checks of the large API. Each
node has one HTTP worker, so that no check can avoid a busy one. The status is 1 if a check takes more than 250 ms.
"""

import argparse
import json
import secrets
import statistics
import sys
import tempfile
import time
from base64 import b64encode
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from threading import Event

from tests.harness.cluster import Cluster
from tests.harness.node import LOOPBACK, Node, require, run

MAX_MILLISECONDS = 250
INTERVAL_SECONDS = 0.02


@dataclass(frozen=True)
class Check:
    name: str
    api: str
    path: str
    status: int


CHECKS = (
    Check("permits of another API", "small", "/items", 200),
    Check("denials of another API", "small", "/other", 403),
    Check("denials of the large API", "large", "/r0/shop", 401),
)


def apply(cluster: Cluster, node: Node, source: str, content: object) -> None:
    (cluster.directory / f"{source}.json").write_text(json.dumps(content))

    variables = {"QUORATE_URL": f"http://{LOOPBACK}:{node.port}/am", "QUORATE_ADMIN_PASSWORD": cluster.password}
    run([cluster.binary, "apply", f"{source}.json", "--source", source], cluster.directory, variables)


def declare_small_api(cluster: Cluster, node: Node) -> str:
    """Returns a token for it."""
    secret = secrets.token_hex(16)
    api = {
        "scopes": ["read"],
        "access": [{"client": "shop", "scopes": ["read"]}],
        "routes": [{"path": "/items", "scopes": ["read"]}],
        "tokenLifetime": 3600,
    }
    apply(cluster, node, "small", {"clients": {"shop": {"secret": secret}}, "apis": {"small": api}})

    headers = {"Authorization": "Basic " + b64encode(f"shop:{secret}".encode()).decode()}
    form = {"grant_type": "client_credentials", "scope": "api://small/read"}
    status, body = node.request("POST", "/am/oauth2/access_token", headers, form=form)

    require(status == 200, f"no token: {status} {body}")
    return str(body["access_token"])


def large_api(count: int, scope: str) -> dict[str, object]:
    when = [{"params": {"u": "client.id"}}]
    routes = [{"path": f"/r{number}/{{u}}", "scopes": [scope], "when": when} for number in range(count)]

    return {"scopes": ["read", "write"], "owners": [{"client": "shop"}], "routes": routes}


def measure(node: Node, check: Check, token: str, done: Event) -> list[float]:
    """Repeats a check, and returns its durations in milliseconds."""
    headers = {"Authorization": f"Bearer {token}", "X-Forwarded-Method": "GET", "X-Forwarded-Uri": check.path}
    durations = []

    with closing(HTTPConnection(LOOPBACK, node.port, timeout=60)) as connection:
        while not done.wait(INTERVAL_SECONDS):
            started = time.perf_counter()
            connection.request("GET", f"/am/oauth2/apis/{check.api}/forward-auth", headers=headers)
            response = connection.getresponse()
            response.read()

            durations.append((time.perf_counter() - started) * 1000)
            require(response.status == check.status, f"{check.name}: status {response.status}")
    return durations


def measure_during_applies(cluster: Cluster, routes: int) -> dict[Check, list[float]]:
    nodes = cluster.start_all()
    token = declare_small_api(cluster, nodes[0])
    done = Event()

    with ThreadPoolExecutor(len(nodes) * len(CHECKS)) as pool:
        running = {check: [pool.submit(measure, node, check, token, done) for node in nodes] for check in CHECKS}

        try:
            for scope in ("read", "write"):
                started = time.perf_counter()
                apply(cluster, nodes[0], "large", {"apis": {"large": large_api(routes, scope)}})
                print(f"applied {routes} routes in {time.perf_counter() - started:.1f} s")

            # The first check after a change compiles the routes.
            time.sleep(1)
        finally:
            done.set()

    return {check: [duration for job in jobs for duration in job.result()] for check, jobs in running.items()}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--routes", type=int, default=5000)
    options = parser.parse_args()

    with (
        tempfile.TemporaryDirectory() as directory,
        Cluster(options.binary.resolve(), Path(directory), settings={"QUORATE_HTTP_WORKERS": "1"}) as cluster,
    ):
        results = measure_during_applies(cluster, options.routes)

    for check, durations in results.items():
        median = statistics.median(durations)
        print(f"{len(durations)} {check.name}: median {median:.1f} ms, longest {max(durations):.0f} ms")

    print(f"target: at most {MAX_MILLISECONDS} ms")
    return 0 if all(max(durations) <= MAX_MILLISECONDS for durations in results.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
