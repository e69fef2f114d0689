"""The node's Task Execution Service, and the results of its tasks."""

import contextlib
import itertools
import time
import uuid
from typing import Any, BinaryIO, Iterator

import requests

ENDED = ("COMPLETE", "EXECUTOR_ERROR", "SYSTEM_ERROR", "CANCELED")
TASKS = "/ga4gh/tes/v1/tasks"

# For how many seconds the node may be away, as when it restarts.
MAX_OUTAGE = 600
# How often a task is sent again after a conflict.
MAX_CONFLICTS = 10


class Refused(Exception):
    """The node's reason."""


class NoSite(Refused):
    """No site runs the task."""


class Conflict(Refused):
    """The offer for a task was withdrawn before it was accepted, as when another step took the cores."""


def pauses() -> Iterator[None]:
    """Yields at once, and then after pauses that grow to ten seconds."""
    pause = 0.2
    while True:
        yield
        time.sleep(pause)
        pause = min(10, pause * 1.3)


class Service:
    def __init__(self, url: str, token: str) -> None:
        self.url, self.token = url.rstrip("/"), token

    def call(self, path: str, body: Any = None, offset: int = 0) -> Any:
        headers = {"Authorization": "Bearer " + self.token, "Idempotency-Key": str(uuid.uuid4())}
        if offset:
            headers["Range"] = f"bytes={offset}-"
        deadline = time.monotonic() + MAX_OUTAGE
        for _ in pauses():
            try:
                answer = requests.request("GET" if body is None else "POST", self.url + path, json=body, headers=headers, timeout=120,
                                          stream=not path.startswith(TASKS))
            except (requests.ConnectionError, requests.Timeout) as error:
                if isinstance(error, requests.exceptions.SSLError) or time.monotonic() > deadline:
                    raise
                continue
            if answer.ok:
                return answer
            if answer.status_code == 429:  # the node is there, and a step may have to wait for long
                deadline = time.monotonic() + MAX_OUTAGE
            if answer.status_code not in (429, 502, 503, 504) or time.monotonic() > deadline:
                raise refusal(answer)
            if (delay := answer.headers.get("Retry-After", "")).isdecimal():
                time.sleep(min(int(delay), 60))

    def create(self, task: Any) -> str:
        for _ in itertools.islice(pauses(), MAX_CONFLICTS):
            with contextlib.suppress(Conflict):
                return str(self.call(TASKS, task).json()["id"])
        return str(self.call(TASKS, task).json()["id"])

    def cancel(self, session: str) -> None:
        self.call(f"{TASKS}/{session}:cancel", {})

    def task(self, session: str, view: str) -> Any:
        return self.call(f"{TASKS}/{session}?view={view}").json()

    def wait(self, session: str) -> Any:
        """Returns a task when it has ended, with its logs."""
        for _ in pauses():
            if self.task(session, "MINIMAL")["state"] in ENDED:
                return self.task(session, "FULL")

    def download(self, path: str, size: int, to: BinaryIO) -> None:
        """Copies a file. A transfer that breaks goes on where it was, as long as each try brings something."""
        while to.tell() < size:
            before = to.tell()
            try:
                with self.call(path, offset=before) as answer:
                    for chunk in answer.iter_content(1 << 20):
                        to.write(chunk)
            except requests.RequestException:
                if to.tell() == before:
                    raise
            if to.tell() == before or to.tell() > size:
                raise Refused(f"{to.tell()} bytes came instead of {size}")


def refusal(answer: Any) -> Refused:
    try:
        problem = answer.json()
        reason = str(problem.get("detail") or problem["msg"])
    except (ValueError, KeyError):
        problem, reason = {}, f"the node answers {answer.status_code} {answer.reason}"
    if answer.status_code == 409:
        return Conflict(reason)
    return NoSite(reason) if problem.get("type") == "urn:starling:problem:refused" else Refused(reason)
