"""Finds a job by the beginning of its id, as `starling jobs` shows it."""

from __future__ import annotations

import itertools
import re
from datetime import datetime, timedelta, timezone

from .errors import NodeError
from .job import ACCEPTED
from .node import Document, Node

UUID = r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}"
_ZERO = "00000000-0000-0000-0000-000000000000"
_MIN_LENGTH = 4  # as on the command line
_MAX_MILLISECONDS = 7_258_118_400_000  # the year 2200; nodes refuse much later times


def find_by_prefix(node: Node, text: str) -> Document | None:
    """An id begins with the time at which it was made, so only the jobs of that time are listed."""
    prefix = text.lower()
    if len(prefix) < _MIN_LENGTH or not re.fullmatch(UUID, prefix + _ZERO[len(prefix):]):
        return None
    digits = prefix.replace("-", "")[:12]
    first, last = int(digits.ljust(12, "0"), 16), int(digits.ljust(12, "f"), 16)
    if last >= _MAX_MILLISECONDS:
        return None
    for parts in None, "true":
        listed = node.sessions(since=_time(max(first, 1)), until=_time(last + 1), phase=",".join(ACCEPTED), parts=parts)
        found = list(itertools.islice((job for job in listed if job["meta"]["uuid"].startswith(prefix)), 2))
        if len(found) > 1:
            raise NodeError(f"{text!r} matches several jobs, such as {' and '.join(job['meta']['uuid'] for job in found)}", 409)
        if found:
            return found[0]
    return None


def _time(milliseconds: int) -> str:
    return (datetime.fromtimestamp(0, timezone.utc) + timedelta(milliseconds=milliseconds)).isoformat()
