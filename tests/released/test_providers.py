"""A stored provider is asked for another scope only after an administrator has finalized the upgrade."""

from pathlib import Path

from tests.harness.node import LOOPBACK, Node
from tests.harness.realm import Realm

from .check import HERE, unpack

PROVIDER = "realm-config/services/SocialIdentityProviders/oidcConfig/with-groups"
DISCOVERY = f"https://{LOOPBACK}:1/.well-known/openid-configuration"


def test_finalization_announces_the_scope_groups(binary: Path, tmp_path: Path) -> None:
    unpack(binary, HERE / "0.6.0-0e7f522/data.tar.xz", tmp_path)

    with Node([binary], tmp_path, {"QUORATE_UPGRADE_AFTER_SECONDS": "0"}) as node:
        root = Realm(node, node.log_in("released-Admin-1"))

        for scopes, is_named in [(["openid"], True), (["openid", "groups"], False)]:
            settings = {"clientId": "us", "wellKnownEndpoint": DISCOVERY, "groupsClaim": "groups", "scopes": scopes}
            root.send("PUT", PROVIDER, settings)

            findings = root.send("GET", "global-config/security-review")["findings"]
            risks = [finding["risk"] for finding in findings if finding["setting"] == "finalization"]
            assert any("with-groups" in risk for risk in risks) == is_named, risks
