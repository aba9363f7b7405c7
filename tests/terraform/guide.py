"""Follows docs/guides/terraform.md with the archive of a release."""

import shutil
from pathlib import Path

from tests.files.company import SETTINGS, Company
from tests.harness.guide import Guide
from tests.harness.node import Node, require, run

from .objects import ORDERS
from .tofu import Tofu


def follow_guide(archive: Path, binary: Path, directory: Path) -> None:
    guide = Guide("terraform.md", {})
    mirror = directory / ".terraform.d/plugins"

    shutil.copy(archive, directory)
    run(["sh", "-ec", "\n".join(guide.commands("Install the provider"))], directory, {"HOME": str(directory)})

    notices = (mirror / "THIRD-PARTY-NOTICES").read_text("utf-8")
    require("terraform-plugin-framework@" in notices and "Mozilla Public License" in notices, "notices are missing")

    (directory / "main.tf").write_text(guide.block("Declare a client and an API", "hcl"))
    with Node([binary], directory, SETTINGS) as node:
        company = Company(binary, directory, node, "")
        Tofu(mirror, directory, {**company.admin.command_line.variables, "TF_VAR_orders_secret": ORDERS.value}).apply()

        require(company.opens(ORDERS), "orders may not call stock")
