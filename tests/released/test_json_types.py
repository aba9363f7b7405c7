"""Typed clients depend on the JSON types of default objects."""

import json
from pathlib import Path

from .json_types import RECORD, changes, default_types


def test_default_objects_have_the_types_of_the_last_release(binary: Path) -> None:
    released = json.loads(RECORD.read_bytes())

    found = list(changes(released, default_types(binary), ""))

    assert not found, "\n".join(found)
