"""Keycloak in production mode, from a copy of its distribution, set up for the scenario."""

import re
import shutil
from collections.abc import Sequence
from pathlib import Path

from tests.harness.keycloak import KeycloakProcess, without_dbus, write_imports
from tests.harness.node import LOOPBACK, require, run

from .oauth import wait_for_token
from .postgres import ROLE, Database
from .processes import children, thread_seconds
from .realm import REALM, realm
from .server import Endpoint

PATHS = {Endpoint.TOKEN: "token", Endpoint.INTROSPECTION: "token/introspect", Endpoint.REVOCATION: "revoke"}

# The defaults, which are free in the benchmark's own network namespace. Further nodes take the next ports.
HTTP_PORT = 8080
CLUSTER_PORT = 7800
# Infinispan logs this when its cluster has two members.
VIEW_OF_TWO = re.compile(r"ISPN000094.*\(2\)")


class KeycloakNode(KeycloakProcess):
    def __init__(self, home: Path, number: int, database: Database, more_options: Sequence[str]):
        options = [
            f"--db-url={database.url}",
            f"--db-username={ROLE}",
            f"--hostname=http://{LOOPBACK}:{HTTP_PORT}",
            "--cache-stack=jdbc-ping",
            f"--cache-embedded-network-bind-address={LOOPBACK}",
            f"--cache-embedded-network-bind-port={CLUSTER_PORT + number}",
        ]
        super().__init__(home, HTTP_PORT + number, [*options, *more_options])

    def java_pid(self) -> int:
        self.require_running()
        return children(self.process.pid)[0]


class Keycloak:
    name = "Keycloak"

    def __init__(self, home: Path, database: Database, users: Sequence[str]):
        self.home = home
        self.database = database
        self.users = users
        self.nodes: list[KeycloakNode] = []

    def build(self, distribution: Path) -> None:
        """Works on a copy, because the build changes the distribution."""
        shutil.copytree(distribution, self.home)
        run(["bin/kc.sh", "build", "--db=postgres"], self.home, without_dbus(self.home))

    def set_up(self) -> None:
        write_imports(self.home, [realm(self.users)])

        self.start_node("--import-realm")
        wait_for_token(self)

    def start_node(self, *options: str) -> KeycloakNode:
        node = KeycloakNode(self.home, len(self.nodes), self.database, options)
        self.nodes.append(node)
        return node

    def add_second_node(self) -> None:
        node = self.start_node()
        wait_for_token(self, node.port)

        require(VIEW_OF_TWO.search(node.log.read_text()), "the second node of Keycloak has not joined the first")

    def compiler_seconds(self) -> float:
        """Returns the processor time that Java's just-in-time compilers have used."""
        return sum(thread_seconds(pid, "CompilerThre") for pid in self.node_pids())

    def versions(self) -> str:
        release = (self.home / "version.txt").read_text().split()[-1]
        java = run([f"/proc/{self.node_pids()[0]}/exe", "--version"], self.home).splitlines()[0]

        arguments = Path(f"/proc/{self.node_pids()[0]}/cmdline").read_text().split("\0")
        heap = " ".join(it for it in arguments if it.startswith("-Xm") or "RAMPercentage" in it)

        return f"Keycloak {release} on {java} with {heap}, PostgreSQL {self.database.version}"

    def path(self, endpoint: Endpoint) -> str:
        return f"/realms/{REALM}/protocol/openid-connect/{PATHS[endpoint]}"

    def ports(self) -> list[int]:
        return [node.port for node in self.nodes]

    def node_pids(self) -> list[int]:
        return [node.java_pid() for node in self.nodes]

    def database_pids(self) -> list[int]:
        return [self.database.pid]

    def start(self) -> None:
        self.start_node()

    def stop(self) -> None:
        while self.nodes:
            self.nodes[-1].stop()
            self.nodes.pop()

    def require_running(self) -> None:
        for node in self.nodes:
            node.require_running()

    def close(self) -> None:
        while self.nodes:
            self.nodes.pop().kill()
