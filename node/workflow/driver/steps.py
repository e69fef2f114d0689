"""What all steps have in common, and those that run within the engine's own session."""

import contextlib
import dataclasses
import logging
import os
import sys
import threading
from typing import Any, Iterator

from cwltool.job import CommandLineJob

from checkpoints import Checkpoints
from failures import Failures
from locations import Updates

log = logging.getLogger("cwltool")

# How many bytes at the end of a step's standard error are searched for its last line.
TAIL = 4096


class Booking:
    """The cores and the memory, in MiB, that the steps within the session share."""

    def __init__(self, cores: float, memory: float) -> None:
        self.cores, self.memory = cores, memory
        self.running: "list[tuple[float, float]]" = []
        self.changed = threading.Condition()

    def fits(self, cores: float, memory: float) -> bool:
        """A step that wants more than all runs alone, as it would on a small laptop."""
        return not self.running or (
            cores + sum(c for c, _ in self.running) <= self.cores
            and memory + sum(m for _, m in self.running) <= self.memory
        )

    @contextlib.contextmanager
    def share(self, name: str, cores: float, memory: float) -> Iterator[None]:
        if cores > self.cores or memory > self.memory:
            log.warning("[job %s] wants %g cores and %g MiB, but the run has %g and %g: raise --cores or --memory",
                        name, cores, memory, self.cores, self.memory)
        with self.changed:
            self.changed.wait_for(lambda: self.fits(cores, memory))
            self.running.append((cores, memory))
        try:
            yield
        finally:
            with self.changed:
                self.running.remove((cores, memory))
                self.changed.notify_all()


@dataclasses.dataclass
class Run:
    booking: Booking
    checkpoints: Checkpoints
    failures: Failures
    service: Any  # runs containers; None: there is none
    placeholders: Any  # None without a service
    updates: Updates = dataclasses.field(default_factory=Updates)
    image: str = ""  # for steps that have none, and read data at the sites


class Step(CommandLineJob):
    """A step that is skipped if an earlier run has finished it, and whose failure is noted."""

    within: Run
    output_callback: Any
    environment: Any
    inplace_update: bool

    def can_change(self, path: str) -> bool:
        return False

    def plan_updates(self, context: Any) -> "dict[str, str]":
        """Decides whether the step updates its inputs in place. If it gets copies instead, returns their paths by the originals."""
        if not self.inplace_update:
            return {}
        mapper = self.make_path_mapper(self.generatefiles["listing"], self.builder.outdir, context, False)
        writable = {location: e for location, e in mapper.items() if e.staged and e.type.startswith("Writable") and location[:2] != "_:"}
        self.inplace_update = bool(writable) and all(self.can_change(e.resolved) for e in writable.values())
        if not self.inplace_update:
            return {location: self.outdir + e.target[len(self.builder.outdir):] for location, e in writable.items()}
        for entry in writable.values():  # or a resumed run would apply the change twice
            self.within.checkpoints.forget(os.path.realpath(entry.resolved))
        return {}

    def execute(self, context: Any, lock: Any) -> str:
        """Runs the program, calls output_callback, and returns the end of its standard error."""
        raise NotImplementedError

    def run(self, context: Any, tmpdir_lock: Any = None) -> None:
        run, report, ended = self.within, self.output_callback, []
        copies = self.plan_updates(context)
        kept = run.checkpoints.load(self.outdir)
        if kept is not None:
            log.info("[job %s] has finished in an earlier run", self.name)
            ended.append((kept, "success"))
        else:
            self.output_callback = lambda outputs, status: ended.append((outputs, status))
            run.failures.begin_step()
            said = ""
            try:
                said = self.execute(context, tmpdir_lock)
            except Exception as error:
                log.error("[job %s] %s", self.name, error)
                ended.append(({}, "permanentFail"))
            outputs, status = ended[-1]
            run.failures.end_step(self.name, status != "success", self.last_line(said))
            if status == "success" and not self.inplace_update:
                run.checkpoints.save(self.outdir, outputs)
        with context.workflow_eval_lock:
            if ended[-1][1] == "success":
                for original, path in copies.items():
                    run.updates.add(original, path)
            report(*ended[-1])

    def last_line(self, said: str) -> str:
        if self.stderr:
            with contextlib.suppress(OSError), open(os.path.join(self.outdir, self.stderr), "rb") as file:
                file.seek(max(0, os.fstat(file.fileno()).st_size - TAIL))
                said = file.read().decode(errors="replace")
        return said.strip().rpartition("\n")[2]


class LocalStep(Step):
    def can_change(self, path: str) -> bool:
        """Only what a step has made: the run's inputs stay as they are."""
        return os.path.realpath(path).startswith(self.within.checkpoints.top + "/")

    def execute(self, context: Any, lock: Any) -> str:
        if self.within.placeholders:
            self.within.placeholders.fetch(entry.resolved for _, entry in self.pathmapper.items() if not entry.type.startswith("Create"))
        asked = self.get_requirement("ResourceRequirement")[0] or {}
        memory = self.builder.resources["ram"] if "ramMin" in asked or "ramMax" in asked else 0
        with self.within.booking.share(self.name, self.builder.resources["cores"], memory):
            source, sink = os.pipe()
            tail = bytearray()
            copier = threading.Thread(target=copy_errors, args=(source, tail), daemon=True)
            copier.start()
            context = context.copy()
            with open(sink, "wb") as context.default_stderr:
                CommandLineJob.run(self, context, lock)
        copier.join(timeout=5)  # a process in the background may hold the pipe for ever
        return tail.decode(errors="replace")


def copy_errors(source: int, tail: bytearray) -> None:
    """Passes a step's standard error on as it comes, and keeps its end."""
    with open(source, "rb", buffering=0) as pipe, open(sys.stderr.fileno(), "wb", closefd=False) as out:
        for chunk in iter(lambda: pipe.read(1 << 16), b""):
            tail[:] = (tail + chunk)[-TAIL:]
            out.write(chunk)
            out.flush()
    if tail and not tail.endswith(b"\n"):
        print(file=sys.stderr)
