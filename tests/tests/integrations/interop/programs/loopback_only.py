"""Runs a Python script, and ends it before it resolves, connects to or listens on any host other than loopback."""

import os
import runpy
import site
import sys


def check(event, arguments):
    if event in ("socket.getaddrinfo", "socket.gethostbyname"):
        host = arguments[0]
    elif event in ("socket.connect", "socket.bind") and isinstance(arguments[1], tuple):
        host = arguments[1][0]
    else:
        return
    if host not in ("127.0.0.1", "::1"):
        print(f"the program tried to use the host {host!r}", file=sys.stderr, flush=True)
        os._exit(3)


# The machine's own packages would hide a dependency that the installer omits.
sys.path[:] = [path for path in sys.path if path not in site.getsitepackages()]
sys.addaudithook(check)
del sys.argv[0]
runpy.run_path(sys.argv[0], run_name="__main__")
