"""The levels of optimization in `Cargo.toml`. No other check builds these profiles."""

import tomllib
from pathlib import Path

ROOT = Path(__file__).parents[1]
PROFILES = tomllib.loads((ROOT / "Cargo.toml").read_text())["profile"]
LOCKED = {package["name"] for package in tomllib.loads((ROOT / "Cargo.lock").read_text())["package"]}


def levels(profile: str) -> dict[str, int | str]:
    return {name: settings["opt-level"] for name, settings in PROFILES[profile]["package"].items()}


def test_quick_optimizes_only_password_hashing() -> None:
    inherited = levels("release") | levels("quick")

    assert {name for name, level in inherited.items() if level != 0} == {"argon2", "blake2", "blowfish"}


def test_every_package_with_a_level_is_a_dependency() -> None:
    assert levels("release").keys() | levels("quick").keys() <= LOCKED
