"""One fixed case of the model for each kind of upstream system."""

import pytest

from tests.harness.seed import seeds

from . import model
from .realm import Servers

FIRST_SEED, *OTHER_SEEDS = seeds(len(model.UPSTREAMS))


@pytest.mark.seeded
@pytest.mark.parametrize(
    "seed", [FIRST_SEED, *(pytest.param(seed, marks=pytest.mark.extended) for seed in OTHER_SEEDS)]
)
def test_fixed_seed(servers: Servers, seed: int) -> None:
    story = model.failure(servers, seed)

    assert not story, story
