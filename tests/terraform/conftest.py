"""The tests of this folder share one provider and one node, and each has a realm of its own."""

import itertools
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.files.company import SETTINGS, Company
from tests.harness.node import Node

from .tofu import Tofu, build_mirror

NUMBERS = itertools.count()


@pytest.fixture(scope="session")
def mirror(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return build_mirror(tmp_path_factory.mktemp("mirror"))


@pytest.fixture(scope="session")
def node(binary: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node([binary], tmp_path_factory.mktemp("node"), SETTINGS) as started:
        yield started


@pytest.fixture
def company(binary: Path, tmp_path: Path, node: Node) -> Company:
    created = Company(binary, tmp_path, node, f"company{next(NUMBERS)}")
    created.create()
    return created


@pytest.fixture
def new_tofu(mirror: Path, tmp_path: Path) -> Callable[..., Tofu]:
    """Creates a working directory with an empty state. The arguments are its environment variables."""

    def create(**variables: str) -> Tofu:
        directory = tmp_path / f"tofu{next(NUMBERS)}"
        directory.mkdir()
        return Tofu(mirror, directory, variables)

    return create


@pytest.fixture
def tofu(new_tofu: Callable[..., Tofu], company: Company) -> Tofu:
    """The administrator's working directory for the company's realm."""
    created = new_tofu(**company.admin.command_line.variables)

    # Terraform merges this block into that of the test.
    (created.directory / "override.tf").write_text(f'provider "quorate" {{\n  realm = "{company.name}"\n}}\n')
    return created
