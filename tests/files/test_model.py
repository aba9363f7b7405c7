"""Access equals that of the last files."""

import pytest

from tests.harness.seed import seeds

from .company import Company
from .model import Model

pytestmark = pytest.mark.seeded

FIRST_SEED, *OTHER_SEEDS = seeds(4)


def test_each_kind_of_step(company: Company) -> None:
    Model(company, FIRST_SEED).run(rounds=1)


@pytest.mark.extended
@pytest.mark.parametrize("seed", OTHER_SEEDS)
def test_longer_histories(company: Company, seed: int) -> None:
    Model(company, seed).run(rounds=3)
