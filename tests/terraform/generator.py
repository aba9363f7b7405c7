"""Generates valid configurations of all six kinds, with spellings that the server normalizes."""

import json
import random
from typing import Any

from tests.files.credentials import CLUSTER, Key

from .tofu import name_of

USERS = ["ada", "bob"]
SCOPES = ["write", "read", "admin"]
Attributes = dict[str, Any]


class Generator:
    def __init__(self, seed: int, density: float):
        """`density` is the probability of each attribute whose omission the server accepts in an update."""
        self.random = random.Random(seed)
        self.density = density

    def resources(self) -> dict[str, Attributes]:
        return {
            "group.sales": {"name": "Sales Team", "members": self.users()},
            "group.staff": {"members": self.users(), "subgroups": self.some_of(name_of("group.sales"), least=0)},
            "client.deploy": {"type": "service"},
            "client.legacy": {"name": "urn:legacy client", "secret_wo": "secret-of-legacy", "secret_wo_version": 1},
            "client.signer": self.signer(),
            "client.wiki": self.application(),
            "workload_issuer.cluster": self.issuer(),
            "workload_issuer.foreign": self.foreign_issuer(),
            "team.shop": self.team(),
            "api.stock": {**self.api("stock"), **self.optional(forward_all_groups=self.flag())},
            "api.orders": {**self.api("orders"), **self.optional(forward_groups=[name_of("group.staff")])},
            "restriction.leak": {"clients": ["b", "a"], **self.optional(reason="Leak", expires=self.date())},
            "restriction.closed": {
                "apis": ["archive"],
                "routes": [{"path": "/closed/*", **self.optional(methods=self.methods())}],
            },
        }

    def optional(self, **attributes: object) -> Attributes:
        return {name: value for name, value in attributes.items() if self.random.random() < self.density}

    def one_of(self, *values: Any) -> Any:
        return self.random.choice(values)

    def some_of(self, *values: Any, least: int = 1) -> list[Any]:
        return self.random.sample(values, self.random.randint(least, len(values)))

    def flag(self) -> bool:
        return self.random.random() < 0.5

    def users(self) -> list[str]:
        return [self.one_of(user, user.upper()) for user in self.some_of(*USERS, least=0)]

    def methods(self) -> list[str]:
        return self.some_of("get", "POST", "Delete")

    def date(self) -> str:
        return str(self.one_of("2077-01-01", "2077-01-01T02:00:00+02:00", "2077-06-01T12:00:00Z"))

    def workloads(self) -> list[Attributes]:
        claims = {
            "claims": {"sub": "pod:shop", "id": "42"},
            **self.optional(json_claims={"level": 7, "protected": True}),
        }

        return [{"issuer": name_of("workload_issuer.cluster"), **claims}]

    def signer(self) -> Attributes:
        key = Key("signer").public
        keys = self.one_of(json.dumps([key]), json.dumps({"keys": [key]}, indent=2), "https://keys.invalid/jwks")

        return {
            "type": "service",
            "keys": keys,
            "subject": "signer",
            **self.optional(workloads=self.workloads(), public=False),
        }

    def application(self) -> Attributes:
        optional = self.optional(
            grant_types=["refresh_token", "authorization_code"],
            logout_redirect_uris=self.some_of("https://wiki.invalid/", "https://wiki.invalid/bye", least=0),
            scopes=self.some_of("openid", "profile", "email"),
            owners=self.some_of({"team": name_of("team.shop")}, {"group": name_of("group.staff")}),
        )

        return {
            "type": "app",
            "redirect_uris": self.some_of("https://wiki.invalid/b", "https://wiki.invalid/a"),
            "backchannel_logout_uri": self.one_of("", "https://wiki.invalid/logout"),
            "allowed_groups": self.some_of(name_of("group.staff"), name_of("group.sales"), least=0),
            "origins": self.some_of("https://wiki.invalid", "https://other.invalid:8443", least=0),
            "consent": self.one_of("ask", "skip"),
            "mfa": self.flag(),
            **optional,
        }

    def issuer(self) -> Attributes:
        return {
            "issuer": CLUSTER["issuer"],
            "jwk_set": json.dumps(CLUSTER["jwkSet"], indent=self.one_of(None, 2)),
            **self.optional(
                description=self.one_of("", "Costs &{price}"),
                clients=[{"client": name_of("client.deploy"), "claims": {"sub": "job"}, "json_claims": {"run": 1}}],
                audience="https://audience.invalid",
                max_token_lifetime=self.one_of(3600, 86400),
            ),
        }

    def foreign_issuer(self) -> Attributes:
        return {
            "issuer": "https://foreign.invalid",
            **self.optional(
                apis={name_of("api.orders"): {"audiences": self.some_of("b", "a")}},
                jwks_uri="https://foreign.invalid/keys",
                jwks_cache_timeout=3_600_000,
                jwk_store_cache_miss_cache_time=60_000,
            ),
        }

    def team(self) -> Attributes:
        return {
            "prefix": "shop-",
            **self.optional(
                description="Grüße",
                hosts=self.some_of("Shop.invalid", "*.shop.invalid", "api.invalid/shop", least=0),
                members=self.some_of({"client": name_of("client.deploy")}, {"group": name_of("group.staff")}, least=0),
                allowed_groups=self.some_of("tenant-*", name_of("group.staff"), least=0),
                allowed_attributes=self.some_of("mail", "ou", least=0),
                allowed_workloads=self.workloads(),
            ),
        }

    def api(self, name: str) -> Attributes:
        hosts = [{"host": f"{name.title()}.invalid"}, {"host": "shared.invalid", "base_path": f"/{name}/"}]
        tests = [
            {"path": "/nowhere", "expect": "deny", "method": "get", "name": "Unknown", "upgrade": False},
            {"path": "/nowhere", "expect": 403, "client": name_of("client.deploy"), "scopes": ["read"]},
        ]

        return {
            "scopes": {scope: self.one_of("", f"May {scope}") for scope in SCOPES},
            "access": [{"client": name_of("client.deploy"), "scopes": ["read"]}, *self.rules()],
            "routes": [self.route(number) for number in range(self.random.randint(1, 5))],
            **self.optional(
                description=self.one_of("", "Text"),
                resources=self.some_of(f"https://{name}.invalid/b", f"https://{name}.invalid/a", least=0),
                token_format=self.one_of("jwt", "opaque"),
                token_lifetime=self.one_of(300, 60),
                implemented_by=[name_of("client.deploy")],
                introspectors=self.some_of(name_of("client.signer"), name_of("client.legacy"), least=0),
                hosts=self.some_of(*hosts, least=0),
                base_path=self.one_of("/v1", "/v1/", "/"),
                enforcement="enforce",
                allow_preflight=self.flag(),
                allow_encoded_slashes=self.flag(),
                allow_encoded_delimiters=self.flag(),
                strict_paths=self.flag(),
                server=self.one_of("express", "other"),
                sender_constraint=self.one_of("dpop", "any"),
                max_stale_seconds=self.one_of(0, 30),
                tests=self.some_of(*tests, least=0),
                owners=[{"group": name_of("group.staff")}],
                require_second_person=self.flag(),
            ),
        }

    def rules(self) -> list[Attributes]:
        wiki = name_of("client.wiki")
        callers = self.some_of(
            {"client": name_of("client.legacy")},
            {"client": wiki, "user": self.one_of("*", "ADA"), **self.optional(mfa=self.flag(), max_age=600)},
            {"client": wiki, "group": name_of("group.sales")},
            {"self_registered": True, "group": name_of("group.staff")},
            least=0,
        )

        return [
            {**caller, "scopes": self.some_of(*SCOPES), **self.optional(expires=self.date(), reason="Why")}
            for caller in callers
        ]

    def route(self, number: int) -> Attributes:
        conditions = [
            {"client": name_of("client.wiki")},
            {"group": name_of("group.staff")},
            {"params": {"id": "user.name"}},
        ]
        limits = self.optional(
            subject_type="user",
            when=self.some_of(*conditions, least=0),
            mfa=self.flag(),
            max_age=600,
            allow_upgrade=True,
            websocket_token=False,
        )
        requirement = self.one_of(
            {"scopes": self.some_of(*SCOPES), **limits},
            {"any_of": [["write", "read"], ["admin"]], **limits},
            {"public": True},
            {"deny": True},
        )

        return {"path": f"/items{number}/{{id}}", **self.optional(methods=self.methods()), **requirement}
