"""The current build opens the data of every release, without any loss (G10)."""

import tempfile
from pathlib import Path

import pytest

from tests.harness.node import Node

from .check import FIRST_RELEASE, RELEASES, STARTS, check_archive, checks_for, read_expected, unpack, wait_for_switch

ARCHIVES = [release / name for release in RELEASES for name in read_expected(release)["archives"]]


def case(archive: Path) -> object:
    """Of the releases before the last one, only the data after a clean stop is a default check."""
    is_default = archive.parent == RELEASES[-1] or archive.name.startswith("data.")
    marks = [] if is_default else [pytest.mark.extended]

    return pytest.param(archive, id=f"{archive.parent.name}/{archive.name}", marks=marks)


@pytest.mark.parametrize("archive", [case(archive) for archive in ARCHIVES])
def test_an_archive_opens_whole(binary: Path, archive: Path) -> None:
    report = check_archive(binary, archive, read_expected(archive.parent))

    assert not report.failures, "\n".join(report.failures)
    assert report.passed > 0


def test_the_checks_of_the_first_release_are_found() -> None:
    expected = read_expected(FIRST_RELEASE)
    at_each_start = sum(len(checks_for(name, expected)) for name in expected["archives"])

    assert at_each_start * len(STARTS) > 200


def test_new_grants_begin_with_the_switch_of_formats(binary: Path) -> None:
    """Grants that release 0.1 could not read wait for the switch, which comes after the stated time."""
    path = "/am/oauth2/realms/root/realms/alpha/par"
    form = {"client_id": "shop", "client_secret": "shop-secret"}

    with tempfile.TemporaryDirectory(prefix="quorate-released-") as name:
        directory = Path(name)
        unpack(binary, FIRST_RELEASE / "data.tar.gz", directory)

        with Node([binary], directory, {"QUORATE_UPGRADE_AFTER_SECONDS": "0"}) as node:
            status, body = node.request("POST", path, form=form)
            assert status == 503, body
            assert "quorate cluster upgrade" in str(body)

        with Node([binary], directory, {"QUORATE_UPGRADE_AFTER_SECONDS": "1"}) as node:
            wait_for_switch(node, directory)

            status, body = node.request("POST", path, form=form)
            assert status == 400, f"the request is read, and lacks its parameters: {body}"
