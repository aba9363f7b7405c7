#!/usr/bin/env python3
"""Starts Quorate, the API stock behind a gateway, and the service orders, on free loopback ports. Ctrl-C stops them."""

import argparse
import os
import re
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import urlopen

HERE = Path(__file__).resolve().parent
NGINX_GLOBALS = "daemon off; master_process off;" + (" user root root;" if os.geteuid() == 0 else "")
# The file in deploy/gateways, and the arguments.
GATEWAYS = {
    "nginx": ("nginx.conf", ["-e", "stderr", "-p", ".", "-c", "nginx.conf", "-g", NGINX_GLOBALS]),
    "caddy": ("Caddyfile", ["run", "--config", "Caddyfile"]),
}


def find(programs: list[str], advice: str) -> Path:
    """Returns the first of these programs that exists."""
    found = (shutil.which(program, path=f"{os.environ['PATH']}:/usr/sbin") for program in programs)
    return Path(next(filter(None, found), None) or sys.exit(f"Not found: {' or '.join(programs)}. {advice}")).absolute()


def responds(url: str) -> bool:
    try:
        with urlopen(url, timeout=10):
            return True
    except OSError as error:
        return isinstance(error, HTTPError) and error.code == 401


def run(quorate: Path, gateway: Path, stack: ExitStack) -> None:
    directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="quorate-example-")))
    with ExitStack() as probes:
        ports = [probes.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(5)]
    node, peer, edge, stock, orders = ports
    credentials = {"QUORATE_ADMIN_PASSWORD": secrets.token_hex(12), "SECRET_ORDERS": secrets.token_hex(12)}
    url = f"http://127.0.0.1:{node}/am"

    def start(name: str, command: list[str | Path], ready_url: str, **variables: str) -> None:
        log = directory / f"{name}.log"
        with log.open("wb") as output:
            # In its own session, so that Ctrl-C reaches only this program, which stops the others in order.
            process = subprocess.Popen(
                command, cwd=directory, env=variables, stdout=output, stderr=output, start_new_session=True
            )
        stack.enter_context(process)
        stack.callback(process.terminate)
        deadline = time.monotonic() + 60
        while not responds(ready_url):
            if process.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"{name} did not start:\n{log.read_text()[-2000:]}")
            time.sleep(0.1)

    serve: list[str | Path] = [quorate, "serve", "--http", f"127.0.0.1:{node}", "--peer", f"127.0.0.1:{peer}"]
    start("quorate", serve, f"http://127.0.0.1:{node}/readyz", **credentials)
    if subprocess.call([quorate, "apply", "--url", url, HERE / "stock.yaml"], env=credentials) != 0:
        sys.exit("stock.yaml could not be applied.")
    start("stock", [sys.executable, HERE / "stock.py"], f"http://127.0.0.1:{stock}", PORT=str(stock))

    # The configuration listens on 8000, and expects the API on 9000 and three nodes on 8080 to 8082.
    file, arguments = GATEWAYS[gateway.name]
    actual = {"8000": edge, "9000": stock, "8080": node, "8081": node, "8082": node}
    configuration = (HERE.parent / "deploy/gateways" / file).read_text()
    (directory / file).write_text(re.sub(r":(\d{4})\b", lambda port: f":{actual[port[1]]}", configuration))
    stock_url, orders_url = f"http://127.0.0.1:{edge}", f"http://127.0.0.1:{orders}"
    start(gateway.name, [gateway, *arguments], stock_url, HOME=str(directory))

    settings = {"ISSUER": f"{url}/oauth2", "STOCK_URL": stock_url, "SECRET_ORDERS": credentials["SECRET_ORDERS"]}
    start("orders", [sys.executable, HERE / "orders.py"], f"{orders_url}/items/apples", PORT=str(orders), **settings)

    exports = {"ORDERS": orders_url, "GATEWAY": stock_url, "QUORATE_URL": url, **credentials}
    print(f"orders calls stock through {gateway.name}. The logs are in {directory}. In another terminal, run:\n")
    print(*(f"export {name}={value}" for name, value in exports.items()), "curl $ORDERS/items/apples", sep="\n")
    print("\nexamples/README.md has more to try. Ctrl-C stops everything and removes the data.", flush=True)
    signal.pause()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quorate", metavar="BINARY", help="default: a build in target/, or quorate in the PATH")
    parser.add_argument("--gateway", choices=GATEWAYS, help="default: the first that is installed")
    options = parser.parse_args()
    builds = [str(HERE.parent / "target" / profile / "quorate") for profile in ("quick", "release", "debug")]
    quorate = find([options.quorate] if options.quorate else [*builds, "quorate"], "Run `cargo build --profile quick`.")
    gateway = find([options.gateway] if options.gateway else [*GATEWAYS], "Install it, for example with apt-get.")
    os.environ["no_proxy"] = "127.0.0.1"
    for stop in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(stop, signal.default_int_handler)
    with ExitStack() as stack, suppress(KeyboardInterrupt):
        run(quorate, gateway, stack)


if __name__ == "__main__":
    main()
