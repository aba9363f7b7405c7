"""After the commands of docs/operations/incident.md, neither a leaked secret nor its tokens work."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from tests.harness.node import run

from .company import Caller, Company, File, api, service
from .credentials import Key, Secret
from .teams import Teams

RUNBOOK = (Path(__file__).parents[2] / "docs/operations/incident.md").read_text("utf-8")
CLIENT, API = "shop-checkout", "pay-payment"
SCOPE = f"api://{API}/read"
LEAKED, OTHER, FRESH = (Secret(CLIENT, f"the-{which}-secret") for which in ("leaked", "other", "fresh"))
WITHOUT_CLIENT = {"clients": {"another": service(secret=None)}}


def follow(company: Company, heading: str) -> None:
    """Runs the commands below a heading, as an administrator who has logged in to the realm."""
    section = re.split(r"\n#+ ", RUNBOOK.partition(f"# {heading}\n")[2])[0]
    commands = re.findall(r"^\$ (.+)$", section, re.MULTILINE)
    assert commands, f"the runbook has no commands under the heading {heading}"

    command_line = company.admin.command_line
    function = f'quorate() {{ "{command_line.binary}" "$@" --realm {company.name}; }}'
    for command in commands:
        status = 3 if " explain " in command else 0
        script = f"{function}\n{command}\n[ $? = {status} ]"
        run(["bash", "-c", script], command_line.directory, command_line.variables)


def shop_file(fields: dict[str, Any]) -> dict[str, Any]:
    return {"clients": {CLIENT: fields}}


@pytest.mark.parametrize(
    "case",
    [
        pytest.param("current secret", marks=pytest.mark.extended),
        pytest.param("second secret", marks=pytest.mark.extended),
        "no type, and an overlap",
    ],
)
@pytest.mark.parametrize("is_team_first", [False, pytest.param(True, marks=pytest.mark.extended)])
def test_a_leaked_secret_and_its_tokens_end(company: Company, case: str, is_team_first: bool) -> None:
    before, after = {
        "current secret": (service(secret=LEAKED.value), service(secret=FRESH.value)),
        "second secret": (service(secrets=[OTHER.value, LEAKED.value]), service(secret=FRESH.value)),
        "no type, and an overlap": ({"secret": LEAKED.value}, {"secret": FRESH.value}),
    }[case]
    teams = Teams(company)
    shop = teams.pipeline("shop")
    shop.apply(shop_file(before), source="shop")
    teams.pipeline("pay").apply({"apis": {API: api(CLIENT)}}, source="pay")
    company.edit(CLIENT, "advancedOAuth2ClientConfig", formerSecretLifetime=86400)
    stolen = company.token(LEAKED, SCOPE)

    follow(company, "1. Stop it")
    assert (company.opens(LEAKED, API), company.check(stolen, API)) == (False, 401)
    follow(company, "2. Confirm it")

    if is_team_first:
        shop.apply(shop_file(after), "--strict", source="shop")
    else:
        follow(company, "3. Remove the cause")
        shop.apply(shop_file(after), "--strict", "--confirm", CLIENT, source="shop")

        # The team reverts its commit.
        shop.apply(shop_file({**after, "secret": LEAKED.value}), "--confirm", CLIENT, source="shop", status=1)

    follow(company, "End the tokens")
    follow(company, "4. Restore access")

    # The last file retains the leaked secret, as that of a team that takes the incident for a rotation.
    for fields in [None, after, service(secrets=[FRESH.value, LEAKED.value])]:
        if fields:
            shop.apply(shop_file(fields), source="shop")

        assert not company.authenticates(LEAKED)
        assert company.check(stolen, API) == 401
        assert company.opens(FRESH, API)


@pytest.mark.extended
def test_a_pipeline_cannot_restore_a_secret_that_an_administrator_has_replaced(company: Company) -> None:
    shop = Teams(company).pipeline("shop")
    shop.apply(shop_file(service(secrets=[OTHER.value, LEAKED.value])))

    company.admin.run("client", "update", CLIENT, "--secret-file", "-", stdin=FRESH.value)

    for secrets in [[OTHER.value, LEAKED.value], [LEAKED.value]]:
        shop.apply(shop_file(service(secrets=secrets)), "--confirm", CLIENT, status=1)
    assert [company.authenticates(secret) for secret in (LEAKED, OTHER, FRESH)] == [False, False, True]


def file_with(form: str, secret: Secret) -> File:
    if form == "no version":
        return f"clients: {{{CLIENT}: {{secret: {secret.value}}}}}"

    return shop_file(service(secret=secret.value) if form == "type" else {"secret": secret.value})


def assert_rejected(caller: Caller, file: File) -> None:
    assert "has replaced this secret" in caller.apply(file, "--confirm", CLIENT, status=1).text


@pytest.mark.extended
@pytest.mark.parametrize("form", ["type", "no type", "no version"])
@pytest.mark.parametrize("has_owners", [False, True])
@pytest.mark.parametrize("is_team_first", [False, True])
def test_a_revert_restores_no_leaked_secret(company: Company, form: str, has_owners: bool, is_team_first: bool) -> None:
    caller = Teams(company).pipeline("shop") if has_owners else company.admin
    caller.apply(file_with(form, LEAKED))

    if not is_team_first:
        follow(company, "3. Remove the cause")
        assert_rejected(caller, file_with(form, LEAKED))
    caller.apply(file_with(form, FRESH), "--confirm", CLIENT)
    follow(company, "End the tokens")

    assert_rejected(caller, file_with(form, LEAKED))
    company.admin.run_with_file("import", file_with(form, LEAKED), source="", status=1)
    assert (company.authenticates(LEAKED), company.authenticates(FRESH)) == (False, True)


@pytest.mark.parametrize("is_pruned_first", [False, pytest.param(True, marks=pytest.mark.extended)])
def test_a_client_that_is_created_again_gets_no_leaked_secret(company: Company, is_pruned_first: bool) -> None:
    company.admin.apply(file_with("type", LEAKED))
    if is_pruned_first:
        company.admin.apply(WITHOUT_CLIENT, "--prune")

    company.admin.apply(file_with("type", FRESH))
    follow(company, "End the tokens")
    company.admin.apply(WITHOUT_CLIENT, "--prune", "--confirm", CLIENT)

    assert_rejected(company.admin, file_with("type", LEAKED))
    assert_rejected(company.admin, shop_file(service(secrets=[FRESH.value, LEAKED.value])))

    company.admin.apply(file_with("type", FRESH))
    assert_rejected(company.admin, file_with("type", LEAKED))
    assert (company.authenticates(LEAKED), company.authenticates(FRESH)) == (False, True)


@pytest.mark.extended
@pytest.mark.parametrize("form", ["type", "no type", "no version"])
def test_without_an_incident_a_file_can_return_to_an_earlier_secret(company: Company, form: str) -> None:
    company.admin.apply(file_with(form, OTHER))
    company.admin.apply(file_with(form, FRESH))
    company.edit(CLIENT, "coreOAuth2ClientConfig", accessTokenLifetime=60)

    company.admin.apply(file_with(form, OTHER))
    company.admin.apply(WITHOUT_CLIENT, "--prune", "--confirm", CLIENT)
    company.admin.apply(file_with(form, OTHER))

    assert company.authenticates(OTHER)


@pytest.mark.extended
@pytest.mark.parametrize("between", [service(secret=FRESH.value), service(secrets=[FRESH.value, OTHER.value])])
def test_a_suspension_does_not_bar_the_secret_in_use(company: Company, between: dict[str, Any]) -> None:
    for file in [file_with("type", OTHER), shop_file(between), file_with("type", OTHER)]:
        company.admin.apply(file)
    follow(company, "End the tokens")

    company.admin.apply(WITHOUT_CLIENT, "--prune", "--confirm", CLIENT)
    company.admin.apply(file_with("type", OTHER))

    assert company.authenticates(OTHER)


@pytest.mark.extended
def test_a_secret_that_an_administrator_restores_is_no_longer_replaced(company: Company) -> None:
    shop = Teams(company).pipeline("shop")
    shop.apply(file_with("type", FRESH))
    for secret in [OTHER, FRESH]:
        company.admin.run("client", "update", CLIENT, "--secret-file", "-", stdin=secret.value)

    shop.apply(file_with("type", FRESH), "--confirm", CLIENT)
    shop.apply({"apis": {}}, "--prune")
    shop.apply(file_with("type", FRESH))

    assert_rejected(shop, file_with("type", OTHER))
    assert company.authenticates(FRESH)


@pytest.mark.extended
def test_an_administrator_releases_the_secrets_of_a_client_without_owners(company: Company) -> None:
    company.admin.apply(file_with("no version", OTHER))
    follow(company, "3. Remove the cause")
    follow(company, "End the tokens")
    assert_rejected(company.admin, file_with("no version", OTHER))

    holds = f"realm-config/agents/OAuth2Client/{CLIENT}/holds"
    company.send("POST", f"{holds}?_action=release", {"settings": ["replacedSecrets"]})

    for secret in [OTHER, FRESH, OTHER]:
        company.admin.apply(file_with("no version", secret))
        assert company.authenticates(secret)


@pytest.mark.parametrize("has_owners", [True, pytest.param(False, marks=pytest.mark.extended)])
def test_a_revert_restores_no_leaked_key(company: Company, has_owners: bool) -> None:
    caller = Teams(company).pipeline("shop") if has_owners else company.admin
    leaked, fresh = Key(CLIENT), Key(CLIENT)
    reverted = shop_file(service(keys=[fresh.public, leaked.public | {"kid": "renamed"}]))

    # Without an incident, a file can return to a key.
    for key in [fresh, leaked, fresh]:
        caller.apply(shop_file(service(keys=[key.public])))
    follow(company, "End the tokens")

    assert "may have leaked" in caller.apply(reverted, status=1).text
    assert (company.authenticates(leaked), company.authenticates(fresh)) == (False, True)

    caller.apply({"apis": {}}, "--prune")
    assert "may have leaked" in caller.apply(reverted, status=1).text
    caller.apply(shop_file(service(keys=[fresh.public])))

    company.admin.run("holds", "release", "--client", CLIENT, "replacedSecrets")
    caller.apply(reverted)


@pytest.mark.extended
def test_a_revert_restores_no_url_of_keys(company: Company) -> None:
    published = shop_file(service(keys="https://127.0.0.1/keys"))
    company.admin.apply(published)
    company.admin.apply(shop_file(service(keys=[Key(CLIENT).public])))

    follow(company, "End the tokens")

    assert "may have leaked" in company.admin.apply(published, status=1).text


@pytest.mark.extended
@pytest.mark.parametrize("form", ["type", "no version"])
def test_a_team_prunes_a_client_after_its_suspension(company: Company, form: str) -> None:
    shop = Teams(company).pipeline("shop")
    shop.apply(file_with(form, LEAKED))
    shop.apply(file_with(form, FRESH))
    follow(company, "End the tokens")

    shop.apply("apis: {}" if form == "no version" else {"apis": {}}, "--prune")

    assert not company.authenticates(FRESH)
    assert_rejected(shop, file_with(form, LEAKED))


@pytest.mark.extended
def test_the_tests_of_a_file_pass_during_an_incident(company: Company) -> None:
    tests = [{"client": CLIENT, "path": "/x", "expect": "allow"}]
    apis = json.dumps({API: api(CLIENT, routes=[{"path": "/*", "scopes": ["read"]}], tests=tests)})
    company.admin.apply(f"{file_with('no version', LEAKED)}\napis: {apis}")

    follow(company, "1. Stop it")
    follow(company, "3. Remove the cause")

    company.admin.apply(f"{file_with('no version', FRESH)}\napis: {apis}", "--confirm", CLIENT)


@pytest.mark.extended
def test_the_other_restrictions_of_the_runbook(company: Company) -> None:
    routes = [{"path": "/*", "scopes": ["read"]}]
    company.admin.apply({**shop_file(service(secret=LEAKED.value)), "apis": {API: api(CLIENT, routes=routes)}})

    follow(company, "Stop less, or close a route")

    assert not company.opens(LEAKED, API)
    assert len(company.send("GET", "restrictions?_queryFilter=true")["result"]) == 2
