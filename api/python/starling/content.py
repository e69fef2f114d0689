"""The bytes of an upload: a file, or a tar archive that is made while it is read."""

from __future__ import annotations

import bisect
import hashlib
import itertools
import os
import stat
import tarfile
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import IO, Callable, ContextManager, Iterator, NamedTuple, Union

_CHUNK = 8 << 20
# A sample has so many bytes of each end.
_SAMPLE = 64 << 10


class Entry(NamedTuple):
    path: str  # in the tree
    source: str  # on this machine
    info: os.stat_result
    target: str = ""  # of a link

    @property
    def size(self) -> int:
        return self.info.st_size if stat.S_ISREG(self.info.st_mode) else 0


class Shrunk(Exception):
    """A file has become shorter than it was."""


class _File(NamedTuple):
    path: str
    size: int
    modified_ns: int
    changed_ns: int

    @staticmethod
    def at(path: str) -> _File:
        info = os.stat(path)
        return _File(path, info.st_size, info.st_mtime_ns, info.st_ctime_ns)

    def read(self, offset: int, length: int) -> bytes:
        with open(self.path, "rb") as file:
            return _OpenFile(file, self.size).read(offset, length)


class _OpenFile(NamedTuple):
    file: IO[bytes]
    size: int

    def read(self, offset: int, length: int) -> bytes:
        self.file.seek(offset)
        chunk = self.file.read(length)
        if len(chunk) < length:
            raise Shrunk()
        return chunk


_Part = Union[bytes, _File, _OpenFile]


class Content:
    """Files and bytes, read as one. Each byte is hashed when it is first read."""

    def __init__(self, parts: list[_Part]) -> None:
        self._parts = parts
        self._ends = list(itertools.accumulate(len(part) if isinstance(part, bytes) else part.size for part in parts))
        self.size = self._ends[-1]
        self._digest, self._hashed = hashlib.sha256(), 0

    @property
    def version(self) -> str:
        """What tells it from other versions, before it has been read."""
        return hashlib.sha256(ascii(self._parts).encode()).hexdigest()

    def has_changed(self) -> bool:
        return any(isinstance(part, _File) and (not os.path.exists(part.path) or part != _File.at(part.path)) for part in self._parts)

    def sample(self) -> str:
        length = min(self.size, _SAMPLE)
        return hashlib.sha256(self._read(0, length) + self._read(self.size - length, length)).hexdigest()

    def sha256(self) -> str:
        """Read what hasn't been hashed, and return the checksum."""
        self._hash_up_to(self.size)
        return self._digest.hexdigest()

    @contextmanager
    def hashing(self, offset: int) -> Iterator[bytes]:
        """Yield a chunk, and hash it meanwhile."""
        self._hash_up_to(offset)
        chunk = self._read(offset, _CHUNK)
        new = memoryview(chunk)[self._hashed - offset:]
        with ThreadPoolExecutor(1) as pool:
            if new:
                pool.submit(self._digest.update, new)
                self._hashed += len(new)
            yield chunk

    def _hash_up_to(self, offset: int) -> None:
        while self._hashed < offset:
            chunk = self._read(self._hashed, min(_CHUNK, offset - self._hashed))
            self._digest.update(chunk)
            self._hashed += len(chunk)

    def _read(self, offset: int, length: int) -> bytes:
        pieces, end = [], min(offset + length, self.size)
        while offset < end:
            i = bisect.bisect_right(self._ends, offset)
            part, within, n = self._parts[i], offset - (self._ends[i - 1] if i else 0), min(end, self._ends[i]) - offset
            pieces.append(part[within:within + n] if isinstance(part, bytes) else part.read(within, n))
            offset += n
        return b"".join(pieces)


class Source(NamedTuple):
    """A file or an archive, in the two ways in which it can be read."""

    unread: Callable[[], Content]
    """For reading once. It has changed if a file is saved meanwhile."""
    pinned: Callable[[], ContextManager[Content]]
    """For reading twice: the open file, or a copy of the archive."""


def file(path: str) -> Source:
    @contextmanager
    def pinned() -> Iterator[Content]:
        with open(path, "rb") as opened:
            yield Content([_OpenFile(opened, opened.seek(0, os.SEEK_END))])

    return Source(lambda: Content([_File.at(path)]), pinned)


def archive(entries: list[Entry]) -> Source:
    return Source(lambda: _lay_out(entries), lambda: _write(entries))


def _header(entry: Entry, size: int = 0) -> tarfile.TarInfo:
    header = tarfile.TarInfo(entry.path)
    header.mode, header.size, header.linkname = entry.info.st_mode & 0o777, size, entry.target
    seconds, nanoseconds = divmod(entry.info.st_mtime_ns, 10 ** 9)
    header.pax_headers = {"mtime": f"{seconds}.{nanoseconds:09}"}
    if not stat.S_ISREG(entry.info.st_mode):
        header.type = tarfile.SYMTYPE if entry.target else tarfile.DIRTYPE
    return header


@contextmanager
def _write(entries: list[Entry]) -> Iterator[Content]:
    with tempfile.TemporaryFile() as copy:
        with tarfile.open(fileobj=copy, mode="w", format=tarfile.PAX_FORMAT) as tar:
            for entry in entries:
                if not stat.S_ISREG(entry.info.st_mode):
                    tar.addfile(_header(entry))
                    continue
                with open(entry.source, "rb") as opened:  # it may have been saved again since it was listed
                    tar.addfile(_header(entry, os.fstat(opened.fileno()).st_size), opened)
        yield Content([_OpenFile(copy, copy.tell())])


def _lay_out(entries: list[Entry]) -> Content:
    """Return the bytes that `_write` would write."""
    parts: list[_Part] = []
    size = 0
    for entry in entries:
        now = _File.at(entry.source) if stat.S_ISREG(entry.info.st_mode) else None
        length = now.size if now else 0
        head, padding = _header(entry, length).tobuf(tarfile.PAX_FORMAT, tarfile.ENCODING, "surrogateescape"), -length % tarfile.BLOCKSIZE
        parts += [head, now, bytes(padding)] if now else [head]
        size += len(head) + length + padding
    end = 2 * tarfile.BLOCKSIZE
    return Content([*parts, bytes(end + -(size + end) % tarfile.RECORDSIZE)])
