"""Packs calls into a zip file that `python3 FILE` runs at a site, with the code that they need."""

from __future__ import annotations

import dis
import io
import marshal
import os
import pickle
import sys
import types
import zipfile
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import Any, Callable, Iterable, Iterator, Sequence

from . import modules, variables, worker
from .errors import warn

Call = tuple[tuple[Any, ...], dict[str, Any]]

_PROTOCOL = 4  # every Python 3 that sites have reads it
# Runs share a file of arguments up to so many bytes, which cost less to fetch than another upload does.
_MAX_SHARED = 64 << 10
# So many runs can have their own file: the locations must fit into a request.
_MAX_OWN_FILES = 5000


def _global_names(code: types.CodeType) -> Iterator[str]:
    yield from (i.argval for i in dis.get_instructions(code) if i.opname in ("LOAD_GLOBAL", "LOAD_NAME"))
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _global_names(constant)


def _importable(thing: Any) -> bool:
    return thing.__module__ != "__main__" and "<" not in thing.__qualname__


class _Pickler(pickle.Pickler):
    """Without cloudpickle: also pickles lambdas and the functions of a script or notebook, which a site can't import."""

    def __init__(self, file: io.BytesIO) -> None:
        super().__init__(file, _PROTOCOL)
        self._names: set[str] = set()  # that the functions use, among them submodules such as xml.dom
        self._namespaces: dict[int, dict[str, Any]] = {}  # functions that share their globals here do so at the site

    def reducer_override(self, obj: Any) -> Any:
        if isinstance(obj, types.ModuleType):
            loaded = [name for name in sys.modules.copy() if name.startswith(obj.__name__ + ".")]
            return worker.load_module, (obj.__name__, [name for name in loaded if name.rpartition(".")[2] in self._names])
        if isinstance(obj, type) and not _importable(obj):
            raise pickle.PicklingError(f"the class {obj.__qualname__} can't be sent: install cloudpickle, or move it into a module")
        if not isinstance(obj, types.FunctionType) or _importable(obj):
            return NotImplemented
        self._names.update(obj.__code__.co_names)
        used = {name: obj.__globals__[name] for name in _global_names(obj.__code__) if name in obj.__globals__}
        state = used, [cell.cell_contents for cell in obj.__closure__ or ()], obj.__defaults__, obj.__kwdefaults__, obj.__dict__
        # The state is set in a second step, since a function may refer to itself.
        namespace = self._namespaces.setdefault(id(obj.__globals__), {"__name__": obj.__globals__.get("__name__")})
        return worker.new_function, (sys.version_info[:2], marshal.dumps(obj.__code__), namespace), state, None, None, worker.fill_function


def _dumps(value: Any, cloudpickle: Any) -> bytes:
    if cloudpickle:
        return bytes(cloudpickle.dumps(value, _PROTOCOL))
    file = io.BytesIO()
    _Pickler(file).dump(value)
    return file.getvalue()


def _add(archive: zipfile.ZipFile, name: str, content: bytes | str, mode: int = 0o644) -> None:
    info = zipfile.ZipInfo(name)  # without a time, so that the same calls aren't uploaded twice
    info.external_attr = (mode & 0o777) << 16
    archive.writestr(info, content)


def pack(directory: Path, function: Callable[..., Any], runs: Sequence[Sequence[Call]], workdir: str) -> list[Path]:
    """Write the program and the arguments, and return their paths. That of the arguments may have {index}."""
    try:
        import cloudpickle  # type: ignore[import]
    except ImportError:
        cloudpickle = None
    dumps, loaded = partial(_dumps, cloudpickle=cloudpickle), modules.loaded()
    ours = {name: m for name, m in loaded.items() if name.partition(".")[0] in (__package__, "cloudpickle")}
    own = {name: m for name, m in loaded.items() if name not in ours and modules.is_own(m)}
    with zipfile.ZipFile(directory / worker.PROGRAM, "w") as archive:
        for m in ours.values():
            _add(archive, m.path, (m.root / m.path).read_bytes())
        for name, file in sorted(modules.files(list(own.values()), workdir).items()):
            _add(archive, worker.OWN + name, file.read_bytes(), file.stat().st_mode)
        _add(archive, "__main__.py", Path(worker.__file__).read_bytes())
        _add(archive, worker.VARIABLES + ".py", Path(variables.__file__).read_bytes())
        _add(archive, "calls/python", "%d.%d" % sys.version_info[:2])
        _add(archive, "calls/variables", pickle.dumps(variables.capture(own, dumps), _PROTOCOL))
        _add(archive, "calls/function", dumps(function))
    return [directory / worker.PROGRAM, _pack_arguments(directory, map(dumps, runs), len(runs) <= _MAX_OWN_FILES)]


def _pack_arguments(directory: Path, runs: Iterable[bytes], apart: bool) -> Path:
    files: list[Path] = []  # of each run
    size = 0
    with ExitStack() as current:
        for index, pickled in enumerate(runs):
            size += len(pickled)
            if not files or apart and size > _MAX_SHARED:
                current.close()
                file, size = directory / f"{index}{worker.ARGUMENTS}", len(pickled)
                archive = current.enter_context(zipfile.ZipFile(file, "w"))
            _add(archive, str(index), pickled)
            files.append(file)
    if not apart and size >> 20:
        warn(f"each run fetches the arguments of all runs, {size >> 20} MiB: raise chunksize until there are at most {_MAX_OWN_FILES} runs")
    if files[0] == files[-1]:
        return files[0]
    for index, file in enumerate(files):
        with suppress(FileExistsError):
            os.link(file, directory / f"{index}{worker.ARGUMENTS}")
    return directory / ("{index}" + worker.ARGUMENTS)
