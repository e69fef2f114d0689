"""Finds the user's own modules, and the files that go to a site with them."""

from __future__ import annotations

import os
import re
import sys
import types
from pathlib import Path
from typing import Iterator, NamedTuple

from . import ignore
from .errors import warn

# How many bytes of one package go along. Every run fetches them.
_MAX_PACKAGE = 64 << 20


class Module(NamedTuple):
    module: types.ModuleType
    root: Path  # the directory from which it was imported
    path: str  # of its source, below root


def loaded() -> dict[str, Module]:
    """Return the modules that were imported from source files, by their names."""
    found = {}
    for name, module in sorted(sys.modules.copy().items()):
        file = vars(module).get("__file__") if isinstance(module, types.ModuleType) else None
        if isinstance(file, str):
            path = name.replace(".", "/") + ("/__init__.py" if os.path.basename(file) == "__init__.py" else ".py")
            whole = Path(file).absolute().as_posix()
            if name != "__main__" and whole.endswith("/" + path):
                found[name] = Module(module, Path(whole.removesuffix(path)), path)
    return found


def is_own(module: Module) -> bool:
    """Report whether a module comes from the current directory or the script's."""
    script = getattr(sys.modules.get("__main__"), "__file__", None)
    # Python imports from the script's real directory, but leaves links and ".." in __file__.
    return module.root in (Path.cwd(), *((Path(script).absolute().parent, Path(script).resolve().parent) if script else ()))


def files(own: list[Module], workdir: str) -> dict[str, Path]:
    """Return the sources of modules, and the other files of their packages unless workdir has those."""
    found = {m.path: m.root / m.path for m in own}
    for root, top in sorted({(m.root, m.path.partition("/")[0]) for m in own}):
        if workdir and os.path.realpath(workdir) == os.path.realpath(root):
            continue
        if (root / top).is_dir():
            found.update(_package(root, top))
        else:
            _warn_of_neighbours(root / top)
    return found


def _package(root: Path, name: str) -> dict[str, Path]:
    sizes, omitted = {}, []
    for path, wanted in _walk(root, name + "/", ignore.read(str(root), 0)):
        if wanted:
            sizes[path] = (root / path).stat().st_size
        else:
            omitted.append(path)
    if omitted:
        warn(f"not sent with the package {name}: {_some(omitted)} (hidden, unreadable, a link to a directory, or in {ignore.FILE})")
    kept, large, total = sorted(sizes, key=sizes.__getitem__), [], sum(sizes.values())
    while total > _MAX_PACKAGE:
        large.append(kept.pop())
        total -= sizes[large[-1]]
    if large:
        warn(f"not sent with the package {name}, which exceeds {_MAX_PACKAGE >> 20} MiB: {_some(large)}; "
             f"workdir={str(root)!r} sends all of its files")
    return {path: root / path for path in kept}


def _walk(root: Path, below: str, rules: list[ignore.Rule]) -> Iterator[tuple[str, bool]]:
    """Yield the paths in a package, each with whether it is to be sent."""
    rules = rules + ignore.read(str(root / below), below.count("/"))
    for entry in sorted((root / below).iterdir()):
        path = below + entry.name
        if entry.name in ("__pycache__", ".ipynb_checkpoints", ".DS_Store", ignore.FILE) or entry.name.startswith(".git"):
            continue
        wanted = not entry.name.startswith(".") and os.access(entry, os.R_OK) and not ignore.ignored(rules, path, entry.is_dir())
        if wanted and entry.is_dir() and not entry.is_symlink():
            yield from _walk(root, path + "/", rules)
        else:
            yield path, wanted and entry.is_file()


def _warn_of_neighbours(source: Path) -> None:
    """A single module has no directory of its own, so nothing says which files are its data."""
    text = source.read_text(errors="replace")
    names = set(re.findall(r"""["']/?(\w[\w./-]*)["']""", text)) if "__file__" in text else set()
    if beside := sorted(name for name in names if os.path.exists(source.parent / name)):
        warn(f"not sent: {_some(beside)}, which {source.name} refers to; workdir={str(source.parent)!r} sends the module's directory")


def _some(names: list[str]) -> str:
    return ", ".join(names[:5]) + (f" and {len(names) - 5} more" if len(names) > 5 else "")
