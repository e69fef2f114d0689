"""Runs Snakemake with each step as a task: run_snakemake.py PARAMETERS TES_URL [SNAKEMAKE'S ARGUMENTS].

Snakemake remains the engine, with its own executor for TES. That executor is told here what a
task consists of, because by itself it refuses the standard layout, books no resources, and sends
too little: a step reads the Snakefile again, and must find the directory as the engine found it.
"""

import math
import os
import re
import shlex
import shutil
import sys
import tarfile
from importlib import import_module
from typing import Any, AsyncIterator, Callable, Iterable, Iterator, List, Optional, Set

from placeholders import PARAMETERS, Placeholders, is_placeholder
from service import Service

DRIVER = os.path.abspath(sys.path.pop(0))  # its modules must not hide the workflow's own

tes: Any = import_module("tes")

# The run's directory. Steps have it at the same path.
TOP = os.getcwd()
# The archive of what was in it before the first step, and where a step has that and its script.
SOURCES = os.path.join(TOP, ".starling-sources.tar")
OWN = "/starling-step"
# How many bytes of the rules' inputs every step gets, in case the Snakefile reads them.
MAX_SHARED_INPUTS = 16 << 20
# What stands for the others: glob_wildcards finds it, and reading it fails.
ABSENT = "/not-an-input-of-this-step"
FAILED = ("EXECUTOR_ERROR", "SYSTEM_ERROR", "CANCELED")


def inside(path: str, directories: Set[str]) -> bool:
    """Reports whether a path is one of these, or lies in one."""
    while path != "/" and path not in directories:
        path = os.path.dirname(path)
    return path in directories


def flagged(file: Any, *flags: str) -> bool:
    return any(getattr(file, "flags", dict()).get(flag) for flag in flags)


def paths(files: Iterable[Any]) -> Set[str]:
    """The paths of those files that lie in the run's directory, and that Snakemake doesn't move itself."""
    plain = (os.path.abspath(f) for f in files if not flagged(f, "remote_object", "storage_object", "pipe", "service"))
    return set(path for path in plain if path.startswith(TOP + "/"))


def members(job: Any) -> List[Any]:
    return [member for part in job.jobs for member in members(part)] if job.is_group() else [job]


def logs_of(jobs: Iterable[Any]) -> Set[str]:
    return paths(f for job in jobs for f in [*job.log, job.benchmark] if f)


def outputs_of(jobs: Iterable[Any]) -> Set[str]:
    return paths(f for job in jobs for f in job.output)


def walk(directory: str, skipped: Set[str]) -> Iterator[str]:
    for entry in os.scandir(directory):
        if entry.path not in skipped and entry.name != ".snakemake":
            yield entry.path
            if entry.is_dir(follow_symlinks=False):
                yield from walk(entry.path, skipped)


def pack_sources(jobs: List[Any]) -> None:
    """Archives the run's directory, without what rules write and without the bulk of their inputs."""
    found = list(walk(TOP, outputs_of(jobs) | logs_of(jobs) | {SOURCES, DRIVER}))
    inputs = paths(f for job in jobs for f in job.input)
    settings = {os.path.join(TOP, "config"), os.path.join(TOP, "workflow")}
    data = [p for p in found if os.path.isfile(p) and inside(p, inputs) and not inside(p, settings)]
    absent, total = set(filter(is_placeholder, found)), 0
    for path in sorted(set(data) - absent, key=os.path.getsize):
        total += os.path.getsize(path)
        if total > MAX_SHARED_INPUTS:
            absent.add(path)
    with tarfile.open(SOURCES, "w") as archive:
        for path in found:
            name = os.path.relpath(path, TOP)
            if path in absent:
                link = tarfile.TarInfo(name)
                link.type, link.linkname = tarfile.SYMTYPE, ABSENT
                archive.addfile(link)
            else:
                archive.add(path, name, recursive=False)


def output(path: str, optional: bool) -> Any:
    """Describes an output. One with wildcards may be missing, so that is how an optional one is written."""
    if not optional and not re.search(r"[*?[]", path):
        return tes.Output(path=path, url=path)
    pattern = re.sub(r"([*?[\\])", r"\\\1", path)
    if optional:
        pattern = re.sub(r"([A-Za-z0-9])$", r"[\1]", pattern)
    if not re.search(r"[*?[]", pattern):
        return tes.Output(path=path, url=path)
    return tes.Output(path=pattern, path_prefix=TOP, url=TOP)


def amount(job: Any, resource: str) -> float:
    value = job.resources.get(resource)
    return value if isinstance(value, (int, float)) else 0


class Client:
    """The node's TES, which says why a step was refused or has failed."""

    def __init__(self, url: str) -> None:
        self.client = tes.HTTPClient(url=url, token=os.environ.get("TES_TOKEN"), timeout=300)
        self.cancel_task = self.client.cancel_task
        self.first_failure: Optional[str] = None
        self.service = Service(url, os.environ.get("TES_TOKEN", ""))
        self.placeholders = Placeholders(self.service, os.path.join(TOP, "left-at-sites.json"))
        self.targets: Set[str] = set()

    def create_task(self, task: Any) -> str:
        while True:
            try:
                return str(self.client.create_task(task))
            except OSError as error:
                answer = getattr(error, "response", None)
                if answer is None or answer.status_code >= 500:
                    raise
                reason = answer.json().get("message", answer.text)
            # As on one machine, threads are a maximum. The reason may be that of one site only.
            if task.resources.cpu_cores > 1 and reason.startswith("no site runs"):
                task.resources.cpu_cores //= 2
                continue
            self.first_failure = self.first_failure or "step %s was refused: %s" % (task.name, reason)
            raise RuntimeError(reason)

    def get_task(self, task_id: str, view: str) -> Any:
        task = self.client.get_task(task_id, view=view)
        if task.state == "COMPLETE":
            self.placeholders.add_outputs(self.service.task(task_id, "BASIC"), lambda path: path)
        elif task.state in FAILED:
            self.report(self.client.get_task(task_id, view="FULL"))
        return task

    def fetch_results(self) -> None:
        """Fetches the large outputs that are targets, or that no step has read. The others stay at their sites."""
        left = self.placeholders
        left.fetch([*self.targets, *(path for path, entry in left.remaining().items() if not entry.get("intermediate"))])
        if left.remaining():
            print(f"{len(left.remaining())} large intermediate files stay at their sites: see left-at-sites.json", file=sys.stderr)

    def report(self, task: Any) -> None:
        last = task.logs[-1] if task.logs else None
        said = (last and last.logs and last.logs[-1].stderr) or ""
        sys.stderr.write(said)
        lines = (last and last.system_logs) or [task.state]
        if task.state == "EXECUTOR_ERROR" and said:
            # Snakemake's report begins with the time, or with the name of an exception.
            own = re.split(r"^(?:\[[^\]\n]*\]\n)?(?:Error in (?:rule|group) |RuleException)", said, flags=re.M)[0]
            lines = own.strip().splitlines() or lines
        self.first_failure = self.first_failure or "step %s (%s) failed: %s" % (task.name, task.id, lines[-1].strip()[:500])


def adapt(executor: Any, client: Client) -> Any:
    """Returns Snakemake's executor for TES, changed in what is the same in all of its versions."""

    class Steps(executor):
        packed = False

        def get_snakefile(self) -> str:
            return os.path.join(TOP, str(self.workflow.main_snakefile))

        def get_job_exec_prefix(self, job: Any) -> str:
            return "cd " + shlex.quote(TOP)

        def get_job_args(self, job: Any) -> str:
            return re.sub(r"--cores \S+", '--cores "$STARLING_CORES"', super().get_job_args(job), count=1)

        def _get_task(self, job: Any, jobscript: str) -> Any:
            self.tes_client = client
            everything, jobs = [j for j in list(self.dag.jobs) if not j.is_group()], members(job)
            if not self.packed:
                pack_sources(everything)
                self.packed = True
            client.targets |= outputs_of(self.dag.targetjobs)
            # Input functions are called again in the step, and read what checkpoints have made.
            made = outputs_of(j for j in everything if j.is_checkpoint and j not in jobs and self.dag.finished(j))
            image = getattr(self, "container_image", None) or self.workflow.remote_execution_settings.container_image
            with open(jobscript) as script:
                return task_of(job, jobs, set(filter(os.path.exists, made)), image, script.read(), client.placeholders)

    return Steps


def task_of(job: Any, jobs: List[Any], more_inputs: Set[str], image: str, script: str, placeholders: Placeholders) -> Any:
    outputs = outputs_of(jobs)
    for file in (f for j in jobs for f in j.output if not flagged(f, "remote_object", "storage_object")):
        if not inside(os.path.abspath(file), {TOP}):
            raise RuntimeError("the output %s lies outside of the workflow's directory, and would be lost" % file)
    for path in filter(os.path.isdir, outputs):  # the new one would be merged into it
        shutil.rmtree(path)
    inputs = (paths(f for j in jobs for f in j.input) | more_inputs) - outputs
    inputs = set(p for p in inputs if not inside(os.path.dirname(p), inputs))
    # Files arrive in any order, and Snakemake tells by their times what is to be made again.
    times = ["touch -d @%f %s" % (os.path.getmtime(p), shlex.quote(p)) for p in sorted(inputs)]
    unpack = "tar -xf %s/sources.tar -C %s --skip-old-files" % (OWN, shlex.quote(TOP))
    begin = "\n".join(["set -e", "export TAR_OPTIONS=--no-same-owner", unpack,
                       "rm %s/sources.tar" % OWN, *times, "exec bash %s/job.sh" % OWN])
    disk = amount(job, "disk_mb") / 1024 + 2 * os.path.getsize(SOURCES) / 2**30
    return tes.Task(
        name=job.format_wildcards("snakejob.{%s}.{%s}.sh" % ("name", "jobid")),
        description=" & ".join(j.message for j in jobs if j.message),
        inputs=[
            *(tes.Input(path=p, url=placeholders.url(p) or os.path.realpath(p), type=kind_of(p)) for p in sorted(inputs)),
            tes.Input(path=OWN + "/sources.tar", url=SOURCES),
            tes.Input(path=OWN + "/begin.sh", content=begin),
            tes.Input(path=OWN + "/job.sh", content=script),
        ],
        outputs=[output(p, optional=p not in outputs) for p in sorted(outputs | logs_of(jobs))],
        volumes=sorted({TOP} | set(os.path.dirname(p) for p in inputs if os.path.isdir(p))),  # else these are read-only
        executors=[tes.Executor(image=image, command=["/bin/bash", OWN + "/begin.sh"], workdir=TOP)],
        resources=tes.Resources(cpu_cores=max(1, math.ceil(job.threads)), ram_gb=amount(job, "mem_mb") / 1024, disk_gb=disk,
                                backend_parameters=PARAMETERS),
    )


def kind_of(path: str) -> str:
    return "DIRECTORY" if os.path.isdir(path) else "FILE"


def fetch_for_local_rules(executor: Any, method: str, placeholders: Placeholders) -> None:
    """Has the rules that run in the engine's own session find their inputs whole. `rule all` is one of them."""
    run = getattr(executor, method)

    def fetch_and_run(self: Any, job: Any, *args: Any, **more: Any) -> Any:
        placeholders.fetch(paths(f for member in members(job) for f in member.input))
        return run(self, job, *args, **more)

    setattr(executor, method, fetch_and_run)


def prepare_7(url: str, client: Client, arguments: List[str]) -> Callable[[], Any]:
    scheduler: Any = import_module("snakemake.scheduler")

    class Executor(adapt(scheduler.TaskExecutionServiceExecutor, client)):  # type: ignore[misc]
        def __init__(self, *args: Any, **more: Any) -> None:
            super().__init__(*args, **dict(more, max_status_checks_per_second=10))

    scheduler.TaskExecutionServiceExecutor = Executor
    fetch_for_local_rules(scheduler.CPUExecutor, "run", client.placeholders)
    return lambda: import_module("snakemake").main(["--tes", url, *arguments])


def prepare_8(url: str, client: Client, arguments: List[str]) -> Callable[[], Any]:
    plugin: Any = import_module("snakemake_executor_plugin_tes")

    class Executor(adapt(plugin.Executor, client)):  # type: ignore[misc]
        # The plugin's own method crashes when a step has failed.
        async def check_active_jobs(self, active_jobs: List[Any]) -> AsyncIterator[Any]:
            for job in active_jobs:
                async with self.status_rate_limiter:
                    state = client.get_task(job.external_jobid, view="MINIMAL").state
                if state == "COMPLETE":
                    self.report_job_success(job)
                elif state in FAILED:
                    self.report_job_error(job)
                else:
                    yield job

    plugin.Executor = Executor
    fetch_for_local_rules(import_module("snakemake.executors.local").Executor, "run_job", client.placeholders)
    # Files travel with the tasks, so that no storage plugin is needed.
    plugin.common_settings.can_transfer_local_files = True
    plugin.common_settings.auto_deploy_default_storage_provider = False
    plugin.common_settings.init_seconds_before_status_checks = 0
    sys.argv[1:] = ["--executor", "tes", "--tes-url", url, "--seconds-between-status-checks", "1", *arguments]
    return import_module("snakemake.cli").main  # type: ignore[no-any-return]


def configured(arguments: List[str], parameters: str) -> List[str]:
    """Adds the parameters as a configuration file. With --config nested numbers would become strings."""
    with open(parameters) as file:
        if file.read().strip() == "{}":
            return arguments
    for i, word in enumerate(arguments):
        if word in ("--configfile", "--configfiles"):  # only the last of these options counts
            return [*arguments[:i + 1], parameters, *arguments[i + 1:]]
    return ["--configfile", parameters, *arguments]


def main(parameters: str, url: str, *arguments: str) -> None:
    client, finished = Client(url), False
    prepare = prepare_7 if import_module("snakemake").__version__.startswith("7.") else prepare_8
    try:
        prepare(url, client, configured(list(arguments), parameters))()
    except SystemExit as end:
        if not end.code:
            client.fetch_results()
            finished = True
        if end.code and client.first_failure:
            print(client.first_failure, file=sys.stderr)  # the last line is the run's headline
        raise
    finally:
        client.placeholders.close(finished)


if __name__ == "__main__":
    main(*sys.argv[1:])
