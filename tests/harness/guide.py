"""Reads the code of a guide, so that a test runs what the page shows."""

import re
from collections.abc import Mapping
from pathlib import Path

from .node import CheckFailedError

GUIDES = Path(__file__).resolve().parents[2] / "docs/guides"


class Guide:
    def __init__(self, name: str, ports: Mapping[int, int]):
        """`ports` replaces those on the page."""
        page = (GUIDES / name).read_text("utf-8")
        self.text = re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda found: str(ports[int(found[0])]), page)

    def block(self, heading: str, language: str) -> str:
        """Returns the first block in this language after the heading."""
        found = re.search(rf"^#+ {heading}$.*?^```{language}\n(.*?)^```", self.text, re.DOTALL | re.MULTILINE)
        if found is None:
            raise CheckFailedError(f"the guide has no {language} block after the heading {heading}")

        return found[1]

    def commands(self, heading: str) -> list[str]:
        """Returns the commands in the console blocks of a section."""
        section = self.text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
        found = re.findall(r"^ *\$ (.+)$", section, re.MULTILINE)
        if not found:
            raise CheckFailedError(f"the guide has no commands under the heading {heading}")

        return found
