"""Keeps the tests' Python programs on loopback.

At each start Toil connects a socket to an outside address to learn its own. If that fails, it uses 127.0.0.1.
"""

import sys
from typing import Any, Tuple

LOOPBACK = (None, "localhost", "127.0.0.1", "::1")


def refuse_other_hosts(event: str, arguments: Tuple[Any, ...]) -> None:
    if event in ("socket.getaddrinfo", "socket.gethostbyname", "socket.gethostbyaddr"):
        host = arguments[0]
    elif event in ("socket.connect", "socket.sendto") and isinstance(arguments[1], tuple):
        host = arguments[1][0]
    else:
        return
    if host not in LOOPBACK:
        raise PermissionError(f"the tests use only loopback, not {host}")


sys.addaudithook(refuse_other_hosts)
