"""The command `quorate`, with the credentials of one caller."""

import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from .node import TIMEOUT_SECONDS, environment, require


@dataclass(frozen=True)
class Output:
    stdout: str
    stderr: str

    @property
    def text(self) -> str:
        return self.stdout + self.stderr

    def line(self, part: str) -> str:
        """Returns the first line that contains `part`."""
        lines = [line for line in self.text.splitlines() if part in line]

        require(lines, f"no line has `{part}`:\n{self.text}")
        return lines[0]


@dataclass(frozen=True)
class CommandLine:
    """Runs in `directory`, and reads no stored login from elsewhere. `variables` select the server and the caller."""

    binary: Path
    directory: Path
    variables: Mapping[str, str]

    def run(self, *arguments: str, status: int = 0, stdin: str = "") -> Output:
        """Runs a command that must exit with `status`."""
        done = subprocess.run(
            [self.binary, *arguments],
            cwd=self.directory,
            env=environment({"XDG_CONFIG_HOME": str(self.directory), **self.variables}),
            input=stdin,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
        output = Output(done.stdout, done.stderr)

        words = " ".join(arguments)
        require(done.returncode == status, f"`{words}` exited with {done.returncode}, not {status}:\n{output.text}")
        return output
