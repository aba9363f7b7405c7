"""The results of `deploy/build` run on an older Linux, and on arm64.

Each test compiles Quorate for half an hour, unless `--binary-x86-64` or `--binary-arm64` names a result of that script.
Needs root, `debootstrap`, `qemu-aarch64`, Debian's libc6-arm64-cross, and what the script needs.
"""

import os
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.node import Node, environment, run
from tests.harness.realm import Realm

pytestmark = [pytest.mark.extended, pytest.mark.timed]

ROOT = Path(__file__).resolve().parents[3]
# `.ci/run --all` installs Rust with the standard library for arm64 here.
CROSS_RUST = ROOT / "target/cross-rust/bin"
CLIENT = {"client_id": "app", "client_secret": "app-secret"}


def release_build(given: Path | None, architecture: str) -> Path:
    if given:
        return given.resolve()

    variables = {
        "PATH": f"{CROSS_RUST}:{os.environ['PATH']}",
        "CARGO_TARGET_DIR": str(ROOT / "target/cross"),
        "RUSTC_WORKSPACE_WRAPPER": "",
    }
    printed = subprocess.check_output(
        [ROOT / "deploy/build", "dev", architecture], env=environment(variables), text=True
    )
    return Path(printed.strip())


def require_oldest_glibc(program: Path) -> None:
    needed, oldest = (run([ROOT / "deploy/glibc", *arguments], ROOT).strip() for arguments in ([program], []))

    assert [int(part) for part in needed.split(".")] <= [int(part) for part in oldest.split(".")]


def debian_11() -> Path:
    root, partial = ROOT / "target/debian-11", ROOT / "target/debian-11.partial"
    if not root.exists():
        shutil.rmtree(partial, ignore_errors=True)
        run(["debootstrap", "--variant=minbase", "bullseye", partial], ROOT)
        partial.rename(root)

    return root


@pytest.mark.usefixtures("namespaces")
def test_the_demo_passes_on_debian_11(pytestconfig: pytest.Config) -> None:
    program = release_build(pytestconfig.getoption("binary_x86_64"), "x86_64")
    script = """
        ip link set lo up
        mount -t proc proc proc
        mount -t tmpfs tmpfs tmp
        cp "$0" tmp/quorate
        chroot . cat /etc/debian_version
        chroot --userspec=nobody . env TMPDIR=/tmp /tmp/quorate demo --exit --scripts
    """

    printed = run(["unshare", "--mount", "--net", "--pid", "--fork", "sh", "-ec", script, program], debian_11())

    assert printed.startswith("11.")
    require_oldest_glibc(program)


def post(node: Node, endpoint: str, **form: str) -> dict[str, object]:
    """Repeats a request that gets 503, because emulation can cost the cluster its leader."""

    def attempt() -> list[dict[str, object]]:
        status, body = node.request("POST", f"/am/oauth2/{endpoint}", form={**CLIENT, **form})
        assert status in (200, 503), body
        return [body] if status == 200 else []

    return node.wait_until(f"{endpoint} responds", attempt)[0]


def new_token(node: Node) -> str:
    return str(post(node, "access_token", grant_type="client_credentials", scope="api")["access_token"])


def test_arm64_serves_in_a_cluster_with_x86_64(binary: Path, pytestconfig: pytest.Config, tmp_path: Path) -> None:
    program = release_build(pytestconfig.getoption("binary_arm64"), "aarch64")
    require_oldest_glibc(program)
    emulated = tmp_path / "quorate"
    emulated.write_text(f'#!/bin/sh\nexec qemu-aarch64 -L /usr/aarch64-linux-gnu {shlex.quote(str(program))} "$@"\n')
    emulated.chmod(0o755)

    with Cluster(binary, tmp_path) as cluster:
        first, _, arm = cluster.start(1), cluster.start(2), cluster.start(3, binary=emulated)
        cluster.wait_until_ready()
        realm = Realm(first, first.log_in(cluster.password))
        realm.put_client("app", CLIENT["client_secret"], ["client_credentials"], scopes=["api"])

        # From here on, each quorum includes the emulated node.
        cluster.kill(2)
        from_x86, from_arm, revoked = new_token(first), new_token(arm), new_token(first)
        post(arm, "token/revoke", token=revoked)

        def check_tokens() -> None:
            for node in cluster.nodes.values():
                found = [post(node, "introspect", token=token)["active"] for token in (from_x86, from_arm, revoked)]
                assert found == [True, True, False]

        check_tokens()

        # Each architecture opens the data of the other.
        cluster.close()
        cluster.start(1, binary=emulated)
        cluster.start(3)
        cluster.wait_until_ready()
        check_tokens()
