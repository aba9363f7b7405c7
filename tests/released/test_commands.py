"""On the data of release 0.6, its files keep their results, and typed clients wait for finalization."""

from pathlib import Path

import pytest

from tests.files.company import Company
from tests.harness.node import Node, run

from .check import HERE, unpack
from .commands import NEW_SECRET, OLD_SECRET, TYPED, check_files_of_0_6, check_types_before_finalization


@pytest.mark.extended
def test_files_throughout_the_upgrade(binary: Path, tmp_path: Path) -> None:
    unpack(binary, HERE / "0.6.0-0e7f522/data.tar.xz", tmp_path)

    with Node([binary], tmp_path) as node:
        before, after = (Company(binary, tmp_path, node, name, "released-Admin-1") for name in ("before", "after"))
        before.create()
        after.create()

        check_files_of_0_6(before, before.admin)
        check_types_before_finalization(before)

        run([binary, "cluster", "upgrade", "--data-dir", "quorate-data"], tmp_path)

        check_files_of_0_6(after, after.admin)
        before.admin.apply(TYPED, "--strict", source="typed")
        assert before.opens(OLD_SECRET, "ledger")
        assert before.opens(NEW_SECRET, "ledger")
