"""The tests of this folder share one node, and each has realms of its own."""

import itertools
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.harness.node import Node

from .company import SETTINGS, Company

REALM_NUMBERS = itertools.count()


@pytest.fixture(scope="session")
def node(binary: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node([binary], tmp_path_factory.mktemp("node"), SETTINGS) as started:
        yield started


@pytest.fixture
def new_company(binary: Path, tmp_path: Path, node: Node) -> Callable[[], Company]:
    def create() -> Company:
        company = Company(binary, tmp_path, node, f"company{next(REALM_NUMBERS)}")
        company.create()
        return company

    return create


@pytest.fixture
def company(new_company: Callable[[], Company]) -> Company:
    return new_company()
