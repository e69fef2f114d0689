"""Saves the results of a job: files with their checksums verified, directories and links."""

from __future__ import annotations

import errno
import hashlib
import os
import secrets
import signal
import stat
import tempfile
import threading
from collections import deque
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from typing import Callable, Iterable, Iterator, Mapping, NamedTuple
from urllib.parse import quote, unquote_to_bytes

from . import ignore, many
from .errors import Error, Incomplete, NodeError, warn
from .node import Node, site_of
from .upload import Entry, is_local

# Files up to this size are in the pack, which is one transfer for all of them.
_MAX_PACKED = 1 << 20
# The others come in ranges of this size, each by a connection of its own.
_RANGE = 32 << 20
# Linux follows so many links in one path.
_MAX_HOPS = 40

_BAD_LINK = ("a link replaces a file only if it leads to another file there, and this link doesn't; "
             "remove the file first if you don't need it")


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
    was: str = ""  # in a list of changes


def _parse(line: bytes) -> Result:
    kind, mode, modified, size, sha256, offset, path, *rest = (os.fsdecode(unquote_to_bytes(f)) for f in line.split(b" "))
    more = dict(field.partition("=")[::2] for field in rest)
    seconds, _, fraction = modified.partition(".")
    packed = kind == "f" and sha256 != "-" and int(size) <= _MAX_PACKED
    return Result(
        kind, path, int(size), sha256.strip("-"), int(mode, 8) & 0o777,
        None if modified == "-" else int(seconds) * 10 ** 9 + int(fraction.ljust(9, "0")[:9]), int(offset) if packed else None,
        more.get("target", ""), more.get("reason", ""), more.get("partial") == "true", more.get("was", ""),
    )


class Results:
    """What one attempt of a job has written."""

    def __init__(self, node: Node, job_id: str, attempt: str, early: dict[str, bytes]) -> None:
        """`early` has the manifest and the pack, if they have been read already."""
        def stream(name: str) -> Iterator[bytes]:
            return iter([early[name]]) if name in early else node.stream(f"{self._base}/{name}{self._query}", has_begun=True)

        self._node, self._base, self._query = node, f"/sessions/{job_id}", f"?attempt={attempt}"
        self._pack = stream("pack")
        self._buffer, self._offset = memoryview(b""), 0
        self._expected: deque[tuple[Result, int]] = deque()  # the starts of the ranges that will be read
        self._coming: Iterator[Future[list[bytes]]] | None = None
        try:
            self.entries = [_parse(line) for line in b"".join(stream("manifest")).splitlines()]
        except NodeError as error:
            if error.status != 404:
                raise
            self.entries = []  # the attempt still runs, or its executor writes no manifest
            for page in node.pages(self._base + "/files", attempt=attempt, limit=1000):
                self.entries += [Result("f", f["name"], f["bytes"], f.get("sha256", "")) for f in page["files"]]
                self.entries += [Result("o", o["name"], reason=o.get("reason", "it is a " + o["kind"])) for o in page.get("others", [])]

    def originals(self) -> dict[str, str]:
        """Return the former checksums of the files that the job has changed in its directory, if its executor lists them."""
        try:
            job = self._node.get(self._base)
            lines = b"".join(self._node.stream(f"/stores/sessions/files/{job['meta']['uuid']}.changes?node={quote(site_of(job) or '')}"))
        except NodeError:
            return {}
        return {entry.path: entry.was for entry in map(_parse, lines.splitlines()) if len(entry.was) == 64 and entry.was.isalnum()}

    def expect(self, entries: Iterable[Result]) -> None:
        """Note which files will be read, so that large ones can be read ahead. One without a checksum may still grow."""
        large = (e for e in entries if e.kind == "f" and e.offset is None and e.sha256)
        self._expected, self._coming = deque((e, start) for e in large for start in range(0, e.size, _RANGE)), None

    def _stream(self, entry: Result, start: int = 0, end: int | None = None) -> Iterator[bytes]:
        return self._node.stream(f"{self._base}/files/{quote(os.fsencode(entry.path))}{self._query}", start, end, has_begun=True)

    def _read_range(self, wanted: tuple[Result, int]) -> list[bytes]:
        entry, start = wanted
        return list(self._stream(entry, start, min(start + _RANGE, entry.size)))

    def _read_large(self, entry: Result) -> Iterator[bytes]:
        if (entry, 0) not in self._expected:
            yield from self._stream(entry)
            return
        while self._expected[0] != (entry, 0):  # of a file that has failed
            self._expected.popleft()
            self._coming = None
        self._coming = coming = self._coming or many.in_order(list(self._expected), self._read_range, many.FILES_AT_ONCE)
        for _ in range(0, entry.size, _RANGE):
            wanted, outcome = self._expected.popleft(), next(coming)
            yield from self._read_range(wanted) if outcome.exception() else outcome.result()  # a busy link gives few transfers

    def content(self, entry: Result) -> Iterator[bytes]:
        """Yield a file's content. Small files must be read in the order of the entries."""
        if entry.offset is None:
            yield from self._read_large(entry)
            return
        while self._offset < entry.offset + entry.size:
            self._buffer = self._buffer or memoryview(next(self._pack, b""))
            if not self._buffer:
                raise Error("the download was interrupted")
            piece = self._buffer[:entry.offset + entry.size - self._offset]
            wanted = piece[max(0, entry.offset - self._offset):]
            self._buffer, self._offset = self._buffer[len(piece):], self._offset + len(piece)
            yield bytes(wanted)


def download(results: Results, directory: str) -> None:
    def write(path: str, entry: Result) -> None:
        if entry.kind == "f" and os.path.isdir(path):
            raise Error("a directory of this name, or a link to a directory, already exists")
        _write(path, entry, results.content(entry))

    results.expect(results.entries)
    failures = _save(results.entries, directory, write)
    _fail(f"are not saved in {directory}", failures)
    if partial := [entry.path for entry in results.entries if entry.partial]:
        warn(f"{os.path.join(directory, partial[0])} lacks the uploaded files that the job left unchanged; "
             "sync=True writes into the original directory")


def write_back(results: Results, directory: str, sent: list[Entry]) -> None:
    """Write what a job has changed in its working directory into the original, once all of it is fetched.

    A file that has changed here stays, and so does the whole top-level directory around it: half a table is worse than none.
    """
    entries = [entry._replace(path=entry.path.removeprefix("work/")) for entry in results.entries if entry.path.startswith("work/")]
    results.expect(entry._replace(path="work/" + entry.path) for entry in entries)
    before, originals = {entry.path: entry.info for entry in sent}, results.originals()
    with tempfile.TemporaryDirectory(prefix=".starling-", dir=directory) as staging:
        staged = os.path.join(staging, "files")
        _write(os.path.join(staging, ignore.FILE), Result("f", ignore.FILE), [b"*\n"])  # for other jobs' uploads

        def fetch(path: str, entry: Result) -> None:
            _write(path, entry, results.content(entry._replace(path="work/" + entry.path)))

        def move(path: str, entry: Result) -> None:
            if entry.kind != "f":
                return _write(path, entry, ())
            try:
                os.replace(os.path.join(staged, entry.path), path)
            except OSError as error:
                if error.errno != errno.EXDEV:
                    raise
                _write(path, entry, _read(os.path.join(staged, entry.path)))

        _fail(f"can't be fetched, so {directory} was not updated", _save([e for e in entries if e.kind == "f"], staged, fetch))
        conflicts = {e: why for e in entries if (why := _conflict(directory, e, before.get(e.path), originals.get(e.path)))}
        real, coming = os.path.realpath(directory), {e.path: e for e in entries}
        conflicts.update({e: _BAD_LINK for e in entries if _is_bad_link(real, e, coming)})
        entries = [e for e in entries if e.kind != "d" or not os.path.isdir(os.path.join(directory, e.path))]
        kept = {_top(e) for e in conflicts}
        failures = [f"{e.path}: {why}; {_top(e)} stays as it is" for e, why in conflicts.items()]
        if conflicts:
            more = _at_risk(directory, entries) - kept
            kept |= more
            failures += [f"{top} stays as it is too" for top in sorted(more)]
        with _ctrl_c_deferred():
            failures += _save([e for e in entries if _top(e) not in kept], directory, move)
    _fail(f"are not saved in {directory}", failures)


def _top(entry: Result) -> str:
    return entry.path.partition("/")[0]


def _conflict(directory: str, entry: Result, sent: os.stat_result | None, original: str | None) -> str:
    """Return why a result must not be written, or ""."""
    path = os.path.join(directory, entry.path)
    if not os.path.lexists(path):
        return "it was moved or deleted locally after the upload" if sent and entry.partial else ""
    if sent and stat.S_ISDIR(sent.st_mode) != (entry.kind == "d"):
        return "sync won't replace a directory with a file, or a file with a directory"
    if entry.kind == "d" and os.path.isdir(path):
        return ""
    here = os.lstat(path)  # its times can miss a write through a memory map
    if not sent or (here.st_size, here.st_ctime_ns) != (sent.st_size, sent.st_ctime_ns) or original and original != _checksum(path):
        return "it was changed locally after the upload, or was never uploaded"
    return ""


def _at_risk(directory: str, entries: list[Result]) -> set[str]:
    """Return what else must stay beside a conflict: everything if the directory is a table, or else the sources of renames."""
    is_table, targets = os.path.exists(os.path.join(directory, "table.dat")), {e.sha256 for e in entries}
    return {_top(e) for e in entries if is_table or (here := _checksum(os.path.join(directory, e.path))) in targets and here != e.sha256}


def _checksum(path: str) -> str | None:
    if not os.path.isfile(path) or not os.access(path, os.R_OK):
        return None
    digest = hashlib.sha256()
    for chunk in _read(path):
        digest.update(chunk)
    return digest.hexdigest()


def _read(path: str) -> Iterator[bytes]:
    with open(path, "rb") as file:
        while chunk := file.read(1 << 20):
            yield chunk


@contextmanager
def _ctrl_c_deferred() -> Iterator[None]:
    if threading.current_thread() is not threading.main_thread() or signal.getsignal(signal.SIGINT) is None:
        yield
        return
    caught: list[int] = []
    handler = signal.signal(signal.SIGINT, lambda number, _: caught.append(number))
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, handler)
        if caught:
            signal.raise_signal(signal.SIGINT)


def _fail(what: str, failures: list[str]) -> None:
    if failures:
        raise Incomplete("\n  ".join([f"{len(failures)} of the results {what}:", *failures[:20]]))


def _save(entries: list[Result], directory: str, write: Callable[[str, Result], None]) -> list[str]:
    """Return the failures."""
    os.makedirs(directory, exist_ok=True)
    top, failures, directories = os.path.realpath(directory), [], []

    # Small files come first, so that the pack's connection is never idle. Links that replace files need their targets.
    def turn(entry: Result) -> tuple[bool, bool]:
        return _is_link_over_file(entry, os.path.join(top, entry.path)), entry.kind == "f" and entry.offset is None

    for entry in sorted(entries, key=turn):
        try:
            if entry.kind not in ("f", "d", "l"):
                raise Error(entry.reason)
            if entry.path:
                path = _inside(top, entry.path)
                if _is_bad_link(top, entry, {}):
                    raise Error(_BAD_LINK)
                write(path, entry)
                if entry.kind == "d":
                    directories.append((path, entry))
        except (Error, OSError) as error:
            failures.append(f"{entry.path}: {error}")
    for path, entry in reversed(directories):
        _set_attributes(path, entry._replace(mode=entry.mode | 0o700))
    return failures


def _is_link_over_file(entry: Result, path: str) -> bool:
    return entry.kind == "l" and os.path.isfile(path) and not os.path.islink(path)


def _is_bad_link(top: str, entry: Result, coming: Mapping[str, Result]) -> bool:
    """Report whether a link may be all that the job has of the file that it would replace. `coming` is still to be written."""
    if not _is_link_over_file(entry, os.path.join(top, entry.path)):
        return False
    reached: list[str] = []
    names, hops = entry.path.split("/"), 0
    while names and hops <= _MAX_HOPS:
        name = names.pop(0)
        path = os.path.normpath("/".join([*reached, name or "."]))
        here, known = os.path.join(top, path), entry if path == entry.path else coming.get(path)
        target = known.target if known else os.readlink(here) if os.path.islink(here) else ""
        if not is_local(path) or os.path.isabs(target) or not (known or os.path.lexists(here)):
            return True
        if target:
            names, hops = target.split("/") + names, hops + 1
        else:
            reached = path.split("/")
    return hops > _MAX_HOPS


def _inside(top: str, relative: str) -> str:
    """Return where a result belongs. A site's manifest must not lead out of the directory, and nothing is written through a link."""
    parent, name = os.path.split(os.path.join(top, relative))
    if not is_local(relative) or name in ("", ".", "..") or not is_local(os.path.relpath(os.path.realpath(parent), top)):
        raise Error(f"it would be written outside {top}")
    if os.path.realpath(parent) != os.path.normpath(parent):
        raise Error("one of its parent directories is a link on this machine")
    os.makedirs(parent, exist_ok=True)
    return os.path.join(os.path.realpath(parent), name)


def _write(path: str, entry: Result, content: Iterable[bytes]) -> None:
    if entry.kind == "d":
        if os.path.islink(path):
            raise Error("a link of this name already exists")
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
                raise Error("the downloaded file has the wrong checksum")
            _set_attributes(temporary, entry)
        os.replace(temporary, path)
    finally:
        with suppress(FileNotFoundError):
            os.remove(temporary)


def _set_attributes(path: str, entry: Result) -> None:
    os.chmod(path, entry.mode)
    if entry.modified_ns is not None:
        os.utime(path, ns=(entry.modified_ns, entry.modified_ns))
