"""Credentials that cannot be recorded, because they depend on the time or a challenge: DPoP proofs, TOTP, passkeys."""

import hashlib
import json
import secrets
import time
from base64 import b32decode, b64decode

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA1, SHA256
from cryptography.hazmat.primitives.twofactor.totp import TOTP

from . import jose
from .jose import Json

# Host in the base URL of the released data.
HOST = "sso.example.com"


def dpop_proof(key: Json, method: str, path: str, access_token: str) -> str:
    """Returns a proof for one request (RFC 9449 §4.2). `access_token` is empty if the request has none."""
    claims = {"jti": secrets.token_hex(12), "htm": method, "htu": f"https://{HOST}{path}", "iat": int(time.time())}
    if access_token:
        claims["ath"] = jose.encode(hashlib.sha256(access_token.encode()).digest())
    public = {name: value for name, value in key.items() if name != "d"}
    return jose.sign_es256(key, {"typ": "dpop+jwt", "jwk": public}, claims)


def totp(secret: str) -> str:
    key = b32decode(secret + "=" * (-len(secret) % 8))
    return TOTP(key, 6, SHA1(), 30, enforce_key_length=False).generate(int(time.time())).decode()


def passkey_assertion(key: Json, step: Json) -> str:
    """Returns the response to a WebAuthn Authentication node, in AM's format."""
    challenge = b64decode(step["callbacks"][0]["output"][0]["value"]["challenge"])
    client_data = json.dumps({"type": "webauthn.get", "challenge": jose.encode(challenge), "origin": f"https://{HOST}"})
    user_present_and_verified, counter = b"\x05", bytes(4)
    authenticator_data = hashlib.sha256(HOST.encode()).digest() + user_present_and_verified + counter
    private_key = ec.derive_private_key(int.from_bytes(jose.decode(key["d"])), ec.SECP256R1())
    signature = private_key.sign(authenticator_data + hashlib.sha256(client_data.encode()).digest(), ec.ECDSA(SHA256()))
    credential_id = jose.encode(key["kid"].encode())
    return "::".join((client_data, signed_bytes(authenticator_data), signed_bytes(signature), credential_id))


def signed_bytes(data: bytes) -> str:
    """Formats bytes as JavaScript formats an Int8Array."""
    return ",".join(map(str, memoryview(data).cast("b")))
