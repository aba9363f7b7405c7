"""Random years of a company that has migrated its users, and three properties that need no copy of the server's rules.

1. After complete statements, access equals that in a new realm with the same people and administrators' facts.
2. An export and import, or a rename, adds no access. The first property shows that it prevents no withdrawal.
3. Waiting or an incomplete response adds no access.

Usage: python3 -m tests.managers.model BINARY [--seed N] [--seconds N]
"""

import argparse
import itertools
import secrets
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from random import Random

from tests.directory.company import node_settings
from tests.directory.realm import PASSWORD
from tests.directory.servers import OpenLdap
from tests.harness.node import CheckFailedError, Node, require

from . import provider
from .people import DEPARTMENTS, GROUPS, People, Person
from .realm import Realm, Servers
from .upstreams import Directory, Provider, Scim, Upstream

UPSTREAMS: list[Callable[[Servers, People, str], Upstream]] = [Scim, Directory, Provider]
STEPS = 10
FIRST_PEOPLE = 4

# A directory that lacks most accounts counts as broken.
MAX_LEAVERS = 2

Access = dict[str, set[str]]


class Case:
    def __init__(self, servers: Servers, seed: int):
        self.random = Random(seed)
        self.people = People(self.random)
        self.upstream = UPSTREAMS[seed % len(UPSTREAMS)](servers, self.people, f"case{seed}")
        self.realm = Realm(servers, f"case{seed}")
        self.export = servers.directory / f"case{seed}-export.json"
        self.accounts: dict[Person, str] = {}
        self.story = [f"The upstream is a {type(self.upstream).__name__}."]
        self.copies = itertools.count()

    def run(self) -> None:
        self.migrate()

        steps = [
            *[self.move, self.change_group, self.change_group, self.leave, self.hire, self.rename, self.lock],
            *[self.synchronize, self.save_export, self.apply_export, self.apply_export, self.recreate_realm],
            *[self.let_groups_expire, self.sign_in_incompletely],
        ]
        for _ in range(STEPS):
            self.random.choice(steps)()

        self.compare_with_new_realm()
        self.realm.delete()

    def migrate(self) -> None:
        for _ in range(FIRST_PEOPLE):
            self.people.hire().is_auditor = self.random.random() < 0.5

        self.realm.create()
        self.realm.require_command("import", self.upstream.former_system(), "--realm", self.realm.name)
        self.realm.declare()

        by_name = {name: account for account, name in self.realm.names().items()}
        self.accounts = {person: by_name[person.name] for person in self.people.all}
        self.write_administrators_facts(self.realm, self.accounts)
        self.story.append(f"These are imported: {self.people.all}")

        # SCIM knows nothing of people who left before its first request.
        if isinstance(self.upstream, Directory) and self.random.random() < 0.5:
            self.leave()
            self.hire()

        self.upstream.connect(self.realm)
        self.upstream.synchronize(self.realm)
        self.save_export()

    def write_administrators_facts(self, realm: Realm, accounts: dict[Person, str]) -> None:
        names = realm.names()

        for person, account in accounts.items():
            if person.is_auditor:
                realm.send("POST", f"users/{names[account]}/groups?_action=editMemberships", {"add": ["auditors"]})
            if person.is_locked:
                realm.send("PUT", f"users/{names[account]}", {"inetUserStatus": ["Inactive"]})

    def somebody(self) -> Person:
        return self.random.choice(self.people.employed())

    # Changes at the upstream system

    def move(self) -> None:
        person = self.somebody()
        person.department = DEPARTMENTS[1 - DEPARTMENTS.index(person.department)]
        self.story.append(f"{person.id} moves to {person.department}.")

    def change_group(self) -> None:
        person = self.somebody()
        person.groups ^= {self.random.choice(GROUPS)}
        self.story.append(f"{person.id} gets the groups {sorted(person.groups)}.")

    def leave(self) -> None:
        if len(self.people.all) - len(self.people.employed()) < MAX_LEAVERS:
            person = self.somebody()
            person.is_employed = False
            self.story.append(f"{person.id} leaves.")

    def hire(self) -> None:
        if len(self.people.employed()) <= FIRST_PEOPLE:
            self.story.append(f"{self.people.hire()} is hired.")

    def rename(self) -> None:
        self.synchronize()
        person = self.somebody()

        with self.adding_no_access(f"{person.id} is renamed."):
            person.name += "x"
            self.upstream.synchronize(self.realm)

    # Changes in the realm

    def sign_in(self, realm: Realm, person: Person, *, is_complete: bool = True) -> str | None:
        token = self.upstream.sign_in(realm, person, is_complete=is_complete)
        return token and realm.account_of(token)

    def synchronize(self) -> None:
        self.story.append("The realm is synchronized, and everybody signs in.")
        self.upstream.synchronize(self.realm)

        for person in self.people.employed():
            if account := self.sign_in(self.realm, person):
                others = [other.id for other, own in self.accounts.items() if own == account and other is not person]
                require(not others, f"Property 1: {person.id} has the account of {others}.")
                self.accounts[person] = account

    def lock(self) -> None:
        person = self.somebody()
        if person in self.accounts and not any(other.is_locked for other in self.people.all):
            self.story.append(f"An administrator locks {person.id}.")
            person.is_locked = True
            self.write_administrators_facts(self.realm, {person: self.accounts[person]})

    def save_export(self) -> None:
        self.story.append("The realm is exported.")
        self.realm.require_command("export", "--users", "--realm", self.realm.name, "--out", self.export)

    def apply_export(self) -> None:
        # It may reject a file that names a leaver's successor.
        with self.adding_no_access("The last export is applied."):
            self.realm.command(self.random.choice(["apply", "import"]), self.export)

    def recreate_realm(self) -> None:
        with self.adding_no_access("The realm is replaced by a new export of itself."):
            self.save_export()
            self.realm.delete()
            self.realm.create()
            self.realm.require_command("import", self.export)

        # An export has no deleted users, so their ids are free again.
        self.accounts = {person: it for person, it in self.accounts.items() if it in self.realm.names()}
        self.upstream.connect(self.realm)

    def let_groups_expire(self) -> None:
        if type(self.upstream) is not Provider:
            return

        def set_lifetime(seconds: int) -> None:
            self.realm.send("PUT", "realm-config/authentication", {"security": {"providerGroupsLifetime": seconds}})

        def has_groups(name: str) -> bool:
            groups = self.realm.send("GET", f"users/{name}/groups?_queryFilter=true")["result"]
            return any(group["sources"] == ["provider:employer"] for group in groups)

        with self.adding_no_access("Nobody signs in for a long time."):
            set_lifetime(1)
            self.realm.node.wait_until(
                "the groups expire", lambda: not any(map(has_groups, self.realm.names().values()))
            )
            set_lifetime(3600)

    def sign_in_incompletely(self) -> None:
        person = self.somebody()
        self.story.append(f"{person.id} signs in with an incomplete response.")

        before = self.access().get(person.id)
        if account := self.sign_in(self.realm, person, is_complete=False):
            self.accounts[person] = account

        after = self.access().get(person.id, set())
        allowed = before if before is not None else self.access_in_new_realm().get(person.id, set())
        require(after <= allowed or self.is_checked(), f"Property 3: {person.id} has gained {after - allowed}.")

    # Properties

    def is_checked(self) -> bool:
        """Whether the realm can learn of a change at any moment."""
        return isinstance(self.upstream, Directory)

    def access_of(self, realm: Realm, accounts: dict[Person, str]) -> Access:
        names = realm.names()
        return {person.id: realm.access(names[account]) for person, account in accounts.items() if account in names}

    def access(self) -> Access:
        return self.access_of(self.realm, self.accounts)

    @contextmanager
    def adding_no_access(self, step: str) -> Iterator[None]:
        if self.is_checked():
            self.upstream.synchronize(self.realm)

        before = self.access()
        self.story.append(step)
        yield

        gained = {person: paths - before.get(person, set()) for person, paths in self.access().items()}
        require(not any(gained.values()), f"Property 2 or 3: this step adds access: {gained}")

    def access_in_new_realm(self) -> Access:
        realm = Realm(self.realm.servers, f"{self.realm.name}-new{next(self.copies)}")
        realm.create()
        realm.declare()
        self.upstream.connect(realm)
        self.upstream.synchronize(realm)

        accounts = {person: self.sign_in(realm, person) or "" for person in self.people.employed()}
        require(all(accounts.values()), f"Not everybody signs in to a new realm: {accounts}")
        self.write_administrators_facts(realm, accounts)

        access = self.access_of(realm, accounts)
        has_department = any("departments" in path for paths in access.values() for path in paths)
        require(has_department or not self.upstream.reports_leavers, "No attribute has reached the new realm.")

        realm.delete()
        return access

    def compare_with_new_realm(self) -> None:
        self.synchronize()
        present = self.access()
        expected = self.access_in_new_realm()

        for person in self.people.all if self.upstream.reports_leavers else self.people.employed():
            own = present.get(person.id, set())
            new = expected.get(person.id, set())
            require(own == new, f"Property 1: {person.id} reaches {sorted(own)}, and {sorted(new)} in a new realm.")


@contextmanager
def running(binary: Path, directory: Path) -> Iterator[Servers]:
    ldap = OpenLdap(directory)
    settings = node_settings(ldap.host) | {
        "QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK": "true",
        "QUORATE_DECISIONS_DRY_RUNS_PER_MINUTE": "1000000",
    }

    with ldap.running(), provider.running() as url, Node([binary], directory, settings) as node:
        yield Servers(binary, directory, node, node.log_in(PASSWORD), ldap, url)


def failure(servers: Servers, seed: int) -> str | None:
    """Runs a case, and returns its story if it fails."""
    case = Case(servers, seed)
    try:
        case.run()
    except CheckFailedError as error:
        return "\n".join([f"Seed {seed} fails:", *(f"  {step}" for step in case.story), str(error)])
    return None


def main() -> None:
    parser = argparse.ArgumentParser(description="Runs random cases until the time is over.")
    parser.add_argument("binary", type=Path)
    parser.add_argument(
        "--seed", type=int, default=secrets.randbelow(10**9), help="the first seed; a fresh one by default"
    )
    parser.add_argument("--seconds", type=int, default=0, help="with 0, it runs one case")
    options = parser.parse_args()

    deadline = time.monotonic() + options.seconds
    failures = 0
    with tempfile.TemporaryDirectory() as directory, running(options.binary.resolve(), Path(directory)) as servers:
        for count, seed in enumerate(itertools.count(options.seed), 1):
            if story := failure(servers, seed):
                print(story, end="\n\n", flush=True)
                failures += 1

            if time.monotonic() >= deadline:
                print(f"{failures} of {count} cases fail, from seed {options.seed} on")
                break
    sys.exit(failures > 0)


if __name__ == "__main__":
    main()
