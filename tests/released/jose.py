"""JWTs as a client handles them. The cryptography is jwcrypto's, which shares no code with the server."""

import hashlib
import json
import zlib
from base64 import urlsafe_b64decode, urlsafe_b64encode
from typing import Any

from jwcrypto.jwe import JWE
from jwcrypto.jwk import JWK
from jwcrypto.jws import JWS, InvalidJWSSignature

Json = dict[str, Any]


def encode(data: bytes) -> str:
    return urlsafe_b64encode(data).rstrip(b"=").decode()


def decode(text: str) -> bytes:
    return urlsafe_b64decode(text + "=" * (-len(text) % 4))


def header(token: str) -> Json:
    return dict(json.loads(decode(token.split(".")[0])))


def claims(token: str) -> Json:
    payload = decode(token.split(".")[1])
    # As in AM, signed tokens can be compressed too.
    if header(token).get("zip") == "DEF":
        payload = zlib.decompress(payload, -zlib.MAX_WBITS)
    return dict(json.loads(payload))


def sign_es256(key: Json, fields: Json, payload: Json) -> str:
    signed = JWS(json.dumps(payload))
    signed.add_signature(JWK(**key), protected=json.dumps({"alg": "ES256", **fields}))
    return signed.serialize(compact=True)


def is_signed_by(token: str, key: Json) -> bool:
    try:
        JWS().deserialize(token, JWK(**key))
    except InvalidJWSSignature:
        return False
    return True


def decrypt(token: str, key: Json) -> str:
    """Decrypts with the recipient's private key, or with its client secret as a key of type `oct`."""
    if key["kty"] == "oct":
        key = {"kty": "oct", "k": encode(key_from_secret(decode(key["k"]), header(token)))}
    elif key["kty"] == "RSA":
        key = with_crt_parameters(key)
    encrypted = JWE()
    encrypted.deserialize(token, JWK(**key))
    return bytes(encrypted.payload).decode()


def with_crt_parameters(key: Json) -> Json:
    """Adds the fields of a private RSA key that jwcrypto needs and the stored keys lack (RFC 7518 §6.3.2)."""
    p, q, d = (int.from_bytes(decode(key[name])) for name in ("p", "q", "d"))
    numbers = {"dp": d % (p - 1), "dq": d % (q - 1), "qi": pow(q, -1, p)}
    return key | {name: encode(number.to_bytes((number.bit_length() + 7) // 8)) for name, number in numbers.items()}


def key_from_secret(secret: bytes, fields: Json) -> bytes:
    """Derives a symmetric key from a client secret (OpenID Connect Core §10.2)."""
    algorithm = fields["enc"] if fields["alg"] == "dir" else fields["alg"]
    bits = int(algorithm[1:4]) * (2 if "CBC" in algorithm else 1)
    return hashlib.new(f"sha{max(256, bits)}", secret).digest()[: bits // 8]
