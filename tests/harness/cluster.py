"""Three nodes on the loopback interface."""

import secrets
from base64 import b64encode
from contextlib import ExitStack
from pathlib import Path

from .node import Node, free_ports


class Cluster:
    """Starts the nodes, and waits until they are ready. The stack kills them."""

    def __init__(self, binary: Path, directory: Path, stack: ExitStack, password: str):
        ports = free_ports(6)
        self.settings = {
            "QUORATE_ADMIN_PASSWORD": password,
            "QUORATE_MASTER_KEY": b64encode(secrets.token_bytes(32)).decode(),
            "QUORATE_CLUSTER": ",".join(f"{n + 1}=127.0.0.1:{port}" for n, port in enumerate(ports[3:])),
            "QUORATE_DEV": "true",
        }
        self.peer = f"127.0.0.1:{ports[3]}"
        self.nodes: list[Node] = []
        for n in range(3):
            (directory / str(n)).mkdir()
            settings = {**self.settings, "QUORATE_NODE_ID": str(n + 1)}
            self.nodes.append(Node([binary], directory / str(n), settings, ports[n::3]))
            stack.callback(self.nodes[-1].kill)
        for node in self.nodes:
            node.wait_until("it is ready", node.is_ready)
