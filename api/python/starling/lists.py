"""A Python list for `each` means what the lines of `--each @FILE` mean: a directory in it is one item."""

from __future__ import annotations

import itertools
import os
import re
from pathlib import Path
from typing import Callable

from . import many
from .errors import warn


def each_flags(items: list[str], directory: str, literally: Callable[[str], str]) -> list[str]:
    """Return the values of --each. The lists that they name are written into a directory."""
    split = [_split(item) for item in items]
    # A stored file, like a local one, may have a name that looks like a pattern.
    unclear = [name for name, _ in split if not _is_one_file(name)]
    meant = {name: found.result() for name, found in zip(unclear, many.in_order(unclear, literally, many.RUNS_AT_ONCE))}
    split = [(meant.get(name, name), suffix) for name, suffix in split]
    if len(split) == 1 and _is_folder(split[0][0]):
        warn(f"each: {split[0][0]} is the only item, so there is a run for each entry in that directory: "
             "if you mean that, pass the directory without a list; for one run, write a pattern that matches the directory")
        return ["".join(split[0])]
    flags: list[str] = []
    for (listed, suffix), group in itertools.groupby(split, lambda item: (_is_one_file(item[0]), item[1])):
        if listed:
            file = Path(directory, f".{len(flags)}")
            file.write_bytes(b"".join(_line(name) for name, _ in group))
            flags.append(f"@{file}{suffix}")
        else:
            flags += [name + suffix for name, _ in group]
    return flags


def _split(item: str) -> tuple[str, str]:
    """Cut :/path and :rw off an item, and the line end that iterating over a file leaves."""
    if os.path.lexists(item):
        return item, ""
    match = re.fullmatch(r"(?s)((?:(?:home|proposal|[\w-]+@[\w*-]+):)?.*?)((?::/(?!/)[^:]*)?(?::rw(?:,keep)?)?)", item.rstrip("\r\n"))
    if not match or not match[1].strip():
        raise ValueError("each: one of the names is empty")
    return match[1] if os.path.lexists(match[1]) else os.path.expanduser(match[1]), match[2]


def _is_one_file(name: str) -> bool:
    """Report whether a name is neither a pattern, a list nor all of a job's results. The program reports a missing local file."""
    if os.path.lexists(name) or name.startswith(("http://", "https://")):
        return True
    return ":" in name and not re.search(r"^@|^session:[^/]*/?$|[*?[]", name)


def _is_folder(name: str) -> bool:
    """Tell a directory of files from one that is a dataset, such as a Measurement Set: a glob may have found just one."""
    if os.path.splitext(name.rstrip("/"))[1][1:2].isalpha() or os.path.exists(os.path.join(name, "table.dat")):
        return False
    return os.path.isdir(name) or _is_one_file(name) and bool(re.match(r"(home|proposal|starling|session|[\w-]+@[\w-]+):", name))


def _line(name: str) -> bytes:
    if re.search("[\r\n]", name):
        raise ValueError(f"each: {name!r} has a line break in its name; rename it")
    if not os.path.lexists(name):  # quotes keep a # and spaces
        name = f"'{name}'" if '"' in name else f'"{name}"'
    return os.fsencode(name) + b"\n"


def values_flag(values: list[str], directory: str) -> str:
    """Return the value of --values for texts that stay exactly as they are. Their file is written into a directory."""
    if any("\n" in value or "\r" in value for value in values):
        raise ValueError("values: one has a line break; strip the lines of a file, or give it as '@FILE'")
    file = Path(directory, "values")
    file.write_text("".join('"' + value.replace('"', '""') + '"\n' for value in values), encoding="utf-8")
    return f"@{file}"
