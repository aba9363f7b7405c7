"""Runs the Go toolchain, always with the same settings, so that all tests share its build cache."""

from pathlib import Path

from .node import run

# Without cgo, optimization and debug information, a first build takes much less time.
VARIABLES = {
    "CGO_ENABLED": "0",
    "GOFLAGS": "-buildvcs=false -ldflags=-s '-gcflags=all=-N -l -dwarf=false'",
    "GOGC": "400",
    "GOWORK": "off",
}


def go(directory: Path, *arguments: str | Path) -> str:
    return run(["go", *arguments], directory, VARIABLES)
