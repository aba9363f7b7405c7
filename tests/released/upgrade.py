#!/usr/bin/env python3
"""Upgrades three nodes under load, rolls back, upgrades again, and raises the format level.

Clients get, introspect and revoke tokens, opaque and client-based, through HAProxy with the settings in deploy/. Ends with
status 1 if a request fails, a token is lost, or a revoked one is active again. After each restart, `crossings.py` runs.
Needs `haproxy`; uses loopback only.
"""

import argparse
import base64
import http.client
import json
import os
import re
import secrets
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from crossings import Crossings

PASSWORD = secrets.token_hex(16)
MASTER_KEY = base64.b64encode(secrets.token_bytes(32)).decode()
CLIENTS = {"opaque": False, "signed": True}
NODES = (1, 2, 3)


def free_ports(count):
    """Returns ports below those that outgoing connections take."""
    found = []
    for port in range(20000 + os.getpid() % 10000, 32000):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                found.append(port)
        if len(found) == count:
            return found
    sys.exit("no free ports")


def send(connection, method, path, body=None, headers=None):
    """Returns the JSON of a successful answer."""
    kind = "application/x-www-form-urlencoded" if isinstance(body, str) else "application/json"
    body = json.dumps(body) if isinstance(body, dict) else body
    connection.request(
        method, f"/am{path}", body, {"Content-Type": kind, "X-Requested-With": "test", **(headers or {})}
    )
    answer = connection.getresponse()
    text = answer.read()
    if answer.status >= 300:
        raise OSError(f"{path}: {answer.status} {text[:200]}")
    return json.loads(text or "{}")


def connect(port):
    return http.client.HTTPConnection("127.0.0.1", port, timeout=30)


def oauth(connection, client, path, form):
    return send(connection, "POST", f"/oauth2/{path}", f"client_id={client}&client_secret={PASSWORD}&{form}")


class Cluster:
    def __init__(self, folder: Path, new: Path) -> None:
        self.folder, self.new, self.running = folder, new, {}
        self.front, *ports = free_ports(7)
        self.http, self.peer = dict(zip(NODES, ports)), dict(zip(NODES, ports[3:]))

    def spawn(self, name, command, variables=None):
        with open(self.folder / f"{name}.log", "ab") as log:
            self.running[name] = subprocess.Popen(command, env=variables, stdout=log, stderr=log)

    def start(self, node, binary):
        members = ",".join(f"{n}=127.0.0.1:{port}" for n, port in self.peer.items())
        command = [
            binary,
            "serve",
            "--dev",
            "--node-id",
            str(node),
            "--data-dir",
            self.folder / str(node),
            "--cluster",
            members,
        ]
        command += ["--http", f"127.0.0.1:{self.http[node]}", "--peer", f"127.0.0.1:{self.peer[node]}"]
        variables = {"QUORATE_ADMIN_PASSWORD": PASSWORD, "QUORATE_MASTER_KEY": MASTER_KEY}
        if binary == self.new:
            variables["QUORATE_DIGEST_INTERVAL_SECONDS"] = "2"
        self.spawn(node, command, {**variables, "QUORATE_BASE_URL": f"http://127.0.0.1:{self.front}"})

    def ready(self, node):
        for _ in range(600):
            if self.running[node].poll() is not None:
                break
            try:
                return send(connect(self.http[node]), "GET", "/json/health/ready")
            except OSError:
                time.sleep(0.1)
        sys.exit(f"node {node} does not get ready:\n" + (self.folder / f"{node}.log").read_text()[-2000:])

    def start_balancer(self):
        settings = (
            (Path(__file__).parents[2] / "deploy/haproxy.cfg").read_text().split("resolvers docker\n    nameserver")[0]
        )
        settings = settings.replace(" resolvers docker", "").replace("bind :8080", f"bind 127.0.0.1:{self.front}")
        settings = re.sub(r"node(\d):8080", lambda found: f"127.0.0.1:{self.http[int(found[1])]}", settings)
        settings = settings.replace("global\n", f"global\n    stats socket {self.folder}/balancer level admin\n", 1)
        (self.folder / "haproxy.cfg").write_text(settings.replace("option httplog", "option dontlog-normal"))
        self.spawn("balancer", ["haproxy", "-db", "-f", self.folder / "haproxy.cfg"])
        time.sleep(2)

    def tell_balancer(self, node, state):
        with socket.socket(socket.AF_UNIX) as balancer:
            balancer.connect(str(self.folder / "balancer"))
            balancer.sendall(f"set server nodes/node{node} state {state}\n".encode())
            balancer.recv(100)

    def replace_binary(self, node, binary, pause):
        # Release 0.1 closes its port without waiting for a balancer.
        self.tell_balancer(node, "drain")
        time.sleep(pause)
        self.running[node].terminate()
        self.running[node].wait(30)
        self.start(node, binary)
        self.ready(node)
        self.tell_balancer(node, "ready")
        time.sleep(pause)

    def raise_level(self, binary: Path, node: int = 1) -> "subprocess.CompletedProcess[str]":
        command = [str(binary), "cluster", "upgrade", "--peer", f"127.0.0.1:{self.peer[node]}"]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def metric(self, node: int, name: str) -> float:
        connection = connect(self.http[node])
        connection.request("GET", "/metrics")
        found = re.search(rf"^{name} (\S+)$", connection.getresponse().read().decode(), re.MULTILINE)
        return float(found[1]) if found else sys.exit(f"node {node} has no metric {name}")

    def write_snapshots(self, binary):
        """A backup makes its node write a snapshot."""
        for node, port in self.peer.items():
            command = [binary, "cluster", "backup", self.folder / f"{node}.backup", "--peer", f"127.0.0.1:{port}"]
            subprocess.run(command, check=True, capture_output=True)

    def register_clients(self):
        node = connect(self.http[1])
        login = {"X-OpenAM-Username": "amAdmin", "X-OpenAM-Password": PASSWORD}
        session = {"iPlanetDirectoryPro": send(node, "POST", "/json/authenticate", {}, login)["tokenId"]}
        for name, is_signed in CLIENTS.items():
            client = {
                "coreOAuth2ClientConfig": {"userpassword": PASSWORD, "scopes": ["api"], "defaultScopes": ["api"]},
                "advancedOAuth2ClientConfig": {
                    "grantTypes": ["client_credentials"],
                    "tokenEndpointAuthMethod": "client_secret_post",
                },
                "overrideOAuth2ClientConfig": {"providerOverridesEnabled": True, "statelessTokensEnabled": is_signed},
            }
            send(node, "PUT", f"/json/realm-config/agents/OAuth2Client/{name}", client, session)
        return session["iPlanetDirectoryPro"]

    def end(self):
        for process in self.running.values():
            process.kill()
            process.wait()


class Load:
    """Clients that note what was acknowledged: whether each token has to be active."""

    def __init__(self, port, clients):
        self.tokens, self.faults, self.is_over = [], [], False
        self.threads = [
            threading.Thread(target=self.work, args=(port, list(CLIENTS)[n % 2]), daemon=True) for n in range(clients)
        ]
        for thread in self.threads:
            thread.start()

    def check(self, connection, client, token, is_active):
        if oauth(connection, client, "introspect", f"token={token}")["active"] != is_active:
            self.faults.append(f"{client}: " + ("a token is lost" if is_active else "a revoked token is active"))

    def work(self, port, client):
        connection, is_kept = connect(port), False
        while not self.is_over:
            try:
                token = oauth(connection, client, "access_token", "grant_type=client_credentials")["access_token"]
                if (token.count(".") == 2 and token.startswith("eyJ")) != CLIENTS[client]:
                    self.faults.append(f"{client}: a token of the other form")
                if not is_kept:
                    self.check(connection, client, token, True)
                    oauth(connection, client, "token/revoke", f"token={token}")
                self.tokens.append((client, token, is_kept))
                self.check(connection, client, token, is_kept)
                is_kept = not is_kept
            except (OSError, http.client.HTTPException) as error:
                self.faults.append(f"a request failed: {error}")
                connection.close()

    def stop(self):
        self.is_over = True
        for thread in self.threads:
            thread.join()


def run(cluster, old, new, clients, pause):
    for node in NODES:
        cluster.start(node, old)
    for node in NODES:
        cluster.ready(node)
    crossings = Crossings(list(cluster.http.values()), PASSWORD, cluster.register_clients())
    cluster.start_balancer()
    load = Load(cluster.front, clients)

    def roll(title, binary, nodes=NODES):
        for node in nodes:
            cluster.replace_binary(node, binary, pause)
            crossings.check()
        print(f"{title}: {len(load.tokens)} tokens and {len(load.faults)} faults so far", flush=True)

    roll("upgraded", new)
    cluster.write_snapshots(new)
    roll("back at the release", old)
    roll("two of three upgraded", new, NODES[:2])
    if any("older build" not in cluster.raise_level(new, node).stderr for node in NODES):
        load.faults.append("raising the format level was not rejected beside an older build")
    roll("upgraded again", new, NODES[2:])
    if (raised := cluster.raise_level(new)).returncode != 0:
        load.faults.append(f"the format level was not raised: {raised.stderr}")
    roll("format level raised, and nodes restarted", new)
    time.sleep(10)
    load.stop()
    for node in NODES:
        if cluster.metric(node, "quorate_format_level") != cluster.metric(node, "quorate_format_level_supported"):
            load.faults.append("a node is below its format level")
        if not cluster.metric(node, "quorate_state_digest_comparisons_total"):
            load.faults.append("a node has not compared its state")
        if cluster.metric(node, "quorate_state_digest_mismatches"):
            load.faults.append("the replicas differ")
        if not cluster.metric(node, 'quorate_reads_total{by="lease"}'):
            load.faults.append("a node has used no read lease")
    if any((cluster.folder / str(node) / "snap").exists() for node in NODES):
        load.faults.append("a data directory has kept its old layout")

    def check_share(share):
        connection = connect(cluster.http[NODES[share % len(NODES)]])
        for token in load.tokens[share::clients]:
            load.check(connection, *token)

    with ThreadPoolExecutor(clients) as pool:
        list(pool.map(check_share, range(clients)))
    revoked = sum(not is_active for *_, is_active in load.tokens)
    print(f"{len(load.tokens)} tokens checked again, {revoked} of them revoked: {len(load.faults)} faults")
    for fault, count in Counter(load.faults).most_common(10):
        print(f"  {count} × {fault}")
    return bool(load.faults)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="binary of the last release")
    parser.add_argument("new", type=Path, help="today's binary")
    parser.add_argument("--clients", type=int, default=64)
    parser.add_argument("--pause", type=float, default=2, help="seconds before and after each restart")
    given = parser.parse_args()
    if not shutil.which("haproxy"):
        sys.exit("there is no haproxy: apt-get install -y haproxy")
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(Path(folder), given.new.resolve())
        try:
            return run(cluster, given.old.resolve(), given.new.resolve(), given.clients, given.pause)
        finally:
            cluster.end()


if __name__ == "__main__":
    sys.exit(main())
