"""The keywords of Client.run, Client.offers and Executor: the options of `starling run`."""

from __future__ import annotations

import difflib
import os
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, AbstractSet, Any, Iterable, Iterator, Mapping, MappingView, TypedDict, Union

from .errors import warn

if TYPE_CHECKING:
    from .job import Job

PathLike = Union[str, "os.PathLike[str]"]
# 4, "512M", "2:8" or (2, 8).
Amount = Union[int, float, str, "tuple[int | str | None, int | str | None]"]


class Change(TypedDict, total=False):
    """The keywords that Job.change and Client.rerun can replace."""

    cores: Amount
    memory: Amount
    storage: Amount
    for_: timedelta | str
    site: str | Iterable[str]
    max_cost: float


class Options(TypedDict, total=False):
    """`--gpu-model` is gpu_model, and `--for` is for_. None is the same as leaving a keyword out."""

    name: str
    image: PathLike
    requirements: PathLike
    reinstall: bool
    cores: Amount
    memory: Amount
    storage: Amount
    gpus: Amount
    gpu_model: str
    attribute: Mapping[str, object] | str | Iterable[str]
    machines: int
    mpi: bool
    dask: bool
    ranks: int
    for_: timedelta | str
    start: datetime | timedelta | str
    data: PathLike | Iterable[PathLike]
    workdir: PathLike
    fresh_workdir: bool
    script_only: bool
    stdin: bool
    output: PathLike | Iterable[PathLike]
    env: Mapping[str, object] | str | Iterable[str]
    max_cost: float
    notify: str | Iterable[str]
    notify_on: str | Iterable[str]
    array: str | Iterable[int]
    max_failures: int
    each: PathLike | Iterable[PathLike]
    files_per_run: int
    table: PathLike
    unless_exists: str
    values: str | Iterable[object]
    key: str
    after: Job | str | Iterable[Job | str]
    after_any: Job | str | Iterable[Job | str]
    after_each: Job | str | Iterable[Job | str]

    # These are sent as headers.
    placement: str
    priority: str
    no_restart: bool
    requeue: bool
    crate: bool
    retry_with_more: int
    retries: int
    retry_on: int | Iterable[int]
    share: bool
    site: str | Iterable[str]
    proposal: str

    # These say what Client.run does once there are offers.
    pick: str | int
    detach: bool
    quiet: bool
    verbose: bool
    download: PathLike
    sync: bool

    # These are for requests in files, workflows and notebooks.
    file: PathLike
    params: PathLike
    engine: str
    resume: Job | str
    notebook: bool
    idle: timedelta | str


# The header of each keyword that is sent as one. A switch also has the value that is sent for True.
HEADERS = {
    "placement": ("Starling-Placement", None),
    "priority": ("Starling-Priority", None),
    "no_restart": ("Starling-Restart", "no"),
    "requeue": ("Starling-Requeue", "yes"),
    "crate": ("Starling-Crate", "yes"),
    "retry_with_more": ("Starling-Retry-With-More", None),
    "retries": ("Starling-Retries", None),
    "retry_on": ("Starling-Retry-On", None),
    "share": ("Starling-Share", "proposal"),
    "site": ("Starling-Site", None),
    "proposal": ("Starling-Proposal", None),
}
AFTER_OFFERS = ("pick", "detach", "quiet", "verbose", "download", "sync")
FOR_THE_PROGRAM = ("each", "files_per_run", "values", "table", "unless_exists", "key", "after_each", "requirements", "reinstall",
                   "script_only", "stdin", "params", "engine", "resume", "notebook", "idle")

_REPEATABLE = ("attribute", "data", "output", "env", "notify", "notify_on", "array", "each", "values", "after", "after_any", "after_each",
               "site", "retry_on")
# Taken as absent, an empty value of these would run something else than was meant.
_NEVER_EMPTY = {
    "each": "it names no file", "values": "there would be no run", "key": "give any text that identifies the submission",
    "site": "name sites, or leave the keyword out to allow all sites",
    "table": "it names no file", "unless_exists": "name each run's product, or leave the keyword out to run all",
}

_SYNONYMS = {
    "duration": "for_", "time": "for_", "walltime": "for_", "timeout": "for_", "cpus": "cores",
    "print_request": "Client.request()",
}


def checked(options: Mapping[str, Any], caller: str, unsupported: Iterable[str] = ()) -> dict[str, Any]:
    """Return the options that are set, or raise TypeError for one that the caller doesn't have."""
    for name, value in options.items():
        if name not in Options.__annotations__:
            meant = _SYNONYMS.get(name) or "".join(difflib.get_close_matches(name, Options.__annotations__, 1))
            raise TypeError(f"{caller} has no keyword {name}" + (f"; did you mean {meant}?" if meant else ""))
        if name in unsupported and value is not None:
            raise TypeError(f"{name} is a keyword of Client.run, not of {caller}")
    given = {name: value for name, value in options.items() if value is not None and (name, value) != ("resume", "")}
    for name, value in given.items():
        if name in _REPEATABLE and is_collection(value) and not isinstance(value, range):
            given[name] = words(value)  # a generator can be read only once
        if name == "requirements" and is_collection(value):
            raise TypeError('requirements is the path of a file with a package on each line, as in requirements="requirements.txt"')
        if name in _NEVER_EMPTY and not "".join(words(given[name])).strip():
            raise ValueError(f"{name}: it is empty; {_NEVER_EMPTY[name]}")
        if isinstance(value, Iterator) and not given[name]:
            warn(f"{name}: the iterator yielded nothing; either a pattern matched no files or the iterator was already used up")
    return given


def is_collection(value: Any) -> bool:
    return isinstance(value, Iterable) and not isinstance(value, (str, bytes, os.PathLike))


def word(value: Any) -> str:
    """Return a value as it would be typed on a command line."""
    if value is None or isinstance(value, (list, tuple, range, AbstractSet, Mapping, MappingView, Iterator)):
        raise TypeError(f"{value!r} is not a string, a path or a number")
    return os.fsdecode(value) if isinstance(value, (bytes, os.PathLike)) else str(value)


def words(value: Any) -> list[str]:
    """Return the values of an option that can be repeated. A mapping gives NAME=VALUE."""
    if isinstance(value, Mapping):
        return [f"{name}={word(each)}" for name, each in value.items()]
    if isinstance(value, (set, frozenset)):  # their order differs from one process to the next
        return sorted(map(word, value), key=lambda text: text.zfill(20) if text.isdecimal() else text)
    if is_collection(value):
        return [word(each) for each in value]
    return [] if value is None else [word(value)]


def pairs(option: str, value: Any) -> list[tuple[str, str]]:
    """Read a mapping, or texts of the form NAME=VALUE."""
    found = []
    for text in words(value):
        name, equals, rest = text.partition("=")
        if not name or not equals:
            raise ValueError(f"{option}: {text!r} is not NAME=VALUE")
        found.append((name, rest))
    return found
