"""Runs a gateway with its files from deploy/gateways, in which only the ports are replaced."""

import json
import os
import re
import subprocess
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPMessage
from pathlib import Path
from typing import Any

from tests.harness.node import free_ports

SHIPPED = Path(__file__).resolve().parents[2] / "deploy/gateways"
Headers = Sequence[tuple[str, str]]


@dataclass(frozen=True)
class Kind:
    files: Sequence[str]
    arguments: Sequence[str]
    version_argument: str


NGINX_GLOBALS = "daemon off; master_process off;" + (" user root root;" if os.geteuid() == 0 else "")
KINDS = {
    "nginx": Kind(["nginx.conf"], ["-e", "stderr", "-p", ".", "-c", "nginx.conf", "-g", NGINX_GLOBALS], "-v"),
    "caddy": Kind(["Caddyfile"], ["run", "--config", "Caddyfile"], "version"),
    "traefik": Kind(["traefik/traefik.yml", "traefik/routes.yml"], ["--configFile=traefik.yml"], "version"),
    "envoy": Kind(["envoy.yaml"], ["--concurrency", "1", "--disable-hot-restart", "-c", "envoy.yaml"], "--version"),
}


@dataclass(frozen=True)
class Response:
    status: int
    headers: HTTPMessage
    text: str

    def received(self) -> Any:
        """Returns the request that reached the sample API."""
        return json.loads(self.text)

    def __str__(self) -> str:
        return f"{self.status} {self.headers.items()} {self.text[:1000]}"


class Gateway:
    """A running gateway. Call `stop` in any case."""

    def __init__(self, name: str, program: str, directory: Path, node_ports: Sequence[int], api_port: int):
        self.name, kind = name, KINDS[name]
        self.port, internal_port = free_ports()
        ports = dict(
            zip((8000, 8001, 9000, 8080, 8081, 8082), (self.port, internal_port, api_port, *node_ports), strict=True)
        )
        directory.mkdir()
        for file in kind.files:
            text = (SHIPPED / file).read_text(encoding="utf-8")
            text = re.sub(r"\b[89]0\d\d\b", lambda found: str(ports[int(found[0])]), text)
            (directory / Path(file).name).write_text(text, encoding="utf-8")
        version = subprocess.check_output([program, kind.version_argument], stderr=subprocess.STDOUT, text=True)
        self.version = re.findall(r"\d+\.\d+\.\d+", version)[0]
        self.log = directory / "gateway.log"
        # Caddy stores its state in these directories.
        variables = {**os.environ, "XDG_CONFIG_HOME": str(directory), "XDG_DATA_HOME": str(directory)}
        with self.log.open("wb") as log:
            command = [program, *kind.arguments]
            self.process = subprocess.Popen(command, cwd=directory, env=variables, stdout=log, stderr=log)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def send(self, method: str, target: str, headers: Headers = (), body: bytes | None = None) -> Response:
        """Sends target and headers as they are, without normalization."""
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=30)) as connection:
            connection.putrequest(method, target, skip_accept_encoding=True)
            for name, value in [*headers, *([("Content-Length", str(len(body)))] if body else [])]:
                connection.putheader(name, value)
            connection.endheaders(body)
            response = connection.getresponse()
            return Response(response.status, response.headers, response.read().decode(errors="replace"))
