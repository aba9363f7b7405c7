"""The pipelines of teams keep working before and after an upgrade is finalized. Teams exist since release 0.4."""

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.harness.node import LOOPBACK, TIMEOUT_SECONDS, Node, environment, run

from .check import HERE, unpack

# Both have the realm `corp`, in which the user `owner` is in the team `hr`.
ARCHIVES = {"0.4": HERE / "0.4.0-eeac692/data.tar.xz", "0.5": HERE / "0.5.0-0e3b2d6/upgraded-0.4.tar.xz"}


@dataclass
class CommandLine:
    binary: Path
    directory: Path
    node: Node

    def run(self, arguments: str, status: int = 0, password: str = "") -> str:
        done = subprocess.run(
            [self.binary, *arguments.split()],
            cwd=self.directory,
            env=environment({"XDG_CONFIG_HOME": str(self.directory / "logins")}),
            input=password,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )

        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout

    def log_in(self, realm: str, user: str, password: str) -> None:
        url = f"http://{LOOPBACK}:{self.node.port}/am"

        self.run(f"login --url {url} --realm {realm} --user {user} --password-file -", password=password)

    def apply(self, text: str, status: int = 0) -> str:
        (self.directory / "team.yaml").write_text(text)

        return self.run("apply team.yaml --realm corp --source reviews --strict --prune", status)

    def finalize(self) -> None:
        run([self.binary, "cluster", "upgrade", "--data-dir", "quorate-data"], self.directory)

    def changes_of_finalization(self) -> str:
        findings = json.loads(self.run("doctor --json", 3))

        return "\n".join(finding["risk"] for finding in findings if finding["setting"] == "finalization")


def file_of(release: str) -> str:
    return (HERE / f"pipelines/{release}.yaml").read_text()


@pytest.mark.parametrize("release", ARCHIVES)
def test_the_file_of_a_team_applies_throughout_the_upgrade(binary: Path, tmp_path: Path, release: str) -> None:
    text = file_of(release)
    loosened = text.replace("tokenLifetime: 120", "tokenLifetime: 300").partition("  hr-archive")[0]
    unpack(binary, ARCHIVES[release], tmp_path)

    with Node([binary], tmp_path) as node:
        team = CommandLine(binary, tmp_path, node)
        team.log_in("corp", "owner", "released-owner-1")

        assert "should be denied" in team.apply(text.replace("expect: allow", "expect: deny"), 1)
        team.apply(text)

        team.finalize()

        team.apply(text)
        assert "hr-archive" in team.apply(loosened)
        assert "should be denied" in team.apply(loosened.replace("expect: allow", "expect: deny"), 1)

        # A group that the file names only now stays hidden from the team.
        with_new_group = file_of("0.4").replace("group: sales", "group: audit")
        assert "is skipped" in team.apply(with_new_group, 1)


def test_nodes_do_not_finalize_while_objects_would_change(binary: Path, tmp_path: Path) -> None:
    unpack(binary, ARCHIVES["0.4"], tmp_path)

    with Node([binary], tmp_path, {"QUORATE_UPGRADE_AFTER_SECONDS": "1"}) as node:
        node.wait_until("it warns twice", lambda: node.log.read_text().count("not finalized automatically") > 1)
        assert node.metric("quorate_format_level") == 5

        administrator = CommandLine(binary, tmp_path, node)
        administrator.log_in("/", "amAdmin", "released-Admin-1")
        assert "renamed users: mover" in administrator.changes_of_finalization()

        administrator.finalize()
        assert administrator.changes_of_finalization() == ""


def test_doctor_lists_the_teams_whose_tests_will_be_skipped(binary: Path, tmp_path: Path) -> None:
    unpack(binary, ARCHIVES["0.4"], tmp_path)

    with Node([binary], tmp_path) as node:
        commands = CommandLine(binary, tmp_path, node)
        commands.log_in("corp", "owner", "released-owner-1")
        commands.apply(file_of("0.4"))

        commands.log_in("/", "amAdmin", "released-Admin-1")
        assert "recreated APIs of these teams: hr" in commands.changes_of_finalization()


def test_new_commands_work_or_name_the_remedy_before_finalization(binary: Path, tmp_path: Path) -> None:
    client = {"clientId": "imported", "secret": "k3Xw9-secret-of-the-export", "serviceAccountsEnabled": True}
    (tmp_path / "realm.json").write_text(json.dumps({"realm": "corp", "enabled": True, "clients": [client]}))
    unpack(binary, ARCHIVES["0.4"], tmp_path)

    with Node([binary], tmp_path) as node:
        administrator = CommandLine(binary, tmp_path, node)
        administrator.log_in("/", "amAdmin", "released-Admin-1")

        assert "quorate cluster upgrade" in administrator.apply(file_of("0.5"), 1)
        assert "OAuth2Client imported" in administrator.run("import realm.json --realm corp")
