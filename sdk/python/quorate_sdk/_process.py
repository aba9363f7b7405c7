"""State that a forked worker must not share: it would read its siblings' responses, or wait for a missing thread."""

import os
from collections.abc import Callable
from typing import Generic, TypeVar

T = TypeVar("T")


class PerProcess(Generic[T]):
    def __init__(self, create: Callable[[], T]):
        self._create = create
        # An inherited value is kept, because its finalizers could end the parent's connections.
        self._values = {os.getpid(): create()}

    def get(self) -> T:
        process = os.getpid()
        if process in self._values:
            return self._values[process]

        # This is atomic. A lock could be inherited while it is held.
        return self._values.setdefault(process, self._create())
