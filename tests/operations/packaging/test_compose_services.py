"""docker-compose.yml and the manual's commands for containers, with processes in place of containers."""

import json
import re
import secrets
import shlex
import shutil
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event

import pytest

from tests.harness.node import TIMEOUT_SECONDS, CheckFailedError, require, run
from tests.services.gateways.expectations import wait_until

from .compose import HOSTS, Compose
from .containers import ROOT, Containers

pytestmark = [pytest.mark.extended, pytest.mark.timed, pytest.mark.usefixtures("namespaces")]

PASSWORD = secrets.token_hex(16)
# A complete `.env` of release 0.6.
SETTINGS = f"QUORATE_ADMIN_PASSWORD={PASSWORD}\nQUORATE_BASE_URL=http://localhost:8080\n"
UP = "docker compose up --wait"


@pytest.fixture
def containers(binary: Path) -> Iterator[Containers]:
    with (
        tempfile.TemporaryDirectory(prefix="quorate-compose-") as name,
        Containers(binary, Path(name), HOSTS) as containers,
    ):
        yield containers


def section(page: str, heading: str) -> str:
    return (ROOT / "docs" / page).read_text().partition(f"# {heading}\n")[2].partition("\n#")[0]


def commands(page: str, heading: str) -> list[str]:
    found = re.findall(r"^\$ (.+)$", section(page, heading).replace("\\\n", ""), re.MULTILINE)

    assert found, f"{page} has no commands under {heading}"
    return found


def log_in(compose: Compose, password: str) -> dict[str, str]:
    headers = {"Content-Type": "application/json", "X-Requested-With": "test"}
    login = {"X-OpenAM-Username": "amAdmin", "X-OpenAM-Password": password, **headers}
    status, body = compose.request("POST", "/am/json/authenticate", login)

    assert status == 200, body
    return {**headers, "iPlanetDirectoryPro": json.loads(body)["tokenId"]}


def register_client(compose: Compose, password: str = PASSWORD) -> None:
    client = {
        "coreOAuth2ClientConfig": {"userpassword": PASSWORD, "scopes": ["api"], "defaultScopes": ["api"]},
        "advancedOAuth2ClientConfig": {
            "grantTypes": ["client_credentials"],
            "tokenEndpointAuthMethod": "client_secret_post",
        },
    }
    path = "/am/json/realm-config/agents/OAuth2Client/app"
    response = compose.request("PUT", path, log_in(compose, password), json.dumps(client))
    require(response[0] == 201, f"cannot create a client: {response}")


def request_token(compose: Compose) -> int:
    form = f"grant_type=client_credentials&client_id=app&client_secret={PASSWORD}"
    headers = {"Content-Type": "application/x-www-form-urlencoded"}
    return compose.request("POST", "/am/oauth2/access_token", headers, form)[0]


def request_tokens(compose: Compose, is_over: Event) -> list[int]:
    statuses = []
    while not is_over.wait(0.02):
        statuses.append(request_token(compose))
    return statuses


def test_no_request_fails_during_a_renewal_and_a_rolling_restart(containers: Containers) -> None:
    compose = Compose(containers, SETTINGS)
    compose.command(UP)
    register_client(compose)

    is_over = Event()
    with ThreadPoolExecutor(1) as pool:
        load = pool.submit(request_tokens, compose, is_over)
        try:
            compose.command("docker compose run --rm -T certs renew")
            for name in ("node1", "node2", "node3"):
                process = compose.running.pop(name)
                process.terminate()
                containers.require_success(name, process)
                compose.command(f"{UP} {name}")
        finally:
            is_over.set()

    assert set(load.result()) == {200}
    assert PASSWORD not in compose.logs()


def test_the_balancer_starts_although_a_node_has_lost_its_volume(containers: Containers) -> None:
    compose = Compose(containers, SETTINGS)
    compose.command(UP)
    register_client(compose)
    compose.command("docker compose down")
    shutil.rmtree(containers.volume("data3"))

    compose.command("docker compose up --detach")

    wait_until("tokens are issued", lambda: all(request_token(compose) == 200 for _ in range(6)))
    assert compose.start("node3", "quorate-ready").wait() != 0


def test_without_settings_the_password_is_generated_and_can_be_replaced(containers: Containers) -> None:
    compose = Compose(containers)
    up, show_password = commands("start/install.md", "Docker Compose")
    [reset] = re.findall(r"`(docker compose exec .*?)`", section("start/install.md", "Docker Compose"))

    compose.command(up)
    [password] = re.findall(r"password is (\S+)", compose.command(show_password))
    log_in(compose, password)

    compose.command("docker compose down")
    compose.command(up)
    assert compose.command(show_password) == ""
    log_in(compose, password)

    [replaced] = re.findall(r"password is (\S+)", compose.command(reset))
    log_in(compose, replaced)


def test_a_backup_is_restored_on_a_new_machine(containers: Containers) -> None:
    compose = Compose(containers, SETTINGS)
    compose.command(UP)
    register_client(compose)
    # Twice, as on two days.
    printed = [compose.command(line) for line in 2 * commands("operations/backup.md", "With Docker Compose")]
    printed.append(compose.logs())
    compose.command("docker compose down --volumes")

    *restore, open_cluster = commands("operations/disaster-recovery.md", "With Docker Compose")
    printed += [compose.command(line) for line in restore]
    compose.command(UP)
    assert request_token(compose) == 503
    compose.command(open_cluster)

    assert [request_token(compose) for _ in range(6)] == [200] * 6
    assert (containers.directory / "master.key").read_text().strip() not in "".join([*printed, compose.logs()])


def test_an_imported_key_replaces_no_other(containers: Containers) -> None:
    compose = Compose(containers)
    import_key = commands("operations/disaster-recovery.md", "With Docker Compose")[0]
    given, stored = containers.directory / "master.key", containers.volume("tls1") / "master.key"

    for text in ("", "not a key"):
        given.write_text(text)
        with pytest.raises(CheckFailedError, match="is not a master key"):
            compose.command(import_key)
    assert not stored.exists()

    # With the line end of Windows, and twice.
    key = run(["openssl", "rand", "-base64", "32"], ROOT)
    given.write_text(key, newline="\r\n")
    compose.command(import_key)
    compose.command(import_key)

    given.write_text(run(["openssl", "rand", "-base64", "32"], ROOT))
    with pytest.raises(CheckFailedError, match="already have another master key"):
        compose.command(import_key)
    assert stored.read_text() == key


def docker_run(containers: Containers, line: str, project: Path) -> int:
    """Runs a command of the image beside node 1, with a password as its input, and returns its status."""
    options, _, arguments = line.removeprefix("docker run --rm -it").partition(" IMAGE ")
    words = shlex.split(options.replace("${PWD}", str(project)))
    pairs = list(zip(words[::2], words[1::2], strict=True))
    assert {flag for flag, _ in pairs} <= {"-v", "-e", "-w"}

    variables = dict(value.split("=") for flag, value in pairs if flag == "-e")
    volumes = [value.split(":") for flag, value in pairs if flag == "-v"]
    mounts = {target: project if source == str(project) else containers.volume(source) for source, target in volumes}
    password = containers.directory / "password"
    password.write_text(PASSWORD)

    command = ["quorate", *shlex.split(arguments)]
    directory = dict(pairs).get("-w", "/")
    process = containers.start("node1", command, variables, mounts, stdin=password, working_directory=directory)
    return process.wait(TIMEOUT_SECONDS)


def test_the_image_is_a_command_line_for_windows(containers: Containers, tmp_path: Path) -> None:
    Compose(containers, SETTINGS).command(UP)
    tmp_path.chmod(0o755)
    login, plan = commands("start/install.md", "Windows")
    login = login.replace(
        "https://sso.example.com --user ada", "http://127.0.0.1:8080 --user amAdmin --password-file -"
    )

    def run_in(project: str, command: str) -> int:
        """Each project has the API of its name in a file `api.yaml`."""
        directory = tmp_path / project
        directory.mkdir(exist_ok=True)
        text = f"version: 2\napis:\n  {project}:\n    scopes: {{read: Read}}\n"
        (directory / "api.yaml").write_text(text, newline="\r\n")

        line = plan.replace("plan stock.yaml", f"{command} api.yaml").replace("stock", project)
        return docker_run(containers, line, directory)

    log = containers.log("node1")
    assert docker_run(containers, login, tmp_path) == 0, log.read_text()[-1000:]
    assert run_in("stock", "plan") == 3, log.read_text()[-1000:]

    for project in ("stock", "billing"):
        assert run_in(project, "apply --prune") == 0, log.read_text()[-1000:]
    assert run_in("stock", "plan") == 0, "one project has pruned the API of the other"


def test_the_health_check_with_tls(containers: Containers) -> None:
    """The image's health check also works for a node whose only port has TLS."""
    script = (
        "cd /tmp; quorate certs init c; quorate certs node c n --host am.example.com; "
        "QUORATE_TLS_CERT=c/n.pem QUORATE_TLS_KEY=c/n.key QUORATE_DATA_DIR=data exec quorate serve"
    )
    variables = {"QUORATE_ADMIN_PASSWORD": PASSWORD, "QUORATE_BASE_URL": "https://am.example.com"}
    require(containers.start("certs", ["quorate-ready"], {}, {}).wait() != 0, "healthy without a node")
    containers.start("certs", ["sh", "-ec", script], variables, {})
    wait_until("a node with TLS is healthy", lambda: containers.start("certs", ["quorate-ready"], {}, {}).wait() == 0)
