"""The people of a company, as its directory or identity provider has them."""

from dataclasses import dataclass, field
from random import Random

from .passkey import Passkey

NAMES = ["ann", "bob", "cyd", "dee", "eve", "fay", "gus"]
DEPARTMENTS = ["north", "south"]

# A policy denies the last one.
GROUPS = ["payroll", "contractors"]


@dataclass(eq=False)
class Person:
    id: str
    name: str
    department: str
    groups: set[str] = field(default_factory=set)
    is_employed: bool = True
    passkey: Passkey | None = field(default=None, repr=False)

    # What the former system has.
    had_link: bool = True
    had_role: bool = False

    # What administrators have decided.
    is_auditor: bool = False
    is_locked: bool = field(default=False, repr=False)
    has_password: bool = field(default=False, repr=False)


class People:
    """Everybody who has ever worked there."""

    def __init__(self, random: Random):
        self.random = random
        self.all: list[Person] = []

    def employed(self) -> list[Person]:
        return [person for person in self.all if person.is_employed]

    def imported_groups(self, person: Person) -> list[str]:
        """No other system knows of `auditors`."""
        return sorted(person.groups | ({"auditors"} if person.had_role else set()))

    def members(self, group: str) -> list[Person]:
        return [person for person in self.employed() if group in person.groups]

    def free_name(self) -> str:
        """Prefers the name of a leaver."""
        taken = {person.name for person in self.employed()}
        former = [person.name for person in self.all if person.name not in taken]

        return self.random.choice(former or [name for name in NAMES if name not in taken])

    def hire(self) -> Person:
        groups = {group for group in GROUPS if self.random.random() < 0.5}
        person = Person(f"p{len(self.all)}", self.free_name(), self.random.choice(DEPARTMENTS), groups)

        self.all.append(person)
        return person
