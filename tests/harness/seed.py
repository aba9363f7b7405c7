"""The seed of every random choice of a test case or a fault. The environment variable TEST_SEED changes it."""

import os


def parse_seed(text: str) -> int:
    if not (text.isascii() and text.isdecimal() and int(text) < 2**64):
        raise ValueError(f"TEST_SEED is {text!r}: set it to a decimal number from 0 to 2^64 - 1")

    return int(text)


SEED = parse_seed(os.environ.get("TEST_SEED", "0"))


def seeds(count: int) -> range:
    """Returns a seed for each of `count` cases. Two values of TEST_SEED have no case in common."""
    return range(SEED * count, (SEED + 1) * count)
