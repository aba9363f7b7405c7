"""The real Keycloak. Needs Maven, a JDK 17 or newer, and root for a network namespace.

    installation = install()
    with only_loopback(), keycloak_server(installation, directory, [realm]) as keycloak:
        issuer = keycloak.issuer(realm["realm"])

The installation is kept in target/keycloak, or in the directory that KEYCLOAK_CACHE names.
"""

import fcntl
import json
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from .maven import JVM_OPTIONS, maven
from .namespaces import only_loopback
from .node import LOOPBACK, TIMEOUT_SECONDS, environment, free_ports, require, run

VERSION = "26.7.3"
ARTIFACT = f"org.keycloak:keycloak-quarkus-dist:{VERSION}:tar.gz"
DEFAULT_CACHE = Path(__file__).resolve().parents[2] / "target/keycloak"

ADMIN = "admin"
ADMIN_PASSWORD = "password-of-the-test"
START_SECONDS = 600
# Replaces the options of kc.sh, which are meant for a server that runs for long.
QUICK_START = {"JAVA_OPTS": " ".join([*JVM_OPTIONS, "-Xms512m", "-Xmx1g", "-Dfile.encoding=UTF-8"])}


def without_dbus(home: Path) -> dict[str, str]:
    """Keycloak looks for SSSD on the system's D-Bus, which a network namespace does not hide."""
    return {"DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={home}/no-bus"}


def install() -> Path:
    """Returns a built distribution with an initialized database. Call it where Maven can download."""
    cache = Path(os.environ.get("KEYCLOAK_CACHE", DEFAULT_CACHE)).resolve()
    cache.mkdir(parents=True, exist_ok=True)
    home = cache / f"keycloak-{VERSION}"
    finished = home / "installed"

    with (cache / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)

        if not finished.exists():
            shutil.rmtree(home, ignore_errors=True)
            download(cache)
            build(home)
            finished.touch()

    return home


def download(cache: Path) -> None:
    maven(cache, "dependency:copy", f"-Dartifact={ARTIFACT}", f"-DoutputDirectory={cache}")

    archive = cache / f"keycloak-quarkus-dist-{VERSION}.tar.gz"
    run(["tar", "--extract", "--no-same-owner", "--file", archive], cache)
    archive.unlink()


def build(home: Path) -> None:
    """Does the slow parts of a first start: the build, and the creation of tables and of the master realm."""
    variables = {**without_dbus(home), **QUICK_START, "PASSWORD": ADMIN_PASSWORD}
    create_admin = ["bootstrap-admin", "user", "--optimized", f"--username={ADMIN}", "--password:env=PASSWORD"]

    with only_loopback():
        run(["bin/kc.sh", "build", "--db=dev-file"], home, variables)
        run(["bin/kc.sh", *create_admin], home, variables)


def write_imports(home: Path, realms: Sequence[Mapping[str, Any]]) -> None:
    """Puts realms where `--import-realm` looks for them."""
    imports = home / "data/import"
    imports.mkdir(parents=True, exist_ok=True)

    for realm in realms:
        (imports / f"{realm['realm']}-realm.json").write_text(json.dumps(realm))


class KeycloakProcess:
    """`kc.sh start` in a built distribution, and Java as its child. It serves HTTP on loopback."""

    def __init__(self, home: Path, port: int, options: Sequence[str], variables: Mapping[str, str] | None = None):
        self.port = port
        self.log = home / f"{port}.log"

        listener = ["--http-enabled=true", f"--http-host={LOOPBACK}", f"--http-port={port}"]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                ["bin/kc.sh", "start", "--optimized", *listener, *options],
                cwd=home,
                env=environment({**without_dbus(home), **(variables or {})}),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                process_group=0,
            )

    def require_running(self) -> None:
        if self.process.poll() is not None:
            require(False, f"Keycloak has exited; its log ends with:\n{self.log.read_text()[-2000:]}")

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(TIMEOUT_SECONDS)

    def kill(self) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)

        self.process.wait()


class KeycloakServer:
    """A client of a running Keycloak."""

    def __init__(self, port: int):
        self.port = port
        self.url = f"http://{LOOPBACK}:{port}"

    def issuer(self, realm: str) -> str:
        return f"{self.url}/realms/{realm}"

    def is_ready(self) -> bool:
        try:
            return self.send("GET", "/realms/master", None, {})[0] == 200
        except OSError:
            return False

    def admin(self, method: str, path: str, body: object = None) -> Any:
        """Sends a request that must succeed to a path below /admin/realms, and returns the JSON of the response."""
        headers = {"Authorization": f"Bearer {self.admin_token()}", "Content-Type": "application/json"}
        content = None if body is None else json.dumps(body)

        status, text = self.send(method, f"/admin/realms{path}", content, headers)
        require(status < 300, f"Keycloak responds to {method} {path} with {status}: {text}")

        return json.loads(text) if text else None

    def admin_token(self) -> str:
        form = {"grant_type": "password", "client_id": "admin-cli", "username": ADMIN, "password": ADMIN_PASSWORD}
        headers = {"Content-Type": "application/x-www-form-urlencoded"}

        status, text = self.send("POST", "/realms/master/protocol/openid-connect/token", urlencode(form), headers)
        require(status == 200, f"Keycloak's administrator cannot log in: {text}")

        return str(json.loads(text)["access_token"])

    def send(self, method: str, path: str, content: str | None, headers: Mapping[str, str]) -> tuple[int, str]:
        with closing(HTTPConnection(LOOPBACK, self.port, timeout=TIMEOUT_SECONDS)) as connection:
            connection.request(method, path, content, headers)
            response = connection.getresponse()

            return response.status, response.read().decode()


@contextmanager
def keycloak_server(
    installation: Path, directory: Path, realms: Sequence[Mapping[str, Any]] = (), port: int | None = None
) -> Iterator[KeycloakServer]:
    """Runs Keycloak with these realms, and with its data below `directory`. Call it inside `only_loopback`."""
    home = directory / "keycloak"
    shutil.copytree(installation, home, ignore=shutil.ignore_patterns("lib"))
    (home / "lib").symlink_to(installation / "lib")
    write_imports(home, realms)

    server = KeycloakServer(port or free_ports(1)[0])
    options = [f"--hostname={server.url}", "--cache=local", "--import-realm"]
    process = KeycloakProcess(home, server.port, options, QUICK_START)

    try:
        deadline = time.monotonic() + START_SECONDS
        while not server.is_ready():
            process.require_running()
            require(time.monotonic() < deadline, f"Keycloak does not start: see {process.log}")
            time.sleep(0.5)

        yield server
    finally:
        process.kill()
