"""Runs Snakemake with each step as a task: run_snakemake.py PARAMETERS TES_URL [SNAKEMAKE'S ARGUMENTS].

Snakemake remains the engine, with its own executor for TES. That executor is told here what a
task consists of, because by itself it refuses the standard layout, books no resources, and sends
too little: a step reads the Snakefile again, and must find the directory as the engine found it.
Tasks are plain JSON, since the executor may come with a py-tes that doesn't know TES 1.1.
"""

import json
import math
import os
import re
import shlex
import shutil
import sys
from importlib import import_module
from types import SimpleNamespace
from typing import Any, AsyncIterator, Callable, Dict, List, Set, Tuple

from placeholders import PARAMETERS, Placeholders
from service import NoSite, Refused, Service
from step_files import ABSENT, RESERVED, TOP, flagged, inputs_of, inside, logs_of, members, outputs_of, pack, pack_sources, paths, walk

DRIVER = os.path.abspath(sys.path.pop(0))  # its modules must not hide the workflow's own

# Where a step has its script and its archives, and where it links the files that it hasn't declared.
OWN = "/starling-step"
UNDECLARED = os.path.join(TOP, RESERVED + "undeclared")
FAILED = ("EXECUTOR_ERROR", "SYSTEM_ERROR", "CANCELED")


def output(path: str) -> Any:
    """Describes an output as a pattern that matches only it, with a wildcard right below TOP.

    So it may be missing, which Snakemake judges itself, and its directory is no mount, which rules couldn't remove.
    """
    name = re.sub(r"([*?[{\\])", r"\\\1", os.path.relpath(path, TOP))
    name = re.sub(r"[A-Za-z0-9]", r"[\g<0>]", name, count=1)
    if not re.search(r"[*?[]", name):
        return dict(path=path, url=path)
    return dict(path=os.path.join(TOP, name), path_prefix=TOP, url=TOP)


def key_of(job: Any) -> Tuple[str, str]:
    """Identifies a job, also when a checkpoint has had Snakemake make it anew."""
    return job.rule.name, str(sorted(job.wildcards.items()))


def amount(job: Any, resource: str) -> float:
    value = job.resources.get(resource)
    return value if isinstance(value, (int, float)) else 0


class Client:
    """The node's TES, which says why a step was refused or has failed."""

    def __init__(self, url: str) -> None:
        self.failures: Dict[str, str] = {}  # why each step has failed, by its name, unless a retry has succeeded
        self.service = Service(url, os.environ.get("TES_TOKEN", ""))
        self.cancel_task = self.service.cancel
        self.placeholders = Placeholders(self.service, os.path.join(TOP, "left-at-sites.json"))
        self.targets: Set[str] = set()
        self.running: Dict[str, Tuple[List[Any], List[str]]] = {}  # the jobs and the own archives of each task, by its name
        self.undeclared: Dict[Tuple[str, str], List[str]] = {}  # the files, by the key of the job that wrote them

    def create_task(self, task: Any) -> str:
        while True:
            try:
                return self.service.create(task)
            except Refused as error:
                reason, has_no_site = str(error), isinstance(error, NoSite)
            # As on one machine, threads are a maximum. The reason may be that of one site only.
            if task["resources"]["cpu_cores"] > 1 and has_no_site:
                task["resources"]["cpu_cores"] //= 2
                continue
            self.failures[task["name"]] = "step %s was refused: %s" % (task["name"], reason)
            raise RuntimeError(reason)

    def get_task(self, task_id: str, view: str) -> Any:
        """Returns the only member of a task that Snakemake reads."""
        state = self.service.task(task_id, view)["state"]
        if state == "COMPLETE":
            self.receive(self.service.task(task_id, "BASIC"))
        elif state in FAILED:
            self.report(self.service.task(task_id, "FULL"))
        return SimpleNamespace(state=state)

    def receive(self, task: Any) -> None:
        """Takes note of the files that a task has delivered, or has left at its site."""
        jobs, archives = self.running.pop(task["name"])
        self.failures.pop(task["name"], None)
        for archive in archives:
            os.remove(archive)
        declared, undeclared = [], []
        for file in task["logs"][-1].get("outputs") or []:
            if inside(file["path"], {UNDECLARED}):
                undeclared.append(dict(file, path=TOP + file["path"][len(UNDECLARED):]))
            else:
                declared.append(file)
        self.placeholders.add_outputs(declared, outputs_of(jobs), lambda path: path)
        self.placeholders.add_undeclared(undeclared)
        self.undeclared.update((key_of(job), [file["path"] for file in undeclared]) for job in jobs)

    def fetch_results(self) -> None:
        """Fetches the large outputs that are targets, or that no step has read. The others stay at their sites."""
        left = self.placeholders
        left.fetch([*self.targets, *(path for path, entry in left.remaining().items() if not entry.get("intermediate"))])
        if left.remaining():
            print(f"{len(left.remaining())} large intermediate files stay at their sites: see left-at-sites.json", file=sys.stderr)

    def report(self, task: Any) -> None:
        attempt = (task.get("logs") or [{}])[-1]
        said = (attempt.get("logs") or [{}])[-1].get("stderr") or ""
        sys.stderr.write(said)
        messages = attempt.get("system_logs") or [task["state"]]
        # A failed task begins with its error; the messages of a cancelled task are in the order of time.
        cause = (task["state"] == "EXECUTOR_ERROR" and cause_in(said)) or messages[-1 if task["state"] == "CANCELED" else 0]
        self.failures[task["name"]] = "step %s (%s) failed: %s" % (task["name"], task["id"], cause.strip()[:500])


def cause_in(stderr: str) -> str:
    """Finds the exception of a rule's own Python code, or else the last line that its program has printed."""
    raised = re.search(r"^RuleException:\n(?!CalledProcessError|SpawnedJobError)(\w+) in .*:\n(.*)", stderr, flags=re.M)
    if raised:
        return "%s: %s" % raised.groups()
    # Snakemake's report begins with the time, or with the name of an exception. Its announcement of the job ends with the resources.
    own = re.split(r"^(?:\[[^\]\n]*\]\n)?(?:Error in (?:rule|group) |RuleException)", stderr, flags=re.M)[0]
    return re.split(r"^ +resources: .*", own, flags=re.M)[-1].strip().rpartition("\n")[2]


def adapt(executor: Any, client: Client) -> Any:
    """Returns Snakemake's executor for TES, changed in what is the same in all of its versions."""

    class Steps(executor):
        sources = ""

        def get_snakefile(self) -> str:
            return os.path.join(TOP, str(self.workflow.main_snakefile))

        def get_job_exec_prefix(self, job: Any) -> str:
            return "cd " + shlex.quote(TOP)

        def get_job_args(self, job: Any) -> str:
            cores = self.workflow._cores  # rules may compute their threads from those of the whole workflow
            if isinstance(cores, int) and cores < sys.maxsize and not job.is_group():
                limit = '--cores %d --max-threads "$STARLING_CORES"' % cores
            else:
                limit = '--cores "$STARLING_CORES"'
            return re.sub(r"--cores \S+", limit, super().get_job_args(job), count=1)

        def _get_task(self, job: Any, jobscript: str) -> Any:
            self.tes_client = client
            everything, jobs = [j for j in list(self.dag.jobs) if not j.is_group()], members(job)
            self.sources = self.sources or pack_sources(everything)
            client.targets |= outputs_of(self.dag.targetjobs)
            # Input functions are called again in the step, and read what checkpoints have made.
            made = outputs_of(j for j in everything if j.is_checkpoint and j not in jobs and self.dag.finished(j))
            image = getattr(self, "container_image", None) or self.workflow.remote_execution_settings.container_image
            earlier = set(other for member in jobs for other in self.dag.dependencies[member]) - set(jobs)
            extras = pack_extras(job, earlier, client)
            with open(jobscript) as script:
                task = task_of(job, set(filter(os.path.exists, made)), [*extras, self.sources], image, script.read(), client.placeholders)
            client.running[task["name"]] = jobs, extras
            return task

    return Steps


def pack_extras(job: Any, earlier: Set[Any], client: Client) -> List[str]:
    """Archives what else a step would find on one machine, if there is anything.

    These are the logs and undeclared files of the steps before it, and its own outputs that it updates or that are links.
    """
    jobs = members(job)
    data = logs_of(earlier).union(*(client.undeclared.get(key_of(other), []) for other in earlier))
    updated = paths(f for member in jobs for f in member.output if flagged(f, "update"))
    client.placeholders.fetch(updated)
    found = data | updated | set(filter(os.path.islink, outputs_of(jobs)))
    found.update(*(walk(path, set()) for path in updated if os.path.isdir(path)))
    inputs = inputs_of(jobs)
    present = sorted(path for path in found if os.path.lexists(path) and not inside(path, inputs))
    return [pack(str(job.jobid), present, data.intersection(present))] if present else []


def task_of(job: Any, more_inputs: Set[str], archives: List[str], image: str, script: str, placeholders: Placeholders) -> Any:
    jobs = members(job)
    outputs = outputs_of(jobs)
    declared = sorted(outputs | logs_of(jobs))
    for file in (f for j in jobs for f in j.output if not flagged(f, "remote_object", "storage_object")):
        if not inside(os.path.abspath(file), {TOP}):
            raise RuntimeError("the output %s lies outside of the workflow's directory, and would be lost" % file)
    for path in outputs:
        if os.path.islink(path):
            os.remove(path)
        elif os.path.isdir(path):  # the new one would be merged into it
            shutil.rmtree(path)
    inputs = (inputs_of(jobs) | more_inputs) - outputs
    inputs = set(p for p in inputs if not inside(os.path.dirname(p), inputs))
    # Files arrive in any order, and Snakemake tells by their times what is to be made again.
    times = ["touch -d @%f %s" % (os.path.getmtime(p), shlex.quote(p)) for p in sorted(inputs)]
    unpack = [f"tar -xf {OWN}/{i}.tar --skip-old-files; rm {OWN}/{i}.tar" for i in range(len(archives))]
    run = f"exec python {OWN}/undeclared.py {OWN}/declared.json {shlex.quote(UNDECLARED)} bash {OWN}/job.sh"
    # Root in a container has no capabilities, so tar would fail to restore the owners of files.
    begin = "\n".join(["set -e", "export TAR_OPTIONS=--no-same-owner", "mkdir " + shlex.quote(ABSENT), *unpack, *times, run])
    disk = amount(job, "disk_mb") / 1024 + 2 * sum(map(os.path.getsize, archives)) / 2**30
    return dict(
        name=job.format_wildcards("snakejob.{%s}.{%s}.sh" % ("name", "jobid")),
        description=" & ".join(j.message for j in jobs if j.message),
        inputs=[
            *(dict(path=p, url=placeholders.url(p) or os.path.realpath(p), type=kind_of(p)) for p in sorted(inputs)),
            *(dict(path=f"{OWN}/{i}.tar", url=archive) for i, archive in enumerate(archives)),
            dict(path=OWN + "/undeclared.py", url=DRIVER + "/undeclared.py"),
            dict(path=OWN + "/declared.json", content=json.dumps(declared)),
            dict(path=OWN + "/begin.sh", content=begin),
            dict(path=OWN + "/job.sh", content=script),
        ],
        outputs=[*map(output, declared),
                 *(dict(path=f"{UNDECLARED}/{names}", path_prefix=UNDECLARED, url=TOP) for names in ("[!.]*", ".*"))],
        volumes=sorted({TOP} | set(os.path.dirname(p) for p in inputs if os.path.isdir(p))),  # else these are read-only
        executors=[dict(image=image, command=["/bin/bash", OWN + "/begin.sh"], workdir=TOP)],
        resources=dict(cpu_cores=max(1, math.ceil(job.threads)), ram_gb=amount(job, "mem_mb") / 1024, disk_gb=disk,
                       backend_parameters={**PARAMETERS, "fewer_cores": "yes"}),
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
    for i, word in reversed(list(enumerate(arguments))):
        if word.startswith(("--configfile=", "--configfiles=")):
            # An option is repeated to end the list of files, or a target would be taken for one.
            snakefile = arguments[arguments.index("--snakefile"):][:2]
            return [*arguments[:i], "--configfile", parameters, word.partition("=")[2], *snakefile, *arguments[i + 1:]]
        if word in ("--configfile", "--configfiles"):  # only the last of these options counts
            return [*arguments[:i + 1], parameters, *arguments[i + 1:]]
    return ["--configfile", parameters, *arguments]


def record_errors() -> List[str]:
    """Collects the errors that Snakemake logs, each in one line and without its traceback."""
    errors: List[str] = []
    logger: Any = import_module("snakemake.logging").logger
    log = logger.error

    def record(message: Any, *args: Any, **more: Any) -> None:
        errors.append(" ".join(line.strip() for line in str(message).splitlines() if not line.startswith('  File "'))[:500])
        log(message, *args, **more)

    logger.error = record
    return errors


def main(parameters: str, url: str, *arguments: str) -> None:
    client, finished = Client(url), False
    prepare = prepare_7 if import_module("snakemake").__version__.startswith("7.") else prepare_8
    errors = record_errors()
    try:
        prepare(url, client, configured(list(arguments), parameters))()
    except SystemExit as end:
        if not end.code:
            client.fetch_results()
            finished = True
        causes = [*client.failures.values(), *errors]
        if end.code and causes:
            print(causes[0], file=sys.stderr)  # the last line is the run's headline
        raise
    finally:
        client.placeholders.close(finished)


if __name__ == "__main__":
    main(*sys.argv[1:])
