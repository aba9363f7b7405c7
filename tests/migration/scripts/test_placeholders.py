"""Placeholders in files: values that nothing uses, and texts that only look like placeholders."""

from pathlib import Path

import pytest

from tests.migration.keycloak.realm import Realm

TEXT = "Hello &{name}, &{other|default}, &{secret:name} and &{char:amp}"
API = "apis: {stock: {description: '&{text}', scopes: [read]}}"


def file_with(directory: Path, text: str) -> str:
    path = directory / "file.yaml"
    path.write_text(text)
    return str(path)


def test_each_command_warns_of_a_value_that_nothing_uses(realm: Realm, tmp_path: Path) -> None:
    options = ["--realm", realm.name, "--set", "text=a", "--set", "txet=hidden", file_with(tmp_path, API)]
    commands = [["import", "--strict"], ["apply", "--strict"], ["plan", "--strict"], ["drift"], ["api", "propose"]]

    reports = [realm.run(*command, *options) for command in commands]
    reports.append(realm.run_exactly(["validate", *options]))

    for report in reports:
        assert report.status == 0, report.text
        assert report.text.count("warning: --set") == 1, report.text
        assert "warning: --set txet has no effect" in report.text
        assert "hidden" not in report.text


def test_a_value_for_the_realm_or_a_name_is_used(realm: Realm, tmp_path: Path) -> None:
    file = file_with(tmp_path, "realm: '&{realm}'\nclients: {'&{client}': {}}")
    report = realm.run("apply", "--set", f"realm={realm.name}", "--set", "client=shop", file)

    assert report.status == 0, report.text
    assert "--set" not in report.text


def test_an_escape_does_not_hide_a_placeholder_without_a_value(realm: Realm, tmp_path: Path) -> None:
    file = file_with(tmp_path, API.replace("&{text}", "&{char:amp}{text} &{text}"))

    assert "in place of &{text}" in realm.run("apply", "--realm", realm.name, file).text
    assert realm.run("apply", "--realm", realm.name, "--set", "text=a", file).status == 0
    assert realm.admin("GET", "apis/stock")["description"] == "&{text} a"


@pytest.mark.parametrize(
    ("kind", "path", "body"),
    [
        ("api", "apis/stock", {"description": TEXT, "scopes": {"read": TEXT}}),
        ("team", "teams/shop", {"description": TEXT, "prefix": "shop-"}),
        ("client", "clients/shop", {"scopes": ["a&{name}"]}),
    ],
)
def test_get_writes_a_file_that_changes_nothing(
    realm: Realm, tmp_path: Path, kind: str, path: str, body: object
) -> None:
    realm.admin("PUT", path, body)
    before = realm.admin("GET", path)
    file = file_with(tmp_path, realm.run("get", kind, "-o", "yaml", "--realm", realm.name).text)

    for command in ["plan", "apply"]:
        report = realm.run(command, "--set", "name=filled", file)
        assert report.status == 0, report.text
    assert realm.run_exactly(["validate", file]).status == 0

    recorded = {"sources": [str(file)]} if kind == "client" else {}
    assert realm.admin("GET", path) == before | recorded


@pytest.mark.parametrize("target", ["all.json", "directory"])
def test_an_export_keeps_a_stored_placeholder(realm: Realm, tmp_path: Path, target: str) -> None:
    realm.admin("PUT", "teams/shop", {"description": "for &{env}", "prefix": "shop-"})
    out = str(tmp_path / target)
    assert realm.run("export", "--realm", realm.name, "--out", out).status == 0

    report = realm.run("import", "--set", "env=prod", out)
    assert report.status == 0, report.text
    assert realm.admin("GET", "teams/shop")["description"] == "for prod"


def test_a_given_value_is_not_unescaped(realm: Realm, tmp_path: Path) -> None:
    value = "a&{char:amp}b&{&}c"
    report = realm.run("apply", "--realm", realm.name, "--set", f"text={value}", file_with(tmp_path, API))

    assert report.status == 0, report.text
    assert realm.admin("GET", "apis/stock")["description"] == value


@pytest.mark.parametrize("command", ["apply", "create"])
def test_a_secret_is_not_unescaped(realm: Realm, tmp_path: Path, command: str) -> None:
    secret = f"abcdefghijklmnopqrstuvwxyz {TEXT} &{{&}}"
    secrets = tmp_path / "secrets"
    secrets.mkdir()
    (secrets / "wiki").write_text(secret)

    fields = "secret: '&{secret:wiki}', grantTypes: [client_credentials], scopes: [a]"
    arguments = {
        "apply": ["--secrets", str(secrets), file_with(tmp_path, f"clients: {{wiki: {{{fields}}}}}")],
        "create": ["client", "wiki", "scopes=[a]", "--secret-file", str(secrets / "wiki")],
    }
    report = realm.run(command, *arguments[command], "--realm", realm.name)

    assert report.status == 0, report.text
    assert "access_token" in realm.as_wiki("access_token", secret, grant_type="client_credentials", scope="a")
