"""The files of Snakemake's jobs, and the archives that bring a step those that it doesn't declare."""

import hashlib
import os
import tarfile
from typing import Any, Iterable, Iterator, List, Set

from placeholders import is_placeholder
from uploads import NOTED, UNCHANGED

# The run's directory. Steps have it at the same path.
TOP = os.getcwd()
# Names that begin so are the run's own, and no results.
RESERVED = ".starling-"
# How many bytes of data an archive holds.
MAX_SHARED_DATA = 16 << 20
# Other data are broken links into this empty directory: glob_wildcards finds them, reading fails, and writing makes a new file.
ABSENT = os.path.join(TOP, RESERVED + "not-an-input-of-this-step")


def inside(path: str, directories: Set[str]) -> bool:
    """Reports whether a path is one of these, or lies in one."""
    while path != os.path.dirname(path) and path not in directories:
        path = os.path.dirname(path)
    return path in directories


def flagged(file: Any, *flags: str) -> bool:
    return any(getattr(file, "flags", dict()).get(flag) for flag in flags)


def paths(files: Iterable[Any]) -> Set[str]:
    """The paths of those files that lie in the run's directory, and that Snakemake doesn't move itself."""
    plain = (os.path.abspath(f) for f in files if not flagged(f, "remote_object", "storage_object"))
    return set(path for path in plain if path.startswith(TOP + "/"))


def members(job: Any) -> List[Any]:
    return [member for part in job.jobs for member in members(part)] if job.is_group() else [job]


def inputs_of(jobs: List[Any]) -> Set[str]:
    """The inputs that these jobs don't make for each other, as they do with pipes."""
    return paths(f for job in jobs for f in job.input) - paths(f for job in jobs for f in job.output)


def logs_of(jobs: Iterable[Any]) -> Set[str]:
    return paths(f for job in jobs for f in [*job.log, job.benchmark] if f)


def outputs_of(jobs: Iterable[Any]) -> Set[str]:
    """The outputs that are files, and whose names are known beforehand."""
    return paths(f for job in jobs for f in job.output if not flagged(f, "pipe", "service", "dynamic"))


def walk(directory: str, skipped: Set[str]) -> Iterator[str]:
    for entry in os.scandir(directory):
        own = entry.name == ".snakemake" or entry.name.startswith((RESERVED + "driver", RESERVED + "archive", NOTED, UNCHANGED))
        if entry.path not in skipped and not own:
            yield entry.path
            if entry.is_dir(follow_symlinks=False):
                yield from walk(entry.path, skipped)


def pack(name: str, found: List[str], data: Iterable[str]) -> str:
    """Archives some paths, and returns the archive's. Of those that are data it holds the smallest."""
    absent, total = set(filter(is_placeholder, found)), 0
    for path in sorted(set(filter(os.path.isfile, data)) - absent, key=os.path.getsize):
        total += os.path.getsize(path)
        if total > MAX_SHARED_DATA:
            absent.add(path)
    target = os.path.join(TOP, RESERVED + "archive-%s.tar" % name)
    with tarfile.open(target, "w") as archive:
        for path in found:
            if path in absent:
                link = tarfile.TarInfo(os.path.relpath(path, TOP))
                link.type, link.linkname = tarfile.SYMTYPE, os.path.join(ABSENT, hashlib.sha256(os.fsencode(path)).hexdigest()[:32])
                archive.addfile(link)
            else:
                archive.add(path, os.path.relpath(path, TOP), recursive=False)
    return target


def pack_sources(jobs: List[Any]) -> str:
    """Archives the run's directory, without what rules write and without the bulk of their inputs."""
    found = list(walk(TOP, outputs_of(jobs) | logs_of(jobs)))
    inputs, settings = inputs_of(jobs), {os.path.join(TOP, "config"), os.path.join(TOP, "workflow")}
    return pack("sources", found, (p for p in found if inside(p, inputs) and not inside(p, settings)))
