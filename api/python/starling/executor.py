"""A concurrent.futures.Executor whose calls run at the sites."""

from __future__ import annotations

import concurrent.futures
import os
import pickle
import tempfile
import threading
import time
from concurrent.futures import Future, InvalidStateError
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, Callable, Iterable, Iterator, TypeVar

from . import blocked, many, pickling, worker
from .client import Client
from .errors import Error, JobFailed, NodeError, warn
from .job import ENDED, MAX_OUTAGE, Job
from .node import is_temporary, pauses, problems
from .options import AFTER_OFFERS, FOR_THE_PROGRAM, Options, checked, word, words
from .volumes import WORKDIR, split_output

if TYPE_CHECKING:
    from typing_extensions import Unpack

T = TypeVar("T")

_MAX_RUNS = 100_000  # of one map


class RemoteTraceback(Exception):
    """The cause of an exception that was raised at a site: its traceback there."""


class Executor(concurrent.futures.Executor):
    """Runs functions at the sites. `submit` makes a job, and `map` an array with a run for each `chunksize` calls.

    `max_workers` is how many runs of one `map` may run at once, and `python` the interpreter at the sites.
    The other keywords are those of Client.run, and apply to each run. `jobs` lists the jobs that were made.
    """

    def __init__(
        self, max_workers: int | None = None, *, client: Client | None = None, python: str = "python3", **options: Unpack[Options],
    ) -> None:
        if max_workers is not None and max_workers < 1:
            raise ValueError("max_workers must be greater than 0")
        unsupported = {*AFTER_OFFERS, *FOR_THE_PROGRAM, "file", "array", "after", "machines", "mpi", "ranks"} - {"requirements"}
        self._options = checked(options, "Executor", unsupported)
        self._client, self._max_workers, self._python = client or Client(), max_workers, python
        self.jobs: list[Job] = []
        self._lock = threading.Lock()  # guards all below
        self._batches: list[_Batch] = []
        self._watcher: threading.Thread | None = None
        self._closed = False

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[T]:
        """Make one call. A NO is raised here, as Refused."""
        return self._start(fn, [[(args, kwargs)]])[0]

    def map(self, fn: Callable[..., T], *iterables: Iterable[Any], timeout: float | None = None, chunksize: int = 1) -> Iterator[T]:
        """Make the calls as one array, and yield their results in order. An exception cancels the rest."""
        if chunksize < 1:
            raise ValueError("chunksize must be at least 1")
        deadline = None if timeout is None else time.monotonic() + timeout
        calls: list[pickling.Call] = [(arguments, {}) for arguments in zip(*iterables)]
        if len(calls) > chunksize * _MAX_RUNS:
            raise ValueError(f"a map can have at most {_MAX_RUNS} runs; for {len(calls)} calls, raise chunksize")
        futures = self._start(fn, [calls[i:i + chunksize] for i in range(0, len(calls), chunksize)], is_map=True) if calls else []

        def results() -> Iterator[T]:
            try:
                for future in futures:
                    yield future.result(None if deadline is None else deadline - time.monotonic())
            finally:
                for future in futures:
                    future.cancel()
        return results()

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Take no more calls. `cancel_futures` also stops those that are running, and their costs."""
        with self._lock:
            self._closed, watcher, batches = True, self._watcher, list(self._batches)
        if cancel_futures:
            for batch in batches:
                for future in batch.futures:
                    future.cancel()
        if wait and watcher:
            watcher.join()

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        try:
            self.shutdown(cancel_futures=kind is KeyboardInterrupt)
        except KeyboardInterrupt:
            self.shutdown(cancel_futures=True)
            raise

    def _start(self, function: Callable[..., T], runs: list[list[pickling.Call]], is_map: bool = False) -> list[Future[T]]:
        if self._closed:
            raise RuntimeError("cannot schedule new futures after shutdown")
        options: dict[str, Any] = {"name": getattr(function, "__name__", "call").strip("<>"), **self._options}
        named = words(options.get("data")) + words(options.get("output"))
        if len(runs) > 1 or is_map and ("max_failures" in options or any("{index" in place for place in named)):
            options["array"] = f"0-{len(runs) - 1}" + (f"%{self._max_workers}" if self._max_workers else "")
        command, outputs = [self._python, f"{worker.CALLS}/{worker.PROGRAM}"], words(options.get("output"))
        options["output"] = [*outputs, os.path.dirname(worker.RESULT)]
        kept = [split_output(text)[0].rstrip("/") for text in outputs]
        sends_python = os.path.isfile(self._python) and not os.path.isabs(self._python)
        if not options.get("workdir") and not sends_python and all(path.startswith("/") for path in kept):  # else it starts in WORKDIR
            command.append(WORKDIR)
            options["env"] = [*words(options.get("env")), f"STARLING_VOLUMES_IN={WORKDIR}"]  # os.walk follows no links
            options["output"] += [] if WORKDIR in kept else [WORKDIR]
        with tempfile.TemporaryDirectory() as directory:
            files = pickling.pack(Path(directory), function, runs, word(options.get("workdir", "")))
            options["data"] = [*words(options.get("data")), *(f"{file}:{worker.CALLS}" for file in files)]
            job = self._client.run(command, **options)
        batch = _Batch(job, [len(calls) for calls in runs])
        with self._lock:
            self.jobs.append(job)
            self._batches.append(batch)
            if not self._watcher:  # no daemon: as with other executors, Python waits for the calls before it exits
                self._watcher = threading.Thread(target=self._watch, name="starling-executor")
                self._watcher.start()
        return batch.futures

    def _watch(self) -> None:
        while True:
            with self._lock:
                self._batches = batches = [batch for batch in self._batches if not batch.finished]
                if not batches:
                    self._watcher = None
                    return
            for batch in list(batches):
                batch.poll()
            time.sleep(0.05)


class _Batch:
    """The futures of one job. They stay pending while it runs, so that they can be cancelled."""

    def __init__(self, job: Job, sizes: list[int]) -> None:
        self.finished = False
        self._job = Job(job._node, job.document)  # the user's is not this thread's to change
        self._runs: list[list[Future[Any]]] = [[Future() for _ in range(size)] for size in sizes]
        self.futures = [future for run in self._runs for future in run]
        self._collected: set[str] = set()  # ids of runs
        self._differing: set[str] = set()  # the variables that were warned of
        self._watch = blocked.Watch(job._node, job.id)
        self._delays, self._due, self._progress = pauses(), 0.0, time.monotonic()

    def poll(self) -> None:
        abandoned = all(future.done() for future in self.futures) and any(future.cancelled() for future in self.futures)
        if time.monotonic() < self._due and not abandoned:
            return
        try:
            if abandoned:
                self._job.cancel()
                self._finish(None)
            else:
                self._collect()
        except Exception as error:  # the futures are the only way to report it
            if not is_temporary(error) or time.monotonic() - self._progress > MAX_OUTAGE:
                self._finish(error)
                with suppress(Error):
                    self._job.cancel()
        self._due = time.monotonic() + next(self._delays)

    def _collect(self) -> None:
        job = self._job.refresh()
        array, ended = job.document.get("array"), job.document["phase"] in ENDED
        missing = []
        if not array and ended:
            self._collect_runs([job.id])
        elif array and array["completed"] + array["failed"] > len(self._collected):
            for page in job._node.pages("/sessions", partOf=job.id, phase=",".join(ENDED), brief="true", limit=1000):
                missing += problems(page)
                self._collect_runs([run["meta"]["uuid"] for run in page["sessions"] if run["meta"]["uuid"] not in self._collected])
        if ended and not all(future.done() for future in self.futures):
            if missing or array and array["completed"] > len(self._collected):
                raise NodeError("some runs can't be reached: " + "; ".join(missing), 503)
            self._finish(job._failure())  # of the runs that never began
        elif ended:
            self._finish(None)
        elif why := self._watch.why_blocked():
            raise JobFailed(f"{why}; the job is cancelled", job)
        self._progress = time.monotonic()

    def _collect_runs(self, run_ids: list[str]) -> None:
        def read(run_id: str) -> bytes:
            return b"".join(self._job._node.stream(f"/sessions/{run_id}/files{worker.RESULT}"))

        for run_id, result in zip(run_ids, many.in_order(run_ids, read, min(len(run_ids), many.RUNS_AT_ONCE))):
            self._collect_run(run_id, result)

    def _collect_run(self, run_id: str, result: Future[bytes]) -> None:
        node = self._job._node
        try:
            index, outcomes, common, differing = pickle.loads(result.result())
        except (NodeError, EOFError, pickle.UnpicklingError) as error:
            if is_temporary(error):
                raise
            run = Job(node, node.get(f"/sessions/{run_id}"))  # it was killed, or Python didn't start
            failure = run._failure() if run.phase != "COMPLETED" else JobFailed(f"job {run_id} returned no result: {error}", run)
            for future in self._runs[run.index or 0]:
                _settle(future, None, failure)
        else:
            if fresh := sorted(set(differing) - self._differing):
                self._differing.update(fresh)
                warn(f"the site re-imported your modules and got different values for {', '.join(fresh)}: "
                     "if you have set these variables, pass their values as arguments")
            for i, future in enumerate(self._runs[index]):
                content, traceback = common or outcomes[i]
                _settle(future, *_unpickle(content, traceback, run_id))
        self._collected.add(run_id)

    def _finish(self, error: BaseException | None) -> None:
        self.finished = True
        for future in self.futures:
            _settle(future, None, error)
            if future.cancelled():
                future.set_running_or_notify_cancel()  # wait() and as_completed() need it


def _unpickle(content: bytes, traceback: str, run_id: str) -> tuple[Any, BaseException | None]:
    if traceback:
        raised = worker.rebuild(content, Error)
        raised.__cause__ = RemoteTraceback(f"in job {run_id}:\n{traceback.rstrip()}")
        return None, raised
    try:
        return pickle.loads(content), None
    except Exception as error:
        return None, error


def _settle(future: Future[Any], value: Any, error: BaseException | None) -> None:
    with suppress(InvalidStateError):  # it is cancelled, or has its outcome already
        if error is None:
            future.set_result(value)
        else:
            future.set_exception(error)
