"""Reads local files and directories, and uploads them. A file that the node has already isn't sent again."""

from __future__ import annotations

import hashlib
import os
import stat
import tarfile
import tempfile
from typing import IO, Callable, Iterator, NamedTuple, Sequence
from urllib.parse import quote

from . import ignore, many
from .errors import Error, NodeError, warn
from .node import Node

# The largest files of a tree are uploaded apart, so that they aren't sent again when others change.
_LARGE = 8 << 20
_MAX_APART = 15
# Well below what nodes take of one file.
_MAX_ARCHIVE = 1 << 30
_CHUNK = 8 << 20
# Uploads of up to so many bytes are sent so many at a time.
_SMALL, _AT_ONCE = 1 << 20, 64
_MEDIUM = 32 << 20

# An upload that is yet to be made: what sends it and returns its location, and its size.
Pending = tuple[Callable[[Node], str], int]


class Entry(NamedTuple):
    path: str  # in the tree
    source: str  # on this machine
    info: os.stat_result
    target: str = ""  # of a link

    @property
    def size(self) -> int:
        return self.info.st_size if stat.S_ISREG(self.info.st_mode) else 0


def is_local(path: str) -> bool:
    """Report whether a path stays within the directory that it starts from."""
    return not os.path.isabs(path) and os.path.normpath(path).split(os.sep)[0] != ".."


def files(names: list[str]) -> list[Entry]:
    return [Entry(name, name, os.stat(name)) for name in sorted({os.path.normpath(name) for name in names})]


def directory(name: str) -> list[Entry]:
    """List all that is in a directory, but for what .starlingignore names."""
    top, ignored = os.path.realpath(name), []

    def walk(below: str, rules: list[ignore.Rule]) -> Iterator[Entry]:
        rules = rules + ignore.read(os.path.join(top, below), below.count("/"))
        for child in sorted(os.listdir(os.path.join(top, below))):
            source = os.path.join(top, below, child)
            entry = Entry(below + child, source, os.lstat(source))
            mode = entry.info.st_mode
            if ignore.ignored(rules, entry.path, stat.S_ISDIR(mode)):
                ignored.append(entry.path)
            elif stat.S_ISLNK(mode):
                yield _link(top, entry)
            elif stat.S_ISREG(mode):
                yield entry
            elif stat.S_ISDIR(mode):
                yield entry
                yield from walk(entry.path + "/", rules)
            else:
                warn(f"not sent: {entry.path}, which is not a file, directory or link")

    entries = list(walk("", []))
    if ignored:
        more = f" and {len(ignored) - 5} more" if len(ignored) > 5 else ""
        warn(f"not sent: {', '.join(ignored[:5])}{more}, excluded by {ignore.FILE}")
    return entries


def _link(top: str, entry: Entry) -> Entry:
    """Make a link work on another machine. One to a file outside the tree is sent as that file."""
    target, resolved = os.readlink(entry.source), os.path.realpath(entry.source)
    if not os.path.exists(resolved):
        pass
    elif is_local(os.path.relpath(resolved, top)):
        if not is_local(os.path.join(os.path.dirname(entry.path), target)):
            target = os.path.relpath(resolved, os.path.dirname(entry.source))
    elif os.path.isfile(resolved):
        return Entry(entry.path, resolved, os.stat(resolved))
    else:
        warn(f"not sent: {resolved}, the target of the link {entry.path}; data={resolved!r} sends it")
    return entry._replace(target=target)


def archives(entries: list[Entry]) -> list[list[Entry]]:
    """Split a tree into archives, which are unpacked one after the other."""
    apart = sorted((e for e in entries if e.size > _LARGE), key=lambda e: -e.size)[:_MAX_APART]
    batches: list[list[Entry]] = [[]]
    size = 0
    for entry in entries:
        if entry.size > _LARGE and entry in apart:
            continue
        size += entry.size + 2048  # with its headers
        if size > _MAX_ARCHIVE and batches[-1]:  # the next archive names the directories again, since it changes their times
            batches.append([e for e in batches[-1] if entry.path.startswith(e.path + "/")])
            size = entry.size
        batches[-1].append(entry)
    return [[e] for e in apart] + (batches if batches[0] or not apart else [])


def send_all(node: Node, uploads: Sequence[Pending]) -> list[str]:
    """Return the locations of uploads. The small ones are sent many at a time, and last the largest one by one."""
    sent: dict[int, str] = {}
    for largest, at_once in (_SMALL, _AT_ONCE), (_MEDIUM, many.FILES_AT_ONCE):
        group = [i for i, (_, size) in enumerate(uploads) if size <= largest and i not in sent]
        outcomes = many.in_order(group, lambda i: uploads[i][0](node), min(len(group), at_once))
        sent |= {i: outcome.result() for i, outcome in zip(group, outcomes)}
    return [sent[i] if i in sent else send(node) for i, (send, _) in enumerate(uploads)]


def send_archive(node: Node, entries: list[Entry], name: str, label: str) -> str:
    """Upload an archive, and return its location. Its name is "" or ends with a slash."""
    with tempfile.TemporaryFile() as file:
        with tarfile.open(fileobj=file, mode="w", format=tarfile.PAX_FORMAT) as archive:
            for entry in entries:
                header = tarfile.TarInfo(entry.path)
                header.mode, header.size, header.linkname = entry.info.st_mode & 0o777, entry.size, entry.target
                seconds, nanoseconds = divmod(entry.info.st_mtime_ns, 10 ** 9)
                header.pax_headers = {"mtime": f"{seconds}.{nanoseconds:09}"}
                if stat.S_ISREG(entry.info.st_mode):
                    with open(entry.source, "rb") as content:
                        header.size = os.fstat(content.fileno()).st_size  # it may have been saved again since it was listed
                        archive.addfile(header, content)
                else:
                    header.type = tarfile.SYMTYPE if entry.target else tarfile.DIRTYPE
                    archive.addfile(header)
        return _send(node, file, name, label)


def send_file(node: Node, path: str, name: str) -> str:
    with open(path, "rb") as file:
        return _send(node, file, name, path)


def _send(node: Node, file: IO[bytes], name: str, label: str) -> str:
    room, size = node.get("/uploads"), file.seek(0, os.SEEK_END)
    if size > room["largestBytes"]:
        raise Error(f"{label} is {size} bytes, but this node accepts at most {room['largestBytes']} per file; "
                    "put it where sites can fetch it, and name its URL in data")
    file.seek(0)
    digest = hashlib.sha256()
    while chunk := file.read(_CHUNK):
        digest.update(chunk)
    path = "/uploads/" + digest.hexdigest()
    try:
        node.open("HEAD", path).close()
    except NodeError as error:
        if error.status != 404:
            raise
        _put(node, file, path, size, label)
    return f"{room['location']}{digest.hexdigest()}/{quote(os.fsencode(name))}#size={size}"


def _put(node: Node, file: IO[bytes], path: str, size: int, label: str) -> None:
    offset = 0
    while True:
        file.seek(offset)
        chunk = file.read(min(_CHUNK, size - offset))
        if not chunk and size:
            raise Error(f"{label} changed while it was being sent")
        answer = node.call("PUT", f"{path}?bytes={size}&offset={offset}", chunk, {"Content-Type": "application/octet-stream"})
        offset = answer.get("bytes", 0)  # it is further where an earlier upload broke off
        if offset >= size:
            return
