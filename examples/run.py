#!/usr/bin/env python3
"""Installs the shop in a temporary directory, and starts it with Quorate on free loopback ports. Ctrl-C stops it."""

from __future__ import annotations

import argparse
import json
import os
import random
import secrets
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
COMMAND_SECONDS = 300
START_SECONDS = 120
STOP_SECONDS = 20
# Below the ports of outgoing connections, which could otherwise take a port before its service binds it.
PORTS = range(20_000, 32_000)
USERS = ("ada", "bob")

# Quoted, so that Python 3.9 of macOS gets as far as the check of its version.
Command = Sequence["str | Path"]


def find(programs: Sequence[str], advice: str) -> Path:
    """Returns the first of these programs that exists."""
    for program in programs:
        if found := shutil.which(program):
            return Path(found).absolute()

    sys.exit(f"Not found: {' or '.join(programs)}. {advice}")


def claim_port(stack: ExitStack) -> int:
    """Returns a free TCP port. A UDP socket with its number keeps other shops and the tests from choosing it."""
    for port in random.sample(PORTS, len(PORTS)):
        with suppress(OSError), ExitStack() as attempt:
            claim = attempt.enter_context(socket.socket(type=socket.SOCK_DGRAM))
            claim.bind(("127.0.0.1", port))
            socket.create_server(("127.0.0.1", port)).close()

            stack.push(attempt.pop_all())
            return port

    sys.exit(f"No port from {PORTS[0]} to {PORTS[-1]} is free. Stop the programs that use them.")


def stop_process(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(STOP_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()


class Shop:
    """The processes and their directory, which end with `stack`."""

    def __init__(self, stack: ExitStack):
        self.stack = stack
        self.directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="quorate-example-")))

        names = ("QUORATE_ADMIN_PASSWORD", "SECRET_WEB", "SECRET_ORDERS")
        self.credentials = {name: secrets.token_hex(12) for name in names}
        self.user_password = secrets.token_hex(8)

        services = ("quorate", "peer", "stock", "orders", "web")
        self.ports = {name: claim_port(stack) for name in services}

    def address(self, name: str) -> str:
        return f"127.0.0.1:{self.ports[name]}"

    def url(self, name: str) -> str:
        return f"http://{self.address(name)}"

    def install(self) -> None:
        """Installs the packages as any application would."""
        generated = shutil.ignore_patterns("node_modules", "__pycache__")
        shutil.copytree(ROOT / "examples/shop", self.directory, ignore=generated, dirs_exist_ok=True)

        archive = self.run(["npm", "pack", "--silent", ROOT / "sdk/node"]).strip()
        self.run(["npm", "install", "--omit=dev", "--ignore-scripts", "--no-audit", "--prefer-offline", f"./{archive}"])

        pip_install = [sys.executable, "-m", "pip", "install", "--no-compile", "--target", "python_packages"]
        self.run([*pip_install, "--no-deps", "-r", "requirements.txt", ROOT / "sdk/python"])

    def start_quorate(self, quorate: Path) -> None:
        serve: Command = [quorate, "serve", "--http", self.address("quorate"), "--peer", self.address("peer")]
        self.start("quorate", serve, self.credentials)

        declarations = self.directory / "shop.yaml"
        declarations.write_text(declarations.read_text().replace("http://127.0.0.1:3000", self.url("web")))
        self.run([quorate, "apply", "--url", f"{self.url('quorate')}/am", declarations], self.credentials)

    def create_users(self) -> None:
        login = {"X-OpenAM-Username": "amAdmin", "X-OpenAM-Password": self.credentials["QUORATE_ADMIN_PASSWORD"]}
        session = self.rest("POST", "authenticate", login, {})["tokenId"]

        for user in USERS:
            self.rest("PUT", f"users/{user}", {"iPlanetDirectoryPro": session}, {"userpassword": self.user_password})

    def start_services(self, node: Path) -> None:
        urls = {
            "ISSUER": f"{self.url('quorate')}/am/oauth2",
            "STOCK_URL": self.url("stock"),
            "ORDERS_URL": self.url("orders"),
        }
        for_orders = {**urls, "CLIENT_SECRET": self.credentials["SECRET_ORDERS"], "PYTHONPATH": "python_packages"}
        for_web = {**urls, "CLIENT_SECRET": self.credentials["SECRET_WEB"]}

        self.start("stock", [node, "stock.js"], urls)
        self.start("orders", [sys.executable, "orders.py"], for_orders)
        self.start("web", [node, "web.js"], for_web)

    def print_instructions(self, quorate: Path) -> None:
        print(f"\nOpen {self.url('web')} and sign in as {' or '.join(USERS)}, with the password {self.user_password}")
        print("\nTo change the rules, paste this into another terminal:\n")

        exports = {"SHOP": self.directory, "QUORATE": quorate, "QUORATE_URL": f"{self.url('quorate')}/am"}
        for name, value in {**exports, **self.credentials}.items():
            print(f"export {name}={shlex.quote(str(value))}")

        print("\nexamples/README.md says what to try. Ctrl-C stops everything and removes the data.", flush=True)

    def run(self, command: Command, variables: Mapping[str, str] | None = None) -> str:
        shown = shlex.join(map(str, command))
        try:
            done = subprocess.run(
                command,
                cwd=self.directory,
                env=variables,
                capture_output=True,
                text=True,
                check=False,
                timeout=COMMAND_SECONDS,
            )
        except subprocess.TimeoutExpired:
            sys.exit(f"`{shown}` did not finish in {COMMAND_SECONDS} seconds. Check the network, and try again.")

        if done.returncode != 0:
            sys.exit(f"`{shown}` failed:\n{done.stdout}{done.stderr}")

        return done.stdout

    def start(self, name: str, command: Command, settings: Mapping[str, str]) -> None:
        inherited = {key: value for key, value in os.environ.items() if key in ("PATH", "HOME")}
        variables = {**inherited, **settings, "PORT": str(self.ports[name])}
        log = self.directory / f"{name}.log"

        with log.open("wb") as output:
            # In its own session, so that Ctrl-C reaches only this program, which stops the others in order.
            process = subprocess.Popen(
                command, cwd=self.directory, env=variables, stdout=output, stderr=output, start_new_session=True
            )
        self.stack.enter_context(process)
        self.stack.callback(stop_process, process)

        deadline = time.monotonic() + START_SECONDS
        while not self.is_ready(name):
            if process.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"{name} did not start:\n{log.read_text()[-2000:]}")
            time.sleep(0.1)

    def is_ready(self, name: str) -> bool:
        with suppress(OSError), closing(HTTPConnection(self.address(name), timeout=10)) as connection:
            connection.request("GET", "/readyz" if name == "quorate" else "/livez")
            return connection.getresponse().status == 200

        return False

    def rest(self, method: str, path: str, credentials: Mapping[str, str], body: object) -> Any:
        headers = {"Content-Type": "application/json", "X-Requested-With": "example", **credentials}

        with closing(HTTPConnection(self.address("quorate"), timeout=START_SECONDS)) as connection:
            connection.request(method, f"/am/json/{path}", json.dumps(body), headers)
            response = connection.getresponse()
            if response.status >= 300:
                sys.exit(f"{method} {path} failed: {response.read().decode()}")

            return json.load(response)


def main() -> None:
    if sys.version_info < (3, 11):  # noqa: UP036
        sys.exit("The shop needs Python 3.11 or newer. Install it, and run: python3.11 examples/run.py")

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quorate", metavar="BINARY", help="default: a build in target/, or quorate in the PATH")
    options = parser.parse_args()

    builds = [str(ROOT / "target" / profile / "quorate") for profile in ("quick", "release", "debug")]
    candidates = [options.quorate] if options.quorate else [*builds, "quorate"]
    quorate = find(candidates, "Run `cargo build --features testing`.")
    node = find(["node"], "Install Node.js 20.19 or newer.")
    find(["npm"], "Install it with Node.js.")

    for stop in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(stop, signal.default_int_handler)

    with ExitStack() as stack, suppress(KeyboardInterrupt):
        shop = Shop(stack)
        print(f"Installing the services in {shop.directory}", flush=True)

        shop.install()
        shop.start_quorate(quorate)
        shop.create_users()
        shop.start_services(node)

        shop.print_instructions(quorate)
        signal.pause()


if __name__ == "__main__":
    main()
