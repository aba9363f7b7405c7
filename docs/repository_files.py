"""An mdBook preprocessor that adds the files outside of docs/ to the site, if a page links to them.

The manual's links are relative, so that they work in the repository. On the site, each such file becomes a page below
`repository/`: Markdown as it is, any other file as a code block, and a directory as a list. The links of those pages
are followed too. The decision records are not part of the site: a link to one leads to their introduction.

mdBook 0.5 runs this file, as book.toml says.
"""

import json
import posixpath
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

DOCS = Path(__file__).resolve().parent
ROOT = DOCS.parent
RECORDS = DOCS / "adr"
# The site's directory for the added pages.
SECTION = "repository"
SECTION_TITLE = "Files of the repository"

# Code matches first, so that a link within it is left alone. A target with a colon is a URL.
CODE_OR_LINK = re.compile(
    r"""
    ^[ ]*(?P<fence>`{3,}) .*? ^[ ]*(?P=fence)
    | `[^`\n]*`
    | \]\( (?P<path>[^():\s\#]+) (?P<anchor>\#[^()\s]*)? \)
    """,
    re.MULTILINE | re.DOTALL | re.VERBOSE,
)

Json = dict[str, Any]


def page_of(file: Path) -> str:
    """Returns the path of a file or directory in the book."""
    # mdBook makes no chapter of the summary, but renders it as this page.
    if file == DOCS / "SUMMARY.md":
        return "toc.html"

    if file.is_relative_to(DOCS):
        path = file.relative_to(DOCS)
    else:
        path = SECTION / file.relative_to(ROOT)
        if not file.is_dir() and file.suffix != ".md":
            return f"{path}.md"

    if file.is_dir():
        return str(path / "index.md")
    if file == ROOT / "README.md":
        return f"{SECTION}/readme.md"
    return str(path.with_name("index.md") if file.name == "README.md" else path)


def markdown_of(file: Path) -> str:
    """Returns the page that shows a file or directory."""
    title = f"# `{file.relative_to(ROOT)}`\n\n"
    if file.is_dir():
        entries = sorted(entry.name for entry in file.iterdir() if not entry.name.startswith("."))
        return title + "".join(f"- [`{name}`]({file.name}/{name})\n" for name in entries)

    try:
        text = file.read_text("utf-8")
    except UnicodeDecodeError:
        sys.exit(f"{file.relative_to(ROOT)} is not text, so the site cannot show it: move it into docs/")

    if file.suffix == ".md":
        return text

    longest_run = max((len(run) for run in re.findall("`+", text)), default=0)
    fence = "`" * max(3, longest_run + 1)
    return f"{title}{fence}{file.suffix.removeprefix('.') or 'text'}\n{text.rstrip()}\n{fence}\n"


def rewrite_links(text: str, source: Path, linked: list[Path]) -> str:
    """Points the links of `source` at pages of the book. Appends new targets outside of docs/ to `linked`."""

    def rewrite(match: re.Match[str]) -> str:
        if match["path"] is None:
            return match[0]

        target = (source.parent / match["path"]).resolve()
        if not target.is_relative_to(ROOT) or not target.exists():
            sys.exit(f"{source.relative_to(ROOT)}: the link to {match['path']} leads to no file of the repository")

        anchor = match["anchor"] or ""
        if target.is_relative_to(RECORDS):
            target, anchor = RECORDS, ""
        if (target / "README.md").is_file():
            target /= "README.md"
        if not target.is_relative_to(DOCS) and target not in linked:
            linked.append(target)

        path = posixpath.relpath(page_of(target), posixpath.dirname(page_of(source)) or ".")
        return f"]({path}{anchor})"

    return CODE_OR_LINK.sub(rewrite, text)


def chapters(items: list[Any]) -> Iterator[Json]:
    """Yields the chapters among the items of a book, at any depth."""
    for item in items:
        if isinstance(item, dict) and "Chapter" in item:
            yield item["Chapter"]
            yield from chapters(item["Chapter"]["sub_items"])


def new_chapter(name: str, path: str, content: str, number: list[int]) -> Json:
    return {
        "name": name,
        "content": content,
        "number": number,
        "sub_items": [],
        "path": path,
        "source_path": None,
        "parent_names": [SECTION_TITLE] if len(number) > 1 else [],
    }


def add_repository_files(book: Json) -> None:
    linked: list[Path] = []
    for chapter in chapters(book["items"]):
        chapter["content"] = rewrite_links(chapter["content"], DOCS / chapter["source_path"], linked)

    # The list grows while it is read, until the added pages link to nothing new.
    contents = {file: rewrite_links(markdown_of(file), file, linked) for file in linked}

    number = 1 + max(chapter["number"][0] for chapter in chapters(book["items"]) if chapter["number"])
    introduction = f"# {SECTION_TITLE}\n\nThe manual links to these files of Quorate's source code.\n\n"
    section = new_chapter(SECTION_TITLE, f"{SECTION}/index.md", introduction, [number])
    for position, file in enumerate(sorted(contents), start=1):
        name = str(file.relative_to(ROOT))
        section["content"] += f"- [`{name}`]({posixpath.relpath(page_of(file), SECTION)})\n"
        section["sub_items"].append({"Chapter": new_chapter(name, page_of(file), contents[file], [number, position])})
    book["items"].append({"Chapter": section})


def main() -> None:
    # mdBook first asks whether a renderer is supported. All are.
    if sys.argv[1:2] == ["supports"]:
        return

    _context, book = json.load(sys.stdin.buffer)
    add_repository_files(book)
    json.dump(book, sys.stdout)


if __name__ == "__main__":
    main()
