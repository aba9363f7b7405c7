"""Compares Quorate with Keycloak: python3 -m bench.keycloak BINARY KEYCLOAK_HOME

Needs root, ip, wrk, PostgreSQL with pg_config, and Java; JAVA_HOME and JAVA_OPTS_KC_HEAP reach Keycloak. Everything
runs in a network namespace that has only a loopback interface, with its data in TMPDIR. Three nodes of Quorate face
one of Keycloak, which a second one joins for the revocations. The status is 1 if a request of the load has failed.
"""

import argparse
import signal
import sys
import tempfile
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path

from tests.harness.namespaces import only_loopback

from .comparison import compare_load, compare_revocations, compare_starts
from .keycloak import Keycloak
from .load import THREADS, Effort
from .parity import check_parity
from .postgres import postgres
from .quorate import Quorate
from .report import print_table
from .revocation import measure_revocations
from .scenario import user_names
from .server import Both, Server
from .warm_up import warm_up
from .workloads import Workload, Workloads, grants_for

# Keycloak's second node is cold, and gets this share of `--warm-up`.
SECOND_WARM_UP_SHARE = 0.15
MAX_STARTS = 3


@dataclass(frozen=True)
class Options:
    binary: Path
    keycloak_home: Path
    warm_up: int
    rounds: int
    seconds: int
    connections: int


def parse_options() -> Options:
    parser = argparse.ArgumentParser(prog="python3 -m bench.keycloak", description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("keycloak_home", type=Path, help="the unpacked distribution, which is not changed")
    parser.add_argument("--warm-up", type=int, default=270, help="limit of Keycloak's warm-up, in seconds")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=4, help="of each run")
    parser.add_argument("--connections", type=int, default=48, help=f"a multiple of {THREADS}")
    options = Options(**vars(parser.parse_args()))

    if not options.binary.is_file():
        parser.error(f"{options.binary} is not a file")
    if not (options.keycloak_home / "bin/kc.sh").is_file():
        parser.error(f"{options.keycloak_home} has no bin/kc.sh")
    if min(options.warm_up, options.rounds, options.seconds, options.connections) < 1:
        parser.error("all numbers must be positive")
    if options.connections % THREADS:
        parser.error(f"--connections must be a multiple of {THREADS}")

    return options


def start_servers(stack: ExitStack, options: Options) -> tuple[Quorate, Keycloak]:
    directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="quorate-keycloak-")))
    directory.chmod(0o711)  # PostgreSQL runs as another user.
    users = user_names(grants_for(options.connections))

    stack.enter_context(only_loopback())

    quorate = stack.enter_context(closing(Quorate(options.binary.resolve(), directory / "quorate", users)))
    quorate.set_up()
    check_parity(quorate)

    database = stack.enter_context(postgres(directory / "postgres"))
    keycloak = stack.enter_context(closing(Keycloak(directory / "keycloak", database, users)))
    keycloak.build(options.keycloak_home)
    keycloak.set_up()
    check_parity(keycloak)

    return quorate, keycloak


def compare(quorate: Quorate, keycloak: Keycloak, options: Options) -> int:
    """Prints the results, and returns the number of failed requests."""
    print(keycloak.versions())
    servers = Both[Server](quorate, keycloak)
    workloads = Both(Workloads(quorate), Workloads(keycloak))

    warm_up(keycloak, workloads.keycloak, options.warm_up)

    # Fills the pools of threads and database connections, and warms Quorate up.
    for workload in Workload:
        workloads.keycloak.run(workload, Effort(options.connections, seconds=2))
        workloads.quorate.run(workload, Effort(options.connections, seconds=1))

    rows = compare_load(workloads, options.rounds, Effort(options.connections, options.seconds))

    keycloak.add_second_node()
    measure_revocations(keycloak, options.warm_up * SECOND_WARM_UP_SHARE)
    rows.append(compare_revocations(servers, options.rounds))

    rows.append(compare_starts(servers, min(options.rounds, MAX_STARTS)))

    print()
    print_table(rows)
    return workloads.quorate.failed + workloads.keycloak.failed


def main() -> int:
    options = parse_options()
    # Unlike the default action, this stops the servers.
    signal.signal(signal.SIGTERM, signal.default_int_handler)

    with ExitStack() as stack:
        quorate, keycloak = start_servers(stack, options)
        failed = compare(quorate, keycloak, options)

    if failed:
        print(f"\n{failed} requests have failed.")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
