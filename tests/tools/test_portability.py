"""The repository and the manual's commands also work with the defaults of macOS and of Git for Windows."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.node import run

ROOT = Path(__file__).resolve().parents[2]
ZSH = ROOT / "tests/harness/paste-into-zsh"

BLOCK = re.compile(r"^( *)```(sh|console)\n(.*?)^\1```", re.MULTILINE | re.DOTALL)
HERE_DOCUMENT = re.compile(r"<<-? ?'?(\w+)'?([^\n]*)\n.*?^\1$", re.MULTILINE | re.DOTALL)
QUOTED = re.compile(r"""\\.|'[^']*'|"(?:\\.|\$\([^()]*\)|[^"\\])*\"""", re.DOTALL)

# Patterns in the text outside of quotes.
UNQUOTED_FAULTS = {
    "interactive zsh has no comments": r"(^|\s)#",
    "zsh takes this for a file pattern: quote it": r"\w\?\w|(?<![${\w])[\w=/.-]+\[",
    "zsh does not split variables": r"\bfor \w+ in \$\w+ *(;|$)",
}
FAULTS = {
    "jobs -p prints no process in zsh's $(…)": r"\bjobs -p",
    "zsh and Apple's bash lack this": r"\$\{\w+(,,|\^\^)|\b(mapfile|readarray|read -\w*[ap])\b",
    "a Mac lacks this program": r"(^|[|(;&]) *(basenc|tac|shuf|nproc|timeout|sha256sum|md5sum)\b",
    "only GNU's sed has this option": r"\bsed (-\w+ )*(-i |--\w)",
    "only GNU's tools have this option": r"\b(grep -\w*P|date (-u )?-d|base64 -w|stat -c|head -[nc] -)",
}


def tracked(*patterns: str) -> list[str]:
    return run(["git", "ls-files", "-z", "--", *patterns], ROOT).split("\0")[:-1]


def commands_of(page: str) -> Iterator[str]:
    """Yields the `sh` blocks, and the commands of `console` blocks with their indented continuation lines."""
    for indentation, language, block in BLOCK.findall(page):
        text = re.sub(f"^{indentation}", "", block, flags=re.MULTILINE)
        if language == "sh":
            yield text
        else:
            yield from re.findall(r"^[$#] (.*(?:\n +.*)*)", text, re.MULTILINE)


def faults_in(commands: str) -> list[str]:
    code = HERE_DOCUMENT.sub(r"\2", commands)
    checks = [(FAULTS, code), (UNQUOTED_FAULTS, QUOTED.sub("''", code))]

    return [
        f"{fault}: {found[0]}"
        for faults, text in checks
        for fault, pattern in faults.items()
        if (found := re.search(f".*(?:{pattern}).*", text, re.MULTILINE))
    ]


def test_commands_need_neither_bash_nor_gnu_tools() -> None:
    faults = [
        f"{page}: {fault}"
        for page in tracked("*.md")
        for commands in commands_of((ROOT / page).read_text("utf-8"))
        for fault in faults_in(commands)
    ]

    assert not faults, "\n".join(faults)


def test_the_scripts_of_the_examples_need_no_gnu_tools() -> None:
    for script in tracked("examples/*.sh"):
        text = (ROOT / script).read_text()
        assert not [fault for fault, pattern in FAULTS.items() if re.search(pattern, text, re.MULTILINE)], script


@pytest.mark.parametrize(
    "commands",
    [
        "cargo test    # 20 minutes",
        "curl $R/users?_queryFilter=true",
        "quorate create api stock scopes=[read]",
        "for node in $NODES; do echo $node; done",
        "kill $(jobs -p)",
        "sed -i '/x/d' file",
        'echo "$(basenc --base16 file)"',
    ],
)
def test_faults_are_found(commands: str) -> None:
    assert faults_in(commands)


def test_the_first_commands_of_the_readme_work_in_zsh(tmp_path: Path) -> None:
    commands = next(commands_of((ROOT / "README.md").read_text()))

    printed = run([ZSH, f'cargo() {{ echo "$@"; }}\n{commands}'], tmp_path)

    assert printed == "run --features testing -- demo --exit\ntest --workspace\n"


def test_a_clone_on_windows_has_the_same_bytes(tmp_path: Path) -> None:
    for setting in ("true", "false"):
        run(
            ["git", "-c", f"core.autocrlf={setting}", "checkout-index", "--all", f"--prefix={tmp_path}/{setting}/"],
            ROOT,
        )

    run(["diff", "--recursive", "--brief", "true", "false"], tmp_path)


def test_no_two_files_differ_only_in_case() -> None:
    names = tracked()

    assert len({name.lower() for name in names}) == len(names)
