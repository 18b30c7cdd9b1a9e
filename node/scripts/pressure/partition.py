"""Proxies the connections between the nodes of a local cluster, so that the first node can be cut off.

The fault tests' library, tests/src/cluster/trouble.c, redirects each node's peer connections to these ports.
"""

import contextlib
import itertools
import os
import pathlib
import select
import socket
import socketserver
import subprocess
import threading
from collections.abc import Iterator

SOURCE = pathlib.Path(__file__).resolve().parents[3] / "tests/src/cluster/trouble.c"
PORTS_PER_NODE = 10


class Link(socketserver.ThreadingTCPServer):
    """The connections from one node to another. Once it is cut, it discards their bytes, and neither node is notified."""

    allow_reuse_address = daemon_threads = True

    def __init__(self, port: int, target: int, cut: threading.Event) -> None:
        super().__init__(("127.0.0.1", port), Forwarder)
        self.target, self.cut = target, cut


class Forwarder(socketserver.BaseRequestHandler):
    server: Link

    def handle(self) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target)) as far:
            ends = {self.request: far, far: self.request}
            for end in ends:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while ends:
                for end in select.select(list(ends), [], [])[0]:
                    data = end.recv(65_536)
                    if self.server.cut.is_set():
                        if not data:
                            del ends[end]
                    elif data:
                        ends[end].sendall(data)
                    else:
                        return


@contextlib.contextmanager
def links(directory: pathlib.Path, peer_port: int, nodes: int) -> Iterator[tuple[dict[str, str], threading.Event]]:
    """Yields the environment for the cluster, and the event that cuts off its first node."""
    library, cut = directory / "trouble.so", threading.Event()
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, SOURCE, "-ldl"], check=True)
    with contextlib.ExitStack() as servers:
        for near, far in itertools.permutations(range(1, nodes + 1), 2):
            target = peer_port + far - 1
            link = servers.enter_context(Link(target + PORTS_PER_NODE * near, target, cut if 1 in (near, far) else threading.Event()))
            threading.Thread(target=link.serve_forever, args=[0.1], daemon=True).start()
            servers.callback(link.shutdown)
        yield os.environ | {"LD_PRELOAD": str(library), "TROUBLE_HOME": str(directory), "TROUBLE_PEERS": str(peer_port)}, cut
