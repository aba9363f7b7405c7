"""Two teams change their files at random. After each step, exactly the credentials in the last files must work.

The steps rotate secrets, change keys and bindings, move files to other sources, hand clients over, and prune them.
The judge uses each credential that was ever set, and each token that it has got with a secret.
"""

import itertools
import random
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from tests.harness.node import require

from .company import Company, api, service
from .credentials import Credential, Key, Secret, Workload, binding
from .teams import TEAMS, Teams

NAMES = [f"{team}-{letter}" for team in TEAMS for letter in "ab"]


@dataclass
class Client:
    name: str
    team: str
    secrets: list[Secret] = field(default_factory=list)
    keys: list[Key] = field(default_factory=list)
    is_bound: bool = False
    # A second secret in the file that had ended before. It must not work again.
    ended: Secret | None = None
    was_handed_over: bool = False

    @property
    def team_of_prefix(self) -> str:
        return self.name.partition("-")[0]

    @property
    def workload(self) -> Workload:
        return Workload(self.name, f"pod:{self.team_of_prefix}:{self.name}")

    def credentials(self) -> list[Credential]:
        return [*self.secrets, *self.keys, *([self.workload] if self.is_bound else [])]

    def fields(self) -> dict[str, Any]:
        values = [secret.value for secret in [*self.secrets, self.ended] if secret]
        secrets = {"secrets": values} if values else {"secret": None}
        workloads = [binding(self.workload.subject)] if self.is_bound else []

        return service(**secrets, keys=[key.public for key in self.keys], workloads=workloads)


@dataclass
class Token:
    value: str
    client: str
    team: str
    has_ended: bool = False


class Model:
    def __init__(self, company: Company, seed: int):
        self.company = company
        self.random = random.Random(seed)
        self.numbers = itertools.count()
        self.teams = Teams(company)

        self.clients: dict[str, Client] = {}
        # A team cannot create a client again that another team has deleted.
        self.retired_names: set[str] = set()
        # The first source is the file's path, as on a developer's machine.
        self.sources = dict(zip(TEAMS, ["", "pay"], strict=True))

        self.ever_set: list[Credential] = []
        self.tokens: list[Token] = []
        self.story: list[str] = []

    def run(self, rounds: int) -> None:
        """Takes each kind of step once in a round, in random order."""
        steps: list[Callable[[Client], None]] = [
            self.begin_rotation,
            self.keep_one_secret,
            self.replace_secrets,
            self.list_ended_secret,
            self.change_keys,
            self.toggle_binding,
            self.change_source,
            self.hand_over,
            self.prune,
        ]

        for _ in range(rounds):
            for step in self.random.sample(steps, len(steps)):
                client = self.choose_client()
                self.story.append(f"{step.__name__} {client.name}")
                step(client)

        for team in TEAMS:
            self.teams.pipeline(team).drift(self.file(team), self.sources[team])

    def choose_client(self) -> Client:
        """Creates clients until there are two, so that the steps meet at the same ones."""
        while len(self.clients) < 2:
            free = [name for name in NAMES if name not in self.clients and name not in self.retired_names]
            name = self.random.choice(free or [f"{self.random.choice(TEAMS)}-{next(self.numbers)}"])

            client = Client(name, name.partition("-")[0], is_bound=self.random.random() < 0.5)
            client.secrets = [self.new_secret(client) for _ in range(self.random.randint(1, 2))]
            self.clients[name] = client

            self.story.append(f"create {name}")
            self.apply(client.team)

        return self.random.choice(list(self.clients.values()))

    def new_secret(self, client: Client) -> Secret:
        return Secret(client.name, f"secret-number-{next(self.numbers)}")

    def begin_rotation(self, client: Client) -> None:
        retained = self.random.sample(client.secrets, min(1, len(client.secrets)))

        self.set_credentials(client, [self.new_secret(client), *retained])

    def keep_one_secret(self, client: Client) -> None:
        """Completes a rotation, or takes it back."""
        while len(client.secrets) < 2:
            self.begin_rotation(client)

        self.set_credentials(client, [self.random.choice(client.secrets)])

    def replace_secrets(self, client: Client) -> None:
        self.set_credentials(client, [self.new_secret(client)])

    def list_ended_secret(self, client: Client) -> None:
        former = [one for one in self.ever_set if isinstance(one, Secret) and one.client == client.name]
        ended = [secret for secret in former if secret not in client.secrets] or [self.new_secret(client)]

        self.set_credentials(client, client.secrets[:1] or [self.new_secret(client)], ended=self.random.choice(ended))

    def change_keys(self, client: Client) -> None:
        """Adds a key, and then replaces one of two."""
        self.set_credentials(client, [], [*client.keys[:1], Key(client.name), Key(client.name)][:2])
        self.set_credentials(client, [], [self.random.choice(client.keys), Key(client.name)])

    def set_credentials(
        self, client: Client, secrets: list[Secret], keys: list[Key] | None = None, ended: Secret | None = None
    ) -> None:
        if not set(client.secrets) & set(secrets):
            self.end_tokens(client)

        client.secrets, client.keys, client.ended = secrets, keys or [], ended
        self.apply(client.team)

    def end_tokens(self, client: Client) -> None:
        for token in self.tokens:
            token.has_ended |= token.client == client.name

    def toggle_binding(self, client: Client) -> None:
        client.is_bound = not client.is_bound

        self.apply(client.team)

    def change_source(self, client: Client) -> None:
        self.sources[client.team] = f"repository-{next(self.numbers)}"

        self.apply(client.team, "--take-over")

    def hand_over(self, client: Client) -> None:
        """Follows the order of the manual, in which the client authenticates throughout."""
        former, [new] = client.team, set(TEAMS) - {client.team}
        self.teams.set_owners(f"clients/{client.name}", former, new)

        if new == client.team_of_prefix:
            self.teams.subjects[former].remove(client.workload.subject)
        else:
            self.teams.subjects[new].append(client.workload.subject)
        self.teams.platform.apply(self.teams.file(), source="platform")
        self.judge()

        client.team, client.was_handed_over = new, True
        self.teams.pipeline(new).apply(self.file(new), "--prune", "--take-over", source=self.sources[new])
        self.teams.set_owners(f"clients/{client.name}", new)
        self.apply(former)
        self.apply(new)

    def prune(self, client: Client) -> None:
        del self.clients[client.name]
        if client.was_handed_over:
            self.retired_names.add(client.name)

        self.end_tokens(client)
        self.apply(client.team)

    def file(self, team: str) -> dict[str, Any]:
        """Each team has an API that only its own clients may call."""
        clients = {client.name: client.fields() for client in self.clients.values() if client.team == team}

        return {"clients": clients, "apis": {f"{team}-api": api(*clients, tokenLifetime=3600)}}

    def apply(self, team: str, *options: str) -> None:
        self.teams.pipeline(team).apply(self.file(team), "--prune", *options, source=self.sources[team])

        self.judge()

    def judge(self) -> None:
        for client in self.clients.values():
            declared = [*client.credentials(), *([client.ended] if client.ended else [])]
            self.ever_set += [credential for credential in declared if credential not in self.ever_set]

        for credential in self.ever_set:
            self.judge_credential(credential)

        for token in self.tokens:
            should_pass = not token.has_ended and self.clients[token.client].team == token.team
            passes = self.company.check(token.value, f"{token.team}-api") == 200
            self.expect(passes == should_pass, f"a token of {token.client} for {token.team}-api passes: {passes}")

        for client in self.clients.values():
            if client.secrets:
                value = self.company.token(client.secrets[-1], f"api://{client.team}-api/read")
                self.tokens.append(Token(value, client.name, client.team))

    def judge_credential(self, credential: Credential) -> None:
        client = self.clients.get(credential.client)
        if client is None or credential not in client.credentials():
            self.expect(not self.company.authenticates(credential), f"{credential} is in no file, and works")
            return

        for team in TEAMS:
            opens = self.company.opens(credential, f"{team}-api")
            self.expect(opens == (team == client.team), f"{credential} opens {team}-api: {opens}")

    def expect(self, condition: bool, fault: str) -> None:
        require(condition, "\n".join([fault, "after these steps:", *self.story]))
