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
from pathlib import Path
from typing import Any, Callable, Iterator, Sequence

from . import worker

Call = tuple[tuple[Any, ...], dict[str, Any]]

_PROTOCOL = 4  # every Python 3 that sites have reads it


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


def _sources(cloudpickle: Any) -> dict[str, Path]:
    """Return the files of the modules that go along: the user's own that are loaded, cloudpickle, and this package."""
    script = getattr(sys.modules.get("__main__"), "__file__", None)
    roots = {Path.cwd(), Path(script).absolute().parent if script else Path.cwd()}
    found = {}
    for name, module in sys.modules.copy().items():
        file = vars(module).get("__file__") if isinstance(module, types.ModuleType) else None
        if isinstance(file, str) and file.endswith(".py") and name != "__main__":
            path = name.replace(".", "/") + ("/__init__.py" if os.path.basename(file) == "__init__.py" else ".py")
            ours = name.partition(".")[0] in (__package__, cloudpickle and "cloudpickle")
            if ours or any(Path(file).absolute() == root / path for root in roots):
                found[path] = Path(file)
    return found


def pack(path: Path, function: Callable[..., Any], runs: Sequence[Sequence[Call]]) -> None:
    """Write the calls of each run of an array. A run reads only its own."""
    try:
        import cloudpickle  # type: ignore[import]
    except ImportError:
        cloudpickle = None
    with zipfile.ZipFile(path, "w") as archive:
        def add(name: str, content: bytes | str) -> None:
            archive.writestr(zipfile.ZipInfo(name), content)  # without a time, so that the same calls aren't uploaded twice

        sources = _sources(cloudpickle)
        for directory in sorted({parent.as_posix() for name in sources for parent in Path(name).parents} - {"."}):
            add(directory + "/", b"")  # packages without __init__.py need it
        for name, file in sorted(sources.items()):
            add(name, file.read_bytes())
        add("__main__.py", Path(worker.__file__).read_bytes())
        add("calls/python", "%d.%d" % sys.version_info[:2])
        add("calls/function", _dumps(function, cloudpickle))
        for index, calls in enumerate(runs):
            add(f"calls/{index}", _dumps(calls, cloudpickle))
