"""Finds tokens where the command line does, and refreshes its logins."""

from __future__ import annotations

import base64
import json
import os
import sys
import tempfile
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any, Callable
from urllib.parse import urlencode, urlsplit

from .errors import LoginError
from .transport import FAILURES, Transport, is_loopback
from .values import instant

DEFAULT_NODE = "http://127.0.0.1:7733"
# A token is replaced this long before it expires, or a quarter of its lifetime if that is shorter.
_MARGIN = timedelta(seconds=30)
_AGAIN = "log in again: starling login"

Tokens = Callable[[], str]


def split_nodes(nodes: str | None) -> list[str]:
    """Read URLs with commas between them. The first is the user's own node."""
    return [url.strip().rstrip("/") for url in (nodes or DEFAULT_NODE).split(",")]


def origin(node: str) -> str:
    url = urlsplit(node)
    if url.scheme not in ("http", "https") or not url.hostname:
        raise ValueError(f"{node!r} is not the URL of a node; write it as {DEFAULT_NODE}")
    host = f"[{url.hostname}]" if ":" in url.hostname else url.hostname
    return f"{url.scheme}://{host}:{url.port or (443 if url.scheme == 'https' else 80)}"


def find_tokens(node: str, token: str | None, token_file: Path | None, transport: Transport) -> Tokens:
    """Return the source of a node's tokens, which gives "" where there is none.

    A token goes only to the node that it is for: the rules are those of the command line.
    """
    if token and token_file:
        raise TypeError("give token or token_file, not both")
    if token:
        return lambda: token or ""
    if token_file:
        return _from_file(token_file)
    named = os.environ.get("STARLING_NODE")
    usual = origin(node) == origin(split_nodes(named)[0])
    variable = os.environ.get("STARLING_TOKEN", "")
    if variable and (usual or not named):
        return lambda: variable
    directory = config_directory() / "starling"
    login = _Login(origin(node), transport)

    def current() -> str:  # looks each time: in a notebook, people log in after they have made the client
        if login.path.exists():
            return login.token()
        return _read_private(directory / "token") if usual and (directory / "token").exists() else ""
    return current


def is_of_login(token: str, node: str, transport: Transport) -> bool:
    """Report whether a token is the current one of the user's login at a node."""
    try:
        return bool(token == _Login(origin(node), transport)._read()["access_token"])
    except (OSError, LoginError):
        return False


def config_directory() -> Path:
    if sys.platform == "darwin":
        return Path("~/Library/Application Support").expanduser()
    return Path(os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config"))


def _read_private(path: Path) -> str:
    if os.name == "posix" and path.stat().st_mode & 0o077:
        raise LoginError(f"others can read the token in {path}: chmod 600 {path}")
    return path.read_text().strip()


def _from_file(path: Path) -> Tokens:
    """Read the file for every request, since an agent may renew it. It is empty or missing for a moment then."""
    last = _read_private(path)

    def current() -> str:
        nonlocal last
        try:
            last = path.is_file() and _read_private(path) or last
        except FileNotFoundError:
            pass
        return last
    return current


class _Login:
    """A file of `starling login`."""

    def __init__(self, node: str, transport: Transport) -> None:
        name = node.replace("://", "_").replace(":", "_").replace("[", "").replace("]", "")
        self.path, self._node, self._transport = config_directory() / "starling" / "logins" / f"{name}.json", node, transport

    def token(self) -> str:
        login = self._read()
        if not _fresh(login):
            import fcntl  # Windows has neither this nor logins
            # A refresh token works once. The command line takes the same lock.
            with open(os.open(self.path.with_suffix(".lock"), os.O_RDWR | os.O_CREAT, 0o600)) as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                login = self._read()
                if not _fresh(login):
                    self._refresh(login)
        return str(login["access_token"])

    def _read(self) -> dict[str, Any]:
        try:
            login: dict[str, Any] = json.loads(_read_private(self.path))
            if login["version"] == 1 and login["node"] == self._node and login["access_token"]:
                return login
        except (ValueError, KeyError, TypeError):  # their messages may show the token
            pass
        raise LoginError(f"{self.path} does not hold a login for {self._node}; {_AGAIN}")

    def _refresh(self, login: dict[str, Any]) -> None:
        expired = instant(login["expires"]) <= datetime.now(timezone.utc)
        if not login.get("refresh_token") or not login.get("issuer"):
            if expired:
                raise LoginError(f"the token for {self._node} expired at {login['expires']}; {_AGAIN}")
            return
        try:
            grant = self._grant(login)
        except (*FAILURES, ValueError) as error:
            if expired:
                cause = error if isinstance(error, OSError) else None  # transfers wait for the network
                raise LoginError(f"the issuer {login['issuer']} can't refresh the login at present: {error}") from cause
            return
        now = datetime.now(timezone.utc)
        login.update(access_token=grant["access_token"], since=now.isoformat())
        login["refresh_token"] = grant.get("refresh_token") or login["refresh_token"]
        del login["expires"]
        if grant.get("expires_in"):
            login["expires"] = (now + timedelta(seconds=float(grant["expires_in"]))).isoformat()
        with tempfile.NamedTemporaryFile("w", dir=self.path.parent, delete=False) as file:
            json.dump(login, file, indent=2)
            file.flush()
            os.fsync(file.fileno())
        os.replace(file.name, self.path)

    def _grant(self, login: dict[str, Any]) -> dict[str, Any]:
        issuer = login["issuer"]
        found = self._call(issuer.rstrip("/") + "/.well-known/openid-configuration")
        if found.get("issuer") != issuer:
            raise ValueError("its discovery document belongs to another issuer")
        form = {"grant_type": "refresh_token", "refresh_token": login["refresh_token"], "client_id": login.get("client_id", "")}
        endpoint = found.get("token_endpoint", "")
        resource = login.get("resource") or _likely_resource(login)
        target = {"resource": resource, "audience": resource} if resource else {}
        grant = self._call(endpoint, urlencode({**form, **target}).encode())
        if grant.get("error") == "invalid_target" and resource:
            resource = ""
            grant = self._call(endpoint, urlencode(form).encode())
        login["resource"] = resource
        if grant.get("error") == "invalid_grant" and "needs to sign AUP" in str(grant.get("error_description")):
            raise LoginError(f"the login can't be renewed until you sign the usage policy at {issuer}")
        if grant.get("error") in ("invalid_grant", "invalid_token"):  # the second is INDIGO IAM's
            raise LoginError(f"the issuer {issuer} has ended the login; {_AGAIN}")
        if not grant.get("access_token"):
            raise ValueError(f"it responded: {grant.get('error', 'no token')}")
        return grant

    def _call(self, url: str, form: bytes | None = None) -> dict[str, Any]:
        if not url.startswith("https://") and not (url.startswith("http://") and is_loopback(urlsplit(url).hostname or "")):
            raise ValueError(f"{url!r} is not https")
        with self._transport.open("POST" if form else "GET", url, {"Accept": "application/json"}, form) as response:
            return dict(json.load(response))


def _likely_resource(login: dict[str, Any]) -> str:
    """Find the resource of a login that an older release has saved or refreshed; "" if its token doesn't tell."""
    node: str = login["node"]
    try:
        _, payload, _ = login["access_token"].split(".")
        claim = json.loads(base64.urlsafe_b64decode(payload + "==")).get("aud")
    except (ValueError, AttributeError):  # no node takes it, so it comes from a refresh without the resource
        host, _, port = node.rpartition(":")
        return host if port == ("443" if node.startswith("https:") else "80") else node
    audiences = claim if isinstance(claim, list) else [claim]
    for audience in map(str, audiences):
        try:
            if origin(audience) == node or len(audiences) == 1:
                return audience
        except ValueError:  # it is no URL
            pass
    return ""


def _fresh(login: dict[str, Any]) -> bool:
    if not login.get("expires"):
        return True
    expires = instant(login["expires"])
    return datetime.now(timezone.utc) + min(_MARGIN, (expires - instant(login["since"])) / 4) < expires
