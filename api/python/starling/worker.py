"""Runs at a site: makes the calls of one run, and writes their outcomes."""

from __future__ import annotations

import builtins
import importlib
import marshal
import os
import pickle
import sys
import traceback
import types
import zipfile
from contextlib import suppress
from typing import Any

RESULT = "/starling-results/outcomes.pickle"


def load_module(name: str, submodules: list[str]) -> types.ModuleType:
    for submodule in submodules:
        with suppress(ImportError):  # it may be an attribute that only looks like one
            importlib.import_module(submodule)
    return importlib.import_module(name)


def new_function(version: tuple[int, int], marshalled: bytes, namespace: dict[str, Any]) -> types.FunctionType:
    if version != sys.version_info[:2]:
        raise RuntimeError(_other_version("%d.%d" % version))
    code = marshal.loads(marshalled)
    cells = tuple(types.CellType() for _ in code.co_freevars)
    namespace["__builtins__"] = builtins
    return types.FunctionType(code, namespace, closure=cells)


def fill_function(function: types.FunctionType, state: tuple[Any, ...]) -> None:
    used, cells, function.__defaults__, function.__kwdefaults__, function.__dict__ = state
    function.__globals__.update(used)
    for cell, content in zip(function.__closure__ or (), cells):
        cell.cell_contents = content


def _other_version(wanted: str) -> str:
    return ("the function is compiled for Python {}, and the site runs {}.{}: choose an image with your version, "
            "or move the function into a module of its own").format(wanted, *sys.version_info[:2])


class _Unpickler(pickle.Unpickler):
    """Refuses the bytecode of another Python, which would crash this one."""

    wanted = ""

    def find_class(self, module: str, name: str) -> Any:
        if module.startswith("cloudpickle") and name == "_builtin_type" and self.wanted != "%d.%d" % sys.version_info[:2]:
            raise RuntimeError(_other_version(self.wanted))
        return super().find_class(module, name)


def _dumps(value: Any) -> bytes:
    # cloudpickle is loaded if the calls needed it, and then returns the user's classes as the ones that she has.
    return bytes(sys.modules.get("cloudpickle", pickle).dumps(value, 4))


def _failure(error: BaseException) -> tuple[bytes, str]:
    text = "".join(traceback.format_exception(type(error), error, error.__traceback__))
    try:
        return _dumps(error), text
    except Exception:  # the traceback is raised in its place
        return b"", text


def _call(archive: zipfile.ZipFile, wanted: str, index: int) -> list[tuple[bytes, str]]:
    """Return the pickled value or exception of each call, the latter with its traceback."""
    def load(name: str) -> Any:
        unpickler = _Unpickler(archive.open(name))
        unpickler.wanted = wanted
        return unpickler.load()

    function, outcomes = load("calls/function"), []
    for arguments, keywords in load(f"calls/{index}"):
        try:
            outcomes.append((_dumps(function(*arguments, **keywords)), ""))
        except (Exception, SystemExit) as error:
            outcomes.append(_failure(error))
    return outcomes


def main() -> int:
    archive, index = zipfile.ZipFile(sys.argv[0]), int(os.environ.get("STARLING_ARRAY_INDEX", 0))
    wanted = archive.read("calls/python").decode()
    sys.path.insert(0, os.getcwd())  # the packages in workdir are whole; the archive has only the modules that were loaded
    try:
        outcomes, common = _call(archive, wanted, index), None
    except Exception as error:  # such as a module that the site lacks
        outcomes, common = [], _failure(error)
    with open(RESULT, "wb") as file:
        pickle.dump((index, outcomes, common), file, 4)
    tracebacks = [text for _, text in outcomes + [common or (b"", "")] if text]
    sys.stderr.writelines(tracebacks)
    return 1 if tracebacks else 0


if __name__ == "__main__":
    sys.exit(main())
