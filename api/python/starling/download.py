"""Saves the results of a job: files with their checksums verified, directories and links."""

from __future__ import annotations

import hashlib
import os
import secrets
import tempfile
from contextlib import suppress
from typing import Callable, Iterable, Iterator, NamedTuple
from urllib.parse import quote, unquote_to_bytes

from .errors import Error, Incomplete, NodeError, warn
from .node import Node
from .upload import Entry, is_local

# Files up to this size are in the pack, which is one transfer for all of them.
_MAX_PACKED = 1 << 20


class Result(NamedTuple):
    """A line of a manifest, as docs/executor.md describes it."""

    kind: str  # f: file, d: directory, l: link, o: omitted
    path: str
    size: int = 0
    sha256: str = ""
    mode: int = 0o644
    modified_ns: int | None = None
    offset: int | None = None  # in the pack
    target: str = ""
    reason: str = ""
    partial: bool = False


def _parse(line: bytes) -> Result:
    kind, mode, modified, size, sha256, offset, path, *rest = (os.fsdecode(unquote_to_bytes(f)) for f in line.split(b" "))
    more = dict(field.partition("=")[::2] for field in rest)
    seconds, _, fraction = modified.partition(".")
    packed = kind == "f" and sha256 != "-" and int(size) <= _MAX_PACKED
    return Result(
        kind, path, int(size), sha256.strip("-"), int(mode, 8) & 0o777,
        None if modified == "-" else int(seconds) * 10 ** 9 + int(fraction.ljust(9, "0")[:9]), int(offset) if packed else None,
        more.get("target", ""), more.get("reason", ""), more.get("partial") == "true",
    )


class Results:
    """What one attempt of a job has written."""

    def __init__(self, node: Node, job_id: str, attempt: str) -> None:
        self._node, self._base, self._query = node, f"/sessions/{job_id}", f"?attempt={attempt}"
        self._pack: Iterator[bytes] = node.stream(f"{self._base}/pack{self._query}")
        self._buffer, self._offset = memoryview(b""), 0
        try:
            self.entries = [_parse(line) for line in b"".join(node.stream(f"{self._base}/manifest{self._query}")).splitlines()]
        except NodeError as error:
            if error.status != 404:
                raise
            self.entries = []  # the attempt still runs, or its executor writes no manifest
            for page in node.pages(self._base + "/files", attempt=attempt, limit=1000):
                self.entries += [Result("f", f["name"], f["bytes"], f.get("sha256", "")) for f in page["files"]]
                self.entries += [Result("o", o["name"], reason=o.get("reason", "it is a " + o["kind"])) for o in page.get("others", [])]

    def content(self, entry: Result) -> Iterator[bytes]:
        """Yield a file's content. Small files must be read in the order of the entries."""
        if entry.offset is None:
            yield from self._node.stream(f"{self._base}/files/{quote(os.fsencode(entry.path))}{self._query}")
            return
        while self._offset < entry.offset + entry.size:
            self._buffer = self._buffer or memoryview(next(self._pack, b""))
            if not self._buffer:
                raise Error("the download has broken off")
            piece = self._buffer[:entry.offset + entry.size - self._offset]
            wanted = piece[max(0, entry.offset - self._offset):]
            self._buffer, self._offset = self._buffer[len(piece):], self._offset + len(piece)
            yield bytes(wanted)


def download(results: Results, directory: str) -> None:
    failures = _save(results.entries, directory, lambda path, entry: _write(path, entry, results.content(entry)))
    _fail(f"are not saved in {directory}", failures)
    if partial := [entry.path for entry in results.entries if entry.partial]:
        warn(f"{os.path.join(directory, partial[0])} lacks what you sent and the job left unchanged; sync=True writes into the original")


def write_back(results: Results, directory: str, sent: list[Entry]) -> None:
    """Write what a job has changed in its working directory into the original, once all of it is fetched.

    A file that has changed here stays, and so does the whole top-level directory around it: half a table is worse than none.
    """
    entries = [entry._replace(path=entry.path.removeprefix("work/")) for entry in results.entries if entry.path.startswith("work/")]
    before = {entry.path: _version(entry.info) for entry in sent}
    with tempfile.TemporaryDirectory(prefix=".starling-", dir=directory) as staged:
        def fetch(path: str, entry: Result) -> None:
            _write(path, entry, results.content(entry._replace(path="work/" + entry.path)))

        def move(path: str, entry: Result) -> None:
            if entry.kind == "d":
                _write(path, entry, ())
            else:
                os.replace(os.path.join(staged, entry.path), path)

        _fail(f"can't be fetched, so {directory} stays as it is", _save([e for e in entries if e.kind in ("f", "l")], staged, fetch))
        entries = [e for e in entries if e.kind != "d" or not os.path.isdir(os.path.join(directory, e.path))]
        conflicts = {e.path: e.path.partition("/")[0] for e in entries if _conflicts(os.path.join(directory, e.path), before.get(e.path))}
        kept = set(conflicts.values())
        failures = [f"{path}: it was changed here meanwhile, or wasn't sent; {top} stays as it is" for path, top in conflicts.items()]
        failures += _save([e for e in entries if e.path.partition("/")[0] not in kept], directory, move)
    _fail(f"are not saved in {directory}", failures)


def _version(info: os.stat_result) -> tuple[int, int]:
    return info.st_size, info.st_ctime_ns


def _conflicts(path: str, sent: tuple[int, int] | None) -> bool:
    return os.path.lexists(path) and _version(os.lstat(path)) != sent


def _fail(what: str, failures: list[str]) -> None:
    if failures:
        raise Incomplete("\n  ".join([f"{len(failures)} of the results {what}:", *failures[:20]]))


def _save(entries: list[Result], directory: str, write: Callable[[str, Result], None]) -> list[str]:
    """Return the failures."""
    os.makedirs(directory, exist_ok=True)
    top, failures, directories = os.path.realpath(directory), [], []
    # Small files come first, so that the pack's connection is never idle.
    for entry in sorted(entries, key=lambda e: e.kind == "f" and e.offset is None):
        try:
            if entry.kind not in ("f", "d", "l"):
                raise Error(entry.reason)
            if entry.path:
                path = _inside(top, entry.path)
                write(path, entry)
                if entry.kind == "d":
                    directories.append((path, entry))
        except (Error, OSError) as error:
            failures.append(f"{entry.path}: {error}")
    for path, entry in reversed(directories):
        _set_attributes(path, entry._replace(mode=entry.mode | 0o700))
    return failures


def _inside(top: str, relative: str) -> str:
    """Return where a result belongs. A site's manifest must not lead out of the directory, by .. or by a link."""
    parent, name = os.path.split(os.path.join(top, relative))
    if not is_local(relative) or name in ("", ".", "..") or not is_local(os.path.relpath(os.path.realpath(parent), top)):
        raise Error(f"it would lie outside of {top}")
    os.makedirs(parent, exist_ok=True)
    return os.path.join(os.path.realpath(parent), name)


def _write(path: str, entry: Result, content: Iterable[bytes]) -> None:
    if entry.kind == "d":
        if os.path.islink(path):
            raise Error("there is a link of this name")
        os.makedirs(path, exist_ok=True)
        return
    temporary = os.path.join(os.path.dirname(path), f".starling-{secrets.token_hex(8)}")
    try:
        if entry.kind == "l":
            os.symlink(entry.target, temporary)
        else:
            digest = hashlib.sha256()
            with open(temporary, "xb") as file:
                for chunk in content:
                    digest.update(chunk)
                    file.write(chunk)
            if entry.sha256 and digest.hexdigest() != entry.sha256.lower():
                raise Error("it has arrived with a wrong checksum")
            _set_attributes(temporary, entry)
        os.replace(temporary, path)
    finally:
        with suppress(FileNotFoundError):
            os.remove(temporary)


def _set_attributes(path: str, entry: Result) -> None:
    os.chmod(path, entry.mode)
    if entry.modified_ns is not None:
        os.utime(path, ns=(entry.modified_ns, entry.modified_ns))
