"""Runs at a site: makes the calls of one run, and writes their outcomes."""

from __future__ import annotations

import builtins
import glob
import importlib
import io
import marshal
import os
import pickle
import sys
import tempfile
import traceback
import types
import zipfile
from contextlib import contextmanager, suppress
from typing import Any, Callable, Iterator

RESULT = "/starling-results/outcomes.pickle"
# The directory with the program and a run's arguments, the program's name, and the extension of the arguments.
CALLS, PROGRAM, ARGUMENTS = "/starling-calls", "calls.zip", ".arguments"
# Within the program: the directory of the user's modules, and the name of our module variables.
OWN, VARIABLES = "own-modules/", "_starling_variables"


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
    return ("the function was compiled for Python {}, but the site runs {}.{}: choose an image with your version, "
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
    """Return an exception as `rebuild` takes it, and its traceback."""
    def pickled(value: Any) -> bytes:
        try:
            return _dumps(value)
        except Exception:  # such as an open file
            return _dumps(repr(value))

    parts = pickled(error), pickled(type(error)), pickled(error.args), {name: pickled(value) for name, value in vars(error).items()}
    text = "".join(traceback.format_exception(type(error), error, error.__traceback__))
    return _dumps((type(error).__qualname__, str(error), *parts)), text


def rebuild(failure: bytes, fallback: type[Exception]) -> BaseException:
    """Return the exception that a site has raised. Pickle alone calls its constructor with the message, which many don't take."""
    name, message, whole, kind, arguments, attributes = pickle.loads(failure)

    def without_constructor(args: tuple[Any, ...]) -> Any:
        cls = pickle.loads(kind)
        error = next(base for base in cls.__mro__ if base.__module__ == "builtins").__new__(cls)
        error.args = args
        for attribute, value in attributes.items():
            with suppress(Exception):
                vars(error)[attribute] = pickle.loads(value)
        return error

    ways: list[Callable[[], Any]] = [
        lambda: pickle.loads(whole), lambda: without_constructor(pickle.loads(arguments)), lambda: without_constructor((message,)),
    ]
    inexact: list[BaseException] = []
    for way in ways:
        with suppress(Exception):
            error = way()
            if isinstance(error, BaseException):
                if str(error) == message:
                    return error
                inexact.append(error)
    return inexact[0] if inexact else fallback(f"{name}: {message}")


def _call(function: Callable[..., Any], calls: list[Any]) -> list[tuple[bytes, str]]:
    """Return the pickled value or exception of each call, the latter with its traceback."""
    outcomes = []
    for arguments, keywords in calls:
        try:
            outcomes.append((_dumps(function(*arguments, **keywords)), ""))
        except (Exception, SystemExit) as error:
            outcomes.append(_failure(error))
    return outcomes


def _unpack_modules(archive: zipfile.ZipFile) -> str:
    """Return a directory with the user's modules. Within the archive they couldn't open their data files."""
    directory = tempfile.mkdtemp()
    for info in archive.infolist():
        if info.filename.startswith(OWN):
            os.chmod(archive.extract(info, directory), info.external_attr >> 16)
    return os.path.normpath(os.path.join(directory, OWN))


@contextmanager
def _working_in(directory: str) -> Iterator[None]:
    """Change to the directory whose files are results. Links keep relative paths working, where the site has mounted nothing."""
    names = os.listdir() if directory != "." and os.access(".", os.R_OK) else []
    links = {os.path.join(directory, name): os.path.abspath(name) for name in names}
    for link, target in links.items():
        if not os.path.lexists(link) and not (os.path.isdir(target) and os.path.samefile(target, directory)):
            os.symlink(target, link)
    os.chdir(directory)
    yield
    for link, target in links.items():
        if os.path.islink(link) and os.readlink(link) == target:
            os.remove(link)


def main(directory: str = ".") -> int:
    archive, index = zipfile.ZipFile(sys.argv[0]), int(os.environ.get("STARLING_ARRAY_INDEX", 0))

    def loads(pickled: bytes) -> Any:
        unpickler = _Unpickler(io.BytesIO(pickled))
        unpickler.wanted = archive.read("calls/python").decode()
        return unpickler.load()

    restorer = importlib.import_module(VARIABLES).Restorer(loads(archive.read("calls/variables")), loads)
    sys.meta_path.insert(0, restorer)
    sys.path[:0] = os.getcwd(), _unpack_modules(archive)
    sys.dont_write_bytecode = True  # it would be among the results
    del sys.argv[1:]  # the user's modules may parse them
    with _working_in(directory):
        try:
            [arguments] = map(zipfile.ZipFile, glob.glob(f"{CALLS}/*{ARGUMENTS}"))
            outcomes, common = _call(loads(archive.read("calls/function")), loads(arguments.read(str(index)))), None
        except Exception as error:  # such as a module that the site lacks
            outcomes, common = [], _failure(error)
    with open(RESULT, "wb") as file:
        pickle.dump((index, outcomes, common, restorer.differing), file, 4)
    tracebacks = [text for _, text in outcomes + [common or (b"", "")] if text]
    sys.stderr.writelines(tracebacks)
    return 1 if tracebacks else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
