"""Attributes the instructions and allocations in a profile of callgrind to the stages of a request.

The profile must have call chains. A function counts for the innermost caller that belongs to a stage, so each
stage includes the libraries that it calls. Code that the compiler has inlined counts for the function that contains it.
"""

import re
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path

CALLGRIND_OPTIONS = ["--separate-callers=30", "--separate-recs=1"]

# The first pattern that matches the name of a function gives its stage.
STAGES = {
    "signature": r"aws_lc_\w+_EVP_DigestSign$",
    "replication and storage": r"openraft|sled|quorate_cluster|quorate_raft::(store|grant_sets)|quorate_state::actors",
    "client authentication": r"quorate_oauth2::client_auth|quorate_app::identity::secret_digests|quorate_authn",
    "policies and their audit": r"quorate_decisions|quorate_tokens::apis::decision|quorate_app::audit::decisions",
    "validation of a token": r"quorate_tokens::(active::|client_based::read|apis::withdrawal)",
    "claims and encoding": r"quorate_oauth2::tokens::issue",
    "rest of the endpoint": r"quorate_oauth2::(routes|optimistic|endpoints|grants)|quorate_(gateway|floor::issue)",
}
OTHER = "HTTP, middleware and runtime"

ALLOCATION = re.compile(r"(_rjem_)?(malloc|calloc|realloc|mallocx|rallocx)")
NAME_LINE = re.compile(r"(c?fn)=\((\d+)\) ?(.*)")

# Names of functions, from the innermost one to its outermost caller.
Chain = tuple[str, ...]


@dataclass
class Cost:
    instructions: int = 0
    allocations: int = 0


def read_profile(profile: Path) -> dict[Chain, Cost]:
    """Returns the cost of each call chain, without that of the functions that it calls."""
    costs: dict[Chain, Cost] = defaultdict(Cost)
    chains: dict[str, Chain] = {}
    current: dict[str, Chain] = {}

    lines = iter(profile.read_text().splitlines())
    for line in lines:
        if named := NAME_LINE.match(line):
            role, number, names = named.groups()
            current[role] = chains.setdefault(number, tuple(names.split("'")))

        elif line.startswith("calls="):
            # The next line has the cost of the callee.
            next(lines)
            if ALLOCATION.fullmatch(current["cfn"][0]):
                costs[current["fn"]].allocations += int(line.removeprefix("calls=").split()[0])

        elif own := re.fullmatch(r"[-+*\d]+ (\d+)", line):
            costs[current["fn"]].instructions += int(own[1])

    return costs


@cache
def stage_of(function: str) -> str | None:
    return next((stage for stage, pattern in STAGES.items() if re.match(pattern, function.lstrip("<"))), None)


def by_stage(profile: Path) -> dict[str, Cost]:
    stages = {stage: Cost() for stage in [*STAGES, OTHER]}

    for chain, cost in read_profile(profile).items():
        stage = next(filter(None, map(stage_of, chain)), OTHER)
        stages[stage].instructions += cost.instructions
        stages[stage].allocations += cost.allocations

    return stages


def print_table(operations: Mapping[str, Mapping[str, Cost]], requests: int) -> None:
    """Prints thousands of instructions for each request, and its allocations in parentheses."""
    print(f"| stage | {' | '.join(operations)} |")
    print("|---|" + "--:|" * len(operations))

    for stage in [*STAGES, OTHER]:
        costs = [stages[stage] for stages in operations.values()]
        cells = [f"{it.instructions / requests / 1000:.0f} ({it.allocations / requests:.0f})" for it in costs]
        print(f"| {stage} | {' | '.join(cells)} |")
