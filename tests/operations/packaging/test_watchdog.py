"""systemd's watchdog gets keep-alive messages from every node that a restart would not help, and from no frozen one.

`installed.py` tests the restart itself, under real systemd.
"""

import socket
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster, Host
from tests.harness.node import LOOPBACK, Node, free_ports

from . import sandbox
from .service_manager import KEEP_ALIVE, ServiceManager, frozen, threads
from .test_systemd import UNIT

# Prefix of the threads with an event loop. Those of the actors are started before those of the ports.
EVENT_LOOP = "actix-rt"

# Prefix of the thread that accepts the connections of an HTTP port.
ACCEPTOR = "actix-server ac"

# A library for LD_PRELOAD. While the file `hang` exists, it blocks writes to the state store, and creates `hanging`.
HANGING_STORE = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
ssize_t pwrite64(int file, const void *bytes, size_t size, off64_t at) {
    char link[64], path[4096] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/state/db")) {
        while (access("hang", F_OK) == 0) {
            close(creat("hanging", 0600));
            usleep(10000);
        }
    }
    return ((ssize_t (*)(int, const void *, size_t, off64_t))dlsym(RTLD_NEXT, "pwrite64"))(file, bytes, size, at);
}
"""


@pytest.fixture
def manager(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ServiceManager]:
    # The path of a socket must be short.
    with ServiceManager(tmp_path_factory.mktemp("notify")) as manager:
        yield manager


def assert_restart(manager: ServiceManager, thread_ids: list[int]) -> None:
    with frozen(thread_ids):
        assert manager.would_restart(), thread_ids
    manager.wait_for(KEEP_ALIVE)


def is_named_when_frozen(node: Node, manager: ServiceManager, thread_ids: list[int], part: str) -> bool:
    """Requires a restart each time. A thread that is frozen with a lock can also block the log, so it retries."""
    for _ in range(5):
        assert_restart(manager, thread_ids)
        if part in node.log.read_text():
            return True
    return False


def test_the_unit_has_a_watchdog_that_leaves_no_core_dump() -> None:
    assert sandbox.directive(UNIT, "WatchdogSec") == ["60"]
    assert sandbox.directive(UNIT, "WatchdogSignal") == ["SIGKILL"]
    assert sandbox.directive(UNIT, "Restart") == ["on-failure"]


@pytest.mark.extended
@pytest.mark.timed
def test_messages_are_sent_between_start_and_shutdown(binary: Path, tmp_path: Path, manager: ServiceManager) -> None:
    with_own_pid = ["sh", "-c", 'WATCHDOG_PID=$$ exec "$@"', "sh", str(binary)]

    with Node(with_own_pid, tmp_path, manager.settings) as node:
        assert KEEP_ALIVE not in manager.wait_for("READY=1")
        assert not manager.would_restart()

        node.process.terminate()
        manager.wait_for("STOPPING=1")
        node.stop()

    assert KEEP_ALIVE not in manager.receive(0)


@pytest.mark.parametrize("variable", [{"WATCHDOG_PID": "1"}, {"WATCHDOG_USEC": "0"}, {"WATCHDOG_USEC": "soon"}])
def test_no_message_is_sent_unless_the_watchdog_is_for_this_process(
    binary: Path, tmp_path: Path, manager: ServiceManager, variable: dict[str, str]
) -> None:
    with Node([binary], tmp_path, {**manager.settings, **variable}):
        manager.wait_for("READY=1")
        assert KEEP_ALIVE not in manager.receive(1)


def test_a_stopped_process_is_restarted(binary: Path, tmp_path: Path, manager: ServiceManager) -> None:
    with Node([binary], tmp_path, manager.settings) as node:
        manager.wait_for(KEEP_ALIVE)

        node.pause()
        assert manager.would_restart()

        node.resume()
        manager.wait_for(KEEP_ALIVE)


def test_one_blocked_thread_restarts_the_node(binary: Path, tmp_path: Path, manager: ServiceManager) -> None:
    grpc, management = free_ports(2)
    settings = {
        "QUORATE_HTTP_WORKERS": "2",
        "QUORATE_EXT_AUTHZ_LISTEN": f"{LOOPBACK}:{grpc}",
        "QUORATE_MANAGEMENT": f"{LOOPBACK}:{management}",
    }

    with Node([binary], tmp_path, {**manager.settings, **settings}) as node:
        manager.wait_for(KEEP_ALIVE)
        pid = node.process.pid

        # Two workers for gRPC, two for relayed requests, two for HTTP, and one for the management port.
        workers = [[worker] for worker in threads(pid, EVENT_LOOP)[-7:]]
        for part in [*workers, [pid]]:
            assert_restart(manager, part)

        assert "a worker of a port" in node.log.read_text()
        assert is_named_when_frozen(node, manager, threads(pid, "raft"), "the Raft core")


def test_a_frozen_thread_that_applies_or_accepts_restarts_the_node(
    binary: Path, tmp_path: Path, manager: ServiceManager
) -> None:
    settings = {"QUORATE_MANAGEMENT": f"{LOOPBACK}:{free_ports(1)[0]}"}

    with Node([binary], tmp_path, {**manager.settings, **settings}) as node:
        manager.wait_for(KEEP_ALIVE)
        actors = threads(node.process.pid, EVENT_LOOP)[0]
        http, management = threads(node.process.pid, ACCEPTOR)

        assert is_named_when_frozen(node, manager, [actors], "a thread that applies the log")
        assert is_named_when_frozen(node, manager, [http], "the thread that accepts connections")
        assert_restart(manager, [management])


@pytest.mark.extended
@pytest.mark.timed
def test_a_node_at_its_connection_limit_is_not_restarted(binary: Path, tmp_path: Path, manager: ServiceManager) -> None:
    limit = 40
    settings = {"QUORATE_LIMITS_CONNECTIONS": str(limit), "QUORATE_LIMITS_REQUEST_HEAD_MS": "600000"}

    with Node([binary], tmp_path, {**manager.settings, **settings}) as node, ExitStack() as clients:
        manager.wait_for(KEEP_ALIVE)
        for _ in range(2 * limit):
            clients.enter_context(socket.create_connection((LOOPBACK, node.port)))

        assert not manager.would_restart()


@pytest.mark.extended
@pytest.mark.timed
def test_a_node_without_a_quorum_is_not_restarted(binary: Path, tmp_path: Path, manager: ServiceManager) -> None:
    with Cluster(binary, tmp_path) as cluster:
        node = cluster.start(1, manager.settings)
        for other in (2, 3):
            cluster.start(other)
        manager.wait_for("READY=1")
        cluster.wait_until_ready()

        for other in (2, 3):
            cluster.nodes[other].pause()
        assert not manager.would_restart()

        for other in (2, 3):
            cluster.kill(other)
        node.wait_until("it is not ready", lambda: not node.is_ready())
        assert not manager.would_restart()


def start_restored_node(cluster: Cluster) -> None:
    """Starts node 1 from restored data. It has no earlier log, so node 2 will get a snapshot."""
    cluster.list_members([1])
    with cluster.start(1) as node:
        status, body = node.request("PUT", "/am/json/users/ada", node.log_in(cluster.password), {"userpassword": None})
        assert status == 201, body
    (cluster.directory / "1/quorate-data").rename(cluster.directory / "1/old")

    cluster.list_members([1, 2])
    cluster.command(1, "restore", "old", "--node-id", "1", "--data-dir", "quorate-data")
    cluster.start(1)
    cluster.wait_until_ready()


@pytest.mark.extended
@pytest.mark.timed
def test_a_node_that_installs_a_snapshot_is_not_restarted(
    binary: Path, tmp_path: Path, manager: ServiceManager
) -> None:
    library = tmp_path / "store.so"
    compiler = ["cc", "-shared", "-fPIC", "-x", "c", "-o", str(library), "-", "-ldl"]
    subprocess.run(compiler, input=HANGING_STORE, text=True, check=True)
    hosts = {node_id: Host(free_ports(1)[0], free_ports(1)[0]) for node_id in (1, 2)}
    hang = tmp_path / "2/hang"

    with ThreadPoolExecutor(1) as pool, Cluster(binary, tmp_path, hosts=hosts) as cluster:
        start_restored_node(cluster)
        node = cluster.start(2, {**manager.settings, "LD_PRELOAD": str(library)})
        assert KEEP_ALIVE not in manager.wait_for("READY=1")

        hang.touch()
        replaced = pool.submit(cluster.command, 1, "replace", "2")
        node.wait_until("it writes the snapshot's tables", (tmp_path / "2/hanging").exists)

        # A worker stands for any thread that waits for the installation.
        with frozen(threads(node.process.pid, EVENT_LOOP)[-1:]):
            assert not manager.would_restart()

            hang.unlink()
            replaced.result()
            assert manager.would_restart()
