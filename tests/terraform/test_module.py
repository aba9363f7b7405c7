"""The provider's lints and unit tests, its attributes against the schema of files, and its reference pages."""

import json
import re
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.files.company import Company
from tests.harness.golang import go
from tests.harness.node import run

from . import reference
from .tofu import MODULE, ROOT, Tofu

RESOURCES = {
    "apis": "quorate_api",
    "clients": "quorate_client",
    "groups": "quorate_group",
    "teams": "quorate_team",
    "workloadIssuers": "quorate_workload_issuer",
    "restrictions": "quorate_restriction",
}
OTHER_KEYS = {"$schema", "version", "realm", "workload-issuers"}
# The fields whose attribute is not their name in snake case.
RENAMED = {"secret": "secret_wo", "secrets": "secrets_wo", "bearerToken": "bearer_token_wo", "hasBearerToken": "keep"}
# The attributes that stand for no field of their own.
ADDED = {
    "name",
    "realm",
    "source",
    "keep",
    "secret_wo_version",
    "bearer_token_wo_version",
    "json_claims",
    "forward_all_groups",
}


def test_vet() -> None:
    go(MODULE, "vet", "./...")


@pytest.mark.extended
def test_unit_tests() -> None:
    go(MODULE, "test", "-count=1", "-vet=off", "-timeout=2m", "./...")


def fields_in(schema: Any, prefix: str = "") -> Iterator[str]:
    """Yields the path that each field of a JSON Schema would have as an attribute."""
    if not isinstance(schema, dict):
        return

    for part in [*schema.get("anyOf", []), schema.get("items"), schema.get("additionalProperties")]:
        yield from fields_in(part, prefix)

    for name, field in schema.get("properties", {}).items():
        if not (name == "keep" and field.get("const")):
            path = prefix + RENAMED.get(name, re.sub("([A-Z])", r"_\1", name).lower())
            yield path
            yield from fields_in(field, f"{path}.")


def attributes_in(block: Any, prefix: str = "") -> Iterator[str]:
    for name, attribute in block.get("attributes", {}).items():
        yield prefix + name
        yield from attributes_in(attribute.get("nested_type", {}), f"{prefix}{name}.")


def test_the_attributes_are_the_fields_of_files(binary: Path, new_tofu: Callable[..., Tofu]) -> None:
    sections = json.loads(run([binary, "schema"], ROOT))["properties"]
    provider = reference.provider_schema(new_tofu())

    assert set(sections) - OTHER_KEYS == set(RESOURCES)
    assert set(provider["resource_schemas"]) == set(provider["data_source_schemas"]) == set(RESOURCES.values())

    for section, resource in RESOURCES.items():
        fields = set(fields_in(sections[section]))
        attributes = set(attributes_in(provider["resource_schemas"][resource]["block"]))

        assert fields - attributes == set(), f"add these to {section} in sdk/terraform/internal/sections"
        assert {path.rpartition(".")[2] for path in attributes - fields} <= ADDED


@pytest.mark.extended
def test_the_reference_is_current(new_tofu: Callable[..., Tofu]) -> None:
    def pages_in(directory: Path) -> dict[Path, str]:
        return {page.relative_to(directory): page.read_text("utf-8") for page in directory.rglob("*.md")}

    generated = pages_in(reference.generate(new_tofu()))

    assert len(generated) == 1 + 2 * len(RESOURCES)
    assert pages_in(reference.PAGES) == generated, "run `python3 -m tests.terraform.reference`"


@pytest.mark.extended
def test_the_examples_of_the_reference_apply_together(company: Company, tofu: Tofu) -> None:
    company.add_users("ada")
    for example in (MODULE / "examples").rglob("*.tf"):
        shutil.copy(example, tofu.directory / f"{example.parent.name}.tf")

    tofu = tofu.with_variables(TF_VAR_orders_secret="secret-of-the-orders")
    tofu.apply()
    tofu.expect_empty_plan()

    tofu.run("fmt", "-check", "-recursive", str(MODULE / "examples"), str(ROOT / "examples/terraform"))
