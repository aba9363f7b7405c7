"""Builds the program with ServeMux, chi and Gin, and generates tables that they accept.

The tables leave out the two kinds of patterns for chi that docs/guides/go.md warns about.
"""

import json
import re
from collections.abc import Callable
from dataclasses import replace
from functools import cache
from random import Random

from tests.harness.golang import go
from tests.harness.node import run

from .packages import HERE
from .tables import Route, by_specificity

# The segments with both text and a parameter that are tested with each router.
TEMPLATES = {"ServeMux": (), "chi": ("v{}",), "Gin": ("v{}",)}


@cache
def command() -> list[str]:
    program = HERE.parents[1] / "target/go-routers"

    go(HERE / "go-routers", "vet", "-tags=nomsgpack")
    go(HERE / "go-routers", "build", "-tags=nomsgpack", "-o", program)
    return [str(program)]


def tables_for(router: str) -> Callable[[Random], list[Route]]:
    """Leaves out the routes that the router rejects because they conflict with an earlier one."""
    candidates = by_specificity(*TEMPLATES[router])

    def generate(random: Random) -> list[Route]:
        routes = candidates(random)
        if router == "chi":
            routes = [replace(route, path=re.sub(r"[^!-~]", "_", route.path)) for route in routes]

        accepted = run([*command(), router, json.dumps([route.to_json() for route in routes])], HERE)
        return [routes[int(index)] for index in accepted.split()]

    return generate
