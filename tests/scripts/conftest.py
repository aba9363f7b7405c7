from tests.keycloak.conftest import realm, server

__all__ = ["realm", "server"]
