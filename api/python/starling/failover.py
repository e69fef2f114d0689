"""Which nodes a client asks, by the rules of the command line."""

from __future__ import annotations

import json
import os
import tempfile
from contextlib import suppress
from urllib.parse import parse_qs, urlsplit

from .errors import LoginError
from .login import config_directory, origin, split_nodes
from .transport import is_loopback


def any_node(path: str) -> bool:
    """Report whether a request means the same at every node."""
    url = urlsplit(path)
    return url.path.split("/")[1] in ("", "requests", "direct", "offersets", "sessions", "uploads") and "here" not in parse_qs(url.query)


def _is_secure(url: str) -> bool:
    return url.startswith("https://") or url.startswith("http://") and is_loopback(urlsplit(url).hostname or "")


class Nodes:
    """The user's own node and its alternates: those of a list, or those that the node of her login has named."""

    def __init__(self, named: str | None, has_token: bool) -> None:
        named = named or os.environ.get("STARLING_NODE")
        self.own, *self.alternates = split_nodes(named)
        self._file = config_directory() / "starling" / "nodes.json"
        # A token that is given may be for another node than the login's.
        self.of_login = not (named or has_token or os.environ.get("STARLING_TOKEN")) and os.path.exists(self._file)
        if self.of_login:
            self.own, stored = self._read()
            self.alternates = self._usable(stored)
        origin(self.own)
        for url in self.alternates:
            if not _is_secure(url):
                raise ValueError(f"the list of nodes: {url!r} is not https, so the token could be read in transit")
        switch = os.environ.get("STARLING_FAILOVER") or "on"
        if switch not in ("on", "off"):
            raise ValueError(f"STARLING_FAILOVER is {switch!r}; set it to on or off")
        self.fail_over = switch == "on" and (self.of_login or bool(self.alternates))

    def learn(self, named: list[str]) -> None:
        """Take the alternates that the user's own node names, and store them unless another login has replaced it."""
        if not self.of_login or self._usable(named) == self.alternates:
            return
        self.alternates = self._usable(named)
        with suppress(OSError, LoginError):  # a read-only home keeps the old list
            if self._read()[0] == self.own:
                with tempfile.NamedTemporaryFile("w", dir=self._file.parent, delete=False) as file:
                    json.dump({"node": self.own, "alternates": self.alternates}, file)
                os.replace(file.name, self._file)

    def _usable(self, urls: list[str]) -> list[str]:
        return [url for url in urls if _is_secure(url) and (url.startswith("https:") or not self.own.startswith("https:"))]

    def _read(self) -> tuple[str, list[str]]:
        try:
            stored = json.loads(self._file.read_text())
            return stored["node"], stored.get("alternates", [])
        except (ValueError, KeyError, TypeError):
            raise LoginError(f"{self._file} is damaged; log in again: starling login --node URL") from None
