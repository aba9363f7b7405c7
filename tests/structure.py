"""Checks the size of crates and of import cycles.

Usage: python3 -m tests.structure
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
MAX_CRATE_LINES = 26_000
MAX_CYCLE_FILES = 15

Module = tuple[str, ...]
COMMENT_OR_STRING = re.compile(r"""//[^\n]*|\br(#*)".*?"\1|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])'""", re.DOTALL)
USE = re.compile(r"\buse ([^;]+);")


def production_code(source: Path) -> dict[Module, str]:
    """Returns the text of each file in a crate's `src`, without tests."""
    modules = {}
    for file in source.rglob("*.rs"):
        parts = file.relative_to(source).with_suffix("").parts
        if not {"tests", "testing"} & set(parts):
            text = file.read_text(encoding="utf-8")
            modules[() if parts == ("lib",) else parts] = re.split(r"#\[cfg\(test\)\]\n[^\n]*mod tests \{", text)[0]
    return modules


def imported_paths(tree: str) -> Iterator[Module]:
    """Expands `a::{b, c::d}` to its paths."""
    prefixes: list[Module] = [()]
    path: Module = ()
    for token in re.findall(r"\w+|[{},]", re.sub(r" as \w+", "", tree) + ","):
        if token == "{":
            prefixes.append(path)
        elif token in ",}":
            if path != prefixes[-1]:
                yield path
            if token == "}":
                prefixes.pop()
            path = prefixes[-1]
        else:
            path += (token,)


def dependencies(module: Module, modules: dict[Module, str]) -> Iterator[Module]:
    """Returns the files of the same crate that a file names, in imports or in code."""
    code = COMMENT_OR_STRING.sub("", modules[module])
    paths = [path for tree in USE.findall(code) for path in imported_paths(tree)]
    paths += [tuple(path.split("::")) for path in re.findall(r"(?<![\w:])\w+(?:::\w+)+", USE.sub("", code))]
    for path in paths:
        if path[0] not in ("crate", "super", "self") and (*module, path[0]) not in modules:
            continue
        target = module
        for segment in path:
            if segment == "crate":
                target = ()
            elif segment == "super":
                target = target[:-1]
            elif (*target, segment) in modules:
                target += (segment,)
            else:
                break
        if target in modules:
            yield target


def largest_cycle(modules: dict[Module, str]) -> set[Module]:
    """Returns the largest set of files that all depend on each other."""
    reached = {module: set(dependencies(module, modules)) for module in modules}
    for via in modules:
        for targets in reached.values():
            if via in targets:
                targets |= reached[via]
    return max(({other for other in reached[module] if module in reached[other]} for module in modules), key=len)


def main() -> int:
    errors = []
    for source in [ROOT / "src", ROOT / "raft/src", ROOT / "cluster/src", *sorted(ROOT.glob("crates/*/src"))]:
        name, modules = source.relative_to(ROOT), production_code(source)
        lines, cycle = sum(text.count("\n") for text in modules.values()), largest_cycle(modules)
        print(f"{name!s:20} {lines:6} lines, largest import cycle: {len(cycle)} files")
        if lines > MAX_CRATE_LINES:
            errors.append(f"{name} has more than {MAX_CRATE_LINES} lines: split the crate")
        if len(cycle) > MAX_CYCLE_FILES:
            files = ", ".join(sorted("/".join(module) or "lib" for module in cycle))
            errors.append(f"{name} has an import cycle of {files}: move what they share into a file of its own")
    for error in errors:
        print(error, file=sys.stderr)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
