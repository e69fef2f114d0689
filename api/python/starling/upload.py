"""Reads local files and directories, and uploads them. A file that the node has already isn't sent again."""

from __future__ import annotations

import os
import stat
from contextlib import suppress
from typing import Callable, Iterator, Sequence
from urllib.parse import quote

from . import content, ignore, many
from .content import Content, Entry as Entry
from .errors import Error, NodeError, warn
from .node import Document, Node

# The largest files of a tree are uploaded apart, so that they aren't sent again when others change.
_LARGE = 8 << 20
_MAX_APART = 15
# Well below what nodes take of one file.
_MAX_ARCHIVE = 1 << 30
# Hashing so many bytes takes less than a round trip to a far site. Larger uploads are hashed while they are sent.
_MAX_HASHED_FIRST = 32 << 20
# Uploads of up to so many bytes are sent so many at a time.
_SMALL, _AT_ONCE = 1 << 20, 64
_MEDIUM = 32 << 20

# An upload that is yet to be made: what sends it and returns its location, and its size.
Pending = tuple[Callable[[Node], str], int]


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
    return _send(node, content.archive(entries), name, label)


def send_file(node: Node, path: str, name: str) -> str:
    return _send(node, content.file(path), name, path)


def _send(node: Node, source: content.Source, name: str, label: str) -> str:
    follows_another = node.has_just_answered()
    room = node.persist(lambda: node.get("/uploads")) if follows_another else node.get("/uploads")
    unread = source.unread()
    size = unread.size
    if size > room["largestBytes"]:
        raise Error(f"{label} is {size} bytes, but this node accepts at most {room['largestBytes']} per file; "
                    "put it where sites can fetch it, and name its URL in data")
    sha256 = _send_unhashed(node, unread) if size > _MAX_HASHED_FIRST else None
    if sha256 is None:
        try:
            with source.pinned() as pinned:
                sha256, size = _send_hashed(node, pinned), pinned.size
        except content.Shrunk:
            raise Error(f"{label} changed while it was being sent") from None
        if size > _MAX_HASHED_FIRST and source.unread().size > size:
            warn(f"{label} keeps changing, so its uploaded copy may be cut off. Submit the job again when it is complete")
    return f"{room['location']}{sha256}/{quote(os.fsencode(name))}#size={size}"


def _send_hashed(node: Node, source: Content) -> str:
    sha256 = source.sha256()
    try:
        node.persist(lambda: node.open("HEAD", "/uploads/" + sha256)).close()
    except NodeError as error:
        if error.status != 404:
            raise
        offset = 0
        while (offset := _put(node, f"/uploads/{sha256}?", source, offset).get("bytes", 0)) < source.size:
            pass  # the offset is further where an earlier upload broke off
    return sha256


def _send_unhashed(node: Node, source: Content) -> str | None:
    """Hash a file while it is sent. Return None if the node is older or may have it already, or if it has changed."""
    provisional = source.version
    try:
        path = f"/uploads/{provisional}?sample={source.sample()}&"
        answer = node.persist(lambda: node.call("PUT", f"{path}bytes={source.size}&offset=0", b""))
        while not answer.get("similar") and answer.get("bytes", 0) < source.size:
            answer = _put(node, path, source, answer.get("bytes", 0))
        if answer.get("similar"):
            return None
        sha256 = source.sha256()
        if not source.has_changed():
            answer = node.persist(lambda: node.call("PUT", f"/uploads/{sha256}?from={provisional}&bytes={source.size}", b""))
            return sha256 if answer.get("bytes") == source.size else None
    except content.Shrunk:
        pass
    except NodeError as error:
        if error.status != 400 or error.document.get("field") not in ("sample", "sha256"):
            raise
        return None
    with suppress(NodeError):  # the part would take the room of the next try
        node.open("DELETE", "/uploads/" + provisional, only=node.url).close()
    return None


def _put(node: Node, path: str, source: Content, offset: int) -> Document:
    with source.hashing(offset) as chunk:
        return node.upload(f"{path}bytes={source.size}", offset, chunk)
