"""Generated configurations converge, survive an import, and leave nothing behind."""

import shutil
from collections.abc import Callable

import pytest

from tests.files.company import Company
from tests.harness.seed import seeds

from .generator import USERS, Generator
from .objects import inventory
from .tofu import Tofu, blocks, name_of

pytestmark = [pytest.mark.extended, pytest.mark.seeded]


@pytest.fixture(autouse=True)
def prepared(company: Company) -> None:
    company.allow_skipping_consent()
    company.add_users(*USERS)


@pytest.mark.parametrize("seed", seeds(3))
def test_a_second_plan_is_empty_and_destroy_leaves_nothing(company: Company, tofu: Tofu, seed: int) -> None:
    before = inventory(company)
    tofu = tofu.confirming("leak", "closed")

    for density in (1, 0.5):
        tofu.declare(Generator(seed, density).resources())
        tofu.apply()
        tofu.expect_empty_plan()

    tofu.destroy()
    assert inventory(company) == before


def test_imports_and_data_sources_have_what_was_written(
    company: Company, tofu: Tofu, new_tofu: Callable[..., Tofu]
) -> None:
    resources = Generator(seeds(1)[0], 1).resources()
    data = blocks({address: {"name": name_of(address)} for address in resources})
    outputs = {address.replace(".", "_"): {"value": f"${{data.quorate_{address}}}"} for address in resources}

    tofu.declare(resources, others={"data": data, "output": outputs})
    tofu.apply()
    read = tofu.outputs()

    assert read["api_stock"]["scopes"] == resources["api.stock"]["scopes"]
    assert read["client_signer"]["workloads"][0]["json_claims"] == {"level": "7", "protected": "true"}

    def files() -> list[str]:
        kinds = ["apis", "clients", "groups", "teams", "workload-issuers", "restrictions"]
        return [company.admin.run("get", kind, "-o", "yaml").stdout for kind in kinds]

    # A second state gets its configuration from the server, and takes all objects over with it.
    before = files()
    importer = new_tofu(**tofu.variables)
    shutil.copy(tofu.directory / "override.tf", importer.directory)

    imports = [{"to": f"quorate_{address}", "id": read[address.replace(".", "_")]["name"]} for address in resources]
    importer.declare({}, {"source_name": "importer"}, {"import": imports})
    importer.plan("-generate-config-out=generated.tf")
    importer.apply()

    importer.expect_empty_plan()
    assert company.client("wiki")["sources"] == ["terraform:importer"]
    assert files() == before
