"""Breaks each rule of read leases, and requires that the simulation notices (G16, ADR 62).

    python3 -m tests.mutations [NAME …]

It copies the workspace, adds all mutations to the copy behind a switch, and builds the simulation once. `--list` only
checks that each mutation still fits the source. Run it after a change of `cluster/src/leases`, and before a release.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
LEASES, CLIENT = "cluster/src/leases", "cluster/tests/nodes/simulation/history.rs"
ROW = "let duration = Duration::from_millis(self.applied.borrow().roster.listed(self.settings.node_id)?.0);"
LAST_BARRIER = "let (age, generation) = self.leases.last_barrier(&self.settings)?;"
READ_SETTLES = "self.is_active(number))).collect();\n        if self.node.settled().await.is_err() {"

# For each mutation its changes: a file, a text that it has once, and the replacement. `ON` is true while the mutation
# is active, and `SAME` stands for the text.
MUTATIONS: dict[str, list[tuple[str, str, str]]] = {
    "only the writer waits": [(CLIENT, READ_SETTLES, READ_SETTLES.replace("if ", "if !ON && "))],
    "the wait is in the barrier": [
        (CLIENT, "        let (id, applied) = (", "if ON && self.node.settled().await.is_err() { return false; } SAME"),
        (
            CLIENT,
            "self.node.settled().await.is_err() {\n            return self.fail();\n        }\n        let h",
            "!ON && SAME",
        ),
    ],
    "a running apply is ignored": [
        (
            "raft/src/store/machine.rs",
            "        if may_remove && (",
            "if ON { self.applying.announce_removal(self.position.last); } else SAME",
        ),
        (
            "raft/src/store/machine.rs",
            "        let mut outcomes: std",
            "if ON { self.applying.announce_removal(self.position.removal); } SAME",
        ),
    ],
    "a new leader knows no leases": [
        (
            f"{LEASES}/leader.rs",
            "    let mut reported = 0;",
            "SAME if ON && shared.health().term > 1 && silence(shared, id) == Duration::MAX "
            "{ sleep(TICK).await; if silence(shared, id) == Duration::MAX "
            "{ shared.leases.record_report(id, u64::MAX); } }",
        )
    ],
    "a lease counts from the response": [
        (
            "cluster/src/read.rs",
            "self.leases.pass_barrier(began);",
            "self.leases.pass_barrier(if ON { self.leases.begin_barrier(&self.settings) } else { began });",
        )
    ],
    "a barrier does not catch up": [
        ("cluster/src/read.rs", "            Some(index) => timeout(APPLY", "Some(_) if ON => true, SAME"),
    ],
    "no margin": [(f"{LEASES}/holder.rs", "    duration * 4 / 5", "if ON { duration } else { SAME }")],
    "a holder reports what it has stored": [
        (
            "cluster/src/server.rs",
            "            Request::Applied(entry) => ",
            "Request::Applied(entry) if ON => PeerResponse::Confirmed(entry), SAME",
        )
    ],
    "a release is settled at once": [
        (f"{LEASES}/evidence.rs", "self.reached_by(id, holder, now) >= released", "ON || SAME"),
    ],
    "the roster is ignored": [
        (f"{LEASES}/holder.rs", ROW, "let duration = if ON { Duration::from_secs(2) } else { SAME duration };")
    ],
    "the views are read before the lease": [
        (
            CLIENT,
            "        let Some(lease) = self.node.lease()",
            "let early: Vec<_> = before.iter().copied().filter(|(number, _)| self.is_active(*number)).collect(); "
            "let delay = if ON { sleep(delay).await; Duration::ZERO } else { delay }; SAME",
        ),
        (CLIENT, "        if !self.node.confirm(lease) {", "let permits = if ON { early } else { permits }; SAME"),
    ],
    # The simulation cannot pause within this function, so the row is the one of an earlier call.
    "the roster is read before the lease": [
        (
            f"{LEASES}/holder.rs",
            LAST_BARRIER,
            "use std::{cell::RefCell, collections::BTreeMap}; "
            "thread_local!(static LISTED: RefCell<BTreeMap<u64, Instant>> = RefCell::default()); "
            "let me = self.settings.node_id; "
            "if self.applied.borrow().roster.listed(me).is_some() "
            "{ LISTED.with_borrow_mut(|it| it.insert(me, Instant::now())); } "
            "let was_listed = LISTED.with_borrow(|it| it.get(&me).is_some_and(|at| at.elapsed().as_millis() < 300)); "
            "SAME if ON && was_listed && age < Duration::from_millis(1600) "
            "{ return Some(LocalRead { margin: age, is_stale: false, generation }); }",
        )
    ],
    "a lease survives a restart": [
        (
            f"{LEASES}/holder.rs",
            "    let (started, mut last_check)",
            "if ON { shared.leases.pass_barrier(shared.leases.begin_barrier(&shared.settings)); } SAME",
        )
    ],
    "a lease survives a snapshot": [
        ("raft/src/store/applied.rs", "self.installs.fetch_add(1, SeqCst);", "if !ON { SAME }"),
    ],
    "the clocks stop in a suspend": [
        ("cluster/tests/nodes/simulation/world.rs", "*process.suspended.lock().unwrap() += STEP;", "if !ON { SAME }"),
    ],
    "a barrier lacks committed entries": [
        (
            "cluster/src/read.rs",
            "        match index {",
            "let index = index.map(|it| if ON { it.saturating_sub(3) } else { it }); SAME",
        ),
    ],
}


def mutated_files() -> dict[str, str]:
    files: dict[str, str] = {}
    for name, changes in MUTATIONS.items():
        for file, same, replacement in changes:
            text = files.get(file) or (ROOT / file).read_text(encoding="utf-8")
            if text.count(same) != 1:
                sys.exit(f"the mutation `{name}` no longer fits {file}: adapt it in {__file__}")
            is_on = f'std::env::var("MUTATION").is_ok_and(|it| it == "{name}")'
            files[file] = text.replace(same, re.sub(r"\bON\b", is_on, replacement).replace("SAME", same))
    return files


def build(files: dict[str, str]) -> str:
    """Returns the program with the simulation. The copy shares the dependencies that are built already."""
    copy = ROOT / "target/mutations"
    shutil.rmtree(copy, ignore_errors=True)
    shutil.copytree(ROOT, copy, ignore=shutil.ignore_patterns("target", ".git", "node_modules"))
    for file, text in files.items():
        (copy / file).write_text(text, encoding="utf-8")
    command = ["cargo", "test", "--workspace", "--locked", "--test", "nodes", "--no-run"]
    command += ["--message-format", "json-render-diagnostics"]
    # A wrapper of its own keeps Cargo from taking the mutated crates for the real ones.
    variables = {**os.environ, "CARGO_TARGET_DIR": str(ROOT / "target"), "RUSTC_WORKSPACE_WRAPPER": "env"}
    lines = subprocess.check_output(command, cwd=copy, env=variables, text=True).splitlines()
    return str(next(it["executable"] for it in map(json.loads, lines) if it.get("executable")))


def failures(program: str, mutation: str) -> list[str]:
    variables = {**os.environ, "MUTATION": mutation}
    done = subprocess.run([program, "simulation::leases"], env=variables, capture_output=True, text=True, check=False)
    return re.findall(r"^test simulation::leases::(\S+) \.\.\. FAILED", done.stdout, re.MULTILINE)


def main(*names: str) -> None:
    files = mutated_files()
    if names == ("--list",):
        return print("\n".join(MUTATIONS))
    program = build(files)
    if failed := failures(program, ""):
        sys.exit(f"tests fail without a mutation: {failed}")
    results = []
    for name in names or MUTATIONS:
        results.append(failures(program, name))
        print(f"{name}: {', '.join(results[-1]) or 'NOT DETECTED'}", flush=True)
    return None if all(results) else sys.exit("the simulation needs a test for each mutation that it did not detect")


if __name__ == "__main__":
    main(*sys.argv[1:])
