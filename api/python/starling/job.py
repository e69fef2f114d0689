"""Offers and jobs. Both are sessions of the node's API."""

from __future__ import annotations

import json
import os
import posixpath
import secrets
import time
from contextlib import suppress
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Iterator
from urllib.parse import quote

from . import blocked, kinds, many, request, values
from .download import Results, download
from .errors import Error, Incomplete, JobFailed, NodeError, warn
from .node import Document, Node, is_temporary, pauses, problems, site_of
from .options import Change, PathLike
from .tables import Table, as_html

if TYPE_CHECKING:
    from typing_extensions import Unpack

ENDED = ("COMPLETED", "FAILED", "CANCELLED")
ACCEPTED = ("ACCEPTED", "WAITING", "PREPARING", "AVAILABLE", "RUNNING", "RELEASING", *ENDED)
# Waiting for a job outlasts a restart of the node of so many seconds.
MAX_OUTAGE = 600
_RESULTS_LOST = "urn:starling:message:results-lost"
_CRATE_FILE = "ro-crate-metadata.json"


class _Session:
    def __init__(self, node: Node, document: Document) -> None:
        self._node = node
        self.id: str = document["meta"]["uuid"]
        self.document = document
        """The session as the node last sent it."""

    def __str__(self) -> str:
        return self.id

    @property
    def site(self) -> str | None:
        return site_of(self.document)

    def _money(self) -> Document:
        return next((cost for cost in self.document.get("costs", []) if cost.get("type") == kinds.MONEY), {})

    @property
    def cost(self) -> float:
        """The cost in `currency` if all of the booked time is used. Only the time that the job runs is charged."""
        return float(self._money().get("max", 0))

    @property
    def currency(self) -> str:
        return str(self._money().get("description", ""))

    def _set_phase(self, phase: str) -> None:
        update = {"kind": "uri:enum-value-update", "path": "/phase", "value": phase}
        self.document = self._node.call("POST", f"/sessions/{self.id}", update, {"Idempotency-Key": secrets.token_hex(16)})

    def _cells(self) -> dict[str, str]:
        raise NotImplementedError

    def _repr_html_(self) -> str:
        return as_html([self])


class Offer(_Session):
    """One way to run a request. Its resources are held until it is accepted or rejected, or `expires`."""

    def _available(self) -> Document:
        return dict(self.document.get("schedule", {}).get("available", {}))

    @property
    def start(self) -> datetime | None:
        text = self._available().get("start")
        return values.instant(text.partition("/")[0]) if text else None

    @property
    def duration(self) -> timedelta | None:
        text = self._available().get("duration")
        return values.duration("duration", text) if text else None

    @property
    def expires(self) -> datetime | None:
        return values.instant(self.document["expires"]) if "expires" in self.document else None

    @property
    def cores(self) -> int | None:
        return self.document.get("compute", {}).get("cores", {}).get("max") or None

    @property
    def memory(self) -> int | None:
        """In GiB."""
        return self.document.get("compute", {}).get("memory", {}).get("max") or None

    def accept(self) -> Job:
        self._set_phase("ACCEPTED")
        return Job(self._node, self.document)

    def reject(self) -> None:
        self._set_phase("REJECTED")

    def _cells(self) -> dict[str, str]:
        estimated = " (estimated)" if self.document.get("waiting", {}).get("start") == "estimated" else ""
        return {
            "site": self.site or "", "start (UTC)": f"{self.start:%Y-%m-%d %H:%M}{estimated}" if self.start else "",
            "for": str(self.duration or ""), "cores": str(self.cores or ""), "memory": f"{self.memory} GiB" if self.memory else "",
            "cost": f"{self.cost:g} {self.currency}".strip(),
        }

    def __repr__(self) -> str:
        return "<Offer {site}: starts {start (UTC)} UTC, {cost}>".format(**self._cells())


class Job(_Session):
    """An accepted session. It goes on when Python ends; Client.job finds it again."""

    _early = many.Early(None, {})  # of a run, while its array is read

    def refresh(self) -> Job:
        self.document = self._node.get(f"/sessions/{self.id}")
        return self

    def _ended(self) -> bool:
        return self.document["phase"] in (*ENDED, "REJECTED", "EXPIRED")

    def _stopped(self) -> bool:
        """A cancelled job has its final phase at once, while its program may still be saving."""
        return self._ended() and not self.document.get("stopping")

    def _current(self) -> Document:
        return self.document if self._ended() else self.refresh().document

    @property
    def phase(self) -> str:
        """The phase now, such as WAITING, RUNNING, COMPLETED, FAILED or CANCELLED."""
        return str(self._current()["phase"])

    if not TYPE_CHECKING:  # a type checker would take any name for one that exists
        def __getattr__(self, name: str) -> object:
            if name in ("state", "status"):
                raise AttributeError(f"a Job has no attribute {name!r}; use phase")
            return super().__getattribute__(name)

    @property
    def exit_code(self) -> int | None:
        return self._current().get("exitCode")

    @property
    def reason(self) -> str:
        """The node's errors and warnings, such as why the job has failed."""
        return "; ".join(problems(self._current()))

    @property
    def name(self) -> str:
        return str(self.document["meta"].get("name") or self.document.get("executable", {}).get("meta", {}).get("name", ""))

    @property
    def index(self) -> int | None:
        """The index of a run of an array."""
        part = self.document.get("part", "")
        return int(part) if part.isdecimal() else None

    def explain(self) -> str:
        """Why the job has failed or waits, and what to do: the first lines of `starling explain`."""
        explanation = self._node.get(f"/sessions/{self.id}/explanation")
        return str(explanation.get("answer") or self.reason or explanation["summary"])  # earlier releases give no answer

    def charged(self) -> str:
        """What the job has cost, with its runs or steps, in a sentence. `cost` is the price of all the booked time."""
        return str(self._node.get(f"/sessions/{self.id}/cost")["answer"])

    def wait(self, timeout: float | None = None, check: bool = False) -> Job:
        """Wait until the job has ended. Raise TimeoutError after `timeout` seconds, and with `check` JobFailed unless it completed.

        For a cancelled job whose program is still saving, the timeout only ends the wait. Without a timeout, raise JobFailed
        if an obstacle such as a lack of funds has blocked the job for two hours (the node's sessions.lapse). The job goes on waiting.
        """
        began = answered = time.monotonic()
        delays, watch = pauses(), blocked.Watch(self._node, self.id)
        while not self._stopped():
            try:
                self.refresh()
                answered = time.monotonic()
            except Error as error:
                if not is_temporary(error) or time.monotonic() - answered > MAX_OUTAGE:
                    raise
            if not self._stopped():
                left = float("inf") if timeout is None else began + timeout - time.monotonic()
                if left <= 0 and self._ended():
                    break
                if left <= 0:
                    raise TimeoutError(f"job {self.id} is still {self.document['phase']} after {timeout} s; it has not been cancelled")
                why = watch.why_blocked() if timeout is None else ""
                if why:
                    raise JobFailed(f"{why}; the job has not been cancelled, and goes on when it can", self)
                time.sleep(min(next(delays), left))
        if check and self.phase != "COMPLETED":
            raise self._failure()
        return self

    def _failure(self) -> JobFailed:
        text = f"job {self.id} is {self.phase}" + (f": {self.reason}" if self.reason else "")
        try:
            tail = "" if "array" in self.document else self.logs(stderr=True)[-2000:]
        except Error:  # the reason is worth raising without it
            tail = ""
        return JobFailed(f"{text}\n{tail}".strip(), self)

    def cancel(self) -> None:
        """Stop the job and its costs. One that has ended stays as it is."""
        try:
            self._set_phase("CANCELLED")
        except NodeError as error:
            if error.status != 409 or not self.refresh()._ended():
                raise

    def change(self, **options: Unpack[Change]) -> Job:
        """Give a job that waits other cores, memory, storage, for_, site or max_cost. If no site would take that, raise NodeError."""
        change = request.change(request.checked_change(options, "Job.change"))
        if not change:
            raise ValueError("specify what to change: cores, memory, storage, for_, site or max_cost")
        update = {"kind": "uri:string-value-update", "path": "/request", "value": json.dumps(change)}
        try:
            self.document = self._node.call("POST", f"/sessions/{self.id}", update, {"Idempotency-Key": secrets.token_hex(16)})
        except NodeError as error:
            if error.document.get("field") == "/path":
                raise Error("the job's node runs a release that can't change jobs: cancel the job, and submit it again") from error
            raise
        return self

    def runs(self) -> Table[Job]:
        """Return the runs of an array that have begun, by their indices, or the steps of a workflow."""
        found = [Job(self._node, s) for s in self._node.sessions(partOf=self.id, phase=",".join(ACCEPTED), limit=1000)]
        return Table(sorted(reversed(found), key=lambda run: run.index or 0))

    def _each_run(self, part: str = "") -> Iterator[Job]:
        """Yield the runs. A part, as many.read_early names them, is read of many at a time."""
        completed = self._current()["array"]["completed"]
        listed = self.runs()
        runs = [run for run in listed if all(m.get("kind") != _RESULTS_LOST for m in run.document["meta"].get("messages", ()))]
        early = many.read_early(self._node, [run.document for run in runs], part)
        for run in runs:
            if part:
                run._early = next(early)
            yield run
            run._early = Job._early  # so that the memory is freed
        if len(runs) < len(listed):
            raise Incomplete(f"only {len(runs)} of {len(listed)} runs can be reached: "
                             "the results of the other runs are at a site that is lost")
        if (reached := sum(run.document["phase"] == "COMPLETED" for run in runs)) < completed:
            raise Incomplete(f"only {reached} of {completed} completed runs can be reached; try again when all sites answer")

    def logs(self, stderr: bool = False) -> str:
        """Return the standard output so far, or the standard error. Of an array, each line follows the index of its run."""
        output = "stderr" if stderr else "stdout"
        if output in self._early.content:
            return self._early.content[output].decode(errors="replace")
        if "array" not in self.document:
            return b"".join(self._node.stream(f"/sessions/{self.id}/{output}")).decode(errors="replace")
        return "".join(
            run.logs(stderr) if run.index is None else "".join(f"{run.index}: {line}\n" for line in run.logs(stderr).splitlines())
            for run in self._each_run(output)
        )

    def files(self) -> list[str]:
        """Return the names of the files that the job has written. Those of an array begin with the index of their run."""
        if self._ended():
            self.wait()
        if "array" in self.document:
            return [name if run.index is None else f"{run.index}/{name}" for run in self._each_run("list") for name in run.files()]
        pages = [self._early.listed] if self._early.listed else self._node.pages(f"/sessions/{self.id}/files", limit=1000)
        return [file["name"] for page in pages for file in page["files"]]

    def read(self, name: str) -> bytes:
        """Return the content of one of `files()`. As with `starling files --get`, work/ can be left out of its name."""
        name = posixpath.normpath(name).lstrip("/")
        if self._ended():
            self.wait()
        if "array" not in self.document:
            try:
                return self._read(name)
            except NodeError as error:
                if error.status != 404 or f"work/{name}" not in self.files():
                    raise
            return self._read(f"work/{name}")
        for run in self._each_run():
            prefix = "" if run.index is None else f"{run.index}/"
            if name.startswith(prefix):
                return run.read(name.removeprefix(prefix))
        raise FileNotFoundError(f"{name} doesn't begin with the index of a run of this array")

    def _read(self, name: str) -> bytes:
        return b"".join(self._node.stream(f"/sessions/{self.id}/files/{quote(name)}"))

    def provenance(self) -> Document:
        """Return how the results were made, once the job has ended: the metadata of an RO-Crate. Warn of what it lacks."""
        metadata: Document = self._node.get(f"/sessions/{self.wait().id}/provenance")
        for entity in metadata["@graph"]:
            if entity["@id"].startswith("#gap-"):
                warn(f"the crate is incomplete: {entity['text']}")
        return metadata

    def download(self, directory: PathLike, *, crate: bool = False) -> None:
        """Save all results, once the job has ended; those of an array in a directory for each run.

        With crate, the directory becomes an RO-Crate.
        """
        self._download(directory)
        if crate:
            metadata = self.provenance()
            if any(entity.get("alternateName") == _CRATE_FILE and self.id in entity["@id"] for entity in metadata["@graph"]):
                raise Error(f"the job has written its own {_CRATE_FILE}: save provenance() under another name")
            os.makedirs(directory, exist_ok=True)
            path = os.path.join(directory, _CRATE_FILE)
            with suppress(FileNotFoundError):
                os.remove(path)  # it may be a link among the results
            with open(path, "x", encoding="utf-8") as file:
                json.dump(metadata, file, indent=1)

    def _download(self, directory: PathLike) -> None:
        if "array" not in self.wait().document:
            if results := self._results():
                download(results, os.fspath(directory))
            if not results or not results.entries:
                warn(f"job {self.id} has no files: only files in its output directories and its workdir are kept")
            return
        failures = []
        try:
            for run in self._each_run("files"):
                try:
                    if results := run._results():
                        download(results, os.path.join(directory, run.document.get("part", "")))
                except Error as error:
                    failures.append(f"run {run.index}: {error}")
        except Incomplete as error:
            failures.append(str(error))
        if failures:
            raise Incomplete("\n".join(failures))

    def _results(self) -> Results | None:
        delays = pauses()
        # A cancelled job has ended before its program has saved its work.
        while (page := self._early.listed or self._node.get(f"/sessions/{self.id}/files", limit=1)).get("open"):
            time.sleep(next(delays))
        return Results(self._node, self.id, page["attempt"], self._early.content) if page.get("attempt") else None

    def _cells(self) -> dict[str, str]:
        array = self.document.get("array")
        return {
            "job": self.id, "name": self.name, "phase": self.document["phase"], "site": "" if array else self.site or "",
            "exit": str(self.document.get("exitCode", "")), "runs": "{completed} of {runs} completed".format(**array) if array else "",
        }

    def _repr_html_(self) -> str:
        with suppress(Error):  # the last known phase is better than a traceback
            self._current()
        return super()._repr_html_()

    def __repr__(self) -> str:
        with suppress(Error):
            self._current()
        return "<Job " + " ".join(cell for cell in self._cells().values() if cell) + ">"
