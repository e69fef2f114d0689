"""Many requests at a time, so that a far node costs no round trip for each file or run."""

from __future__ import annotations

import base64
import itertools
import threading
from collections import deque
from concurrent.futures import Future
from contextlib import suppress
from typing import Callable, Iterable, Iterator, NamedTuple, TypeVar

from .errors import Error
from .node import Document, Node, site_of

Item = TypeVar("Item")
Value = TypeVar("Value")

# How many runs are read at a time, and how many bundles. A node passes 64 requests of one user on to others at a time.
RUNS_AT_ONCE, _BUNDLES_AT_ONCE = 32, 8
# How many large files, or ranges of one, move at a time. With a pack they are the eight transfers that a busy link gives a user.
FILES_AT_ONCE = 7
# How many jobs a bundle may have.
_MAX_BUNDLED = 128
# How many bytes of an output, a manifest or a pack are read before their turn.
_MAX_EARLY = 1 << 20


def in_order(items: Iterable[Item], work: Callable[[Item], Value], at_once: int) -> Iterator[Future[Value]]:
    """Yield the outcome of work for each item, which has begun in a thread. Work must do no harm if it outlasts an interrupt."""
    def run(item: Item, outcome: Future[Value]) -> None:
        try:
            outcome.set_result(work(item))
        except Exception as error:
            outcome.set_exception(error)

    coming: deque[Future[Value]] = deque()
    for item in items:
        coming.append(Future())
        try:
            if at_once > 1:  # a ThreadPoolExecutor takes no work while Python exits, when our executor still waits for its calls
                threading.Thread(target=run, args=(item, coming[-1]), daemon=True).start()
            else:
                run(item, coming[-1])
        except RuntimeError:  # no thread can be started
            run(item, coming[-1])
        if len(coming) >= at_once:
            yield coming.popleft()
    yield from coming


class Early(NamedTuple):
    """What was read of a job before its turn. Whatever is large, or has failed, is missing."""

    listed: Document | None  # all results of an attempt that has ended
    content: dict[str, bytes]  # stdout, stderr, manifest, pack


def read_early(node: Node, jobs: list[Document], part: str) -> Iterator[Early]:
    """Yield a part of each job: list, files (the list, manifest and pack), stdout or stderr."""
    pages = (jobs[i:i + _MAX_BUNDLED] for i in range(0, len(jobs), _MAX_BUNDLED))
    bundles = in_order(pages, lambda page: _bundles(node, page, part), _BUNDLES_AT_ONCE)
    bundled = itertools.chain.from_iterable(outcome.result() for outcome in bundles)
    for outcome in in_order(zip(jobs, bundled), lambda pair: _complete(node, pair[0]["meta"]["uuid"], pair[1], part), RUNS_AT_ONCE):
        yield outcome.result()


def _bundles(node: Node, jobs: list[Document], part: str) -> list[Early]:
    by_site: dict[str | None, list[str]] = {}
    for job in jobs:
        if "_" not in job["meta"]["uuid"]:  # else it is a run that has never started
            by_site.setdefault(site_of(job), []).append(job["meta"]["uuid"])
    found: dict[str, Early] = {}
    for first, *others in by_site.values():
        with suppress(Error, KeyError, ValueError):  # older nodes have no bundles
            answer = node.get(f"/sessions/{first}/bundle", parts=part, **{"with": ",".join(others)})["jobs"]
            for job_id in answer.keys() & {first, *others}:
                content = {name: base64.b64decode(text) for name, text in answer[job_id].get("content", {}).items()}
                found[job_id] = Early(answer[job_id].get("list"), content)
    return [found.get(job["meta"]["uuid"], Early(None, {})) for job in jobs]


def _complete(node: Node, job_id: str, early: Early, part: str) -> Early:
    """Read what a bundle lacks. An error is met again in the job's turn."""
    listed, content = early

    def read(name: str, query: str = "") -> None:
        if name not in content:
            with node.open("GET", f"/sessions/{job_id}/{name}{query}") as response:
                if response.length is not None and response.length <= _MAX_EARLY:
                    content[name] = node._read(response)

    with suppress(Error):
        if part not in ("list", "files"):
            read(part)
            return early
        page, listed = listed or node.get(f"/sessions/{job_id}/files", limit=1000), None
        if not page.get("open") and not page.get("next"):
            listed = page
        if part == "files" and listed and listed.get("attempt"):
            if not listed["files"] and not listed.get("others"):
                content["manifest"] = b""
            read("manifest", "?attempt=" + listed["attempt"])
            if any(0 < file["bytes"] <= _MAX_EARLY for file in listed["files"]):
                read("pack", "?attempt=" + listed["attempt"])
    return Early(listed, content)
