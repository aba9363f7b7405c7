"""`deploy/release` with the binary under test, and the README's commands with the files that it builds.

Needs what the script needs, and `caddy`, `curl` and `jq`.
"""

import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tomllib
import zipfile
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator

from tests.harness.node import LOOPBACK, TIMEOUT_SECONDS, Node, environment, free_ports, run
from tests.operations.packaging import debian
from tests.terraform.guide import follow_guide

ROOT = Path(__file__).resolve().parents[3]
SCRIPT = ROOT / "deploy/release"
VERSION = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]["version"]
PLATFORM_NAME = f"quorate-{VERSION}-linux-{os.uname().machine}"
IMAGE = "registry.example.com:5000/platform/quorate"
EPOCH = 1_700_000_000
OLDEST_GLIBC = run([ROOT / "deploy/glibc"], ROOT).strip()
# The binary under test is linked against this one.
OWN_GLIBC = platform.libc_ver()[1]
# The script uses the packages of the interpreter that runs the tests.
VARIABLES = {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}", "SOURCE_DATE_EPOCH": str(EPOCH)}


@pytest.fixture(scope="module")
def scratch() -> Iterator[Path]:
    """A directory outside the checkout. pytest would keep its own, with several copies of the binary."""
    with TemporaryDirectory(prefix="quorate-release-") as name:
        yield Path(name)


@pytest.fixture(scope="module")
def release(binary: Path, scratch: Path) -> Path:
    run([SCRIPT, "--fast", "--glibc", OWN_GLIBC, "--image", IMAGE, "--output", "release", binary], scratch, VARIABLES)
    return scratch / "release"


@pytest.fixture(scope="module")
def archive(release: Path, scratch: Path) -> Path:
    run(["tar", "--extract", "--file", release / f"{PLATFORM_NAME}.tar.gz"], scratch)
    return scratch / PLATFORM_NAME


@pytest.fixture(scope="module")
def package(release: Path, scratch: Path) -> Path:
    run(["dpkg-deb", "--extract", only(release, "quorate_*.deb"), "package"], scratch)
    return scratch / "package"


def only(directory: Path, pattern: str) -> Path:
    [path] = directory.glob(pattern)
    return path


def names_in(archive: Path) -> list[str]:
    with tarfile.open(archive) as opened:
        return opened.getnames()


def readme_commands() -> str:
    """Returns the blocks that protect an API and withdraw the access, for a `quorate` on the PATH."""
    blocks = re.findall(r"```sh\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)
    commands = "".join(block for block in blocks if "quorate apply" in block)
    return re.sub(r"\S*quorate apply", "quorate apply", commands)


def check_readme_commands(program: Path, shipped: Path, directory: Path) -> None:
    for tool in ("caddy", "curl", "jq"):
        assert shutil.which(tool), f"this test needs {tool} on the PATH"
    for folder in ("examples", "deploy"):
        shutil.copytree(shipped / folder, directory / folder)

    with Node([program], directory, {"QUORATE_ADMIN_PASSWORD": "changeit-please"}) as node:
        ports = {"8080": node.port, **dict(zip(["8000", "8081", "8082", "9000"], free_ports(4), strict=True))}

        def with_free_ports(text: str) -> str:
            return re.sub(r":(\d{4})\b", lambda found: f":{ports[found[1]]}", text)

        caddyfile = directory / "deploy/gateways/Caddyfile"
        caddyfile.write_text(with_free_ports(caddyfile.read_text()))
        script = "trap 'kill -KILL $(jobs -p)' EXIT\n" + with_free_ports(readme_commands())
        variables = {
            "PATH": f"{program.parent}:{os.environ['PATH']}",
            "QUORATE_URL": f"http://{LOOPBACK}:{node.port}/am",
            # Caddy stores its state in these directories.
            "XDG_CONFIG_HOME": str(directory),
            "XDG_DATA_HOME": str(directory),
        }
        printed = run(["bash", "-euc", script], directory, variables).splitlines()

    assert "Hello, orders" in printed
    assert printed[-1] == "401"


@pytest.mark.extended
def test_the_archive_runs_the_commands_of_the_readme(archive: Path, tmp_path: Path) -> None:
    check_readme_commands(archive / "quorate", archive, tmp_path)


@pytest.mark.extended
def test_the_package_runs_the_commands_of_the_readme(package: Path, tmp_path: Path) -> None:
    check_readme_commands(package / "usr/bin/quorate", package / "usr/share/quorate", tmp_path)


@pytest.mark.extended
def test_every_file_has_a_correct_checksum(release: Path) -> None:
    checked = run(["sha256sum", "--check", "--strict", "SHA256SUMS"], release, {"LC_ALL": "C"}).splitlines()

    assert checked == [
        f"{name}: OK" for name in sorted(path.name for path in release.iterdir()) if name != "SHA256SUMS"
    ]
    assert len(checked) == 12


@pytest.mark.extended
def test_the_archive_has_licenses_man_pages_and_completions(archive: Path) -> None:
    debian.check_notices(archive)
    for name in (
        "man/man1/quorate.1.gz",
        "completions/quorate.bash",
        "completions/_quorate",
        "completions/quorate.fish",
    ):
        assert (archive / name).stat().st_size > 0


@pytest.mark.extended
def test_the_package_is_complete(release: Path, package: Path, binary: Path) -> None:
    debian.check_control(only(release, "quorate_*.deb"), binary)
    debian.check_notices(package / "usr/share/doc/quorate")
    debian.check_example_settings(package)


def test_a_later_package_is_an_upgrade() -> None:
    debian.check_versions_increase()


@pytest.mark.extended
@pytest.mark.parametrize(
    "name",
    [
        f"{PLATFORM_NAME}.tar.gz",
        f"quorate-{VERSION}.tgz",
        f"quorate-sdk-{VERSION}.tgz",
        f"quorate-go-{VERSION}.tar.gz",
        f"quorate-terraform-{VERSION}.tar.gz",
        f"quorate-{VERSION}-manual.tar.gz",
    ],
)
def test_an_archive_does_not_depend_on_the_time_or_the_user(release: Path, name: str) -> None:
    with tarfile.open(release / name) as opened:
        members = opened.getmembers()
    paths = [Path(member.name).parts for member in members]

    assert paths == sorted(paths)
    assert {(member.mtime, member.uid, member.gid, member.uname) for member in members} == {(EPOCH, 0, 0, "")}
    assert {member.mode for member in members} <= {0o644, 0o755}


@pytest.mark.extended
def test_the_sbom_is_valid_and_lists_the_crates_of_the_notices(release: Path, archive: Path) -> None:
    text = (release / f"{PLATFORM_NAME}.cdx.json").read_text()
    sbom = json.loads(text)
    crates = {f"{crate['name']} {crate['version']}" for crate in sbom["components"] if "purl" in crate}
    notices = (archive / "THIRD-PARTY-NOTICES").read_text(encoding="utf-8")

    assert JsonStrictValidator(SchemaVersion.V1_6).validate_str(text) is None
    assert sbom["metadata"]["component"]["version"] == VERSION
    assert crates == set(re.findall(r"^(\S+ \S+)\n    License: ", notices, re.MULTILINE))


@pytest.mark.extended
def test_the_application_depends_on_every_component_of_the_sbom(release: Path) -> None:
    sbom = json.loads((release / f"{PLATFORM_NAME}.cdx.json").read_text())
    graph = {entry["ref"]: entry.get("dependsOn", []) for entry in sbom["dependencies"]}
    components = {component["bom-ref"] for component in sbom["components"]}

    assert {dependency for dependencies in graph.values() for dependency in dependencies} == components
    assert len(graph["quorate"]) < len(components) / 2, "most components are indirect dependencies"


@pytest.mark.extended
def test_the_chart_names_the_image_of_the_release(release: Path) -> None:
    chart = release / f"quorate-{VERSION}.tgz"
    rendered = run(["helm", "template", "sso", chart, "--set", "baseUrl=https://login.example.com"], release)

    assert set(re.findall(r"image: (.*)", rendered)) == {f'"{IMAGE}:{VERSION}"'}


@pytest.mark.extended
def test_the_sdk_packages_have_their_code(release: Path) -> None:
    sdist = only(release, "quorate_sdk-*.tar.gz")

    assert f"quorate-go-{VERSION}/quorategrpc/go.mod" in names_in(release / f"quorate-go-{VERSION}.tar.gz")
    assert "package/src/index.js" in names_in(release / f"quorate-sdk-{VERSION}.tgz")
    assert f"{sdist.name.removesuffix('.tar.gz')}/quorate_sdk/__init__.py" in names_in(sdist)
    with zipfile.ZipFile(only(release, "quorate_sdk-*.whl")) as wheel:
        assert "quorate_sdk/__init__.py" in wheel.namelist()
    with zipfile.ZipFile(release / f"quorate-spring-boot-starter-{VERSION}.jar") as jar:
        assert {"quorate/spring/Caller.class", "META-INF/LICENSE"} <= set(jar.namelist())


@pytest.mark.extended
def test_the_provider_installs_from_its_archive(release: Path, binary: Path, tmp_path: Path) -> None:
    follow_guide(release / f"quorate-terraform-{VERSION}.tar.gz", binary, tmp_path)


@pytest.mark.extended
def test_the_site_has_the_manual(release: Path) -> None:
    name = f"quorate-{VERSION}-manual"

    assert {f"{name}/index.html", f"{name}/start/install.html"} <= set(names_in(release / f"{name}.tar.gz"))


def refusal(directory: Path, *arguments: str | Path, script: Path = SCRIPT, path: str = VARIABLES["PATH"]) -> str:
    """Returns the errors of a run that must stop before its first step."""
    done = subprocess.run(
        [script, "--output", "out", *arguments],
        cwd=directory,
        env=environment({"PATH": path}),
        capture_output=True,
        text=True,
        timeout=TIMEOUT_SECONDS,
        check=False,
    )
    assert (done.returncode, done.stdout) == (1, ""), done.stderr
    return done.stderr


def test_all_missing_tools_are_named(binary: Path, tmp_path: Path) -> None:
    for tool in ("bash", "dirname", "realpath"):
        (tmp_path / tool).symlink_to(shutil.which(tool) or tool)

    errors = refusal(tmp_path, binary, path=str(tmp_path))

    for text in ("helm is not on the PATH", "mdbook is not on the PATH", "pip install -r deploy/requirements.txt"):
        assert text in errors


def test_all_versions_must_agree(binary: Path, tmp_path: Path) -> None:
    others = [
        "sdk/java/pom.xml",
        "sdk/node/package.json",
        "sdk/python/pyproject.toml",
        "deploy/helm/quorate/Chart.yaml",
        "CHANGELOG.md",
    ]
    run(["cp", "--parents", "deploy/release", "deploy/glibc", *others, tmp_path], ROOT)
    (tmp_path / "Cargo.toml").write_text('version = "99.0.0"\n')
    git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgSign=false"]
    run([*git, "init"], tmp_path)
    run([*git, "commit", "--allow-empty", "--message", "Start"], tmp_path)

    errors = refusal(tmp_path, "--tag", f"v{VERSION}", binary, script=tmp_path / "deploy/release")

    for text in (*others, "appVersion", f"the tag is v{VERSION}", f"{binary} is quorate {VERSION}"):
        assert text in errors
    assert "uncommitted changes" in errors


def test_a_binary_of_another_commit_is_rejected(tmp_path: Path) -> None:
    other = tmp_path / "quorate"
    other.write_text(f"#!/bin/sh\necho 'quorate {VERSION} (0000000000)'\n")
    other.chmod(0o755)

    assert "(0000000000), but this checkout is" in refusal(tmp_path, other)


def test_a_binary_that_needs_a_newer_glibc_is_rejected(tmp_path: Path) -> None:
    source = (
        f'#include <stdio.h>\n#include <unistd.h>\nint main(void) {{ puts("quorate {VERSION}"); return gettid() < 0; }}'
    )
    (tmp_path / "main.c").write_text(source)
    # glibc has gettid since 2.30.
    run(["cc", "-D_GNU_SOURCE", "-o", "quorate", "main.c"], tmp_path)

    assert f"but the release must run on {OLDEST_GLIBC}" in refusal(tmp_path, "quorate")
    assert "but the release must run on 2.9" in refusal(tmp_path, "--glibc", "2.9", "quorate")
    assert "leave out --glibc or --tag" in refusal(tmp_path, "--glibc", OWN_GLIBC, "--tag", f"v{VERSION}", "quorate")


def test_the_manual_states_the_glibc_of_the_release() -> None:
    assert f"needs glibc {OLDEST_GLIBC} or newer" in (ROOT / "docs/start/install.md").read_text()


@pytest.mark.extended
def test_on_macos_there_is_an_archive_and_no_package(binary: Path, archive: Path, scratch: Path) -> None:
    """Takes the script's branches for macOS, with the binary for Linux."""
    run(
        [SCRIPT, "--fast", "--platform-only", "--output", "macos", binary], scratch, {**VARIABLES, "OSTYPE": "darwin24"}
    )
    name = PLATFORM_NAME.replace("linux", "macos")

    assert {it.name for it in (scratch / "macos").iterdir()} == {f"{name}.tar.gz", f"{name}.cdx.json", "SHA256SUMS"}
    assert {Path(it).relative_to(name) for it in names_in(scratch / "macos" / f"{name}.tar.gz")} == {
        it.relative_to(archive) for it in [archive, *archive.rglob("*")]
    }


def test_an_image_with_a_tag_is_rejected(binary: Path, tmp_path: Path) -> None:
    assert "without a tag" in refusal(tmp_path, "--image", f"{IMAGE}:latest", binary)


def test_a_reordered_build_must_name_the_glibc_of_its_machine(tmp_path: Path) -> None:
    assert "add --glibc 2." in refusal(tmp_path, "--reorder", "--glibc", "2.1")


def test_files_in_the_output_directory_are_kept(binary: Path, tmp_path: Path) -> None:
    (tmp_path / "out").mkdir()
    (tmp_path / "out/earlier").touch()

    assert "is not an empty directory" in refusal(tmp_path, binary)
    assert (tmp_path / "out/earlier").exists()
