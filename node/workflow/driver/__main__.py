"""Runs cwltool within a session, with cwltool's own command line.

cwltool remains the engine. This adds what its options can't say: how much of the machine was
booked, that finished steps are kept, and that containers run as tasks of the node's TES.
"""

import logging
import os
import sys
from typing import Any, Iterator

import cwltool.builder
import cwltool.executors
import cwltool.main
import cwltool.process
import cwltool.workflow_job
from cwltool.argparser import arg_parser
from cwltool.command_line_tool import CommandLineTool, ExpressionTool
from cwltool.context import LoadingContext, RuntimeContext
from cwltool.job import CommandLineJob
from cwltool.task_queue import TaskQueue
from cwltool.workflow import default_make_tool
from schema_salad.ref_resolver import uri_file_path

from checkpoints import Checkpoints
from failures import Failures
from images import check_accepted, check_none_required, containers
from locations import Access, at_sites, check_listing_unused, data_in, list_if_here, use_mounted
from placeholders import Placeholders
from service import Service
from steps import Booking, LocalStep, Run
from tasks import RemotePaths, TaskStep

# How many steps may be at the sites, or in their queues, at once.
MAX_TASKS = 100


class Tool(CommandLineTool):
    """A tool whose steps work in directories that a resumed run finds again."""

    run: Run

    def is_task(self) -> bool:
        return self.run.service is not None and self.get_requirement("DockerRequirement")[0] is not None

    def job(self, job_order: Any, output_callbacks: Any, context: Any) -> Iterator[Any]:
        context, job_order = context.copy(), self.run.updates.apply(job_order)
        check_listing_unused(self.tool, job_order)
        image = context.default_container or at_sites(job_order) and self.run.image
        if self.run.service and image and not self.is_task():
            self.requirements.insert(0, {"class": "DockerRequirement", "dockerPull": image})
        context.compute_checksum = context.compute_checksum and not self.is_task()  # those of the run's outputs are added at its end
        context.outdir = self.run.checkpoints.directory([self.tool, self.requirements, self.hints, job_order])
        for step in super().job(job_order, output_callbacks, context):
            step.within = self.run
            yield step

    def make_job_runner(self, context: Any) -> Any:
        if self.is_task():
            return TaskStep
        runner = super().make_job_runner(context)
        return LocalStep if runner is CommandLineJob else runner

    def make_path_mapper(self, files: Any, stagedir: str, context: Any, separate: bool) -> Any:
        if self.is_task():
            return RemotePaths(files, context.basedir, stagedir, separate)
        return super().make_path_mapper(files, stagedir, context, separate)


class Expression(ExpressionTool):
    run: Run

    def job(self, job_order: Any, output_callbacks: Any, context: Any) -> Any:
        job_order = self.run.updates.apply(job_order)
        check_listing_unused(self.tool, job_order)
        return super().job(job_order, output_callbacks, context)


def make_executor(threads: int, run: Run) -> Any:
    service, placeholders = run.service, run.placeholders
    base: Any = cwltool.executors.MultithreadedJobExecutor if threads > 1 else cwltool.executors.SingleJobExecutor
    passed_on: "list[tuple[Any, str]]" = []  # inputs among the outputs, which stay at their sites, with their classes

    class Executor(base):
        def execute(self, *args: Any, **more: Any) -> Any:
            outcome = super().execute(*args, **more)
            for data, kind in passed_on:
                data["class"] = kind
            return outcome

        def run_jobs(self, process: Any, job_order: Any, logger: Any, context: Any) -> None:
            if not service:
                check_none_required(process)
            elif "WORKFLOW_IMAGES_CHECKED" not in os.environ:
                check_accepted(process, service)
            run.image = min((image for image, _ in containers(process)), default="")
            use_mounted(job_order)
            super().run_jobs(process, job_order, logger, context)
            self.final_output[:] = run.updates.apply(self.final_output)
            # Without a class, cwltool doesn't try to move them.
            passed_on.extend((data, data.pop("class")) for data in at_sites(self.final_output) if "class" in data)
            if self.final_status != ["success"]:  # leave the finished steps whole
                context.move_outputs, context.rm_tmpdir = "copy", False
            if placeholders:
                placeholders.fetch(uri_file_path(f["location"]) for f in data_in(self.final_output) if f["location"].startswith("file://"))

    # cwltool would share out the whole machine. Steps wait for the booking instead.
    cwltool.executors.TaskQueue = lambda lock, _: TaskQueue(lock, threads)
    executor = Executor()
    executor.max_cores = executor.max_ram = sys.maxsize
    return executor


def main(arguments: "list[str]") -> int:
    cores, gibibytes = int(os.environ["CWL_CORES"]), int(os.environ["CWL_MEMORY"])
    service, placeholders = None, None
    options = vars(arg_parser().parse_args(os.environ.get("CWLTOOL_OPTIONS", "").split() + arguments))
    context, loading = RuntimeContext(options), LoadingContext(options)
    if "CWL_TES" in os.environ:
        service = Service(os.environ["CWL_TES"], os.environ.pop("CWL_TES_TOKEN"))
        placeholders = Placeholders(service, os.path.abspath(".steps/left-at-sites.json"))
        context.docker_stagedir, context.docker_outdir = "/cwl-inputs", "/cwl-outputs"
        cwltool.builder.get_listing = cwltool.process.get_listing = cwltool.workflow_job.get_listing = list_if_here
        context.make_fs_access = Access
    checkpoints = Checkpoints(os.path.abspath(".steps"), placeholders.files if placeholders else {})
    run = Run(Booking(cores, gibibytes << 10), checkpoints, Failures(), service, placeholders)
    logging.getLogger("cwltool").addHandler(run.failures)
    logging.getLogger("salad").addFilter(lambda record: "URI prefix 'starling'" not in record.getMessage())

    def make_tool(document: Any, loading: Any) -> Any:
        if not isinstance(document, dict) or document.get("class") not in ("CommandLineTool", "ExpressionTool"):
            return default_make_tool(document, loading)
        tool: Any = (Tool if document["class"] == "CommandLineTool" else Expression)(document, loading)
        tool.run = run
        return tool

    loading.construct_tool_object = make_tool
    executor = make_executor(MAX_TASKS if service else cores, run)
    code: int = cwltool.main.run(arguments, executor=executor, loadingContext=loading, runtimeContext=context)
    if placeholders:
        placeholders.close()
    if code == 0:
        run.checkpoints.remove()
    elif run.failures.headline():  # the last line becomes the session's message
        print(run.failures.headline(), file=sys.stderr)
    return code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
