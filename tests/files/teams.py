"""The teams `shop` and `pay` with their pipelines, which a platform client manages."""

from typing import Any

from tests.harness.node import require

from .company import Caller, Company, service
from .credentials import CLUSTER, Secret, binding

TEAMS = ("shop", "pay")
PLATFORM = Secret("platform", "secret-of-the-platform")
PIPELINES = {team: Secret(f"deploy-{team}", f"secret-of-{team}") for team in TEAMS}


class Teams:
    def __init__(self, company: Company):
        self.company = company
        # The workloads that each team may bind.
        self.subjects = {team: [f"pod:{team}:*"] for team in TEAMS}

        client = service(secret=PLATFORM.value, scopes=["quorate:write", "quorate:platform"])
        company.admin.apply({"clients": {PLATFORM.client: client}}, source="bootstrap")

        self.platform = company.pipeline(PLATFORM)
        self.platform.apply(self.file(), "--strict", source="platform")

    def file(self) -> dict[str, Any]:
        """Returns the file of the platform client."""
        clients = {one.client: service(secret=one.value, scopes=["quorate:write"]) for one in PIPELINES.values()}
        teams = {
            team: {
                "prefix": f"{team}-",
                "members": [{"client": PIPELINES[team].client}],
                "allowedWorkloads": [binding(subject) for subject in self.subjects[team]],
            }
            for team in TEAMS
        }

        return {"clients": clients, "teams": teams, "workloadIssuers": {"cluster": CLUSTER}}

    def pipeline(self, team: str) -> Caller:
        return self.company.pipeline(PIPELINES[team])

    def patch(self, path: str, *operations: object, by: Secret = PLATFORM) -> tuple[int, Any]:
        company = self.company

        return company.node.request("PATCH", f"{company.rest}/{path}", company.bearer(by), operations)

    def set_owners(self, path: str, *teams: str) -> None:
        status, response = self.patch(path, replace_owners(*({"team": team} for team in teams)))

        require(status == 200, f"the platform client cannot set the owners of {path}: {status} {response}")


def replace_owners(*owners: object) -> dict[str, object]:
    return {"operation": "replace", "field": "/owners", "value": owners}
