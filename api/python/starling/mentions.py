"""Finds the local files that a command names, by the rules of the command line."""

from __future__ import annotations

import os
import re
from typing import Iterator, NamedTuple

from .errors import warn
from .upload import is_local

# Sites have their own of what is in these.
_INSTALLED = ("bin", "cvmfs", "dev", "etc", "lib", "lib64", "opt", "proc", "sbin", "sys", "usr")
# These options usually name a file to write, which may be here from the last run.
_WRITING = ("o", "of", "out", "output", "outfile", "output-file", "msout")


class Mention(NamedTuple):
    name: str
    written: bool
    loose: bool  # it is only part of a longer text, such as a line for a shell


def is_installed(path: str) -> bool:
    return path.startswith("/") and path.split("/")[1] in _INSTALLED


def _mentions(command: list[str]) -> Iterator[Mention]:
    """Yield whole words, the values of NAME=FILE, --option=FILE, @FILE and NAME=[A,B], and the words of longer texts."""
    for i, word in enumerate(command):
        if i == 0 and "/" not in word:  # a program on the PATH
            continue
        written = i > 0 and command[i - 1].startswith("-") and command[i - 1].lstrip("-").lower() in _WRITING
        if os.path.lexists(word) and not word.startswith("-"):
            yield Mention(word, written, False)
            continue
        loose = bool(re.search(r"\s", word))
        if assignment := re.fullmatch(r"([^\s=]*)=(.*)", word, re.DOTALL):
            word, written = assignment[2], assignment[1].lstrip("-").lower() in _WRITING
            loose = loose and not word.startswith("[")
        elif word.startswith("-") and not loose:
            continue
        if os.path.lexists(word):
            yield Mention(word, written, False)
        else:
            yield from (Mention(name, written, loose) for name in _words_of(word))


def _words_of(line: str) -> list[str]:
    return re.findall(r"""[^\s=,;@()\[\]<>|&"'`]+""", re.sub(r">\s*[^\s;|&]+", " ", line))


def _looks_like_path(word: str) -> bool:
    return ("." in word or "/" in word) and bool(word.strip("./"))


def _in_volume(word: str, volumes: list[str]) -> bool:
    return any(v.strip("/") and (os.path.normpath(word) + "/").startswith(v.strip("/") + "/") for v in volumes)


def files_to_send(command: list[str], script: str, volumes: list[str], container: bool) -> list[str]:
    """Return the files that go along with a command, and warn of those that it names and that don't.

    A container has the files of its image, so it gets only its job script unasked.
    """
    found, seen = [], {os.path.normpath(script), ".", ".."}
    for name, written, loose in _mentions(command):
        if not os.path.exists(name) or os.path.normpath(name) in seen or os.path.isabs(name) or _in_volume(name, volumes):
            continue
        if written or loose and not _looks_like_path(name):
            continue
        seen.add(os.path.normpath(name))
        as_data = f"use data={name!r} to put it in /input"
        if container:
            warn(f"{name} exists locally but isn't sent to a container: use workdir='.' to send this directory, or {as_data}")
        elif os.path.isdir(name):
            warn(f"{name} is a local directory and isn't sent along: use workdir='.' to send the whole current directory, or {as_data}")
        elif not os.path.isfile(name):
            pass
        elif not is_local(name):
            warn(f"{name} isn't sent along, since it is outside the current directory: {as_data}")
        elif loose:
            warn(f"{name} exists locally but isn't sent along, as it is only part of an argument: use workdir='.' to send this directory")
        else:
            found.append(name)
    if script:
        _warn_of_script(script, seen, volumes)
        return [script, *found]
    if found and _starts_beside_volumes(command, found, [v for v in volumes if v.startswith("/")]):
        warn(f"{', '.join(found)} isn't sent along, since the command names a volume by a relative path; "
             "name the volume by its absolute path, such as /input")
        return []
    return found


def _warn_of_script(script: str, seen: set[str], volumes: list[str]) -> None:
    with open(script, errors="replace") as file:
        named = [word for line in file if not line.lstrip().startswith("#") for word in _words_of(line)]
    local = {os.path.normpath(w) for w in named if _looks_like_path(w) and not os.path.isabs(w) and os.path.lexists(w)}
    if missing := sorted(name for name in local - seen if not _in_volume(name, volumes)):
        warn(f"{script} refers to local files that aren't sent along ({', '.join(missing)}): use workdir='.' to send this directory")


def _starts_beside_volumes(command: list[str], files: list[str], volumes: list[str]) -> bool:
    """Report whether a command has a path such as input/table.vot, which works only where no files are sent."""
    if any(file in command for file in files):
        return any(_in_volume(word, volumes) for word in command)
    return any(_in_volume(m.name, volumes) and (not m.loose or _looks_like_path(m.name)) for m in _mentions(command))


def warn_of_foreign(command: list[str], workdir: str, volumes: list[str]) -> None:
    """Warn of files that a command names by their absolute paths, or by paths that lead out of workdir."""
    for name, written, _ in _mentions(command):
        if not os.path.exists(name) or _in_volume(name.removeprefix("/"), volumes) or not name.strip("./"):
            continue
        if not os.path.isabs(name):
            if workdir and not written and not is_local(name):
                warn(f"{name} isn't sent along, since it is outside workdir: use data={name!r} to put it in /input")
            continue
        relative = os.path.relpath(name, workdir or ".")
        if relative == "." or os.path.abspath(workdir) == "/":
            continue
        if is_local(relative):
            warn(f"{name} is a path on this machine: write {relative}" + ("" if workdir else ", plus workdir='.' to send this directory"))
        elif not is_installed(name) and os.path.dirname(name) != "/" and not written:
            warn(f"{name} isn't sent along; unless the site has it too, use data={name!r} to put it in /input")
