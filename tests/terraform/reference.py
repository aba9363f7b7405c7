"""Generates the provider's reference pages in sdk/terraform/docs: python3 -m tests.terraform.reference"""

import json
import shutil
import tempfile
from pathlib import Path
from typing import Any

from tests.harness.golang import go

from .tofu import ADDRESS, MODULE, Tofu, build_mirror

PAGES = MODULE / "docs"
GENERATOR = "github.com/hashicorp/terraform-plugin-docs/cmd/tfplugindocs@v0.25.0"


def provider_schema(tofu: Tofu) -> Any:
    tofu.declare({})

    return json.loads(tofu.run("providers", "schema", "-json").stdout)["provider_schemas"][ADDRESS]


def generate(tofu: Tofu) -> Path:
    """Returns the directory of the pages. With a given schema, the generator downloads no Terraform."""
    schemas = {"format_version": "1.0", "provider_schemas": {"quorate": provider_schema(tofu)}}
    (tofu.directory / "schema.json").write_text(json.dumps(schemas))
    shutil.copytree(MODULE / "examples", tofu.directory / "examples")

    go(tofu.directory, "run", GENERATOR, "generate", "--provider-name=quorate", "--providers-schema=schema.json")
    return tofu.directory / "docs"


def main() -> None:
    with tempfile.TemporaryDirectory() as mirror, tempfile.TemporaryDirectory() as directory:
        pages = generate(Tofu(build_mirror(Path(mirror)), Path(directory), {}))

        shutil.rmtree(PAGES, ignore_errors=True)
        shutil.copytree(pages, PAGES)


if __name__ == "__main__":
    main()
