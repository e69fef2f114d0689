"""The documents of TES 0.4, by the names that its OpenAPI document gives them."""

import dataclasses
import datetime
import json
from dataclasses import dataclass
from typing import Any, Dict, List, Optional


def text(value: Any) -> str:
    if not isinstance(value, str):
        raise TypeError(f"{value!r} is not a string")
    return value


def texts(value: Any) -> Dict[str, str]:
    return {text(k): text(v) for k, v in value.items()}


def number(value: Any) -> int:
    return int(value)  # the standard writes int64 as strings


def moment(value: Any) -> datetime.datetime:
    return datetime.datetime.fromisoformat(text(value))


def truth(value: Any) -> bool:
    if not isinstance(value, bool):
        raise TypeError(f"{value!r} is neither true nor false")
    return value


def each(read):
    return lambda value: [read(v) for v in value]


def one_of(*allowed):
    def read(value):
        if value not in allowed:
            raise ValueError(f"{value!r} is none of {', '.join(allowed)}")
        return value
    return read


def field(read):
    """A member that may be missing, and how it is read."""
    return dataclasses.field(default=None, metadata={"read": read})


class Document:
    """A JSON object whose members are all known."""

    @classmethod
    def read(cls, members: Any):
        if not isinstance(members, dict):
            raise TypeError(f"{cls.__name__} is no object: {members!r}")
        known = {f.name: f.metadata["read"] for f in dataclasses.fields(cls)}
        for name in members:
            if name not in known:
                raise TypeError(f"{cls.__name__} has no member {name!r}")
        values = {}
        for name, value in members.items():
            try:
                values[name] = None if value is None else known[name](value)
            except (AttributeError, TypeError, ValueError) as e:
                raise ValueError(f"{cls.__name__}.{name}: {e}") from e
        return cls(**values)

    def as_dict(self) -> Dict[str, Any]:
        members = dataclasses.asdict(self)  # with all that lies within
        return without_nothing(members)

    def as_json(self) -> str:
        return json.dumps(self.as_dict(), default=lambda at: at.isoformat())


def without_nothing(value: Any) -> Any:
    if isinstance(value, dict):
        return {k: without_nothing(v) for k, v in value.items() if v is not None}
    if isinstance(value, list):
        return [without_nothing(v) for v in value]
    return value


KINDS = one_of("FILE", "DIRECTORY")

STATES = one_of("UNKNOWN", "QUEUED", "INITIALIZING", "RUNNING", "COMPLETE", "EXECUTOR_ERROR",
                "SYSTEM_ERROR", "CANCELED")


@dataclass
class Input(Document):
    url: Optional[str] = field(text)
    path: Optional[str] = field(text)
    type: str = dataclasses.field(default="FILE", metadata={"read": KINDS})
    name: Optional[str] = field(text)
    description: Optional[str] = field(text)
    content: Optional[str] = field(text)


@dataclass
class Output(Document):
    path: Optional[str] = field(text)
    url: Optional[str] = field(text)
    type: str = dataclasses.field(default="FILE", metadata={"read": KINDS})
    name: Optional[str] = field(text)
    description: Optional[str] = field(text)


@dataclass
class Resources(Document):
    cpu_cores: Optional[int] = field(number)
    ram_gb: Optional[float] = field(float)
    disk_gb: Optional[float] = field(float)
    preemptible: Optional[bool] = field(truth)
    zones: Optional[List[str]] = field(each(text))


@dataclass
class Executor(Document):
    image: Optional[str] = field(text)
    command: Optional[List[str]] = field(each(text))
    workdir: Optional[str] = field(text)
    stdin: Optional[str] = field(text)
    stdout: Optional[str] = field(text)
    stderr: Optional[str] = field(text)
    env: Optional[Dict[str, str]] = field(texts)


@dataclass
class ExecutorLog(Document):
    start_time: Optional[datetime.datetime] = field(moment)
    end_time: Optional[datetime.datetime] = field(moment)
    stdout: Optional[str] = field(text)
    stderr: Optional[str] = field(text)
    exit_code: Optional[int] = field(number)


@dataclass
class OutputFileLog(Document):
    url: Optional[str] = field(text)
    path: Optional[str] = field(text)
    size_bytes: Optional[int] = field(number)


@dataclass
class TaskLog(Document):
    start_time: Optional[datetime.datetime] = field(moment)
    end_time: Optional[datetime.datetime] = field(moment)
    metadata: Optional[Dict[str, str]] = field(texts)
    logs: Optional[List[ExecutorLog]] = field(each(ExecutorLog.read))
    outputs: Optional[List[OutputFileLog]] = field(each(OutputFileLog.read))
    system_logs: Optional[List[str]] = field(each(text))


@dataclass
class Task(Document):
    id: Optional[str] = field(text)
    state: Optional[str] = field(STATES)
    name: Optional[str] = field(text)
    description: Optional[str] = field(text)
    inputs: Optional[List[Input]] = field(each(Input.read))
    outputs: Optional[List[Output]] = field(each(Output.read))
    resources: Optional[Resources] = field(Resources.read)
    executors: Optional[List[Executor]] = field(each(Executor.read))
    volumes: Optional[List[str]] = field(each(text))
    tags: Optional[Dict[str, str]] = field(texts)
    logs: Optional[List[TaskLog]] = field(each(TaskLog.read))
    creation_time: Optional[datetime.datetime] = field(moment)


@dataclass
class Created(Document):
    id: Optional[str] = field(text)


@dataclass
class Tasks(Document):
    tasks: Optional[List[Task]] = field(each(Task.read))
    next_page_token: Optional[str] = field(text)


@dataclass
class ServiceInfo(Document):
    name: Optional[str] = field(text)
    doc: Optional[str] = field(text)
    storage: Optional[List[str]] = field(each(text))
