"""Reads .starlingignore, which has the syntax of .gitignore."""

from __future__ import annotations

import codecs
import fnmatch
import os
import re
from typing import NamedTuple

FILE = ".starlingignore"


class Rule(NamedTuple):
    depth: int  # of the rule's directory in the tree
    glob: list[str]  # a pattern for each name of a path
    only_directories: bool
    negated: bool


def read(directory: str, depth: int) -> list[Rule]:
    try:
        with open(os.path.join(directory, FILE), "rb") as file:
            raw = file.read()
    except FileNotFoundError:
        return []
    text = raw.decode("utf-16" if raw[:2] in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE) else "utf-8-sig", "surrogateescape")
    rules = []
    for line in text.splitlines():
        line = re.sub(r"(?<!\\) +$", "", line)
        if not line or line.startswith("#"):
            continue
        pattern = line.removeprefix("!").removesuffix("/")
        glob = pattern.removeprefix("./").removeprefix("/").split("/") if "/" in pattern else ["**", pattern]
        rules.append(Rule(depth, [_for_fnmatch(name) for name in glob], line.endswith("/"), line.startswith("!")))
    return rules


_CLASSES = {"digit": "0-9", "alpha": "a-zA-Z", "alnum": "a-zA-Z0-9", "upper": "A-Z", "lower": "a-z", "xdigit": "0-9a-fA-F", "space": " \t"}


def _for_fnmatch(pattern: str) -> str:
    """Rewrite what fnmatch doesn't know: backslashes, [^…] and [:digit:]."""
    pattern = re.sub(r"\[:(\w+):]", lambda m: _CLASSES.get(m[1], m[0]), pattern)
    return re.sub(r"\\(.)|\[\^", lambda m: "[!" if not m[1] else f"[{m[1]}]" if m[1] in "*?[" else m[1], pattern)


def ignored(rules: list[Rule], path: str, is_directory: bool) -> bool:
    """Report whether a path is left out. The last rule that matches decides."""
    names = path.split("/")
    for rule in reversed(rules):
        if (is_directory or not rule.only_directories) and _matches(rule.glob, names[rule.depth:]):
            return not rule.negated
    return False


def _matches(glob: list[str], names: list[str]) -> bool:
    if not glob or not names:
        return not glob and not names
    if glob[0] == "**":  # any number of directories; at the end, all that is inside
        return len(glob) == 1 or _matches(glob[1:], names) or _matches(glob, names[1:])
    return fnmatch.fnmatchcase(names[0], glob[0]) and _matches(glob[1:], names[1:])
