"""The steps and lanes of .ci/run, with stand-in commands."""

import re
import signal
import subprocess
import time
from pathlib import Path

import pytest

LIBRARY = Path(__file__).resolve().parents[2] / ".ci/steps.sh"
TIMEOUT_SECONDS = 60
# `await FILE` waits until another lane has written the file. `linger FILE` writes its process ID there, and stays.
PRELUDE = f"""
set -euo pipefail
source "{LIBRARY}"
await() {{ for _ in $(seq 300); do [ ! -s "$1" ] || return 0; sleep 0.1; done; return 1; }}
linger() {{ echo "$BASHPID" > "$1"; exec sleep 100; }}
begin_run records
"""


def start(script: str, directory: Path) -> subprocess.Popen[str]:
    # A shell cannot trap a signal that was ignored when it started, as SIGINT is in a background job.
    command = ["env", "--default-signal=INT", "bash", "-c", PRELUDE + script]
    return subprocess.Popen(command, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def finish(run: subprocess.Popen[str]) -> tuple[int, str]:
    output = run.communicate(timeout=TIMEOUT_SECONDS)[0]
    return run.returncode, output


def failures(output: str) -> set[str]:
    """Returns the failures that are named after the table of durations."""
    return {line.removeprefix("FAILED: ") for line in output.partition(" in all\n")[2].splitlines()}


def wait_until_written(file: Path) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (file.exists() and file.read_text()):
        assert time.monotonic() < deadline
        time.sleep(0.05)


def is_running(pid_file: Path) -> bool:
    try:
        return "State:\tZ" not in Path("/proc", pid_file.read_text().strip(), "status").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return False


def test_lanes_overlap_and_their_logs_are_printed_whole(tmp_path: Path) -> None:
    script = """
    ping() { echo ping 1; echo > pinged; await ponged; echo ping 2 >&2; }
    pong() { await pinged; echo pong 1; echo > ponged; echo pong 2; }
    left() { step first ping; step second true; }
    right() { step third pong; }
    lane left
    lane right
    step fourth await ponged
    wait_for_lanes
    """

    status, output = finish(start(script, tmp_path))

    assert (status, failures(output)) == (0, set())
    assert "== first\nping 1\nping 2\n" in output
    assert "== third\npong 1\npong 2\n" in output
    rows = set(re.findall(r"^ +\d+ s +\d+ s  (\w+) +(\w+)$", output, re.MULTILINE))
    assert rows == {("left", "first"), ("left", "second"), ("right", "third"), ("main", "fourth"), ("in", "all")}


def test_each_step_reports_its_own_processor_time(tmp_path: Path) -> None:
    script = """
    burn() { python3 -c 'import time; all(iter(lambda: time.process_time() < 2, False))'; echo > burnt; }
    side() { step busy burn; }
    outlast() { await burnt; sleep 1; }
    lane side
    step idle outlast
    wait_for_lanes
    """

    output = finish(start(script, tmp_path))[1]

    rows = re.findall(r"^ +\d+ s +(\d+) s  \w+ +(\w+)$", output, re.MULTILINE)
    seconds = {name: int(processor) for processor, name in rows}
    assert seconds["busy"] >= 2 > seconds["idle"]
    assert seconds["all"] == seconds["busy"] + seconds["idle"]


@pytest.mark.parametrize("runner", ["steps", "lane steps; wait_for_lanes"])
def test_a_failed_step_fails_the_run_and_later_steps_still_run(runner: str, tmp_path: Path) -> None:
    script = f"""
    fail_early() {{ false; touch ignored; }}
    steps() {{ step early fail_early; step missing ./missing; step later touch later; }}
    {runner}
    """

    status, output = finish(start(script, tmp_path))

    assert (status, failures(output)) == (1, {"early (exit status 1)", "missing (exit status 127)"})
    assert (tmp_path / "later").exists()
    assert not (tmp_path / "ignored").exists()


@pytest.mark.parametrize(
    ("script", "failure"),
    [
        ("broken() { false; step a true; }; lane broken; wait_for_lanes", "lane broken (exit status 1)"),
        ("false; step a true", "the script ended between steps (exit status 1)"),
        ("step build false; stop_if_failed; step a true", "build (exit status 1)"),
    ],
)
def test_steps_that_were_left_out_fail_the_run(script: str, failure: str, tmp_path: Path) -> None:
    status, output = finish(start(script, tmp_path))

    assert (status, failures(output)) == (1, {failure})
    assert "== a\n" not in output


def test_processes_that_a_step_leaves_behind_are_ended(tmp_path: Path) -> None:
    script = """
    leak() { linger plain & (trap '' TERM; linger stubborn) & await plain; await stubborn; }
    step leak leak > log 2>&1
    """

    assert finish(start(script, tmp_path))[0] == 0
    assert not is_running(tmp_path / "plain")
    assert not is_running(tmp_path / "stubborn")


@pytest.mark.parametrize("cause", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_ends_all_lanes_and_prints_their_logs(cause: signal.Signals, tmp_path: Path) -> None:
    script = """
    slow() { echo progress; linger aside; }
    side() { step slow slow; step later touch later; }
    lane side
    step front linger front
    wait_for_lanes
    """
    run = start(script, tmp_path)
    wait_until_written(tmp_path / "aside")
    wait_until_written(tmp_path / "front")

    run.send_signal(cause)
    status, output = finish(run)

    assert status == 128 + cause
    assert failures(output) == {"front (interrupted)", "slow (interrupted)", "lane side (exit status 143)"}
    assert "== slow\nprogress\n" in output
    assert not is_running(tmp_path / "aside")
    assert not is_running(tmp_path / "front")
    assert not (tmp_path / "later").exists()


def test_a_failure_in_a_lane_within_a_lane_is_reported(tmp_path: Path) -> None:
    script = """
    fail() { await started; echo inner output; false; }
    inner() { step nested fail; }
    outer() { lane inner; step beside sh -c 'echo > started'; wait_for_lanes; }
    lane outer
    wait_for_lanes
    """
    status, output = finish(start(script, tmp_path))

    assert (status, failures(output)) == (1, {"nested (exit status 1)"})
    assert "inner output" in output
