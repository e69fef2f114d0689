"""Runs the steps that have a container as tasks of the node's Task Execution Service."""

import logging
import math
import os
import shlex
import urllib.parse
from typing import Any, Dict, List

from cwltool.errors import WorkflowException
from cwltool.pathmapper import MapperEnt, PathMapper

from images import NO_IMAGE, image_of
from locations import is_remote
from placeholders import PARAMETERS
from service import NoSite
from steps import Step

log = logging.getLogger("cwltool")

# Root in a container has no capabilities, so tar would fail to restore the owners of files.
TAR_AS_ROOT = {"TAR_OPTIONS": "--no-same-owner"}


class RemotePaths(PathMapper):
    """Leaves data that have a URL where they are: the task goes to them."""

    def visit(self, obj: Any, stagedir: str, basedir: str, copy: bool = False, staged: bool = False) -> None:
        if not is_remote(obj["location"]):
            super().visit(obj, stagedir, basedir, copy=copy, staged=staged)
            return
        stagedir = obj.get("dirname") or stagedir
        entry = MapperEnt(obj["location"], os.path.join(stagedir, obj["basename"]), ("Writable" if copy else "") + obj["class"], staged)
        self._pathmap.setdefault(obj["location"], entry)
        self.visitlisting(obj.get("secondaryFiles", []), stagedir, basedir, copy=copy, staged=staged)


def is_literal_directory(entry: Any) -> bool:
    return bool(entry.type.endswith("Directory") and entry.resolved.startswith("_:"))


class TaskStep(Step):
    def _required_env(self) -> Dict[str, str]:
        return {"HOME": self.builder.outdir, "TMPDIR": self.builder.tmpdir}

    def execute(self, context: Any, lock: Any) -> str:
        os.makedirs(self.outdir)
        session = self.submit(self.task(context))
        log.info("[job %s] is session %s", self.name, session)
        task = self.within.service.wait(session)
        attempt = (task.get("logs") or [{}])[-1]
        programs = attempt.get("logs") or [{}]
        code, said = programs[-1].get("exit_code") or 0, str(programs[-1].get("stderr") or "")
        if task["state"] != "COMPLETE" and code == 0:
            raise WorkflowException("; ".join(attempt.get("system_logs") or [task["state"]]))
        if task["state"] == "COMPLETE" and self.is_success(code):
            remote = self.builder.outdir
            self.within.placeholders.add_outputs(attempt.get("outputs") or [], [remote], lambda path: self.outdir + path[len(remote):])
            self.output_callback(self.collect_outputs(self.outdir, code), "success")
        else:
            log.warning("[job %s] exited with status: %d", self.name, code)
            self.output_callback({}, "temporaryFail" if code in self.temporaryFailCodes else "permanentFail")
        return said

    def submit(self, task: Any) -> str:
        """Creates the task. Cores that are only a hint are halved until a site has so many."""
        is_hint = not self.get_requirement("ResourceRequirement")[1]
        task["resources"]["backend_parameters"]["fewer_cores"] = "yes" if is_hint else "no"
        while True:
            try:
                return str(self.within.service.create(task))
            except NoSite:
                cores = task["resources"]["cpu_cores"]
                if not is_hint or cores < 2:
                    raise
                log.warning("[job %s] is refused with the %d cores of its hint, and asks for %d", self.name, cores, cores // 2)
                task["resources"]["cpu_cores"] = cores // 2

    def is_success(self, code: int) -> bool:
        return code in self.successCodes or code == 0 and 0 not in [*self.temporaryFailCodes, *self.permanentFailCodes]

    def task(self, context: Any) -> Dict[str, Any]:
        container = self.get_requirement("DockerRequirement")[0]
        image, workdir, wanted = image_of(container), self.builder.outdir, self.builder.resources
        if not image:
            raise WorkflowException(NO_IMAGE)
        inputs: List[Dict[str, str]] = []
        script = self.stage(inputs, context)
        program = {"image": image, "command": [str(word) for word in self.command_line], "workdir": workdir,
                   "env": {**TAR_AS_ROOT, **self.environment}, "ignore_error": any(self.successCodes)}
        for stream in ("stdin", "stdout", "stderr"):
            if getattr(self, stream):
                program[stream] = os.path.join(workdir, getattr(self, stream))
        prepare = [{"image": image, "command": ["sh", "-ec", "\n".join(script)]}] if script else []
        task = {
            "name": self.name, "inputs": inputs, "executors": prepare + [program],
            "outputs": [{"path": workdir, "url": "file://" + self.outdir, "type": "DIRECTORY"}],
            "volumes": [e.target for _, e in self.pathmapper.items() if e.staged and is_literal_directory(e)],
            "resources": {"cpu_cores": math.ceil(wanted["cores"]), "ram_gb": wanted["ram"] / 1024,
                          "disk_gb": (wanted["outdirSize"] + wanted["tmpdirSize"]) / 1024,
                          "backend_parameters": {**PARAMETERS, "writable_inputs": "no"}},
        }
        if self.timelimit:
            task["resources"]["backend_parameters"]["duration"] = f"PT{self.timelimit}S"
        return task

    def input(self, entry: Any, path: str) -> Dict[str, str]:
        if entry.type.startswith("Create"):
            return {"path": path, "content": entry.resolved}
        url = entry.resolved
        if not is_remote(url):
            url = self.within.placeholders.url(url) or "file://" + urllib.parse.quote(url)
        return {"path": path, "url": url, "type": "DIRECTORY" if entry.type.endswith("Directory") else "FILE"}

    def stage(self, inputs: List[Dict[str, str]], context: Any) -> List[str]:
        """Adds the step's inputs, and returns the commands that fill its initial working directory."""
        for _, entry in self.pathmapper.items():
            if entry.staged and not is_literal_directory(entry):
                inputs.append(self.input(entry, entry.target))
        script = []
        for _, entry in self.make_path_mapper(self.generatefiles["listing"], self.builder.outdir, context, False).items():
            target = shlex.quote(entry.target)
            if entry.staged and is_literal_directory(entry):
                script.append(f"mkdir -p {target}")
            elif entry.staged:  # inputs are read-only, so the step gets a copy
                source = f"/cwl-initial/{len(inputs)}/entry"
                inputs.append(self.input(entry, source))
                script.append(f"mkdir -p {shlex.quote(os.path.dirname(entry.target))}; cp -RH {source} {target}; chmod -R u+w {target}")
        return script
