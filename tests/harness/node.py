"""A single node, by default on free loopback ports, for the checks in Python."""

import itertools
import json
import os
import re
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPMessage
from pathlib import Path
from typing import Any, Self, TypeVar
from urllib.parse import urlencode

from .namespaces import enter

TIMEOUT_SECONDS = 120
LOOPBACK = "127.0.0.1"
# Below the ports of outgoing connections, which could otherwise take a port before its server binds it.
PORTS = range(20_000, 32_000)
# Processes start with different ports.
PORT_ATTEMPTS = itertools.count(os.getpid() * 97)
# UDP sockets with the numbers of the ports that this process was given. ports.rs claims its ports in the same way.
PORT_CLAIMS: list[socket.socket] = []
# States of a thread in /proc.
STOPPED = "T"
ZOMBIE = "Z"

T = TypeVar("T")


class CheckFailedError(Exception):
    """The program under test did not behave as expected."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise CheckFailedError(message)


def run(command: Sequence[str | Path], directory: Path, variables: Mapping[str, str] | None = None) -> str:
    """Runs a command that must succeed, and returns its standard output."""
    done = subprocess.run(
        command, cwd=directory, env=environment(variables), capture_output=True, text=True, timeout=600, check=False
    )
    words = " ".join(map(str, command))
    require(done.returncode == 0, f"`{words}` exited with status {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def environment(variables: Mapping[str, str] | None) -> dict[str, str]:
    """Returns this process's environment with `variables` as the only settings of Quorate."""
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("QUORATE_")}
    return {**inherited, **(variables or {})}


def free_ports(count: int = 2) -> list[int]:
    """Returns TCP ports on loopback that no other test gets while this process runs."""
    return [claim_port() for _ in range(count)]


def claim_port() -> int:
    for attempt in itertools.islice(PORT_ATTEMPTS, len(PORTS)):
        port = PORTS[attempt % len(PORTS)]
        claim = socket.socket(type=socket.SOCK_DGRAM)
        try:
            claim.bind((LOOPBACK, port))
            socket.create_server((LOOPBACK, port)).close()
        except OSError:
            claim.close()
            continue

        PORT_CLAIMS.append(claim)
        return port
    raise CheckFailedError(f"no port from {PORTS[0]} to {PORTS[-1]} is free")


def pause_process(pid: int) -> None:
    """Sends SIGSTOP, and waits until all threads have stopped. On a busy machine, some would still respond."""
    os.kill(pid, signal.SIGSTOP)

    deadline = time.monotonic() + TIMEOUT_SECONDS
    while (states := thread_states(pid)) != {STOPPED}:
        require(states - {ZOMBIE}, f"process {pid} has ended")
        require(time.monotonic() < deadline, f"process {pid} does not stop: its threads have the states {states}")
        time.sleep(0.001)


def thread_states(pid: int) -> set[str]:
    states = set()
    for thread in Path(f"/proc/{pid}/task").glob("*"):
        with suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            after_name = (thread / "stat").read_text().rpartition(")")[2]
            states.add(after_name.split()[0])

    return states


@dataclass(frozen=True)
class Response:
    status: int
    headers: HTTPMessage
    # Parsed if it is JSON, otherwise text.
    body: Any


class Node:
    """`quorate serve` with its data in `directory/quorate-data`. As a context manager, it is ready inside the block
    and must shut down cleanly at its end. In a network `namespace`, its peer port is open on all interfaces."""

    def __init__(
        self,
        program: Sequence[str | Path],
        directory: Path,
        settings: Mapping[str, str] | None = None,
        ports: Sequence[int] | None = None,
        namespace: int | None = None,
    ):
        self.port, peer = ports or free_ports()
        self.namespace = namespace
        self.log = directory / "node.log"

        peer_host = LOOPBACK if namespace is None else "0.0.0.0"
        addresses = ["--http", f"{LOOPBACK}:{self.port}", "--peer", f"{peer_host}:{peer}"]
        with self.log.open("wb") as log, enter(namespace):
            command = [*program, "serve", "--data-dir", "quorate-data", *addresses]
            self.process = subprocess.Popen(command, cwd=directory, env=environment(settings), stdout=log, stderr=log)

    def __enter__(self) -> Self:
        try:
            self.wait_until("it is ready", self.is_ready)
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, error_type: object, *_: object) -> None:
        try:
            if error_type is None:
                self.stop()
        finally:
            self.kill()

    def stop(self) -> None:
        """Asks the node to shut down, which it must do cleanly."""
        self.process.terminate()
        require(self.process.wait(TIMEOUT_SECONDS) == 0, f"unclean shutdown: {self.state()}")

    def pause(self) -> None:
        require(self.process.poll() is None, f"the node has exited with status {self.process.returncode}")
        pause_process(self.process.pid)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def state(self) -> str:
        """Describes the process, for error messages."""
        status = self.process.poll()
        summary = "the node is running" if status is None else f"the node exited with status {status}"
        return f"{summary}; its log ends with:\n{self.log.read_text(errors='replace')[-2000:]}"

    def is_ready(self) -> bool:
        try:
            return self.request("GET", "/readyz")[0] == 200
        except OSError:
            return False

    def wait_until(self, what: str, condition: Callable[[], T]) -> T:
        """Returns the first true result of `condition`."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not (result := condition()):
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise CheckFailedError(f"while waiting until {what}: {self.state()}")
            time.sleep(0.05)
        return result

    def metric(self, series: str) -> float:
        found = re.search(rf"^{re.escape(series)} (\S+)$", self.request("GET", "/metrics")[1], re.MULTILINE)
        if found is None:
            raise CheckFailedError(f"the node has no metric {series}")
        return float(found[1])

    def log_in(self, password: str) -> dict[str, str]:
        """Returns the headers for requests of the administrator."""
        headers = {"X-OpenAM-Username": "amAdmin", "X-OpenAM-Password": password, "Accept-API-Version": "resource=2.1"}
        status, body = self.request("POST", "/am/json/authenticate", headers, {})
        require(status == 200, f"login failed: {status} {body}")
        return {"iPlanetDirectoryPro": body["tokenId"], "X-Requested-With": "test"}

    def request(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str] | None = None,
        body: object = None,
        form: Mapping[str, str] | None = None,
    ) -> tuple[int, Any]:
        """Returns the status and the body of the response: parsed if it is JSON, otherwise as text."""
        response = self.send(method, path, headers, body, form)
        return response.status, response.body

    def send(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str] | None = None,
        body: object = None,
        form: Mapping[str, str] | None = None,
    ) -> Response:
        content, defaults = None, {}
        if form is not None:
            content, defaults = urlencode(form), {"Content-Type": "application/x-www-form-urlencoded"}
        elif body is not None:
            content, defaults = json.dumps(body), {"Content-Type": "application/json"}

        with closing(self.connect()) as connection:
            connection.request(method, path, content, {**defaults, **(headers or {})})
            response = connection.getresponse()
            text = response.read().decode(errors="replace")

        try:
            return Response(response.status, response.headers, json.loads(text))
        except ValueError:
            return Response(response.status, response.headers, text)

    def connect(self) -> HTTPConnection:
        connection = HTTPConnection(LOOPBACK, self.port, timeout=TIMEOUT_SECONDS)
        with enter(self.namespace):
            connection.connect()
        return connection
