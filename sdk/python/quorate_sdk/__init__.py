"""Protect an ASGI or WSGI service with Quorate, and call protected APIs."""

from ._asgi import Protect
from ._auth import BearerAuth
from ._caller import Caller, Secret
from ._token_endpoint import TokenError
from ._token_source import ApiClient, SyncApiClient, TokenSource
from ._wsgi import ProtectWSGI

__all__ = [
    "ApiClient",
    "BearerAuth",
    "Caller",
    "Protect",
    "ProtectWSGI",
    "Secret",
    "SyncApiClient",
    "TokenError",
    "TokenSource",
]
