"""The data, storage and volumes of a request: what `workdir`, `data`, `output` and `storage` ask for."""

from __future__ import annotations

import itertools
import os
import posixpath
import re
from functools import partial
from typing import Callable
from urllib.parse import quote, unquote, urlsplit

from . import kinds, upload, worker
from .node import Document, Node

WORKDIR = "/work"
_INPUT = "/input"
_GIB = 1 << 30


def split_mount(text: str) -> tuple[str, str]:
    """Split LOCATION:/path at the last ":/" that isn't a URL's."""
    location, found, rest = text.rpartition(":/")
    if not found or rest.startswith("/") or os.path.exists(text):
        return text, _INPUT
    return location, "/" + rest


def is_arguments(text: str) -> bool:
    """Report whether data are the arguments of Executor.map, with a file for each run."""
    return text.endswith(f"{{index}}{worker.ARGUMENTS}:{worker.CALLS}")


def split_output(text: str) -> tuple[str, str]:
    """Split PATH or PATH=URL into a directory, and the location to which it or a file in it is sent."""
    match = re.fullmatch(r"([^=]*)=([A-Za-z][A-Za-z0-9+.-]*://.*)", text)
    if not match:
        return text, ""
    path, location = match[1].rstrip("/"), match[2]
    remote = unquote(urlsplit(location).path)
    if remote.endswith("/") or not remote:
        return path, location
    directory, name = posixpath.split(path)
    if directory == "/":  # no volume can be there, so the path is a directory
        return path, re.sub(r"(?=[?#])|$", "/", location, count=1)
    if name != posixpath.basename(remote):
        location += ("&" if "#" in location else "#") + "name=" + quote(name)
    return directory or ".", location


def _catalogued(text: str) -> Document | None:
    """Read SCOPE:NAME, ivo://… or s3+https://…."""
    scheme, is_url, _ = text.lower().partition("://")
    if is_url and scheme == "ivo":
        ivoid, _, fragment = text.partition("#")
        cutout = {part.partition("=")[0].lower(): unquote(part.partition("=")[2]) for part in fragment.split("&")}
        if set(cutout) <= {"pos", "band", "time", "pol"}:
            return {"kind": kinds.IVOA_DATA, "ivoa": {"ivoid": ivoid}, "cutout": cutout}
        return {"kind": kinds.IVOA_DATA, "ivoa": {"ivoid": text}}
    if s3 := re.fullmatch(r"(?i)s3\+(https?)://([^/@?#]+)/([^/?#]*)/?([^?#]*)", text):
        found = {"kind": kinds.S3_DATA, "endpoint": f"{s3[1].lower()}://{s3[2]}", "bucket": s3[3], "object": unquote(s3[4])}
        return {key: value for key, value in found.items() if value}
    if not is_url and (did := re.fullmatch(r"([A-Za-z0-9_.-]{1,25}):([^\s:].{0,249})", text)):
        return {"kind": kinds.RUCIO_DATA, "rucio": {"scope": did[1], "object": did[2]}}
    return None


class Volumes:
    def __init__(self, job_name: str) -> None:
        self.data: list[Document] = []
        self.storage: list[Document] = []
        self.mounts: list[Document] = []
        self.per_run: list[Document] = []  # the inputs of an array's timing; their items are local paths until they are sent
        self._names = {job_name}
        self._writable: dict[str, Document] = {}  # storage, by its path
        self._inputs: dict[str, list[tuple[Document, int]]] = {}  # data with their sizes, by their path
        self._directories: dict[str, str] = {}  # local ones, by their path in the job
        self._uploads: list[tuple[Document, upload.Pending]] = []
        self._workdir_bytes = 0

    def send(self, node: Node) -> None:
        """Upload the local files. Call it last, when nothing else is wrong with the request."""
        for (data, _), location in zip(self._uploads, upload.send_all(node, [pending for _, pending in self._uploads])):
            data["location"] = location
        for data in self.per_run:
            inodes = [os.stat(path).st_ino for path in data["items"]]  # runs may share a file
            paths = dict(zip(inodes, data["items"]))
            files = [(partial(upload.send_file, path=path, name=data["data"]), os.path.getsize(path)) for path in paths.values()]
            sent = dict(zip(paths, upload.send_all(node, files)))
            data["items"] = [sent[inode] for inode in inodes]

    def add_workdir(self, entries: list[upload.Entry] | None, label: str) -> None:
        self._workdir_bytes = sum(e.size for e in entries or [])
        size = 1 + 2 * self._workdir_bytes // _GIB  # as much again may be written
        storage = self._writable[WORKDIR] = self._add_storage("workdir", size={"min": size, "max": size})
        for archive in upload.archives(entries) if entries is not None else []:
            data = self._add_data("", {"kind": kinds.DATA, "storage": _name(storage)})
            send = partial(upload.send_archive, entries=archive, name="", label=label)
            self._uploads.append((data, (send, sum(e.size for e in archive))))
        self._mount(storage, WORKDIR, "READWRITE")

    def add_input(self, text: str, find: Callable[[str], str]) -> None:
        location, at = split_mount(text)
        if is_arguments(text):
            self._add_arguments(location, at)
            return
        data = None if os.path.lexists(text) else _catalogued(location)
        if location.startswith("session:") and not os.path.lexists(text):
            name, slash, part = location.removeprefix("session:").rstrip("/").partition("/")
            data = {"kind": kinds.DATA, "location": f"session:{find(name)}{slash}{quote(part)}#name={quote(name)}"}
        elif data:
            name = (location.partition("#")[0] if "cutout" in data else location).partition(":")[2]
        elif "://" in location and not location.startswith("file://"):
            data, name = {"kind": kinds.DATA, "location": location}, re.split("[?#]", location)[0]  # the query may be a credential
        else:
            self.add_local(location.removeprefix("file://"), at)
            return
        size = re.search(r"[#&]size=(\d+)", location)
        self._add_data(posixpath.basename(name.rstrip("/")), data)
        self._inputs.setdefault(at, []).append((data, int(size[1]) if size else _GIB))  # as nodes estimate it

    def _add_arguments(self, template: str, at: str) -> None:
        paths = list(itertools.takewhile(os.path.exists, (template.replace("{index}", str(i)) for i in itertools.count())))
        data = self._add_data("run" + worker.ARGUMENTS, {"kind": kinds.DATA})
        self.per_run.append({"data": _name(data), "items": paths})
        self._inputs.setdefault(at, []).append((data, max(map(os.path.getsize, paths))))

    def add_local(self, path: str, at: str) -> None:
        name = os.path.basename(os.path.abspath(path))
        sends: list[upload.Pending]
        if os.path.isfile(path):
            sends = [(partial(upload.send_file, path=path, name=name), os.path.getsize(path))]
        elif os.path.isdir(path) and name:
            place = posixpath.join(at, name)
            if place in self._directories:
                raise ValueError(f"data: {self._directories[place]} and {path} would both be {place}: add :/path to one of them")
            self._directories[place] = path
            sends = [
                (partial(upload.send_archive, entries=archive, name=name + "/", label=path), sum(e.size for e in archive))
                for archive in upload.archives(upload.directory(path))
            ]
        else:
            raise FileNotFoundError(f"data: {path!r} is not a file or directory to send; name remote data by a URL or as SCOPE:NAME")
        for send, size in sends:
            data = self._add_data(name, {"kind": kinds.DATA})
            self._uploads.append((data, (send, size)))
            self._inputs.setdefault(at, []).append((data, max(size, 1)))

    def mount_inputs(self) -> None:
        """Mount the data. Several at one path share a storage."""
        for at, inputs in self._inputs.items():
            resource = inputs[0][0]
            if len(inputs) > 1:
                size = -(-sum(size for _, size in inputs) // _GIB)
                resource = self._add_storage(at.strip("/").replace("/", "-"), size={"min": size, "max": size})
                for data, _ in inputs:
                    data["storage"] = _name(resource)
            self._mount(resource, at, "READONLY")

    def add_output(self, directory: str, location: str) -> Document:
        """Add a directory whose files are kept, and return its storage."""
        at = directory if directory.startswith("/") else posixpath.normpath(posixpath.join(WORKDIR, directory))
        if not directory.startswith("/") and (not upload.is_local(directory) or at == WORKDIR and not location):
            raise ValueError(f"output: {directory!r} is not a subdirectory of the working directory; write 'results' or '/output'")
        if at not in self._writable:
            self._writable[at] = self._add_storage(at.replace("/", "-").strip("-"))
            self._mount(self._writable[at], at, "READWRITE")
        elif not location:
            raise ValueError(f"output: {at} is named twice")
        if location:
            data = self._add_data("results", {"kind": kinds.DATA, "location": location, "storage": _name(self._writable[at])})
            self._mount(data, at, "WRITE")
        return self._writable[at]

    def resize(self, size: dict[str, int], output: Document | None) -> None:
        """Give the working directory and the first output the room of `storage`."""
        workdir = self._writable.get(WORKDIR)
        if workdir is None:
            (output or self._add_storage("workdir"))["size"] = size
        elif output is None or output is workdir:
            needed = -(-self._workdir_bytes // _GIB)
            if needed > max(1, *size.values()):
                raise ValueError(f"storage: the files for the working directory alone need {needed} GiB")
            workdir["size"] = size | {"min": needed} if needed > size.get("min", 1) else size
            if size.get("max") == 1:  # nodes take exactly 1 GiB here for the default, and set nothing aside
                workdir["size"] = {"max": 1}
        else:  # they share one storage, so that either can take all of it
            base = workdir.get("size", {"min": 1})["min"]
            workdir["size"] = {"min": base + 1} | {key: base + n for key, n in size.items()}
            self.storage.remove(output)
            merged = _name(output)
            # Nodes stage data to the last volume of their storage, which must be the working directory.
            self.mounts.sort(key=lambda mount: bool(mount["resource"] != merged))
            for each in self.data + self.mounts:
                each.update({key: _name(workdir) for key in ("storage", "resource") if each.get(key) == merged})

    def _add_data(self, name: str, data: Document) -> Document:
        data["meta"] = {"name": self._unique(name)}
        self.data.append(data)
        return data

    def _add_storage(self, name: str, **members: object) -> Document:
        self.storage.append({"kind": kinds.STORAGE, "meta": {"name": self._unique(name)}, **members})
        return self.storage[-1]

    def _mount(self, resource: Document, at: str, mode: str) -> None:
        self.mounts.append({"kind": kinds.VOLUME, "path": at, "mode": mode, "resource": _name(resource)})

    def _unique(self, name: str) -> str:
        unique, n = name or "data", 1
        while unique in self._names:
            n += 1
            unique = f"{name or 'data'}-{n}"
        self._names.add(unique)
        return unique


def _name(resource: Document) -> str:
    return str(resource["meta"]["name"])
