"""The scenario as a realm that Keycloak imports.

It has none of the default client scopes. Their roles and profile claims would make Keycloak do more for a token than
Quorate does.
"""

from collections.abc import Sequence

from .scenario import ALGORITHM, LIFETIME_SECONDS, ORDERS, PLACE, READ, RESERVE, SECRET, STOCK, WEB

REALM = "shop"
PROTOCOL = "openid-connect"


def mapper(kind: str, **config: str) -> object:
    places = {"access.token.claim": "true", "introspection.token.claim": "true"}
    return {"name": kind, "protocol": PROTOCOL, "protocolMapper": kind, "config": places | config}


def scope(name: str, audience: str) -> object:
    return {
        "name": name,
        "protocol": PROTOCOL,
        "attributes": {"include.in.token.scope": "true"},
        "protocolMappers": [
            mapper("oidc-sub-mapper"),
            mapper("oidc-audience-mapper", **{"included.client.audience": audience}),
        ],
    }


def client(name: str, scopes: Sequence[str], **more: object) -> object:
    return {
        "clientId": name,
        "secret": SECRET,
        "standardFlowEnabled": False,
        "fullScopeAllowed": False,
        "defaultClientScopes": [],
        "optionalClientScopes": scopes,
        **more,
    }


def user(name: str) -> object:
    """Keycloak does not let a user sign in whose profile is incomplete."""
    return {
        "username": name,
        "enabled": True,
        "firstName": name,
        "lastName": name,
        "email": f"{name}@example.com",
        "credentials": [{"type": "password", "value": SECRET}],
    }


def realm(users: Sequence[str]) -> dict[str, object]:
    may_exchange = {"standard.token.exchange.enabled": "true"}

    return {
        "realm": REALM,
        "enabled": True,
        "defaultSignatureAlgorithm": ALGORITHM,
        "accessTokenLifespan": LIFETIME_SECONDS,
        "ssoSessionIdleTimeout": LIFETIME_SECONDS,
        # Each refresh token works once, as by default in Quorate.
        "revokeRefreshToken": True,
        "refreshTokenMaxReuse": 0,
        "clientScopes": [scope(PLACE, ORDERS), scope(READ, STOCK), scope(RESERVE, STOCK)],
        "clients": [
            client(WEB, [PLACE], directAccessGrantsEnabled=True),
            client(ORDERS, [READ, RESERVE], serviceAccountsEnabled=True, attributes=may_exchange),
            client(STOCK, []),
        ],
        "users": [user(name) for name in users],
    }
