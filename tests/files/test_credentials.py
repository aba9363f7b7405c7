"""The file of a typed client states all its credentials, and reads show them."""

import json
from typing import Any

import pytest

from tests.harness.https import create_certificate

from .company import Company, api, service
from .credentials import CLUSTER, Key, Secret, Workload
from .teams import PIPELINES, Teams

OLD, NEW, THIRD = (Secret("orders", f"the-{age}-secret") for age in ("old", "new", "third"))
CORE = "coreOAuth2ClientConfig"
ADVANCED = "advancedOAuth2ClientConfig"
SIGNING = "signEncOAuth2ClientConfig"
METHOD = "tokenEndpointAuthMethod"


def file(**credentials: object) -> dict[str, Any]:
    return {"clients": {"orders": service(**credentials)}, "apis": {"stock": api("orders")}}


def with_secrets(*secrets: Secret) -> dict[str, Any]:
    return file(secrets=[secret.value for secret in secrets])


def kinds(company: Company, client: str = "orders") -> list[str]:
    return [credential["kind"] for credential in company.client(client)["credentials"]]


def test_a_rotation_begins_and_ends_with_a_line(company: Company) -> None:
    company.admin.apply(file(secret=OLD.value))
    token = company.token(OLD)

    begun = company.admin.apply(with_secrets(NEW, OLD), "--strict")
    assert (company.opens(OLD), company.opens(NEW), company.check(token)) == (True, True, 200)
    assert kinds(company) == ["secret", "secondSecret"]
    assert company.client("orders")["credentials"][1].get("until") is None
    company.admin.drift(with_secrets(NEW, OLD))

    ended = company.admin.apply(file(secret=NEW.value), "--strict")
    assert "stay" in ended.line("tokens")
    assert (company.authenticates(OLD), company.opens(NEW), company.check(token)) == (False, True, 200)
    assert kinds(company) == ["secret"]

    assert not any(secret.value in begun.text + ended.text for secret in (OLD, NEW))


@pytest.mark.extended
def test_replacing_all_secrets_ends_the_tokens(company: Company) -> None:
    company.admin.apply(with_secrets(NEW, OLD))
    tokens = [company.token(OLD), company.token(NEW)]
    company.edit("orders", ADVANCED, formerSecretLifetime=86400)

    assert "end" in company.admin.apply(with_secrets(THIRD)).line("tokens")

    assert [company.authenticates(secret) for secret in (OLD, NEW, THIRD)] == [False, False, True]
    assert [company.check(token) for token in tokens] == [401, 401]


@pytest.mark.extended
def test_a_second_secret_that_does_not_work_gets_a_warning(company: Company) -> None:
    company.admin.apply(with_secrets(NEW))

    assert "orders" in company.admin.apply(with_secrets(NEW, OLD)).line("second")
    assert (company.opens(NEW), company.authenticates(OLD)) == (True, False)


@pytest.mark.extended
def test_kept_secrets_stay(company: Company) -> None:
    company.admin.apply(with_secrets(NEW, OLD))

    for kept in ("secret", "secrets"):
        company.admin.apply(file(**{kept: {"keep": True}}), "--strict")
        assert (company.opens(NEW), company.opens(OLD)) == (True, True)

    assert "secret" in company.admin.apply(file(), status=1).line("file.yaml: line")


@pytest.mark.extended
def test_a_former_secret_from_the_console_is_drift(company: Company) -> None:
    company.admin.apply(with_secrets(OLD))
    rotation = {"secret": NEW.value, "keepFormerSeconds": 86400}
    company.send("POST", "realm-config/agents/OAuth2Client/orders/secret?_action=rotate", rotation)
    assert company.client("orders")["credentials"][1]["until"]

    company.admin.drift(with_secrets(NEW), status=3)
    company.admin.apply(with_secrets(NEW))
    assert (company.opens(NEW), company.authenticates(OLD)) == (True, False)


@pytest.mark.extended
def test_inactive_ends_the_second_secret(company: Company) -> None:
    company.admin.apply(with_secrets(NEW, OLD))

    company.admin.run("client", "update", "orders", "--status", "Inactive")
    assert company.client("orders")["status"] == "Inactive"
    company.admin.run("client", "update", "orders", "--status", "Active")
    assert (company.opens(NEW), company.authenticates(OLD)) == (True, False)

    company.admin.apply(with_secrets(NEW, OLD))
    assert (company.opens(NEW), company.authenticates(OLD)) == (True, False)


@pytest.mark.parametrize("activated", ["group", "client"])
def test_inherited_inactive_ends_the_second_secret(company: Company, activated: str) -> None:
    group = "realm-config/agents/groups/OAuth2Client/shop"
    company.put(group, {CORE: {"status": "Active"}})
    company.admin.apply(with_secrets(NEW, OLD))
    company.edit("orders", CORE, agentgroup="shop", status={"inherited": True})
    assert company.opens(OLD)

    company.put(group, {CORE: {"status": "Inactive"}})
    assert not company.authenticates(NEW)

    if activated == "group":
        company.put(group, {CORE: {"status": "Active"}})
    else:
        company.edit("orders", CORE, status="Active")
    assert (company.opens(NEW), company.authenticates(OLD)) == (True, False)


@pytest.mark.extended
def test_keys_are_a_list_or_a_set(company: Company) -> None:
    first, second = Key("orders"), Key("orders")

    company.admin.apply(file(keys=[first.public, second.public]), "--strict")
    assert (company.opens(first), company.opens(second)) == (True, True)
    assert company.attributes("orders")["tokenEndpointAuthMethod"] == "private_key_jwt"
    assert kinds(company) == ["key", "key"]

    company.admin.apply(file(keys={"keys": [second.public]}), "--strict")
    assert (company.authenticates(first), company.opens(second)) == (False, True)
    company.admin.drift(file(keys=[second.public]))

    company.admin.apply(file(keys=[], secret=NEW.value), "--strict")
    assert (company.authenticates(second), company.opens(NEW)) == (False, True)


@pytest.mark.extended
def test_a_key_that_a_member_adds_fails_the_file_until_it_is_removed(company: Company) -> None:
    def own(**credentials: object) -> dict[str, Any]:
        return {"clients": {"shop-orders": service(secret=None, **credentials)}}

    shop, key = Teams(company).pipeline("shop"), Key("shop-orders")
    shop.apply(own())

    path = f"{company.rest}/realm-config/agents/OAuth2Client/shop-orders"
    member = company.bearer(PIPELINES["shop"])
    client = company.node.request("GET", path, member)[1]
    client[ADVANCED]["tokenEndpointAuthMethod"] = "private_key_jwt"
    client[SIGNING] |= {"publicKeyLocation": "jwks", "jwkSet": json.dumps({"keys": [key.public]})}
    client[SIGNING]["tokenEndpointAuthSigningAlgorithm"] = "ES256"
    assert company.node.request("PUT", path, member, client)[0] == 200
    assert company.authenticates(key)

    assert "keys" in shop.apply(own(), status=1).line("file.yaml: line")
    assert "tokenEndpointAuthMethod" in shop.apply(own(keys=[]), status=1).line("may restore")

    shop.apply(own(keys=[]), "--confirm", "shop-orders")
    assert not company.authenticates(key)


@pytest.mark.extended
def test_a_certificate_is_shown_and_ends_with_the_keys(company: Company) -> None:
    pem = create_certificate(company.admin.command_line.directory, "orders").pem.read_text()
    company.admin.apply(file())
    company.edit("orders", SIGNING, mTLSTrustedCert=pem)
    company.edit("orders", ADVANCED, tokenEndpointAuthMethod="self_signed_tls_client_auth")

    [certificate] = company.client("orders")["credentials"]
    assert certificate["kind"] == "certificate"
    assert certificate["until"]

    company.admin.apply(file(), status=1)
    company.admin.apply(file(keys=[]), "--confirm", "orders")
    assert kinds(company) == []


@pytest.mark.extended
def test_reads_answer_which_clients_have_a_secret(company: Company) -> None:
    pod = Workload("pod", "pod:shop:orders")
    issuer = {**CLUSTER, "clients": [{"client": pod.client, "claims": {"sub": pod.subject}}]}
    clients = {"orders": service(secret=OLD.value), "legacy": {"secret": NEW.value}, "pod": service()}
    company.admin.apply({"clients": clients, "workloadIssuers": {"cluster": issuer}})

    listed = company.send("GET", "clients?_queryFilter=true")["result"]
    credentials = {client["_id"]: [one["kind"] for one in client["credentials"]] for client in listed}
    assert credentials == {"orders": ["secret"], "legacy": ["secret"], "pod": ["workload"]}
    assert company.client("orders")["credentials"][0]["since"]
    assert OLD.value not in json.dumps(listed)

    table = company.admin.run("get", "clients")
    assert {"TYPE", "STATUS", "CREDENTIALS"} <= set(table.line("NAME").split())
    assert all(word in table.line("orders") for word in ("service", "Active", "secret"))

    company.put("clients/orders", company.client("orders"))
    assert company.authenticates(OLD)


def test_removing_the_type_ends_the_second_secret(company: Company) -> None:
    company.admin.apply(with_secrets(NEW, OLD))
    untyped = {"clients": {"orders": {"secret": NEW.value}}, "apis": {"stock": api("orders")}}

    assert "second" in company.admin.apply(untyped).text
    assert (company.opens(NEW), company.authenticates(OLD)) == (True, False)
    company.admin.drift(untyped)


def test_a_plan_does_not_claim_that_new_keys_end_tokens(company: Company) -> None:
    first, second = Key("orders"), Key("orders")
    company.admin.apply(file(keys=[first.public]))
    token = company.token(first)

    replaced = company.admin.apply(file(keys=[second.public]), "--strict")

    assert (company.authenticates(first), company.check(token)) == (False, 200)
    assert "tokens end" not in replaced.text


def test_an_unchanged_file_does_not_turn_certificates_off(company: Company) -> None:
    company.admin.apply(file())
    company.edit("orders", ADVANCED, tokenEndpointAuthMethod="tls_client_auth")
    assert kinds(company) == ["certificate"]

    assert "keys" in company.admin.apply(file(), status=1).line("file.yaml: line")
    company.admin.apply(file(keys={"keep": True}), "--strict")
    assert company.attributes("orders")["tokenEndpointAuthMethod"] == "tls_client_auth"

    company.admin.apply(file(keys=[]))
    assert kinds(company) == []


@pytest.mark.extended
def test_a_client_with_keys_gets_no_unusable_secret(company: Company) -> None:
    key = Key("orders")
    company.admin.apply(file(secret=OLD.value))

    kept = company.admin.apply(file(secret={"keep": True}, keys=[key.public]), status=1)
    assert "secret: null" in kept.line("file.yaml: line")

    company.admin.apply(file(secret=None, keys=[key.public]))
    company.admin.apply(file(secret=NEW.value, keys={"keep": True}), status=1)

    company.admin.apply(file(keys=[]))
    assert [company.authenticates(credential) for credential in (OLD, NEW, key)] == [False, False, False]


def test_a_client_with_a_type_inherits_no_credentials(company: Company) -> None:
    group = "realm-config/agents/groups/OAuth2Client/mtls"
    company.put(group, {ADVANCED: {METHOD: "tls_client_auth"}})
    inheriting = {CORE: {"agentgroup": "mtls"}, ADVANCED: {METHOD: {"inherited": True}, "grantTypes": []}}
    company.put("realm-config/agents/OAuth2Client/orders", {**inheriting, SIGNING: {"mTLSSubjectDN": "CN=billing"}})

    assert "cannot inherit" in company.admin.apply(file(keys={"keep": True}), status=1).text

    company.admin.apply(file(keys=[]))
    assert company.attributes("orders")[METHOD] == "client_secret_basic"

    with_type = {ADVANCED: {"declaredType": "service"}}
    assert company.node.request("PUT", f"{company.rest}/{group}", company.headers, with_type)[0] == 400


@pytest.mark.extended
def test_an_unchanged_file_keeps_the_algorithm_of_assertions(company: Company) -> None:
    with_key = file(keys=[Key("orders").public])
    company.admin.apply(with_key)
    company.edit("orders", SIGNING, tokenEndpointAuthSigningAlgorithm="RS256")

    company.admin.apply(with_key)

    assert company.attributes("orders")["tokenEndpointAuthSigningAlgorithm"] == "RS256"


@pytest.mark.extended
def test_plans_say_when_a_replaced_secret_stays(company: Company) -> None:
    company.admin.apply(file(secret=OLD.value))
    company.edit("orders", ADVANCED, formerSecretLifetime=86400)

    rotation = company.send("POST", "clients/orders?_action=plan", {"object": {"secrets": [NEW.value, OLD.value]}})
    assert any("tokens stay" in note for note in rotation["notAnalyzed"])

    report = company.admin.apply(f"clients: {{orders: {{secret: {NEW.value}}}}}")
    assert "after `formerSecretLifetime`" in report.text
    assert company.authenticates(OLD)
