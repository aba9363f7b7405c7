"""A check of released data must fail if the response differs, or if check.py does not understand it."""

import re
from http.client import HTTPMessage
from pathlib import Path

import pytest

from tests.harness.node import CheckFailedError, Response
from tests.released.check import RELEASES, Client, check_archive, check_response, read_expected, require_supported
from tests.released.jose import Json

REQUEST = {"method": "GET", "path": "/"}


def page() -> Response:
    headers = HTTPMessage()
    headers["www-authenticate"] = 'Bearer error="insufficient_scope"'
    return Response(403, headers, "<p>Denied</p>")


def test_headers_and_pages_match_by_a_part_of_their_text() -> None:
    check_response(page(), {"status": 403, "said": {"WWW-Authenticate": "insufficient_scope"}, "contains": "Denied"})


@pytest.mark.parametrize(
    ("expected", "error"),
    [
        ({"status": 200}, "status 403, expected 200"),
        ({"said": {"WWW-Authenticate": "invalid_token"}}, "lacks .invalid_token"),
        ({"said": {"X-Auth-Client": ""}}, "X-Auth-Client is null"),
        ({"contains": "Welcome"}, "the page lacks"),
    ],
)
def test_a_different_response_fails(expected: Json, error: str) -> None:
    with pytest.raises(CheckFailedError, match=error):
        check_response(page(), {"status": 403, **expected})


@pytest.mark.parametrize(
    ("check", "error"),
    [
        ({"request": REQUEST, "lacks": "a"}, "unknown keys ..lacks"),
        ({"request": {**REQUEST, "cookies": {}}}, "unknown keys ..cookies"),
        ({"jwts": [{"token": "a", "nested": {}}]}, "unknown keys ..nested"),
        ({"said": {"Location": "/"}}, "has no request"),
        ({"command": "whoami", "contains": "a"}, "has no request"),
        ({"command": "whoami", "request": REQUEST}, "has a request and a command"),
        ({"request": REQUEST, "start": 4}, "would never run"),
    ],
)
def test_an_unsupported_check_fails_its_archive(check: Json, error: str, tmp_path: Path) -> None:
    expected = {"keys": {}, "known": {}, "checks": [{"name": "new", "archives": ["data.tar.xz"], **check}]}

    [failure] = check_archive(tmp_path / "quorate", tmp_path / "data.tar.xz", expected).failures

    assert re.search(error, failure)


def test_a_different_exit_status_fails(tmp_path: Path) -> None:
    client = Client(Path("false"), tmp_path, {}, {})

    with pytest.raises(CheckFailedError, match="exit status 1, expected 0"):
        client.run_command("whoami", 0)


def test_every_recorded_check_is_supported_and_names_existing_archives() -> None:
    assert RELEASES

    for release in RELEASES:
        expected = read_expected(release)
        assert set(expected["archives"]) == {archive.name for archive in release.glob("*.tar.*")}
        for check in expected["checks"]:
            require_supported(check)
            assert set() < set(check.get("archives", expected["archives"])) <= set(expected["archives"])
