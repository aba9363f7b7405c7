"""Options and fixtures for all tests that pytest runs: python3 -m pytest tests --binary BINARY"""

import os
import subprocess
from pathlib import Path

import pytest

from tests.harness.seed import SEED

RELEASED = Path(__file__).with_name("released")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--binary", type=Path, help="the quorate binary to test, such as target/debug/quorate")
    parser.addoption("--binary-0-4", type=Path, help="the binary of release 0.4, for the upgrade in Kubernetes")
    for architecture in ("x86-64", "arm64"):
        parser.addoption(f"--binary-{architecture}", type=Path, help="a result of deploy/build, for test_platforms.py")


def pytest_report_header() -> str:
    return f"TEST_SEED={SEED}"


def pytest_itemcollected(item: pytest.Item) -> None:
    if isinstance(item, pytest.Function) and "binary" in item.fixturenames:
        item.add_marker(pytest.mark.binary)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Nodes inherit this variable. Released data keeps the real cost, or each login would replace its hash."""
    os.environ["TEST_CHEAP_HASHES"] = "0" if item.path.is_relative_to(RELEASED) else "1"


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


@pytest.fixture(scope="session")
def namespaces() -> None:
    """Fails a test that needs network namespaces where there are none."""
    probe = subprocess.run(["unshare", "--net", "true"], capture_output=True, check=False)

    if probe.returncode != 0 or not Path("/dev/net/tun").is_char_device():
        pytest.fail("this test needs network namespaces and /dev/net/tun: run it as root", pytrace=False)
