"""An export to a directory loses no object on a file system that ignores case."""

import json
import shutil
from pathlib import Path

import pytest

from tests.harness.node import LOOPBACK, CheckFailedError, Node, run

SETTINGS = {"QUORATE_ADMIN_PASSWORD": "changeit-please"}
CLIENTS = "realm/root/oauth2.app"


def clients_by_file(export: Path) -> dict[str, str]:
    files = (export / CLIENTS).iterdir()
    return {file.name: client for file in files for client in json.loads(file.read_text())["application"]}


def copy_ignoring_case(source: Path, target: Path) -> None:
    (target / CLIENTS).mkdir(parents=True)
    for file in (source / CLIENTS).iterdir():
        shutil.copy(file, target / CLIENTS / file.name.lower())


def test_names_that_differ_only_in_case(binary: Path, tmp_path: Path) -> None:
    export = tmp_path / "export"

    with Node([binary], tmp_path, SETTINGS) as node:

        def quorate(*words: str) -> str:
            return run([binary, *words], tmp_path, {**SETTINGS, "QUORATE_URL": f"http://{LOOPBACK}:{node.port}/am"})

        for client in ("orders", "Stock"):
            quorate("create", "client", client)
        quorate("export", "--out", "export")
        before = clients_by_file(export)
        assert before == {"orders.oauth2.app.json": "orders", "Stock.oauth2.app.json": "Stock"}

        # The file of `orders` gets another name, and the former one must not stay.
        for client in ("Orders", "ORDERS"):
            quorate("create", "client", client)
        quorate("export", "--out", "export")
        assert sorted(clients_by_file(export).values()) == ["ORDERS", "Orders", "Stock", "orders"]
        assert clients_by_file(export)["Stock.oauth2.app.json"] == "Stock"
        copy_ignoring_case(export, tmp_path / "mac")

        for client in ("Orders", "ORDERS"):
            quorate("delete", "client", client)
            next(export / CLIENTS / file for file, held in clients_by_file(export).items() if held == client).unlink()
        quorate("export", "--out", "export")
        assert clients_by_file(export) == before

        quorate("import", "mac")
        quorate("export", "--out", "restored")
        assert sorted(clients_by_file(tmp_path / "restored").values()) == ["ORDERS", "Orders", "Stock", "orders"]


def test_realms_with_one_name_in_an_export_are_rejected(binary: Path, tmp_path: Path) -> None:
    with Node([binary], tmp_path, SETTINGS) as node:
        variables = {**SETTINGS, "QUORATE_URL": f"http://{LOOPBACK}:{node.port}/am"}
        for realm in ("eu", "eu/shop", "eu-shop"):
            run([binary, "create", "realm", realm], tmp_path, variables)

        with pytest.raises(CheckFailedError, match="would have the same name"):
            run([binary, "export", "--out", "export"], tmp_path, variables)

        assert not (tmp_path / "export").exists()
        run([binary, "export", "--out", "export", "--realm", "eu-shop"], tmp_path, variables)
