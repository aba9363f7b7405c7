"""The servers that the tests of managers share."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from .realm import Servers, running


@pytest.fixture(scope="module")
def servers(binary: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Servers]:
    with running(binary, tmp_path_factory.mktemp("managers")) as started:
        yield started
