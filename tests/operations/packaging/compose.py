"""Runs the services of docker-compose.yml, and the manual's `docker compose` commands, as processes.

Needs root, `ip`, /dev/net/tun, `haproxy` and `docker-compose`, but no container engine.
"""

import json
import shlex
import shutil
import socket
import subprocess
from collections.abc import Sequence
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from threading import Thread
from typing import Any

from tests.harness.namespaces import enter
from tests.harness.node import TIMEOUT_SECONDS, CheckFailedError, require, run
from tests.operations.network.wan import address
from tests.services.gateways.expectations import wait_until

from .containers import ROOT, Containers

HOSTS = {"node1": 1, "node2": 2, "node3": 3, "certs": 4, "balancer": 254}
# The commands of the images.
DEFAULT_COMMANDS = {"balancer": ["haproxy", "-db", "-f", "/etc/haproxy/haproxy.cfg"]}
NO_INPUT = Path("/dev/null")


def resolve(env_file: Path) -> Any:
    """Returns the services as Docker Compose sees them with this `.env`."""
    resolved = run(["docker-compose", "--env-file", env_file, "config", "--format", "json"], ROOT)
    return json.loads(resolved.replace("172.31.255.254", address(HOSTS["balancer"])))["services"]


def serve_names(server: socket.socket) -> None:
    """Stands in for Docker's DNS server."""
    while True:
        query, client = server.recvfrom(512)
        end = query.index(0, 12) + 5
        host = HOSTS.get(query[13 : 13 + query[12]].decode()) if query[end - 4 : end - 2] == b"\0\1" else None
        record = bytes.fromhex("c00c00010001000000050004") + socket.inet_aton(address(host)) if host else b""
        server.sendto(query[:2] + bytes([0x81, 0x80, 0, 1, 0, bool(host), 0, 0, 0, 0]) + query[12:end] + record, client)


class Compose:
    """The user's files are in the directory of `containers`. `settings` is the content of `.env`."""

    def __init__(self, containers: Containers, settings: str = ""):
        self.containers = containers
        self.directory = containers.directory
        self.running: dict[str, subprocess.Popen[bytes]] = {}

        (self.directory / ".env").write_text(settings)
        self.services = resolve(self.directory / ".env")

        with enter(containers.wan.namespaces[HOSTS["balancer"]]):
            names = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            names.bind(("127.0.0.11", 53))
        Thread(target=serve_names, args=[names], daemon=True).start()

    def command(self, line: str) -> str:
        """Runs a line that begins with `docker compose`, and returns its output. It must succeed."""
        words, stdin = shlex.split(line)[2:], NO_INPUT
        if words[-2:-1] == ["<"]:
            words, stdin = words[:-2], self.directory / words[-1]

        match words:
            case ["up", *arguments]:
                self.up([it for it in arguments if it not in ("--build", "--detach", "--wait")], "--wait" in arguments)
            case ["down", *flags] if flags in ([], ["--volumes"]):
                self.down(with_volumes=bool(flags))
            case ["cp", source, target]:
                self.copy(source, target)
            case ["logs", "|", "grep", text]:
                return "\n".join(it for it in self.logs().splitlines() if text in it)
            case ["exec", name, *command]:
                require(name in self.running, f"{name} is not running")
                return self.output_of(name, command, stdin)
            case ["run", "--rm", "-T", "--entrypoint", program, name, *arguments]:
                self.start_dependencies(name)
                return self.output_of(name, [program, *arguments], stdin)
            case ["run", "--rm", "-T", name, *arguments]:
                return self.output_of(name, [*self.services[name]["entrypoint"], *arguments], stdin)
            case _:
                raise CheckFailedError(f"this stand-in for Docker Compose does not know: {line}")
        return ""

    def up(self, names: Sequence[str], should_wait: bool) -> None:
        names = names or [name for name, service in self.services.items() if service["restart"] != "no"]
        for name in names:
            self.ensure_started(name)

        for name in names if should_wait else []:
            self.wait_until_healthy(name)

    def down(self, *, with_volumes: bool) -> None:
        for process in self.running.values():
            process.terminate()
        for name, process in self.running.items():
            process.wait(TIMEOUT_SECONDS)
            self.containers.log(name).unlink()
        self.running.clear()

        if with_volumes:
            shutil.rmtree(self.directory / "volumes")

    def copy(self, source: str, target: str) -> None:
        name, _, path = source.partition(":")
        [file] = [
            volume / Path(path).relative_to(mounted_at)
            for mounted_at, volume in self.mounts(name).items()
            if Path(path).is_relative_to(mounted_at)
        ]
        shutil.copy(file, self.directory / target)

    def logs(self) -> str:
        return "".join(self.containers.log(name).read_text() for name in self.running)

    def ensure_started(self, name: str) -> None:
        if name not in self.running:
            self.start_dependencies(name)
            self.running[name] = self.start(name)

    def start_dependencies(self, name: str) -> None:
        dependencies = self.services[name].get("depends_on", {})
        for other in dependencies:
            self.ensure_started(other)

        for other, dependency in dependencies.items():
            if dependency["condition"] == "service_healthy":
                self.wait_until_healthy(other)
            elif dependency["condition"] == "service_completed_successfully":
                self.containers.require_success(other, self.running[other])

    def mounts(self, name: str) -> dict[str, Path]:
        # A file cannot be mounted below the read-only /usr.
        return {
            it["target"].removeprefix("/usr/local"): (
                Path(it["source"]) if it["type"] == "bind" else self.containers.volume(it["source"])
            )
            for it in self.services[name]["volumes"]
        }

    def start(
        self, name: str, *command: str, stdin: Path = NO_INPUT, log: Path | None = None
    ) -> "subprocess.Popen[bytes]":
        service = self.services[name]
        words = command or service.get("entrypoint") or DEFAULT_COMMANDS.get(name, ["quorate", "serve"])
        variables = service.get("environment", {})

        return self.containers.start(name, words, variables, self.mounts(name), stdin=stdin, log=log)

    def output_of(self, name: str, command: Sequence[str], stdin: Path) -> str:
        output = self.directory / "output"
        output.write_text("")
        status = self.start(name, *command, stdin=stdin, log=output).wait(TIMEOUT_SECONDS)

        require(status == 0, f"`{shlex.join(command)}` has failed in {name}:\n{output.read_text()}")
        return output.read_text()

    def wait_until_healthy(self, name: str) -> None:
        check = self.services[name]["healthcheck"]["test"][1:]
        wait_until(f"{name} is healthy", lambda: self.start(name, *check).wait() == 0)

    def request(self, method: str, path: str, headers: dict[str, str], body: str = "") -> tuple[int, Any]:
        with (
            enter(self.containers.wan.namespaces[HOSTS["certs"]]),
            closing(HTTPConnection(address(HOSTS["balancer"]), 8080, timeout=30)) as connection,
        ):
            try:
                connection.request(method, path, body, headers)
            except ConnectionRefusedError:
                return 0, ""
            response = connection.getresponse()
            return response.status, response.read().decode()
