"""Stand-ins for containers: processes of user 10001, each with a root directory and a network namespace of its own."""

import shlex
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Self

from tests.harness.namespaces import enter
from tests.harness.node import TIMEOUT_SECONDS, require
from tests.operations.network.wan import Wan, address

ROOT = Path(__file__).resolve().parents[3]
USER = 10001
# What the Dockerfile sets.
WORKING_DIRECTORY = "/var/lib/quorate"
IMAGE_ENVIRONMENT = {
    "PATH": "/opt:/usr/bin:/usr/sbin",
    "QUORATE_DATA_DIR": "/var/lib/quorate/data",
    "QUORATE_HTTP": "0.0.0.0:8080",
}


class Containers:
    """`hosts` maps host names to the last number of their addresses."""

    def __init__(self, binary: Path, directory: Path, hosts: Mapping[str, int]):
        self.directory, self.hosts = directory, hosts
        self.programs = {
            "quorate": binary,
            "quorate-ready": ROOT / "deploy/ready",
            "quorate-make-certs": ROOT / "deploy/make-certs",
            **({"haproxy": Path(haproxy)} if (haproxy := shutil.which("haproxy")) else {}),
        }
        self.wan = Wan(hosts.values())
        self.processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        self.wan.close()

    def volume(self, name: str) -> Path:
        path = self.directory / "volumes" / name
        path.mkdir(parents=True, exist_ok=True)
        shutil.chown(path, USER, USER)
        return path

    def start(
        self,
        host: str,
        command: Sequence[str],
        variables: Mapping[str, str],
        mounts: Mapping[str, Path],
        *,
        stdin: Path = Path("/dev/null"),
        log: Path | None = None,
        working_directory: str = WORKING_DIRECTORY,
    ) -> "subprocess.Popen[bytes]":
        root = self.directory / "roots" / host
        (root / "etc").mkdir(parents=True, exist_ok=True)
        (root / "etc/hosts").write_text("".join(f"{address(n)} {name}\n" for name, n in self.hosts.items()))
        system = [Path(name) for name in ("/usr", "/bin", "/lib", "/lib64", "/dev", "/proc", "/etc/ssl")]
        sources = {
            **{str(path): path for path in system if path.exists()},
            **{f"/opt/{name}": path for name, path in self.programs.items()},
            "/tmp": self.volume(f"{host}-tmp"),
            WORKING_DIRECTORY: self.volume(f"{host}-anonymous"),
            **mounts,
        }
        steps = []
        for target, source in sources.items():
            inside = root / target.lstrip("/")
            (inside if source.is_dir() else inside.parent).mkdir(parents=True, exist_ok=True)
            if not inside.exists():
                inside.touch()
            steps.append(shlex.join(["mount", "--rbind", str(source), str(inside)]))
        as_user = ["chroot", f"--userspec={USER}:{USER}", str(root), "env", "--chdir", working_directory]
        steps.append("exec " + shlex.join([*as_user, *command]))
        with (
            enter(self.wan.namespaces[self.hosts[host]]),
            stdin.open("rb") as given,
            (log or self.log(host)).open("ab") as output,
        ):
            process = subprocess.Popen(
                ["unshare", "--mount", "--propagation", "private", "sh", "-ec", "\n".join(steps)],
                env={**IMAGE_ENVIRONMENT, **variables},
                stdin=given,
                stdout=output,
                stderr=output,
            )
        self.processes.append(process)
        return process

    def log(self, host: str) -> Path:
        return self.directory / f"{host}.log"

    def require_success(self, host: str, process: "subprocess.Popen[bytes]") -> None:
        require(process.wait(TIMEOUT_SECONDS) == 0, f"{host} has failed:\n{self.log(host).read_text()[-2000:]}")
