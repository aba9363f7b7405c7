"""Errors are at their attribute, and name a remedy in Terraform's terms."""

import pytest

from tests.files.company import Company
from tests.files.credentials import Secret

from .objects import api, service
from .tofu import Tofu

pytestmark = pytest.mark.extended

REJECTED_BY_SERVER = """
resource "quorate_api" "lifetime" {
  name           = "lifetime"
  scopes         = { read = "" }
  token_lifetime = 0 # wrong
}

resource "quorate_api" "route" {
  name   = "route"
  scopes = { read = "" }
  routes = [
    { path = "/a", scopes = ["read"] },
    { path = "b", scopes = ["read"] }, # wrong
  ]
}

resource "quorate_api" "rule" {
  name   = "rule"
  scopes = { read = "" }
  access = [{ client = "nobody", scopes = ["read"] }] # wrong
}

resource "quorate_client" "uri" {
  name          = "uri"
  type          = "app"
  redirect_uris = ["no URI"] # wrong
}

resource "quorate_team" "prefix" {
  name   = "prefix"
  prefix = "" # wrong
}
"""

REJECTED_BY_PROVIDER = """
resource "quorate_client" "no_version" {
  name              = "a"
  secret_wo         = "a-long-enough-secret"
  secret_wo_version = 0 # wrong
}

resource "quorate_client" "no_value" {
  name              = "b"
  secret_wo_version = 1 # wrong
}

resource "quorate_group" "both" {
  name    = "c"
  members = [] # wrong
  keep    = ["members"]
}

resource "quorate_api" "both" {
  name               = "d"
  scopes             = { read = "" }
  forward_groups     = ["staff"]
  forward_all_groups = true # wrong
}
"""


@pytest.mark.parametrize("text", [REJECTED_BY_SERVER, REJECTED_BY_PROVIDER], ids=["server", "provider"])
def test_each_error_is_at_its_line(tofu: Tofu, text: str) -> None:
    tofu.declare({})
    (tofu.directory / "resources.tf").write_text(text)

    wrong = [number for number, line in enumerate(text.splitlines(), 1) if line.endswith("# wrong")]
    errors = tofu.errors()

    assert sorted(error["range"]["start"]["line"] for error in errors) == wrong, errors


def test_removing_a_limit_must_be_explicit(company: Company, tofu: Tofu) -> None:
    wiki = {"type": "app", "redirect_uris": ["https://wiki.invalid/callback"]}
    limits = {"allowed_groups": ["${quorate_group.staff.name}"], "backchannel_logout_uri": "https://wiki.invalid/out"}
    tofu.declare({"group.staff": {}, "client.wiki": {**wiki, **limits}})
    tofu.apply()

    tofu.declare({"group.staff": {}, "client.wiki": wiki})
    rejected = tofu.apply(status=1)

    assert "`allowed_groups = []`" in rejected
    assert '`backchannel_logout_uri = ""`' in rejected
    assert company.client("wiki")["allowedGroups"] == ["staff"]

    tofu.declare({"group.staff": {}, "client.wiki": {**wiki, "allowed_groups": [], "backchannel_logout_uri": ""}})
    tofu.apply()

    assert company.client("wiki")["allowedGroups"] == []
    assert "backchannelLogoutUri" not in company.client("wiki")


def test_errors_have_no_advice_for_files(company: Company, tofu: Tofu) -> None:
    tofu.declare({"api.stock": api()})
    tofu.apply()
    company.put("restrictions/closed", {"apis": ["stock"], "routes": [{"path": "/items/9"}]})

    tofu.declare({"client.orders": service(Secret("orders", ""))})
    deletion, secret = sorted(error["detail"] for error in tofu.errors())

    assert deletion.startswith("it cannot be deleted: 403")
    assert secret == "secret: must be a text that is not empty"


def test_a_data_source_for_an_absent_object_fails(tofu: Tofu) -> None:
    tofu.declare({}, others={"data": {"quorate_api": {"stock": {"name": "stock"}}}})

    assert "There is no API stock" in tofu.plan(status=1)
