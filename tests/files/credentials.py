"""The credentials with which a client authenticates. Each returns its parameters for a token request."""

import time
import uuid
from dataclasses import dataclass, field
from typing import Any

from jwcrypto.jwk import JWK
from jwcrypto.jwt import JWT

ASSERTION_TYPE = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
LIFETIME_SECONDS = 900


def new_key() -> JWK:
    return JWK.generate(kty="EC", crv="P-256", alg="ES256", use="sig", kid=str(uuid.uuid4()))


def assertion(key: JWK, issuer: str, subject: str, audience: str) -> dict[str, str]:
    expires = int(time.time()) + LIFETIME_SECONDS
    claims = {"iss": issuer, "sub": subject, "aud": audience, "exp": expires, "jti": str(uuid.uuid4())}

    token = JWT(header={"alg": key["alg"], "kid": key["kid"]}, claims=claims)
    token.make_signed_token(key)
    return {"client_assertion_type": ASSERTION_TYPE, "client_assertion": token.serialize()}


@dataclass(frozen=True)
class Secret:
    client: str
    value: str

    def form(self, audience: str) -> dict[str, str]:
        return {"client_id": self.client, "client_secret": self.value}


@dataclass(frozen=True)
class Key:
    client: str
    private: JWK = field(default_factory=new_key, repr=False)

    @property
    def public(self) -> dict[str, Any]:
        return self.private.export_public(as_dict=True)

    def form(self, audience: str) -> dict[str, str]:
        return assertion(self.private, self.client, self.client, audience)


CLUSTER_URL = "https://cluster.invalid"
CLUSTER_KEY = new_key()
# The fields of the workload issuer `cluster`, which signs the tokens of all workloads.
CLUSTER = {"issuer": CLUSTER_URL, "jwkSet": {"keys": [CLUSTER_KEY.export_public(as_dict=True)]}}


def binding(subject: str) -> dict[str, Any]:
    """Returns an entry of `workloads` or `allowedWorkloads`."""
    return {"issuer": "cluster", "claims": {"sub": subject}}


@dataclass(frozen=True)
class Workload:
    client: str
    subject: str

    def form(self, audience: str) -> dict[str, str]:
        return {"client_id": self.client, **assertion(CLUSTER_KEY, CLUSTER_URL, self.subject, audience)}


Credential = Secret | Key | Workload
