"""Random years of a company that has migrated its users, and four properties that need no copy of the server's rules.

1. After complete statements, access equals that in a new realm with the same people and administrators' facts.
   So a leaver has no login, unless an administrator has given one.
2. An export and import, or a rename, adds no access. The first property shows that it prevents no withdrawal.
3. Waiting, a user's unlinking, an incomplete response, or a new group with the DN of a deleted one adds no access.
4. An imported employee reaches the imported account. After the migration is finished, no other account has access, and
   no imported password works.

Usage: python3 -m tests.identity.managers.model BINARY [--seed N] [--seconds N]
"""

import argparse
import itertools
import secrets
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from random import Random

from tests.harness.node import CheckFailedError, require
from tests.identity.directory.company import ALIASES

from . import browser
from .passkey import Passkey
from .people import DEPARTMENTS, GROUPS, People, Person
from .realm import PATHS, Realm, Servers, running
from .upstreams import Directory, PartnerProvider, Provider, Scim, ScimWithClaims, Upstream, former_password

UPSTREAMS: list[type[Upstream]] = [Scim, Directory, Provider, PartnerProvider, ScimWithClaims]
EMERGENCY_PASSWORD = "only-for-emergencies-7"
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

        # What an administrator has yet to repair.
        self.removed_links: dict[Person, str] = {}
        self.replaced_groups: set[str] = set()

    def run(self) -> None:
        self.migrate()

        steps = self.possible_steps()
        for _ in range(STEPS):
            self.random.choice(steps)()

        self.bind_mappings()
        expected = self.compare_with_new_realm()
        self.try_passkeys_of_leavers()

        if isinstance(self.upstream, Provider):
            self.finish("--keep", "--provider", self.upstream.provider)

        # Unless it is named, the command leaves a group that a policy denies.
        self.finish("--end", "--group", "contractors")
        self.finish("--end")
        self.require_access(expected)

    def possible_steps(self) -> list[Callable[[], None]]:
        steps: list[Callable[[], None]] = [
            *[self.move, self.change_group, self.change_group, self.leave, self.hire, self.rename, self.lock],
            *[self.synchronize, self.save_export, self.apply_export, self.apply_export, self.recreate_realm],
            *[self.sign_in_incompletely, self.enrol_passkey],
        ]

        if isinstance(self.upstream, Directory):
            steps += [partial(self.replace_group, self.upstream, group) for group in GROUPS]
            steps += [self.bind_mappings]
        if isinstance(self.upstream, Provider):
            steps += [partial(self.unlink, self.upstream), self.let_groups_expire]
        return steps

    def migrate(self) -> None:
        for _ in range(FIRST_PEOPLE):
            person = self.people.hire()
            person.had_link = self.upstream.reports_leavers or self.random.random() < 0.8
            person.is_auditor = person.had_link and self.random.random() < 0.5
            person.had_role = not person.is_auditor and self.random.random() < 0.5

        # Without imported memberships, each one depends on the provider alone.
        later_groups = {}
        if isinstance(self.upstream, Provider) and self.random.random() < 0.5:
            for person in self.people.all:
                later_groups[person] = person.groups
                person.groups = set()

        self.realm.create()
        self.upstream.import_people(self.realm)
        self.realm.declare()

        by_name = {name: account for account, name in self.realm.names().items()}
        imported = {person: by_name[self.upstream.former_name(person)] for person in self.people.all}
        self.accounts = {person: account for person, account in imported.items() if person.had_link}
        self.write_administrators_facts(self.realm, self.accounts)
        self.story.append(f"These are imported: {self.people.all}")

        for person, groups in later_groups.items():
            self.set_groups(person, groups)

        # SCIM and providers say nothing about people who have left before.
        if self.random.random() < 0.7:
            self.leave()
        if isinstance(self.upstream, Directory):
            self.hire()

        self.upstream.connect(self.realm)
        self.upstream.synchronize(self.realm)
        self.end_what_nobody_confirms(imported)
        self.save_export()

    def finish(self, *arguments: str) -> None:
        if self.realm.servers.can_finish_migrations():
            self.story.append(f"An administrator runs finish-migration {' '.join(arguments)}.")
            self.realm.require_command("user", "finish-migration", "--realm", self.realm.name, *arguments)

    def end_what_nobody_confirms(self, imported: dict[Person, str]) -> None:
        """Leaves the memberships that the upstream system can end by itself."""
        staying = [person for person in self.people.employed() if person in self.accounts]
        if staying and not self.upstream.reports_leavers:
            self.finish("--keep", "--only", "accounts,links", *map(self.name_of, staying))

        self.finish("--end", "--only", "accounts,passwords,attributes")
        self.finish("--end", "--group", "auditors")

        if self.upstream.reports_leavers:
            for person in staying:
                self.sign_in(person)

        names = self.realm.names()
        for person, account in imported.items():
            login = browser.Login(name=names[account], password=former_password(person))
            require(not login.session(self.realm), f"Property 4: {person.id} signs in with the imported password.")

            access = set() if person in staying else self.realm.access(names[account])
            require(not access, f"Property 4: the former account of {person.id} reaches {sorted(access)}.")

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
        self.set_groups(person, person.groups ^ {self.random.choice(GROUPS)})

    def set_groups(self, person: Person, groups: set[str]) -> None:
        person.groups = groups
        self.story.append(f"{person.id} gets the groups {sorted(person.groups)}.")

    def leave(self) -> None:
        if len(self.people.all) - len(self.people.employed()) < MAX_LEAVERS:
            with_passkey = [person for person in self.people.employed() if person.passkey]
            person = self.random.choice(with_passkey or self.people.employed())
            person.is_employed = False
            self.story.append(f"{person.id} leaves.")

    def hire(self) -> None:
        if len(self.people.employed()) <= FIRST_PEOPLE:
            self.story.append(f"{self.people.hire()} is hired.")

    def rename(self) -> None:
        self.synchronize()
        person = self.somebody()

        with self.adding_no_access(f"{person.id} is renamed."):
            # Two people can have had the same name, so the new one contains the id.
            person.name += person.id
            self.upstream.synchronize(self.realm)

    def replace_group(self, directory: Directory, group: str) -> None:
        self.synchronize()

        with self.adding_no_access(f"The group {group} is deleted, and another one gets its DN."):
            directory.replace_group(group)
            self.replaced_groups.add(group)

            for person in self.random.sample(self.people.employed(), 2):
                person.groups ^= {group}
            self.story.append(f"Its members are {[person.id for person in self.people.members(group)]}.")
            self.synchronize()

    # What users do

    def sign_in(self, person: Person, *, is_complete: bool = True) -> str | None:
        """Returns the token of a session."""
        if link := self.removed_links.pop(person, None):
            self.story.append(f"An administrator links {person.id} again.")
            self.edit(person, {ALIASES: [link]})

        session = self.upstream.login(person, is_complete=is_complete).session(self.realm)
        if session:
            account = self.realm.account_of(session)
            others = [other.id for other, own in self.accounts.items() if own == account and other is not person]
            require(not others, f"Property 1: {person.id} has the account of {others}.")

            own = self.accounts.setdefault(person, account)
            require(own == account, f"Property 4: {person.id} has the account {own}, and signs in to {account}.")

        return session

    def enrol_passkey(self) -> None:
        person = self.somebody()
        if person.passkey or not self.sign_in(person):
            return

        self.story.append(f"{person.id} signs in, and enrols a passkey.")
        person.passkey = Passkey()
        self.upstream.login(person).session(self.realm, enrol="passkey")

        devices = self.realm.send("GET", f"users/{self.name_of(person)}/devices/2fa/webauthn?_queryFilter=true")
        require(devices["result"], f"The passkey of {person.id} is not stored.")

    def unlink(self, provider: Provider) -> None:
        person = self.somebody()
        if not self.sign_in(person):
            return

        self.story.append(f"{person.id} gets a password from an administrator, and signs in.")
        self.edit(person, {"userpassword": EMERGENCY_PASSWORD})
        person.has_password = True

        session = self.sign_in(person) or ""
        require(session, f"{person.id} can no longer sign in.")

        with self.adding_no_access(f"{person.id} tries to unlink the provider."):
            if browser.unlink(self.realm, session, provider.link(person), EMERGENCY_PASSWORD):
                self.removed_links[person] = provider.link(person)

    # Changes in the realm

    def name_of(self, person: Person) -> str:
        return self.realm.names()[self.accounts[person]]

    def edit(self, person: Person, attributes: dict[str, object]) -> None:
        self.realm.send("PUT", f"users/{self.name_of(person)}", attributes)

    def synchronize(self) -> None:
        self.story.append("The realm is synchronized, and everybody signs in.")
        self.upstream.synchronize(self.realm)

        for person in self.people.employed():
            self.sign_in(person)

    def bind_mappings(self) -> None:
        if isinstance(self.upstream, Directory):
            for group in sorted(self.replaced_groups):
                self.story.append(f"An administrator binds the mapping of {group} to the new group.")
                self.upstream.bind_mapping(self.realm, group)

        self.replaced_groups.clear()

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
            names = self.realm.names()
            self.accounts = {person: account for person, account in self.accounts.items() if account in names}

            self.upstream.connect(self.realm)
            self.forget_credentials()
            if self.is_checked():
                self.upstream.synchronize(self.realm)

    def forget_credentials(self) -> None:
        """An export has none. An administrator activates the employees who have lost a second factor."""
        for person in self.people.employed():
            if person.passkey and not person.is_locked:
                self.edit(person, {"inetUserStatus": ["Active"]})

            person.passkey = None
            person.has_password = False

    def let_groups_expire(self) -> None:
        with self.adding_no_access("Nobody signs in for a long time."):
            self.realm.let_groups_expire()

    def sign_in_incompletely(self) -> None:
        person = self.somebody()
        self.story.append(f"{person.id} signs in with an incomplete response.")

        def access() -> Access:
            return self.access_of(self.realm, {person: self.accounts.get(person, "")})

        before = access().get(person.id)
        self.sign_in(person, is_complete=False)

        after = access().get(person.id, set())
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

        names = self.realm.names()
        gained = {
            person.id: self.realm.access(names[account], set(PATHS) - before.get(person.id, set()))
            for person, account in self.accounts.items()
            if account in names
        }
        require(not any(gained.values()), f"Property 2 or 3: this step adds access: {gained}")

    def access_in_new_realm(self) -> Access:
        realm = Realm(self.realm.servers, f"{self.realm.name}-new{next(self.copies)}")
        realm.create()
        realm.declare()
        self.upstream.connect(realm)
        self.upstream.synchronize(realm)

        accounts = {}
        for person in self.people.employed():
            session = self.upstream.login(person).session(realm) or ""
            require(session, f"{person.id} cannot sign in to a new realm.")
            accounts[person] = realm.account_of(session)

        self.write_administrators_facts(realm, accounts)

        access = self.access_of(realm, accounts)
        has_department = any("departments" in path for paths in access.values() for path in paths)
        require(has_department or not self.upstream.reports_leavers, "No attribute has reached the new realm.")

        realm.delete()
        return access

    def compare_with_new_realm(self) -> Access:
        self.synchronize()
        expected = self.access_in_new_realm()

        self.require_access(expected)
        return expected

    def require_access(self, expected: Access) -> None:
        present = self.access()

        for person in self.people.all if self.upstream.reports_leavers else self.people.employed():
            own = present.get(person.id, set())
            new = expected.get(person.id, set())
            require(own == new, f"Property 1: {person.id} reaches {sorted(own)}, and {sorted(new)} in a new realm.")

    def try_passkeys_of_leavers(self) -> None:
        names = self.realm.names()

        for person, account in self.accounts.items():
            keeps_account = person.has_password or not self.upstream.manages_users
            if person.is_employed or not person.passkey or (keeps_account and not self.upstream.reports_leavers):
                continue

            login = browser.Login("Passkey", names.get(account, person.name), passkey=person.passkey)
            require(not login.session(self.realm), f"Property 1: {person.id} has left, and signs in with a passkey.")


def failure(servers: Servers, seed: int) -> str | None:
    """Runs a case, and returns its story if it fails."""
    case = Case(servers, seed)
    try:
        case.run()
    except CheckFailedError as error:
        return "\n".join([f"Seed {seed} fails:", *(f"  {step}" for step in case.story), str(error)])
    finally:
        case.realm.delete()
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
