"""Network namespaces, identified by file descriptors. Creating or entering one needs root."""

import ctypes
import os
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)


def current_namespace() -> int:
    """Returns a new descriptor of this thread's namespace. The caller closes it."""
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


@contextmanager
def enter(namespace: int | None) -> Iterator[None]:
    """Moves this thread to a namespace, if one is given. Sockets and processes stay where they were created."""
    if namespace is None:
        yield
        return

    with switched_by(lambda: LIBC.setns(namespace, CLONE_NEWNET)):
        yield


@contextmanager
def enter_new() -> Iterator[None]:
    """Moves this thread to a new namespace, whose loopback interface is down."""
    with switched_by(lambda: LIBC.unshare(CLONE_NEWNET)):
        yield


@contextmanager
def only_loopback() -> Iterator[None]:
    """Moves this thread to a new namespace, in which it can reach nothing but its own loopback interface."""
    with enter_new():
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        yield


@contextmanager
def switched_by(system_call: Callable[[], int]) -> Iterator[None]:
    original = current_namespace()
    try:
        if system_call() != 0:
            raise OSError(ctypes.get_errno(), "cannot enter a network namespace: run this check as root")
        yield
    finally:
        LIBC.setns(original, CLONE_NEWNET)
        os.close(original)
