"""Runs examples/run.py with each gateway, and follows examples/README.md.

Usage: python3 -m tests.example BINARY GATEWAY...
"""

import argparse
import json
import re
import signal
import socket
import subprocess
import sys
import tempfile
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlsplit

from tests.harness.node import TIMEOUT_SECONDS, CheckFailedError, require, run

EXAMPLES = Path(__file__).resolve().parents[1] / "examples"
APPLES = json.dumps({"item": "apples", "count": 12, "caller": "orders"})


def expect(method: str, url: str, status: int, *parts: str) -> None:
    with closing(HTTPConnection(urlsplit(url).netloc, timeout=TIMEOUT_SECONDS)) as connection:
        connection.request(method, "/items/apples")
        response = connection.getresponse()
        body = response.read().decode()
    is_expected = response.status == status and all(part in body for part in parts)
    require(is_expected, f"{method} {url}: expected {status} with {parts}, got {response.status} {body}")


def follow_readme(binary: Path, variables: dict[str, str]) -> None:
    orders = variables["ORDERS"]
    expect("GET", orders, 200, APPLES)
    expect("GET", variables["GATEWAY"], 401)
    expect("DELETE", orders, 502, '"status": 403', "insufficient_scope")

    with tempfile.TemporaryDirectory() as directory:
        withdrawn = Path(directory) / "withdrawn.yaml"
        withdrawn.write_text(run(["sed", "/client: orders/d", "stock.yaml"], EXAMPLES))
        run([binary, "apply", withdrawn], EXAMPLES, variables)
    expect("GET", orders, 502, '"status": 400', "invalid_scope")
    run([binary, "apply", "stock.yaml"], EXAMPLES, variables)
    expect("GET", orders, 200, APPLES)


def check_example(binary: Path, gateway: str) -> None:
    command = [sys.executable, str(EXAMPLES / "run.py"), "--quorate", str(binary), "--gateway", gateway]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as example:
        try:
            output = ""
            for line in example.stdout or ():
                output += line
                if "Ctrl-C" in line:
                    break
            require("Ctrl-C" in output, f"the example did not start:\n{output}")
            variables = dict(re.findall(r"^export (\w+)=(.*)$", output, re.MULTILINE))
            follow_readme(binary, variables)
        finally:
            example.send_signal(signal.SIGINT)
    require(example.returncode == 0, f"the example exited with status {example.returncode}")
    require(not Path(re.findall(r"The logs are in (\S+)\. ", output)[0]).exists(), "the data was not removed")
    for name in ("ORDERS", "GATEWAY", "QUORATE_URL"):
        with socket.socket() as probe:
            require(probe.connect_ex(("127.0.0.1", urlsplit(variables[name]).port)) != 0, f"{name} is still running")


def check_missing_binary() -> None:
    command = [sys.executable, str(EXAMPLES / "run.py"), "--quorate", str(EXAMPLES / "missing")]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    require(done.returncode == 1 and done.stderr.startswith("Not found: "), f"without a binary: {done.stderr}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("gateways", nargs="+")
    options = parser.parse_args()
    try:
        check_missing_binary()
        for gateway in options.gateways:
            check_example(options.binary.resolve(), gateway)
            print(f"the example works with {gateway}")
    except CheckFailedError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
