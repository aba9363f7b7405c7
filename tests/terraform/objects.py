"""Resources that several tests declare, and a list of what a realm has."""

import json
from typing import Any

from tests.files.credentials import CLUSTER, Secret
from tests.harness.realm import Realm

from .tofu import name_of

ORDERS = Secret("orders", "first-secret-of-orders")
ISSUER = {"issuer": CLUSTER["issuer"], "jwk_set": json.dumps(CLUSTER["jwkSet"])}
COLLECTIONS = ["apis", "clients", "groups", "teams", "workload-issuers", "restrictions"]


def service(secret: Secret, version: int = 1, **attributes: object) -> dict[str, Any]:
    return {"type": "service", "secret_wo": secret.value, "secret_wo_version": version, **attributes}


def api(*clients: str, **attributes: object) -> dict[str, Any]:
    """Returns an API whose route needs `read`, which these clients get."""
    return {
        "scopes": {"read": "Read"},
        "access": [{"client": client, "scopes": ["read"]} for client in clients],
        "routes": [{"methods": ["get"], "path": "/items/*", "scopes": ["read"]}],
        **attributes,
    }


def shop(**attributes: object) -> dict[str, dict[str, Any]]:
    """Returns the client `orders`, and the API `stock` with further attributes."""
    return {"client.orders": service(ORDERS), "api.stock": api(name_of("client.orders"), **attributes)}


def inventory(realm: Realm) -> dict[str, Any]:
    """Returns the names of a realm's objects, and of those that its sources track."""
    lists = {name: realm.send("GET", f"{name}?_queryFilter=true")["result"] for name in COLLECTIONS}
    names = {name: sorted(entry["_id"] for entry in entries) for name, entries in lists.items()}

    sources = (realm.send("GET", "realm-config/applied").get("last") or {}).get("sources", {})
    return {**names, "tracked": [name for kinds in sources.values() for ids in kinds.values() for name in ids]}
