"""Compares client tokens with a server that only parses and signs: python3 -m bench.token_floor BINARY FLOOR

FLOOR is the binary of bench/floor. The load and the three nodes are those of the comparison with Keycloak, and three
processes of the floor take turns with them. Needs root, ip, wrk and valgrind.
"""

import argparse
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from contextlib import ExitStack, closing
from pathlib import Path

from bench import stages
from bench.keycloak import oauth
from bench.keycloak.load import THREADS, Effort, send
from bench.keycloak.quorate import Quorate
from bench.keycloak.report import median_with_range
from bench.keycloak.server import Endpoint
from bench.keycloak.workloads import ISSUING
from tests.harness.namespaces import only_loopback
from tests.harness.node import require, run

# The network namespace is new, and the nodes have no privileged ports.
FIRST_PORT = 1000
COUNTED_REQUESTS = 1000


class Floor:
    name = "the floor"
    users: Sequence[str] = ()

    def __init__(self, command: Sequence[str | Path], token: str, count: int):
        self.command = command
        self.token = token
        self.count = count
        self.processes: list[subprocess.Popen[bytes]] = []

    def path(self, endpoint: Endpoint) -> str:
        return "/am/oauth2/access_token"

    def ports(self) -> list[int]:
        return list(range(FIRST_PORT, FIRST_PORT + self.count))

    def node_pids(self) -> list[int]:
        return [process.pid for process in self.processes]

    def database_pids(self) -> list[int]:
        return []

    def start(self) -> None:
        for port in self.ports():
            self.processes.append(subprocess.Popen([*self.command, str(port), self.token]))
            oauth.wait_for_token(self, port)

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def require_running(self) -> None:
        require(all(process.poll() is None for process in self.processes), "the floor has exited")


def print_stages(binary: Path, token: str, directory: Path) -> None:
    profile = directory / "profile"
    callgrind = ["valgrind", "--quiet", "--tool=callgrind", f"--callgrind-out-file={profile}"]
    floor = Floor([*callgrind, *stages.CALLGRIND_OPTIONS, binary], token, count=1)

    try:
        floor.start()
        with oauth.Client(floor) as client:
            for then in ("--zero", "--dump"):
                for _ in range(COUNTED_REQUESTS):
                    client.tokens(oauth.client_token())
                run(["callgrind_control", then, str(floor.node_pids()[0])], directory)
    finally:
        floor.stop()

    stages.print_table({"floor": stages.by_stage(profile.with_suffix(".1"))}, COUNTED_REQUESTS)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m bench.token_floor", description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("floor", type=Path)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()

    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="quorate-floor-")))
        stack.enter_context(only_loopback())

        quorate = stack.enter_context(closing(Quorate(options.binary.resolve(), directory / "quorate", users=[])))
        quorate.set_up()
        token = send(quorate, ISSUING, Effort(connections=48, seconds=1)).tokens[0]

        print_stages(options.floor.resolve(), token, directory)

        floor = Floor([options.floor.resolve()], token, THREADS)
        stack.callback(floor.stop)
        floor.start()

        effort = Effort(connections=48, seconds=4)
        rounds = [(send(quorate, ISSUING, effort), send(floor, ISSUING, effort)) for _ in range(options.rounds)]

    print(f"Quorate: {median_with_range([own.rate for own, _ in rounds])} tokens a second")
    print(f"floor: {median_with_range([bare.rate for _, bare in rounds])} tokens a second")
    print(f"ratio: {median_with_range([own.rate / bare.rate for own, bare in rounds])}")

    return 1 if any(own.failed or bare.failed for own, bare in rounds) else 0


if __name__ == "__main__":
    sys.exit(main())
