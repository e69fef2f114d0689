"""Requests to a node: tokens, retries, failover, and errors with the node's reasons."""

from __future__ import annotations

import http.client
import json
import socket
import ssl
import threading
import time
from pathlib import Path
from typing import Any, Callable, Iterator, TypeVar
from urllib.error import URLError
from urllib.parse import urlencode, urlsplit

from .errors import Error, LoginError, NodeError, Unreachable, warn, warn_without_raising
from .failover import Nodes, any_node
from .login import Tokens
from .outage import Outage
from .transport import FAILURES, Transport

Document = dict[str, Any]
T = TypeVar("T")

# How often in a row a transfer or a request may break off.
TRIES = 6
# For how many seconds an upload follows Retry-After. Another upload of the same file may have gigabytes to go.
MAX_UPLOAD_WAIT = 3600
# In seconds: how long a node may take to answer GET / before the next is tried, and for how long its answer counts.
PROBE_TIMEOUT, PROBE_EVERY = 5, 10


def pauses(longest: float = 2.0) -> Iterator[float]:
    """Yield growing delays, in seconds."""
    pause = 0.05
    while True:
        yield pause
        pause = min(longest, pause * 1.5)


def is_temporary(error: BaseException) -> bool:
    return isinstance(error, Unreachable) or isinstance(error, NodeError) and error.status in (408, 425, 429, 499, 502, 503, 504)


def _is_outage(error: Error) -> bool:
    """Say whether a request has found no way to the node, or to the issuer that renews its token."""
    if isinstance(error, NodeError):
        return is_temporary(error) and not error.document
    return isinstance(error, Unreachable) or isinstance(error.__cause__, OSError)


class _Retry:
    """Counts and paces the tries of one transfer."""

    def __init__(self, outage: Outage, has_begun: bool = True) -> None:
        self._outage, self._delays = outage, pauses()
        self.has_begun = has_begun
        self.tries = TRIES

    def wait(self, error: Error) -> None:
        """Pause before the next try, or raise the error."""
        is_outage = _is_outage(error)
        if not (is_outage and self.has_begun and self._outage.excuses_failure()):
            self.tries -= 1
        if not self.tries or not (is_outage or is_temporary(error)):
            raise error
        time.sleep(next(self._delays))


def problems(document: Document) -> list[str]:
    """Return the errors and warnings among a document's messages."""
    messages = document.get("meta", document).get("messages", [])
    return [m.get("message", "") for m in messages if m.get("level") in ("ERROR", "WARN")]


def site_of(session: Document) -> str | None:
    return next((m["values"]["site"] for m in session["meta"].get("messages", []) if "site" in m.get("values", {})), None)


class Node:
    def __init__(self, nodes: Nodes, transport: Transport, tokens: dict[str, Tokens], token_file: Path | None = None) -> None:
        self.nodes, self.transport, self._tokens, self.token_file = nodes, transport, tokens, token_file
        self.url = nodes.own
        """The node in use."""
        self._choosing = threading.Lock()
        self._probed = float("-inf")
        self._outage = Outage()

    def token(self, url: str) -> str:
        """Return a node's own token, or else that for the user's own node."""
        return (url in self._tokens and self._tokens[url]() or self._tokens[self.nodes.own]()).strip()

    def open(
        self, method: str, path: str, body: bytes | None = None, headers: dict[str, str] | None = None, only: str = "",
    ) -> http.client.HTTPResponse:
        """Send a request to the node in use, and to another if that is down; or to `only`."""
        if only or not self.nodes.fail_over or not any_node(path):
            return self._open_at(only or self.nodes.own, method, path, body, headers)
        # A probe comes first, since a submission can't go elsewhere once a hung node or its proxy has it.
        if time.monotonic() - self._probed > PROBE_EVERY:
            self._choose(self.url)
        url = self.url
        try:
            return self._open_at(url, method, path, body, headers)
        except Unreachable as error:
            if why := self._choose(url):
                raise Unreachable(f"{error}; {why}", url, error.sent) from error.__cause__
            # Another node doesn't know this one's idempotency keys.
            if self.url == url or error.sent and method == "POST" and path != "/requests":
                raise
        return self._open_at(self.url, method, path, body, headers)

    def _choose(self, url: str) -> str:
        """Keep a node in use if it answers, and otherwise switch to the first that does. If none does, say why."""
        with self._choosing:
            if self.url != url:  # another thread has switched
                return ""
            self._probed, why = time.monotonic(), ""
            for other in dict.fromkeys([url, self.nodes.own, *self.nodes.alternates]):
                try:
                    self._probe(other)
                except Unreachable:
                    why = why or ("" if other == url else "no other node answers either")
                except Error as error:
                    why = f"{other} can't be used instead: {error}"
                else:
                    self.url = other
                    if other != url:
                        warn(f"{url} is unreachable; continuing at {other}")
                    return ""
            return why

    def _probe(self, url: str) -> None:
        """Check that a node serves the user. A refusal by her own node counts as an answer: she should see it."""
        try:
            with self._open_at(url, "GET", "/", None, {"Accept": "application/json"}, PROBE_TIMEOUT) as response:
                index = dict(json.loads(self._read(response)))
            if url == self.nodes.own:
                self.nodes.learn(index.get("alternates", []))
        except (NodeError, LoginError, ValueError, TypeError) as error:
            if url != self.nodes.own:
                raise Error(str(error)) from None

    def _open_at(
        self, url: str, method: str, path: str, body: bytes | None, headers: dict[str, str] | None, timeout: float | None = None,
    ) -> http.client.HTTPResponse:
        """Send a request, again for as long as the node asks for that within the timeout. 303 is a success."""
        uploading, warned = method == "PUT" and path.startswith("/uploads/"), False
        deadline = time.monotonic() + (MAX_UPLOAD_WAIT if uploading else timeout or self.transport.timeout)
        while True:
            token = self.token(url)
            if not token.isprintable():  # http.client's own error would show it
                raise LoginError("the token has line breaks or control characters")
            sent = {"Accept": "*/*", **({"Authorization": "Bearer " + token} if token else {}), **(headers or {})}
            try:
                response = self.transport.open(method, url + path, sent, body, timeout)
                if not _from_proxy(response):
                    self._outage.end()
                if response.status < 300 or response.status == 303:
                    for warning in response.headers.get_all("Starling-Budget-Warning", []):
                        warn_without_raising(warning)
                    return response
                with response:
                    error = _error(response)
            except FAILURES as failure:
                raise _unreachable(url, failure) from failure
            if self.nodes.fail_over and response.status in (502, 503, 504) and _from_proxy(response):
                raise Unreachable(f"no answer from the node at {url}: its proxy returned HTTP {response.status}", url)
            delay = response.headers.get("Retry-After", "")
            if not is_temporary(error) or not delay.isdecimal() or time.monotonic() + int(delay) > deadline:
                raise error
            if uploading and response.status == 503 and not warned:
                warned = True
                warn(f"{error}; waiting")
            time.sleep(max(int(delay), 0.1))

    def call(
        self, method: str, path: str, body: Document | bytes | None = None, headers: dict[str, str] | None = None, only: str = "",
    ) -> Document:
        """Send and receive JSON. Requests that are safe to repeat are sent again if their connection breaks."""
        headers = {"Accept": "application/json", "Content-Type": "application/json", **(headers or {})}
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        tries, delays = TRIES if method != "POST" or "Idempotency-Key" in headers else 1, pauses()
        while True:
            try:
                with self.open(method, path, data, headers, only) as response:
                    return {} if response.status == 204 else dict(json.loads(self._read(response)))
            except json.JSONDecodeError:
                raise Error(f"{self.url} doesn't answer with JSON; is it a Starling node?") from None
            except Unreachable as error:
                tries -= 1
                error.sent = error.sent or bool(only)
                if not tries or not _broken_off(error):
                    raise
                if method == "POST":
                    only = error.url  # no other knows its key
            time.sleep(next(delays))

    def persist(self, request: Callable[[], T]) -> T:
        """Make a request of a transfer that has begun, and repeat it while the network is lost."""
        retry = _Retry(self._outage)
        while True:
            try:
                return request()
            except Error as error:
                if not _is_outage(error):
                    raise
                retry.wait(error)

    def has_just_answered(self) -> bool:
        return self._outage.follows_recent_answer()

    def upload(self, path: str, offset: int, chunk: bytes) -> Document:
        """Send a part of a file, and return how much the node has. After a break, that may end within the part."""
        path, headers = f"{path}&offset={offset}", {"Content-Type": "application/octet-stream"}
        retry, has_failed = _Retry(self._outage), False
        while True:
            try:
                if has_failed:
                    answer = self.call("PUT", path, b"", headers)
                    if answer.get("bytes", 0) != offset or answer.get("similar"):
                        return answer
                return self.call("PUT", path, chunk, headers)
            except Error as error:
                retry.wait(error)
                has_failed = True

    def get(self, path: str, **query: Any) -> Document:
        text = urlencode({name: value for name, value in query.items() if value is not None})
        return self.call("GET", path + ("?" + text if text else ""))

    def pages(self, path: str, **query: Any) -> Iterator[Document]:
        page = self.get(path, **query)
        yield page
        while page.get("next"):
            page = self.get(path + "?" + urlsplit(page["next"]).query)
            yield page

    def sessions(self, **query: Any) -> Iterator[Document]:
        """Yield sessions of all sites, the newest first. Warn of sites that don't answer."""
        for page in self.pages("/sessions", **query):
            for problem in problems(page):
                warn(problem)
            yield from page["sessions"]

    def stream(self, path: str, offset: int = 0, end: int | None = None, has_begun: bool = False) -> Iterator[bytes]:
        """Yield the content of a file, or a range of it. A transfer that breaks off goes on where it stopped.

        It waits for a lost network from its first byte on, or at once if it is part of a transfer that has begun.
        """
        retry, last = _Retry(self._outage, has_begun), "" if end is None else end - 1
        while True:
            try:
                with self.open("GET", path, headers={"Range": f"bytes={offset}-{last}"} if offset or end else {}) as response:
                    skip = 0 if response.status == 206 else offset
                    while chunk := self._read(response, 1 << 20):
                        chunk, skip = chunk[skip:], max(0, skip - len(chunk))
                        if chunk := chunk[:None if end is None else end - offset]:
                            offset, retry.tries = offset + len(chunk), TRIES
                            retry.has_begun = True
                            yield chunk
                        if offset == end:
                            return
                    if response.length:  # http.client doesn't report this of partial reads
                        raise _unreachable(self._node_of(response), ConnectionResetError("the answer was cut short"))
                    return
            except Error as error:
                retry.wait(error)

    def _node_of(self, response: http.client.HTTPResponse) -> str:
        """Return the node that has answered. Another thread may have switched since."""
        asked = getattr(response, "url", "")
        return next((url for url in self.nodes.alternates if asked.startswith(url + "/")), self.nodes.own)

    def _read(self, response: http.client.HTTPResponse, size: int | None = None) -> bytes:
        try:
            return response.read(size)
        except FAILURES as failure:
            raise _unreachable(self._node_of(response), failure) from failure


def _unreachable(url: str, failure: BaseException) -> Unreachable:
    reason = failure.reason if isinstance(failure, URLError) else failure
    if isinstance(reason, ConnectionRefusedError):
        return Unreachable(f"no node answers at {url}; choose one with Client(node=...) or STARLING_NODE", url, sent=False)
    if isinstance(reason, ssl.SSLCertVerificationError):
        return Unreachable(f"the certificate of {url} isn't trusted ({reason.verify_message}); if your site has "
                           "its own CA, name its file with Client(ca=...) or STARLING_CA", url, sent=False)
    if isinstance(reason, ssl.SSLError) and reason.reason in ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE"):
        return Unreachable(f"the node at {url} doesn't speak TLS: use http:// in its URL", url, sent=False)
    return Unreachable(f"no answer from the node at {url}: {reason}", url, sent=not isinstance(reason, socket.gaierror))


def _broken_off(error: Unreachable) -> bool:
    reason = getattr(error.__cause__, "reason", error.__cause__)
    return isinstance(reason, (ConnectionResetError, BrokenPipeError, http.client.IncompleteRead))


def _from_proxy(response: http.client.HTTPResponse) -> bool:
    """Say whether a proxy has answered in the node's place. A node's own errors are JSON."""
    return response.status in (408, 413, 499, 502, 503, 504) and "json" not in response.headers.get("Content-Type", "")


def _describe_status(response: http.client.HTTPResponse) -> str:
    if not _from_proxy(response):
        return f"the node answered {response.status} {response.reason}"
    advice = "; the site's operator must lift its limit on uploads (starling health --proxy)" if response.status == 413 else ""
    return f"the proxy in front of the node answered {response.status} {response.reason}{advice}"


def _error(response: http.client.HTTPResponse) -> Error:
    body = response.read()
    try:
        document = dict(json.loads(body))
    except (ValueError, TypeError):
        document = {"detail": "this node speaks TLS: use https:// in its URL"} if b"HTTP request to an HTTPS server" in body else {}
    reason = document.get("detail") or "; ".join(problems(document)) or _describe_status(response)
    if response.status == 401:
        return LoginError(f"{reason}; log in with `starling login`, or set STARLING_TOKEN")
    field = document.get("field", "")
    return NodeError(reason if field in reason else f"{reason} (at {field})", response.status, document)
