"""Starts a node, and runs plans of the OpenID conformance suite against it.

Start the suite on this machine with its profile `dev`, behind its nginx and with a certificate for `localhost`. It must
share the loopback interface with this command, which needs OpenSSL 3 and the packages of .ci/requirements.txt. All
plans take about ten minutes. The command fails if a result differs from docs/reference/conformance.md.
"""

import argparse
import json
import re
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from .approvals import Approvals, answer_all
from .configuration import configure
from .counts import MANUAL, describe, published_counts
from .manual_steps import MANUAL_STEPS
from .outcome import EXCEPTIONS, NOT_RUN, Outcome
from .plans import PLANS
from .realm import Realm
from .server import Server
from .suite import Module, Suite


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 -m tests.standards.conformance.run", description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--suite", default="https://localhost:8443", help="the suite's base URL")
    parser.add_argument("--suite-ca", type=Path, required=True, help="PEM file that verifies the suite's certificate")
    parser.add_argument("--plans", nargs="+", choices=[plan.name for plan in PLANS], help="default: all")
    parser.add_argument("--modules", type=re.compile, default="", help="regular expression for names; default: all")
    parser.add_argument("--logs", type=Path, default=Path("target/conformance"), help="folder for the modules' logs")
    return parser.parse_args()


def run_module(suite: Suite, realm: Realm, module: Module) -> Outcome:
    if EXCEPTIONS.get(module.name) == NOT_RUN:
        return Outcome(module.name, NOT_RUN, [])

    # Only three requests can wait for a user, and in this mode some modules leave theirs unanswered.
    if realm.plan.variant.get("ciba_mode") == "poll":
        answer_all(realm, "deny")

    test = suite.start(module)
    if step := MANUAL_STEPS.get(module.name):
        suite.wait_for_message(test, step.prompt)
        step.perform(realm)
        suite.resume(test)

    return suite.outcome(module, test)


def run_modules(suite: Suite, realm: Realm, modules: list[Module], published: Counter[str] | None, logs: Path) -> bool:
    """Prints the results, and returns whether all are as expected. `published` is `None` for a part of a plan."""
    plan = realm.plan.name
    counts: Counter[str] = Counter()
    is_expected = True

    for module in modules:
        outcome = run_module(suite, realm, module)
        counts[outcome.result] += 1
        (logs / f"{plan}.{module.number}.{module.name}.json").write_text(json.dumps(outcome.log, indent=1))

        if problems := outcome.problems():
            is_expected = False
            print("\n    ".join([f"{plan}: {module.name}", *problems]), flush=True)

    summary = f"{plan}: {describe(counts)}"
    if published is None:
        summary += " (a part of the plan, not compared with the manual)"
    elif counts != published:
        is_expected = False
        summary += f"\n    {MANUAL} has {describe(published)}."

    print(summary, flush=True)
    return is_expected


def start_node(arguments: argparse.Namespace, stack: ExitStack, has_chacha20: bool) -> Server:
    directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    server = Server(arguments.binary.resolve(), directory, arguments.suite_ca.resolve(), has_chacha20=has_chacha20)
    return stack.enter_context(server)


def main() -> None:
    arguments = parse_arguments()
    arguments.logs.mkdir(parents=True, exist_ok=True)
    plans = [plan for plan in PLANS if not arguments.plans or plan.name in arguments.plans]
    published = published_counts()

    suite = Suite(arguments.suite, arguments.suite_ca)
    print(f"Conformance suite {suite.version()}", flush=True)

    runs = []
    with ExitStack() as stack:
        nodes = {offer: start_node(arguments, stack, offer) for offer in {plan.allows_chacha20 for plan in plans}}
        approvals = stack.enter_context(Approvals())
        pool = stack.enter_context(ThreadPoolExecutor(len(plans)))

        for plan in plans:
            realm = Realm(nodes[plan.allows_chacha20], plan, suite.url)
            realm.create()
            modules = suite.create_plan(plan, configure(realm, approvals))

            if selected := [module for module in modules if arguments.modules.search(module.name)]:
                counts = published[plan.name] if selected == modules else None
                runs.append(pool.submit(run_modules, suite, realm, selected, counts, arguments.logs))

    if not runs:
        sys.exit("No module has run: check --plans and --modules.")
    if not all(run.result() for run in runs):
        sys.exit(f"Some results are not as expected: see the logs in {arguments.logs}.")


if __name__ == "__main__":
    main()
