"""Runs OpenTofu with the provider from a filesystem mirror. It can reach no registry."""

import json
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from tests.harness.command_line import Output
from tests.harness.golang import go
from tests.harness.node import environment, require

ROOT = Path(__file__).resolve().parents[2]
MODULE = ROOT / "sdk/terraform"
ADDRESS = "quorate.example/quorate/quorate"
TIMEOUT_SECONDS = 900
HAS_CHANGES = 2

# Attributes by the address of their resource without `quorate_`, such as `api.stock`. The default name is the label.
Resources = Mapping[str, Mapping[str, Any]]


def build_mirror(mirror: Path) -> Path:
    """Builds the provider without optimization."""
    platform = "_".join(go(MODULE, "env", "GOOS", "GOARCH").split())

    go(MODULE, "build", "-o", mirror / ADDRESS / "0.0.1" / platform / "terraform-provider-quorate", ".")
    return mirror


def name_of(address: str) -> str:
    """Returns a reference to the name of a resource."""
    return f"${{quorate_{address}.name}}"


def blocks(resources: Resources) -> dict[str, dict[str, Any]]:
    by_type: dict[str, dict[str, Any]] = {}
    for address, attributes in resources.items():
        kind, _, label = address.partition(".")
        by_type.setdefault(f"quorate_{kind}", {})[label] = {"name": label, **attributes}

    return by_type


@dataclass(frozen=True)
class Tofu:
    """A working directory. `variables` select the server and the caller."""

    mirror: Path
    directory: Path
    variables: Mapping[str, str]

    def with_variables(self, **variables: str) -> "Tofu":
        return replace(self, variables={**self.variables, **variables})

    def confirming(self, *names: str) -> "Tofu":
        return self.with_variables(QUORATE_CONFIRM=",".join(names))

    def declare(
        self, resources: Resources, provider: Mapping[str, Any] | None = None, others: Mapping[str, Any] | None = None
    ) -> None:
        """Replaces the configuration. `others` are further top-level blocks."""
        configuration = {
            "terraform": {"required_providers": {"quorate": {"source": ADDRESS}}},
            "provider": {"quorate": {"source_name": "terraform", **(provider or {})}},
            **({"resource": blocks(resources)} if resources else {}),
            **(others or {}),
        }

        (self.directory / "main.tf.json").write_text(json.dumps(configuration, indent=2))

    def run(self, command: str, *arguments: str, status: int = 0) -> Output:
        """Runs a command that must exit with `status`."""
        settings = self.directory / "tofurc"
        if not settings.exists():
            settings.write_text(f'provider_installation {{\n  filesystem_mirror {{ path = "{self.mirror}" }}\n}}\n')
            self.run("init")

        variables = {"TF_CLI_CONFIG_FILE": str(settings), "TF_CLI_ARGS": "-no-color", "TF_INPUT": "0", **self.variables}
        done = subprocess.run(
            ["tofu", command, *arguments],
            cwd=self.directory,
            env=environment(variables),
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
        output = Output(done.stdout, done.stderr)

        require(
            done.returncode == status, f"`tofu {command}` exited with {done.returncode}, not {status}:\n{output.text}"
        )
        return output

    def apply(self, *arguments: str, status: int = 0) -> str:
        """Returns the output without the line breaks that wrap messages."""
        return " ".join(self.run("apply", "-auto-approve", *arguments, status=status).text.split())

    def destroy(self, status: int = 0) -> str:
        return self.apply("-destroy", status=status)

    def plan(self, *arguments: str, status: int = HAS_CHANGES) -> str:
        return " ".join(self.run("plan", "-detailed-exitcode", *arguments, status=status).text.split())

    def expect_empty_plan(self) -> None:
        self.plan(status=0)

    def changed_attributes(self) -> dict[str, set[str]]:
        """Returns the attributes that a plan would update, by resource. A new resource has all of them."""
        self.plan("-out=plan")
        plan = json.loads(self.run("show", "-json", "plan").stdout)

        changed = {}
        for resource in plan["resource_changes"]:
            before, after = resource["change"]["before"] or {}, resource["change"]["after"] or {}
            if names := {name for name in {*before, *after} if before.get(name) != after.get(name)}:
                changed[resource["address"].removeprefix("quorate_")] = names

        return changed

    def errors(self) -> list[dict[str, Any]]:
        """Returns the errors of an apply that must fail."""
        messages = map(json.loads, self.run("apply", "-auto-approve", "-json", status=1).stdout.splitlines())

        return [
            message["diagnostic"] for message in messages if message["@level"] == "error" and "diagnostic" in message
        ]

    def outputs(self) -> dict[str, Any]:
        return {name: output["value"] for name, output in json.loads(self.run("output", "-json").stdout).items()}
