"""An error in a typed client names file, line and field, and the apply changes nothing."""

import json

import pytest

from .company import Company
from .credentials import Key, Secret

KEY = Key("bad")
PUBLIC = json.dumps(KEY.public)
GOOD = Secret("good", "secret-of-the-good-one")
# The wrong field is the last line of each client.
HEAD = f"version: 2\nclients:\n  good: {{type: service, secret: {GOOD.value}}}\n  bad:\n"

CASES = {
    "an unknown type": ["type: spa"],
    "a type that is no text": ["type: [web]"],
    "secrets without a type": ["secrets: [hidden-one, hidden-two]"],
    "keys without a type": [f"keys: [{PUBLIC}]"],
    "groups without a type": ["public: true", "allowedGroups: [staff]"],
    "mfa without a type": ["public: true", "mfa: true"],
    "three secrets": ["type: service", "secrets: [hidden-one, hidden-two, hidden-three]"],
    "no secrets": ["type: service", "secrets: []"],
    "secrets that are no list": ["type: service", "secrets: hidden-one"],
    "an empty secret": ["type: service", 'secrets: [hidden-one, ""]'],
    "a boolean as a secret": ["type: service", "secrets: [hidden-one, false]"],
    "a secret that is not set": ["type: service", 'secrets: [hidden-one, "&{secret:absent}"]'],
    "secret and secrets": ["type: service", "secret: hidden-one", "secrets: [hidden-two]"],
    "secrets of a public client": ["type: device", "secrets: [hidden-one]"],
    "a secret beside keys": ["type: service", f"keys: [{PUBLIC}]", "secret: hidden-one"],
    "a private key": ["type: service", f"keys: [{KEY.private.export_private()}]"],
    "a symmetric key": ["type: service", "keys: [{kty: oct, k: hidden-one}]"],
    "no key": ["type: service", "keys: [{kid: one}]"],
    "keys without TLS": ["type: service", "keys: http://app.invalid/keys"],
    "a public service": ["type: service", "public: true"],
    "an unknown consent": ["type: app", "consent: never"],
    "a skip without effect": ["type: app", "consent: skip"],
    "mfa that is no boolean": ["type: app", "mfa: sometimes"],
    "groups that are no list": ["type: app", "allowedGroups: staff"],
    "groups without a value": ["type: app", "allowedGroups:"],
    "an empty group": ["type: app", 'allowedGroups: [""]'],
    "a relative logout URI": ["type: app", "logoutRedirectUris: [/goodbye]"],
    "a back channel that is no URL": ["type: web", "backchannelLogoutUri: logout"],
}


@pytest.mark.extended
@pytest.mark.parametrize("lines", CASES.values(), ids=CASES)
def test_an_error_has_its_place(company: Company, lines: list[str]) -> None:
    text = HEAD + "".join(f"    {line}\n" for line in lines)
    field = lines[-1].partition(":")[0]

    output = company.admin.apply(text, status=1)

    assert field in output.line(f"file.yaml: line {len(text.splitlines())}:")
    assert "hidden-" not in output.text
    assert KEY.private["d"] not in output.text
    assert company.send("GET", "clients?_queryFilter=true")["result"] == []


def test_a_type_needs_version_2(company: Company) -> None:
    output = company.admin.apply("clients:\n  orders:\n    type: service\n", status=1)

    assert "version: 2" in output.line("file.yaml: line 3:")


def test_rest_rejects_what_a_file_rejects(company: Company) -> None:
    for field, body in [
        ("type", {"type": "spa"}),
        ("secrets", {"secrets": ["one", "two"]}),
        ("secrets", {"type": "service", "secrets": ["one", "two", "three"]}),
        ("keys", {"type": "service", "keys": [KEY.private.export_private(as_dict=True)]}),
        ("consent", {"type": "app", "consent": "skip"}),
    ]:
        status, response = company.node.request("PUT", f"{company.rest}/clients/bad", company.headers, body)

        assert status == 400, body
        assert field in response["message"]

    assert company.send("GET", "clients?_queryFilter=true")["result"] == []
