"""A paused process must not respond to a later request, however busy the machine is."""

import os
import subprocess

import pytest

from tests.harness.node import CheckFailedError, pause_process


def test_a_process_has_stopped_when_the_call_returns() -> None:
    with subprocess.Popen(["sleep", "600"]) as process:
        try:
            pause_process(process.pid)

            assert os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WNOWAIT | os.WNOHANG)
        finally:
            process.kill()


def test_a_process_that_has_ended_cannot_be_paused() -> None:
    with subprocess.Popen(["true"]) as process:
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)

        with pytest.raises(CheckFailedError, match="has ended"):
            pause_process(process.pid)
