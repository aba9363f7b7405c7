"""A single node on free loopback ports, for the checks in Python."""

import json
import os
import socket
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any, Self
from urllib.parse import urlencode

TIMEOUT_SECONDS = 120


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
    with ExitStack() as sockets:
        return [sockets.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


class Node:
    """`quorate serve` with its data in `directory/quorate-data`. As a context manager, it is ready inside the block
    and must shut down cleanly at its end."""

    peer_host = "127.0.0.1"

    def __init__(
        self,
        program: Sequence[str | Path],
        directory: Path,
        settings: Mapping[str, str] | None = None,
        ports: Sequence[int] | None = None,
    ):
        self.port, peer = ports or free_ports()
        self.log = directory / "node.log"
        addresses = ["--http", f"127.0.0.1:{self.port}", "--peer", f"{self.peer_host}:{peer}"]
        with self.log.open("wb") as log:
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
                self.process.terminate()
                require(self.process.wait(TIMEOUT_SECONDS) == 0, f"unclean shutdown: {self.state()}")
        finally:
            self.kill()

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

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise CheckFailedError(f"while waiting until {what}: {self.state()}")
            time.sleep(0.05)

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
        content, defaults = None, {}
        if form is not None:
            content, defaults = urlencode(form), {"Content-Type": "application/x-www-form-urlencoded"}
        elif body is not None:
            content, defaults = json.dumps(body), {"Content-Type": "application/json"}
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_SECONDS)) as connection:
            connection.request(method, path, content, {**defaults, **(headers or {})})
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        try:
            return response.status, json.loads(text)
        except ValueError:
            return response.status, text
