"""Runs examples/run.py, and follows examples/README.md."""

import os
import re
import select
import shlex
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

import httpx2
import pytest

from tests.harness.accounts import VERSION
from tests.harness.node import PORTS, TIMEOUT_SECONDS, CheckFailedError, require, run
from tests.services.gateways.expectations import wait_until

EXAMPLES = Path(__file__).resolve().parents[1] / "examples"
# Includes the installation.
START_SECONDS = 360
ORDER = '{"item":"apples","reservedFor":"ada","reservedBy":"orders"}'


class Instructions:
    """What run.py prints."""

    def __init__(self, output: str):
        [(self.web, self.password)] = re.findall(r"Open (\S+) .* password (\S+)", output)

        exports = re.findall(r"^export (\w+)=(.*)$", output, re.MULTILINE)
        self.variables = {name: shlex.split(value)[0] for name, value in exports}


def expect(response: httpx2.Response, status: int, text: str = "") -> None:
    is_expected = response.status_code == status and text in response.text
    require(is_expected, f"{response.url}: expected {status} {text}, got {response.status_code} {response.text}")


def sign_in(browser: httpx2.Client, instructions: Instructions) -> None:
    credentials = {**VERSION, "X-OpenAM-Username": "ada", "X-OpenAM-Password": instructions.password}
    login = browser.post(f"{instructions.variables['QUORATE_URL']}/json/authenticate", headers=credentials, json={})

    consent = browser.get("/")
    expect(consent, 200, "Place and read your orders")

    decision = {**consent.url.params, "decision": "allow", "csrf": login.json()["tokenId"]}
    expect(browser.post(consent.url.copy_with(query=None), data=decision), 200, "Order an apple")


def follow_readme(browser: httpx2.Client, instructions: Instructions) -> None:
    def order() -> httpx2.Response:
        return browser.post("/orders", data={"item": "apples"}, headers={"Origin": instructions.web})

    expect(browser.get("/callback?code=unrequested"), 400)
    sign_in(browser, instructions)

    expect(browser.get("/items"), 200, '{"apples":12,"pears":3}')
    expect(order(), 201, ORDER)
    expect(browser.get("/users/ada/orders"), 200, ORDER)
    expect(browser.get("/users/bob/orders"), 403)
    expect(browser.post("/orders", data={"item": "apples"}, headers={"Origin": "null"}), 403)

    readme = (EXAMPLES / "README.md").read_text("utf-8")
    _start, *withdraw, restore = re.findall(r"^\$ (.*)$", readme, re.MULTILINE)

    run(["sh", "-ec", "\n".join(withdraw)], EXAMPLES, instructions.variables)
    expect(order(), 502, "orders got no token for stock")
    expect(browser.get("/items"), 200, '"apples":11')

    run(["sh", "-ec", restore], EXAMPLES, instructions.variables)
    wait_until("orders gets a token again", lambda: order().status_code == 201)


def read_instructions(example: subprocess.Popen[bytes]) -> Instructions:
    assert example.stdout
    deadline = time.monotonic() + START_SECONDS
    output = b""

    while b"Ctrl-C" not in output:
        remaining = max(0, deadline - time.monotonic())
        readable, _, _ = select.select([example.stdout], [], [], remaining)
        require(bool(readable), f"the example did not start in time:\n{output.decode()}")

        chunk = os.read(example.stdout.fileno(), 65536)
        require(bool(chunk), f"the example did not start:\n{output.decode()}")
        output += chunk

    return Instructions(output.decode())


def interrupt(example: subprocess.Popen[bytes]) -> None:
    example.send_signal(signal.SIGINT)
    try:
        example.wait(TIMEOUT_SECONDS)
    except subprocess.TimeoutExpired:
        example.kill()
        raise CheckFailedError("the example did not stop after Ctrl-C") from None


@pytest.mark.extended
def test_the_example_follows_its_readme(binary: Path) -> None:
    command = [sys.executable, str(EXAMPLES / "run.py"), "--quorate", str(binary)]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as example:
        try:
            instructions = read_instructions(example)
            with httpx2.Client(
                base_url=instructions.web,
                follow_redirects=True,
                timeout=TIMEOUT_SECONDS,
                trust_env=False,
                headers={"Connection": "close"},
            ) as browser:
                follow_readme(browser, instructions)
        finally:
            interrupt(example)

    require(example.returncode == 0, f"the example exited with status {example.returncode}")
    require(not Path(instructions.variables["SHOP"]).exists(), "the data was not removed")

    for url in (instructions.web, instructions.variables["QUORATE_URL"]):
        require(httpx2.URL(url).port in PORTS, f"an outgoing connection could take the port of {url}")

        with socket.socket() as probe:
            require(probe.connect_ex(("127.0.0.1", httpx2.URL(url).port)) != 0, f"{url} is still running")


def test_a_missing_binary_is_reported() -> None:
    command = [sys.executable, str(EXAMPLES / "run.py"), "--quorate", str(EXAMPLES / "missing")]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=TIMEOUT_SECONDS)
    require(done.returncode == 1 and done.stderr.startswith("Not found: "), f"without a binary: {done.stderr}")
