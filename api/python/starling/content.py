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
from typing import IO, Iterator, NamedTuple, Union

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
        return hashlib.sha256(ascii([part for part in self._parts if isinstance(part, _File)]).encode()).hexdigest()

    def has_changed(self) -> bool:
        return any(isinstance(part, _File) and (not os.path.exists(part.path) or part != _File.at(part.path)) for part in self._parts)

    @contextmanager
    def pinned(self) -> Iterator[Content]:
        """Yield content that can be read twice although files are saved meanwhile: the open file, or a copy of the archive."""
        first = self._parts[0]
        if isinstance(first, _File):
            with open(first.path, "rb") as file:
                yield Content([_OpenFile(file, os.fstat(file.fileno()).st_size)])
            return
        with tempfile.TemporaryFile() as copy:
            for offset in range(0, self.size, _CHUNK):
                copy.write(self._read(offset, _CHUNK))
            yield Content([_OpenFile(copy, self.size)])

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


def file(path: str) -> Content:
    return Content([_File.at(path)])


def archive(entries: list[Entry]) -> Content:
    """Lay out the archive that `tarfile` would write."""
    parts: list[_Part] = []
    size = 0
    for entry in entries:
        header = tarfile.TarInfo(entry.path)
        header.mode, header.linkname = entry.info.st_mode & 0o777, entry.target
        seconds, nanoseconds = divmod(entry.info.st_mtime_ns, 10 ** 9)
        header.pax_headers = {"mtime": f"{seconds}.{nanoseconds:09}"}
        body: list[_Part] = []
        if stat.S_ISREG(entry.info.st_mode):
            now = _File.at(entry.source)  # it may have been saved again since it was listed
            header.size, body = now.size, [now, bytes(-now.size % tarfile.BLOCKSIZE)]
        else:
            header.type = tarfile.SYMTYPE if entry.target else tarfile.DIRTYPE
        head = header.tobuf(tarfile.PAX_FORMAT, tarfile.ENCODING, "surrogateescape")
        parts += [head, *body]
        size += len(head) + header.size + -header.size % tarfile.BLOCKSIZE
    end = 2 * tarfile.BLOCKSIZE
    return Content([*parts, bytes(end + -(size + end) % tarfile.RECORDSIZE)])
