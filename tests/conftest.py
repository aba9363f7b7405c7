"""Options and fixtures for all tests that pytest runs: python3 -m pytest tests --binary BINARY"""

from pathlib import Path

import pytest

from tests.harness.seed import SEED


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--binary", type=Path, help="the quorate binary to test, such as target/debug/quorate")


def pytest_report_header() -> str:
    return f"TEST_SEED={SEED}"


@pytest.fixture(scope="session")
def binary(pytestconfig: pytest.Config) -> Path:
    """The absolute path of the binary under test."""
    given: Path | None = pytestconfig.getoption("binary")
    if given is None:
        pytest.fail("this test starts Quorate: add `--binary target/debug/quorate`", pytrace=False)

    path = (pytestconfig.invocation_params.dir / given).resolve()
    if not path.is_file():
        pytest.fail(f"{path} is not a file: build it, or correct --binary", pytrace=False)
    return path
