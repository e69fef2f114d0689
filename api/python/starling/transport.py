"""HTTP for nodes and issuers. Redirects are never followed, so that a token reaches no other host."""

from __future__ import annotations

import http.client
import ipaddress
import socket
import ssl
import urllib.request
from typing import Any
from urllib.parse import urlsplit

# What a connection can raise.
FAILURES = (OSError, http.client.HTTPException)


def is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost" or host.endswith(".localhost")


def _connect(address: tuple[str, int], *arguments: Any) -> socket.socket:
    """Connect names below .localhost to this machine (RFC 6761), which few resolvers do."""
    host, port = address
    return socket.create_connection(("127.0.0.1" if host.endswith(".localhost") else host, port), *arguments)


class _Handler(urllib.request.HTTPHandler, urllib.request.HTTPSHandler):
    def do_open(self, http_class: Any, req: urllib.request.Request, **options: Any) -> http.client.HTTPResponse:
        def connection(*arguments: Any, **keywords: Any) -> Any:
            made = http_class(*arguments, **keywords)
            made._create_connection = _connect
            return made
        return super().do_open(connection, req, **options)


class Transport:
    def __init__(self, ca: str | None, timeout: float) -> None:
        self.timeout = timeout
        self._context = ssl.create_default_context()
        if ca:
            try:
                self._context.load_verify_locations(ca)
            except OSError as error:
                raise ValueError(f"ca: {ca} is not a PEM file of certificates: {error}") from None

    def open(
        self, method: str, url: str, headers: dict[str, str], body: bytes | None = None, timeout: float | None = None,
    ) -> http.client.HTTPResponse:
        """Return the response, whatever its status."""
        opener = urllib.request.OpenerDirector()
        opener.add_handler(_Handler(context=self._context))
        if not is_loopback(urlsplit(url).hostname or ""):
            opener.add_handler(urllib.request.ProxyHandler())
        request = urllib.request.Request(url, body, headers, method=method)
        response: http.client.HTTPResponse = opener.open(request, timeout=timeout or self.timeout)
        return response
