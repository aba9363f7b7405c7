"""Builds the manual's site, and checks its internal links, anchors and pictures without a network.

Needs mdbook 0.5 and lychee on the PATH.

Usage: python3 -m tests.tools.site
"""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
PROGRAMS = ["mdbook", "lychee"]


def build(site: Path) -> bool:
    return subprocess.run(["mdbook", "build", DOCS, "--dest-dir", site], check=False).returncode == 0


def has_only_valid_links(site: Path) -> bool:
    options = ["--offline", "--include-fragments", "--index-files", "index.html", "--no-progress"]
    pages = sorted(site.rglob("*.html"))
    if not pages:
        sys.exit("site: mdbook has built no page")
    return subprocess.run(["lychee", *options, "--root-dir", site, *pages], check=False).returncode == 0


def main() -> None:
    if missing := [program for program in PROGRAMS if shutil.which(program) is None]:
        sys.exit(f"site: install {' and '.join(missing)}, for example from conda-forge")

    # Outside of the repository, a link that leaves the site cannot find a file by accident.
    with tempfile.TemporaryDirectory() as directory:
        site = Path(directory) / "site"
        if not build(site):
            sys.exit("site: the manual does not build")
        if not has_only_valid_links(site):
            sys.exit("site: the manual has broken links")


if __name__ == "__main__":
    main()
